import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Runs members of one group, each in a thread. Reads the commands "join MEMBER TOPIC..." and "leave MEMBER" from stdin.
 * Prints "rebalanced MEMBER TIME" after each rebalance, and "read MEMBER TIME TOPIC/PARTITION OFFSET TIMESTAMP" for each
 * message, as clients/connectorGroup.ts does.
 * Arguments: the consumer's settings, as [SETTING VALUE]...
 */
public class Group {
    private static final long PRINT_INTERVAL_MS = 100;
    private static final Set<String> RUNNING = ConcurrentHashMap.newKeySet();
    private static final StringBuffer LINES = new StringBuffer();

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        Properties properties = new Properties();
        for (int at = 0; at < args.length; at += 2) properties.put(args[at], args[at + 1]);
        new Thread(Group::print).start();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = commands.readLine()) != null; ) {
            List<String> words = Arrays.asList(line.split(" "));
            String member = words.get(1);
            if (words.get(0).equals("join")) {
                RUNNING.add(member);
                new Thread(() -> read(member, words.subList(2, words.size()), properties)).start();
            } else {
                RUNNING.remove(member);
            }
        }
        System.exit(0);
    }

    private static void read(String member, List<String> topics, Properties properties) {
        ByteArrayDeserializer bytes = new ByteArrayDeserializer();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties, bytes, bytes)) {
            consumer.subscribe(topics, new ConsumerRebalanceListener() {
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                    LINES.append("rebalanced " + member + " " + System.currentTimeMillis() + "\n");
                }
            });
            while (RUNNING.contains(member)) {
                // Use poll(Duration), because poll(long) would deliver nothing until a rebalance has ended.
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(PRINT_INTERVAL_MS))) {
                    LINES.append("read " + member + " " + System.currentTimeMillis() + " " + record.topic() + "/"
                            + record.partition() + " " + record.offset() + " " + record.timestamp() + "\n");
                }
            }
        }
    }

    private static void print() {
        while (true) {
            try {
                Thread.sleep(PRINT_INTERVAL_MS);
            } catch (InterruptedException error) {
                return;
            }
            String lines = LINES.toString();
            LINES.delete(0, lines.length());
            System.out.print(lines);
        }
    }
}
