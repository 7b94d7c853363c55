import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Tiered storage in memory. The first read of each segment takes longer than remote.fetch.max.wait.ms. */
public class SlowStore implements RemoteStorageManager {
  private static final long FIRST_READ_MS = 1500;

  private final Map<String, byte[]> files = new ConcurrentHashMap<>();
  private final Set<String> warm = ConcurrentHashMap.newKeySet();

  @Override
  public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
      RemoteLogSegmentMetadata segment, LogSegmentData data) throws RemoteStorageException {
    try {
      files.put(nameOf(segment, "log"), Files.readAllBytes(data.logSegment()));
      files.put(nameOf(segment, IndexType.OFFSET), Files.readAllBytes(data.offsetIndex()));
      files.put(nameOf(segment, IndexType.TIMESTAMP), Files.readAllBytes(data.timeIndex()));
    } catch (IOException error) {
      throw new RemoteStorageException(error);
    }
    return Optional.empty();
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
    String name = nameOf(segment, "log");
    try {
      if (warm.add(name)) Thread.sleep(FIRST_READ_MS);
    } catch (InterruptedException error) {
      throw new RemoteStorageException(error);
    }
    byte[] log = files.get(name);
    return new ByteArrayInputStream(log, start, log.length - start);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end)
      throws RemoteStorageException {
    return fetchLogSegment(segment, start);
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) {
    return new ByteArrayInputStream(files.getOrDefault(nameOf(segment, type), new byte[0]));
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) {}

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}

  private static String nameOf(RemoteLogSegmentMetadata segment, Object kind) {
    return segment.remoteLogSegmentId().id() + "." + kind;
  }
}
