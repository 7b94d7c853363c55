import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Runs the KafkaConsumer of any release since 0.9 as a member of a group.
 * Usage: JavaConsumer PROPERTY=VALUE... -- TOPIC...
 *
 * The program prints these events on stdout, as one JSON object per line: owned (whenever its partitions change),
 * revoked, message, error and done. The line "stop" on stdin makes the consumer commit and close. When stdin ends, the
 * program exits immediately.
 */
public final class JavaConsumer {
  private static final long POLL_MS = 100;

  private static volatile boolean stopping = false;
  /**
   * True while KafkaConsumer.close() runs. close() commits by itself, so the rebalance listener must not commit then.
   * The listener cannot check `stopping` instead: that flag is already set during the last poll(), and the listener
   * must still commit if that poll revokes partitions.
   */
  private static boolean closing = false;

  private JavaConsumer() {}

  public static void main(String[] args) {
    List<String> all = List.of(args);
    int end = all.indexOf("--");
    Properties properties = new Properties();
    for (String arg : all.subList(0, end)) {
      int equals = arg.indexOf('=');
      properties.put(arg.substring(0, equals), arg.substring(equals + 1));
    }
    readCommands();
    int status = 0;
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties)) {
      consumer.subscribe(all.subList(end + 1, all.size()), new Listener(consumer, properties));
      read(consumer);
      closing = true;
    } catch (Throwable failure) {
      failure.printStackTrace();
      JsonLines.print("error", "message", JsonLines.quote(failure.toString()));
      status = 1;
    }
    if (status == 0) JsonLines.print("done");
    System.exit(status);
  }

  private static void read(KafkaConsumer<byte[], byte[]> consumer) throws Exception {
    Set<TopicPartition> owned = new HashSet<>();
    while (!stopping) {
      ConsumerRecords<byte[], byte[]> records = poll(consumer);
      if (!owned.equals(consumer.assignment())) {
        owned = new HashSet<>(consumer.assignment());
        print("owned", owned);
      }
      for (ConsumerRecord<byte[], byte[]> record : records) {
        JsonLines.print("message", "topic", JsonLines.quote(record.topic()),
            "partition", String.valueOf(record.partition()), "offset", String.valueOf(record.offset()),
            "value", JsonLines.quote(record.value() == null ? null : new String(record.value(), UTF_8)));
      }
    }
  }

  /** Calls poll by reflection, because poll(Duration) exists only since Kafka 2.0, and poll(long) only until 3.9. */
  @SuppressWarnings("unchecked")
  private static ConsumerRecords<byte[], byte[]> poll(KafkaConsumer<byte[], byte[]> consumer) throws Exception {
    Method method;
    Object limit;
    try {
      method = KafkaConsumer.class.getMethod("poll", Duration.class);
      limit = Duration.ofMillis(POLL_MS);
    } catch (NoSuchMethodException before20) {
      method = KafkaConsumer.class.getMethod("poll", long.class);
      limit = POLL_MS;
    }
    return (ConsumerRecords<byte[], byte[]>) method.invoke(consumer, limit);
  }

  private static void print(String event, Collection<TopicPartition> all) {
    Map<String, String> partitions = new TreeMap<>();
    for (TopicPartition at : all) partitions.put(at.topic() + "/" + at.partition(), "");
    JsonLines.print(event, "partitions", JsonLines.object(partitions));
  }

  private static void readCommands() {
    Thread reader = new Thread(() -> {
      try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
        for (String line; (line = in.readLine()) != null; ) if (line.equals("stop")) stopping = true;
      } catch (IOException broken) {
        // Treat a broken pipe like the end of stdin.
      }
      Runtime.getRuntime().halt(3);
    });
    reader.setDaemon(true);
    reader.start();
  }

  private static final class Listener implements ConsumerRebalanceListener {
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final boolean isCooperative;

    Listener(KafkaConsumer<byte[], byte[]> consumer, Properties properties) {
      this.consumer = consumer;
      isCooperative = properties.getProperty("partition.assignment.strategy", "").endsWith(".CooperativeStickyAssignor");
    }

    /**
     * Commits if the consumer uses cooperative rebalancing. KafkaConsumer auto-commits when a rebalance starts, but a
     * cooperative consumer keeps reading after that, so it may have uncommitted messages when its partitions are
     * revoked.
     */
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      if (isCooperative && !closing) consumer.commitSync();
      print("revoked", partitions);
    }

    /** KafkaConsumer calls this method since Kafka 2.4. The listener interface of older releases does not have it. */
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      print("revoked", partitions);
    }

    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
  }
}
