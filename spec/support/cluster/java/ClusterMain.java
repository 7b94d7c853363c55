import java.io.BufferedReader;
import java.io.File;
import java.io.FileReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/**
 * Runs a complete cluster in one JVM. The only argument is a folder with one settings file for each ZooKeeper server
 * and broker (zookeeper-N.properties, broker-N.properties). Kafka and ZooKeeper are called only by reflection, so the
 * same classes run with the jars of any Kafka release from 0.8.1 to 4.4.
 *
 * At startup, the program starts the ZooKeeper servers and prints "> ok" or "> failed ...". It then runs commands from
 * stdin, one per line:
 * - "start": starts all brokers.
 * - "start N", "stop N": starts or stops broker N.
 * - "zkstart N", "zkstop N": starts or stops ZooKeeper server N.
 * - "sessions": lists the connected ZooKeeper sessions.
 * - "expire 0xID", "drop 0xID": expires a session, or only closes its connection.
 * - "quit": exits.
 * Each response on stdout is any number of "> item ..." lines, then one "> ok" or "> failed ..." line.
 *
 * When stdin ends, the JVM removes the folder and exits immediately, so nothing is left if the parent process is
 * killed.
 */
public final class ClusterMain {
  private final Map<Integer, ZookeeperNode> zookeepers = new TreeMap<>();
  private final Map<Integer, Broker> brokers = new TreeMap<>();

  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[0]);
    BlockingQueue<String> commands = new LinkedBlockingQueue<>();
    readCommands(commands, directory);
    ClusterMain cluster = new ClusterMain();
    Responses.respond(() -> cluster.startZookeepers(directory.toFile()));
    while (true) {
      String line = commands.take();
      Responses.respond(() -> cluster.run(directory.toFile(), line.trim().split("\\s+")));
    }
  }

  private void startZookeepers(File directory) throws Exception {
    for (File file : files(directory, "zookeeper")) {
      ZookeeperNode node = new ZookeeperNode(file, load(file));
      zookeepers.put(number(file), node);
      node.start();
    }
    for (ZookeeperNode node : zookeepers.values()) node.awaitServing();
  }

  /** Starts all brokers in parallel, because they spend most of their start waiting for ZooKeeper and the disk. */
  private void startBrokers(File directory) throws Exception {
    for (File file : files(directory, "broker")) brokers.put(number(file), new Broker(file));
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Future<?>> starts = new ArrayList<>();
    for (Broker broker : brokers.values()) starts.add(threads.submit(() -> { broker.start(); return null; }));
    for (Future<?> start : starts) start.get();
    threads.shutdown();
  }

  private void run(File directory, String[] words) throws Exception {
    String argument = words.length > 1 ? words[1] : "";
    switch (words[0]) {
      case "stop": find(brokers, argument).stop(); break;
      case "start":
        if (argument.isEmpty()) startBrokers(directory);
        else find(brokers, argument).start();
        break;
      case "zkstop": find(zookeepers, argument).stop(); break;
      case "zkstart":
        find(zookeepers, argument).start();
        find(zookeepers, argument).awaitServing();
        break;
      case "sessions": for (String session : Sessions.list()) Responses.say("item " + session); break;
      case "expire": Sessions.invoke("terminateSession", argument); break;
      case "drop": Sessions.invoke("terminateConnection", argument); break;
      case "quit": Runtime.getRuntime().halt(0); break;
      default: throw new IllegalArgumentException("unknown command " + words[0]);
    }
  }

  private static <T> T find(Map<Integer, T> members, String number) {
    T member = members.get(Integer.valueOf(number));
    if (member == null) throw new IllegalArgumentException("unknown number " + number + ". Valid values: " + members.keySet());
    return member;
  }

  /** Reads commands in a separate thread, so that the end of stdin is noticed even while a command hangs. */
  private static void readCommands(BlockingQueue<String> commands, Path directory) {
    Thread reader = new Thread(() -> {
      try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
        for (String line; (line = in.readLine()) != null; ) commands.add(line);
      } catch (IOException broken) {
        // A broken pipe is treated like the end of stdin.
      }
      remove(directory);
      Runtime.getRuntime().halt(0);
    }, "commands");
    reader.setDaemon(true);
    reader.start();
  }

  private static void remove(Path directory) {
    try (Stream<Path> paths = Files.walk(directory)) {
      paths.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    } catch (IOException | RuntimeException gone) {
      // The walk can fail because running brokers still create and delete files. Any remaining files are in the
      // temporary folder, which the operating system cleans up.
    }
  }

  private static List<File> files(File directory, String kind) {
    List<File> found = new ArrayList<>();
    File[] all = directory.listFiles((parent, name) -> name.matches(kind + "-\\d+\\.properties"));
    if (all != null) found.addAll(List.of(all));
    found.sort(Comparator.comparingInt(ClusterMain::number));
    return found;
  }

  private static int number(File file) {
    return Integer.parseInt(file.getName().replaceAll("\\D", ""));
  }

  static Properties load(File file) throws IOException {
    Properties properties = new Properties();
    try (FileReader in = new FileReader(file)) {
      properties.load(in);
    }
    return properties;
  }
}
