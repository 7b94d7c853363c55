import java.util.Collections;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/**
 * Reads COUNT messages with the KafkaConsumer on the class path, and prints a report.
 * Arguments: BROKER TOPIC GROUP COUNT.
 */
public class ConsumerClient {
    // This uses the deprecated poll(long), the only poll that both Kafka 0.10 and 3.9 have.
    @SuppressWarnings("deprecation")
    public static void main(String[] args) throws Exception {
        int count = Integer.parseInt(args[3]);
        Properties properties = new Properties();
        properties.put("bootstrap.servers", args[0]);
        properties.put("group.id", args[2]);
        properties.put("auto.offset.reset", "earliest");
        // Turn CRC checks off, as the Java client's documentation suggests for the highest throughput.
        properties.put("check.crcs", "false");
        properties.put("key.deserializer", "org.apache.kafka.common.serialization.ByteArrayDeserializer");
        properties.put("value.deserializer", "org.apache.kafka.common.serialization.ByteArrayDeserializer");
        Checksum checksum = new Checksum();
        Report report = new Report();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties)) {
            consumer.subscribe(Collections.singletonList(args[1]));
            while (checksum.messages() < count) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(100);
                if (!records.isEmpty()) report.begin();
                for (ConsumerRecord<byte[], byte[]> record : records) checksum.add(record.value());
            }
            report.end();
        }
        report.print(checksum.messages(), checksum.sum());
    }
}
