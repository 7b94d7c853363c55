import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Finds the partitions that one member of a group owns, by polling the nodes under /consumers/GROUP/owners in a
 * separate ZooKeeper session.
 */
final class OwnerNodes {
  private static final long INTERVAL_MS = 50;

  private final String connect;
  private final String owners;
  private final String consumerId;

  OwnerNodes(String connect, String group, String consumerId) {
    this.connect = connect;
    this.owners = "/consumers/" + group + "/owners";
    this.consumerId = consumerId;
  }

  /** Prints an "owned" event whenever the member's partitions change. Returns when `stopped` is counted down. */
  void report(CountDownLatch stopped) throws Exception {
    ZooKeeper zookeeper = connect();
    String last = "{}";
    while (!stopped.await(INTERVAL_MS, TimeUnit.MILLISECONDS)) {
      try {
        String owned = JsonLines.object(read(zookeeper));
        if (!owned.equals(last)) JsonLines.print("owned", "partitions", owned);
        last = owned;
      } catch (KeeperException.SessionExpiredException pausedTooLong) {
        zookeeper.close();
        zookeeper = connect();
      } catch (KeeperException.ConnectionLossException reconnects) {
        // The ZooKeeper client reconnects by itself, and the next poll tries again.
      }
    }
    zookeeper.close();
  }

  private ZooKeeper connect() throws IOException {
    return new ZooKeeper(connect, 10_000, event -> {});
  }

  /** Returns the member's partitions, as a map from "topic/partition" to thread id. */
  private Map<String, String> read(ZooKeeper zookeeper) throws KeeperException, InterruptedException {
    Map<String, String> owned = new TreeMap<>();
    for (String topic : children(zookeeper, owners)) {
      for (String partition : children(zookeeper, owners + "/" + topic)) {
        try {
          byte[] data = zookeeper.getData(owners + "/" + topic + "/" + partition, false, null);
          String owner = data == null ? "" : new String(data, StandardCharsets.UTF_8);
          if (owner.startsWith(consumerId + "-")) owned.put(topic + "/" + partition, owner);
        } catch (KeeperException.NoNodeException releasedMeanwhile) {
          // The partition has been released since it was listed.
        }
      }
    }
    return owned;
  }

  private static List<String> children(ZooKeeper zookeeper, String path) throws KeeperException, InterruptedException {
    try {
      return zookeeper.getChildren(path, false);
    } catch (KeeperException.NoNodeException nobodyOwnsAny) {
      return List.of();
    }
  }
}
