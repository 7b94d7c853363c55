import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Writes one message to each partition in each interval. Arguments: BROKER TOPIC PARTITIONS SIZE INTERVAL_MS. */
public class SteadyProducer {
    public static void main(String[] args) throws Exception {
        Parent.exitWithIt();
        int partitions = Integer.parseInt(args[2]);
        byte[] value = new byte[Integer.parseInt(args[3])];
        long intervalMs = Long.parseLong(args[4]);
        Properties properties = new Properties();
        properties.put("bootstrap.servers", args[0]);
        properties.put("acks", "1");
        // Only flush() sends, so that one request carries the messages of all partitions.
        properties.put("linger.ms", "1000");
        ByteArraySerializer bytes = new ByteArraySerializer();
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(properties, bytes, bytes)) {
            while (true) {
                for (int partition = 0; partition < partitions; partition++) {
                    producer.send(new ProducerRecord<>(args[1], partition, null, value));
                }
                producer.flush();
                Thread.sleep(intervalMs - System.currentTimeMillis() % intervalMs);
            }
        }
    }
}
