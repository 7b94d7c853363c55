import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import kafka.common.TopicAndPartition;
import kafka.consumer.AssignmentContext;
import kafka.consumer.PartitionAssignor$;
import org.I0Itec.zkclient.ZkClient;
import org.I0Itec.zkclient.serialize.ZkSerializer;
import scala.Tuple2;
import scala.collection.Iterable;
import scala.collection.Iterator;

/**
 * Runs Kafka's Scala assignors on groups whose members are registered in ZooKeeper.
 * Usage: AssignorOracle ZOOKEEPER_CONNECT
 *
 * Each command on stdin is a tab-separated line "GROUP MEMBER...". The program computes the assignment of each listed
 * member, with both range and roundrobin. The response has one tab-separated item "STRATEGY TOPIC PARTITION THREAD" per
 * partition. If a strategy fails, its only item is "STRATEGY REASON".
 *
 * The program works with the jars of any release that has the Scala consumer and the roundrobin strategy, and uses
 * reflection where these releases differ. It exits when stdin ends.
 */
public final class AssignorOracle {
  private static final List<String> STRATEGIES = List.of("range", "roundrobin");
  private static final int TIMEOUT_MS = 30_000;

  private final Object zookeeper;

  private AssignorOracle(Object zookeeper) {
    this.zookeeper = zookeeper;
  }

  public static void main(String[] args) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    AssignorOracle[] oracle = new AssignorOracle[1];
    Responses.respond(() -> oracle[0] = new AssignorOracle(connect(args[0])));
    for (String line; (line = in.readLine()) != null; ) {
      String[] words = line.split("\t");
      Responses.respond(() -> oracle[0].assign(words[0], Arrays.copyOfRange(words, 1, words.length)));
    }
    Runtime.getRuntime().halt(0);
  }

  /**
   * Connects to ZooKeeper, and returns the kind of client that AssignmentContext's constructor expects: a ZkClient in
   * Kafka 0.8, or a ZkUtils in later releases.
   */
  private static Object connect(String connect) throws Exception {
    for (Method method : Class.forName("kafka.utils.ZkUtils").getMethods()) {
      if (method.getName().equals("apply") && method.getParameterCount() == 4) {
        return method.invoke(null, connect, TIMEOUT_MS, TIMEOUT_MS, false);
      }
    }
    Object serializer = Class.forName("kafka.utils.ZKStringSerializer$").getField("MODULE$").get(null);
    return new ZkClient(connect, TIMEOUT_MS, TIMEOUT_MS, (ZkSerializer) serializer);
  }

  private void assign(String group, String[] members) throws Exception {
    AssignmentContext[] contexts = new AssignmentContext[members.length];
    for (int i = 0; i < members.length; i++) {
      contexts[i] = (AssignmentContext)
          AssignmentContext.class.getConstructors()[0].newInstance(group, members[i], true, zookeeper);
    }
    for (String strategy : STRATEGIES) {
      try {
        Map<String, String> owners = new TreeMap<>();
        for (AssignmentContext context : contexts) addOwners(owners, assigned(strategy, context));
        owners.forEach((partition, thread) -> Responses.say("item " + strategy + "\t" + partition + "\t" + thread));
      } catch (RuntimeException refused) {
        Responses.say("item " + strategy + "\t" + refused.toString().replaceAll("\\s+", " "));
      }
    }
  }

  private static Iterable<?> assigned(String strategy, AssignmentContext context) {
    Object assignment = PartitionAssignor$.MODULE$.createInstance(strategy).assign(context);
    return (Iterable<?>) assignment;
  }

  /**
   * Copies an assignor's result into `owners`, which maps each partition to its thread. In Kafka 0.8, the result
   * is a map from partition to thread, for one member only. In later releases, the result contains one such map for
   * each consumer id.
   */
  private static void addOwners(Map<String, String> owners, Iterable<?> assignment) {
    for (Iterator<?> entries = assignment.iterator(); entries.hasNext(); ) {
      Tuple2<?, ?> entry = (Tuple2<?, ?>) entries.next();
      if (!(entry._1() instanceof TopicAndPartition)) {
        addOwners(owners, (Iterable<?>) entry._2());
        continue;
      }
      TopicAndPartition at = (TopicAndPartition) entry._1();
      String thread = entry._2().toString();
      String other = owners.put(at.topic() + "\t" + at.partition(), thread);
      if (other != null && !other.equals(thread)) {
        throw new IllegalStateException("members do not agree about " + at + ": " + other + " or " + thread);
      }
    }
  }
}
