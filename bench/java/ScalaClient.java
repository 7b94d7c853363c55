import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.LongAdder;
import kafka.consumer.Consumer;
import kafka.consumer.ConsumerConfig;
import kafka.consumer.ConsumerIterator;
import kafka.consumer.KafkaStream;
import kafka.javaapi.consumer.ConsumerConnector;
import org.apache.log4j.Level;
import org.apache.log4j.Logger;

/**
 * Processes COUNT messages with the original Scala connector, like clients/connectorWork.ts, and prints a report.
 * Arguments: ZOOKEEPER TOPIC GROUP COUNT THREADS STEPS. STEPS is the number of xorshift steps to compute for each
 * message. If STEPS is 0, each message's JSON is parsed instead.
 */
@SuppressWarnings("deprecation")
public class ScalaClient {
    private static final long POLL_MS = 5;
    private static final LongAdder FINISHED = new LongAdder();

    public static void main(String[] args) throws Exception {
        // Without a configuration, log4j would format every debug message.
        Logger.getRootLogger().setLevel(Level.WARN);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        String topic = args[1];
        int count = Integer.parseInt(args[3]);
        Properties properties = new Properties();
        properties.put("zookeeper.connect", args[0]);
        properties.put("group.id", args[2]);
        properties.put("auto.offset.reset", "smallest");
        ConsumerConnector connector = Consumer.createJavaConsumerConnector(new ConsumerConfig(properties));
        Map<String, Integer> threads = Map.of(topic, Integer.valueOf(args[4]));
        List<Worker> workers = new ArrayList<>();
        for (KafkaStream<byte[], byte[]> stream : connector.createMessageStreams(threads).get(topic)) {
            workers.add(new Worker(stream, Integer.parseInt(args[5])));
        }
        workers.forEach(Thread::start);
        Report report = new Report();
        awaitFinished(1);
        report.begin();
        awaitFinished(count);
        report.end();
        connector.shutdown();
        int checksum = 0;
        for (Worker worker : workers) {
            worker.join();
            checksum += worker.sum;
        }
        report.print(FINISHED.intValue(), checksum);
    }

    private static void awaitFinished(int count) throws InterruptedException {
        while (FINISHED.sum() < count) Thread.sleep(POLL_MS);
    }

    /** A thread that reads and processes the messages of one stream. */
    private static final class Worker extends Thread {
        private final ObjectMapper json = new ObjectMapper();
        private final KafkaStream<byte[], byte[]> stream;
        private final int steps;
        private int sum;
        /** The result of `compute` or `parse`. It is stored so that the compiler cannot optimize those calls away. */
        private int result;

        Worker(KafkaStream<byte[], byte[]> stream, int steps) {
            this.stream = stream;
            this.steps = steps;
        }

        @Override
        public void run() {
            Checksum checksum = new Checksum();
            for (ConsumerIterator<byte[], byte[]> messages = stream.iterator(); messages.hasNext(); ) {
                byte[] value = messages.next().message();
                result ^= steps > 0 ? compute(checksum.messages() + 1) : parse(value);
                checksum.add(value);
                FINISHED.increment();
            }
            sum = checksum.sum();
        }

        /** Simulates CPU work with the same xorshift steps as clients/work.ts. */
        private int compute(int seed) {
            int state = seed;
            for (int step = 0; step < steps; step++) {
                state ^= state << 13;
                state ^= state >>> 17;
                state ^= state << 5;
            }
            return state;
        }

        private int parse(byte[] value) {
            try {
                return json.readTree(value).get("user").intValue();
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }
}
