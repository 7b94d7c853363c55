import java.lang.reflect.Field;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import kafka.consumer.KafkaStream;
import kafka.javaapi.consumer.ConsumerConnector;
import scala.Tuple2;

/**
 * Finds the thread id of a stream, which the Scala connector's API does not expose. The connector keeps a private map
 * from (topic, thread id) to queue. This class finds the stream's queue in that map, and takes the thread id from the
 * key.
 */
final class StreamThreads {
  private final ConsumerConnector connector;

  StreamThreads(ConsumerConnector connector) {
    this.connector = connector;
  }

  /** Returns the thread id under which the stream reads `topic`. Throws if the stream does not read that topic. */
  String threadId(KafkaStream<?, ?> stream, String topic) throws Exception {
    Object queue = fieldOf(stream, BlockingQueue.class);
    Object scala = fieldOf(connector, Class.forName("kafka.consumer.ZookeeperConsumerConnector"));
    for (Field field : scala.getClass().getDeclaredFields()) {
      if (!field.getType().getName().equals("kafka.utils.Pool")) continue;
      field.setAccessible(true);
      Map<?, ?> entries = (Map<?, ?>) fieldOf(field.get(scala), Map.class);
      for (Map.Entry<?, ?> entry : entries.entrySet()) {
        if (entry.getValue() != queue) continue;
        Tuple2<?, ?> key = (Tuple2<?, ?>) entry.getKey();
        if (key._1().equals(topic)) return key._2().toString();
      }
    }
    throw new IllegalStateException("this connector stores the queues of its streams differently");
  }

  /**
   * Returns the value of the first field of `object` that has the given type, including private and inherited fields.
   */
  private static Object fieldOf(Object object, Class<?> type) throws IllegalAccessException {
    for (Class<?> at = object.getClass(); at != null; at = at.getSuperclass()) {
      for (Field field : at.getDeclaredFields()) {
        if (!type.isAssignableFrom(field.getType())) continue;
        field.setAccessible(true);
        return field.get(object);
      }
    }
    throw new IllegalStateException(object.getClass() + " has no field of " + type);
  }
}
