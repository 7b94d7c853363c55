import java.util.List;
import java.util.Properties;

/** A common interface over the producer APIs of different Kafka releases. JvmProducer sends through it. */
interface Sender {
  void open(Properties properties) throws Exception;

  /** Sends the messages, and waits until the brokers have stored them. Returns one result per message, in order. */
  List<Sent> send(List<Outgoing> messages) throws Exception;

  /**
   * Sends messages until `messages.next()` returns null, and waits until the brokers have stored them.
   * Use it for large numbers of messages whose offsets are not needed.
   */
  void sendAll(Source messages) throws Exception;

  /** Runs one step of a transaction: "begin", "commit" or "abort". */
  void transaction(String step) throws Exception;

  interface Source {
    Outgoing next();
  }

  /** A message for a partition; key, value and timestamp may be null. */
  final class Outgoing {
    final String topic;
    final int partition;
    final Long timestamp;
    final byte[] key;
    final byte[] value;
    /** The record headers, as alternating names and values. */
    final List<Object> headers;

    Outgoing(String topic, int partition, Long timestamp, byte[] key, byte[] value, List<Object> headers) {
      this.topic = topic;
      this.partition = partition;
      this.timestamp = timestamp;
      this.key = key;
      this.value = value;
      this.headers = headers;
    }
  }

  /** The offset and timestamp that the broker gave a message. Each is -1 if the producer does not report it. */
  final class Sent {
    final long offset;
    final long timestamp;

    Sent(long offset, long timestamp) {
      this.offset = offset;
      this.timestamp = timestamp;
    }
  }
}
