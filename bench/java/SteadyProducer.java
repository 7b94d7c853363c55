import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Produces a steady load. The partitions are split into SLICES sets. Every INTERVAL_MS, the producer writes one message
 * to each partition of the next set.
 * Arguments: BROKER TOPIC[,TOPIC]... PARTITIONS_PER_TOPIC SIZE INTERVAL_MS SLICES.
 */
public class SteadyProducer {
    public static void main(String[] args) throws Exception {
        Parent.exitWithIt();
        int partitions = Integer.parseInt(args[2]);
        byte[] value = new byte[Integer.parseInt(args[3])];
        long intervalMs = Long.parseLong(args[4]);
        int slices = Integer.parseInt(args[5]);
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (String topic : args[1].split(",")) {
            for (int partition = 0; partition < partitions; partition++) {
                records.add(new ProducerRecord<>(topic, partition, null, value));
            }
        }
        // Shuffle, so that a slice does not coincide with the partitions that are assigned to one consumer.
        Collections.shuffle(records, new Random(1));
        Properties properties = new Properties();
        properties.put("bootstrap.servers", args[0]);
        properties.put("acks", "1");
        // The long linger time holds messages back until flush(), so that one request carries all messages of a slice.
        properties.put("linger.ms", "1000");
        ByteArraySerializer bytes = new ByteArraySerializer();
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(properties, bytes, bytes)) {
            for (int slice = 0; ; slice = (slice + 1) % slices) {
                for (int at = slice; at < records.size(); at += slices) producer.send(records.get(at));
                producer.flush();
                Thread.sleep(intervalMs - System.currentTimeMillis() % intervalMs);
            }
        }
    }
}
