import java.util.Collections;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Joins a group and prints "PARTITION OFFSET TIME" for each message, like clients/member.ts.
 * Arguments: BROKER TOPIC GROUP HEARTBEAT_MS SESSION_MS [SETTING VALUE]...
 */
public class Member {
    private static final long PRINT_INTERVAL_MS = 100;

    // This uses the deprecated poll(long), the only poll that both Kafka 0.10 and 3.9 have.
    @SuppressWarnings("deprecation")
    public static void main(String[] args) {
        Parent.exitWithIt();
        Properties properties = new Properties();
        properties.put("bootstrap.servers", args[0]);
        properties.put("group.id", args[2]);
        properties.put("heartbeat.interval.ms", args[3]);
        properties.put("session.timeout.ms", args[4]);
        for (int at = 5; at < args.length; at += 2) properties.put(args[at], args[at + 1]);
        ByteArrayDeserializer bytes = new ByteArrayDeserializer();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties, bytes, bytes)) {
            consumer.subscribe(Collections.singletonList(args[1]));
            while (true) {
                StringBuilder lines = new StringBuilder();
                long printAt = System.currentTimeMillis() + PRINT_INTERVAL_MS;
                while (System.currentTimeMillis() < printAt) {
                    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(PRINT_INTERVAL_MS)) {
                        lines.append(record.partition()).append(' ').append(record.offset()).append(' ');
                        lines.append(System.currentTimeMillis()).append('\n');
                    }
                }
                System.out.print(lines);
            }
        }
    }
}
