import java.io.File;
import java.io.PrintStream;
import java.security.MessageDigest;
import java.util.Base64;

/** Formats the data folder of a KRaft broker, because such a broker refuses to start with an unformatted folder. */
final class KraftStorage {
  private KraftStorage() {}

  /** Formats the broker's data folder. A folder that is already formatted is left alone, whatever its cluster id is. */
  static void format(File settings) throws Exception {
    if (new File(ClusterMain.load(settings).getProperty("log.dirs"), "meta.properties").exists()) return;
    String[] arguments = {"format", "--config", settings.getPath(), "--cluster-id", clusterId(settings)};
    Object code = Class.forName("kafka.tools.StorageTool")
        .getMethod("execute", String[].class, PrintStream.class)
        .invoke(null, arguments, System.err);
    if (!code.equals(0)) throw new IllegalStateException("the storage tool ended with " + code);
  }

  /**
   * Returns a cluster id: 16 bytes in base64url. It is a hash of the path of the folder that contains `settings`. Each
   * cluster keeps all its settings files in its own folder, so its brokers get the same id, and clients can tell two
   * clusters apart.
   */
  private static String clusterId(File settings) throws Exception {
    byte[] bytes = MessageDigest.getInstance("MD5").digest(settings.getAbsoluteFile().getParent().getBytes("UTF-8"));
    bytes[0] = 0; // an id that starts with a dash would be taken for an option
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
