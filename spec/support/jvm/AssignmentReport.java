import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.TreeMap;
import kafka.javaapi.consumer.ConsumerConnector;

/**
 * Prints the assignment that a Scala connector has computed in a rebalance, as an "assigned" event on stdout. The event
 * maps each "topic/partition" to a thread id. Connectors from Kafka 0.9 on pass the assignment to a rebalance listener
 * before they start to fetch. This class registers its listener by reflection, so that it also compiles with older
 * connectors, which have no listener.
 */
final class AssignmentReport {
  private AssignmentReport() {}

  static void listenTo(ConsumerConnector connector) throws ReflectiveOperationException {
    for (Method method : ConsumerConnector.class.getMethods()) {
      if (!method.getName().equals("setConsumerRebalanceListener")) continue;
      Class<?> type = method.getParameterTypes()[0];
      method.invoke(connector, Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, call, args) -> {
        if (call.getName().equals("beforeStartingFetchers")) print((Map<?, ?>) args[1]);
        return null;
      }));
    }
  }

  private static void print(Map<?, ?> threadsByTopic) {
    Map<String, String> assigned = new TreeMap<>();
    threadsByTopic.forEach((topic, threads) ->
        ((Map<?, ?>) threads).forEach((partition, thread) -> assigned.put(topic + "/" + partition, thread.toString())));
    JsonLines.print("assigned", "partitions", JsonLines.object(assigned));
  }
}
