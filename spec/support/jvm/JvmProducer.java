import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Properties;

/**
 * Runs a Kafka producer that is controlled by commands on stdin.
 * Usage: JvmProducer SENDER PROPERTY=VALUE...
 * SENDER is "OldSender" for the Scala producer, or "NewSender" for KafkaProducer.
 *
 * "send TOPIC PARTITION COUNT" is followed by COUNT lines with one message each. A message has these tab-separated
 * fields: timestamp, key, value, then a name and a value for each header. Bytes are in base64, and "-" stands for null.
 * The response has one item "OFFSET TIMESTAMP" per message.
 *
 * "fill TOPIC PARTITIONS COUNT VALUE_BYTES KEYS" generates COUNT messages, and sends them to the first PARTITIONS
 * partitions in turn. Each value has VALUE_BYTES bytes. KEYS is the number of different keys, or 0 for null keys.
 *
 * "begin", "commit" and "abort" control a transaction. When stdin ends, the program exits immediately.
 */
public final class JvmProducer {
  private static final BufferedReader IN =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));

  private final Sender sender;

  private JvmProducer(Sender sender) {
    this.sender = sender;
  }

  public static void main(String[] args) throws Exception {
    Sender sender = (Sender) Class.forName(args[0]).getDeclaredConstructor().newInstance();
    Responses.respond(() -> sender.open(properties(args)));
    JvmProducer producer = new JvmProducer(sender);
    for (String line; (line = IN.readLine()) != null; ) {
      String[] words = line.split(" ");
      // Read all lines of the command before running it. Otherwise, a failure would leave message lines on stdin, and
      // they would be mistaken for commands.
      List<Sender.Outgoing> messages = words[0].equals("send") ? producer.readMessages(words) : null;
      Responses.respond(() -> producer.run(words, messages));
    }
    Runtime.getRuntime().halt(0);
  }

  private static Properties properties(String[] args) {
    Properties properties = new Properties();
    for (int i = 1; i < args.length; i++) {
      int equals = args[i].indexOf('=');
      properties.put(args[i].substring(0, equals), args[i].substring(equals + 1));
    }
    return properties;
  }

  private void run(String[] words, List<Sender.Outgoing> messages) throws Exception {
    switch (words[0]) {
      case "send":
        for (Sender.Sent sent : sender.send(messages)) Responses.say("item " + sent.offset + " " + sent.timestamp);
        break;
      case "fill":
        sender.sendAll(new Filling(words[1], Integer.parseInt(words[2]), Long.parseLong(words[3]),
            Integer.parseInt(words[4]), Integer.parseInt(words[5])));
        break;
      case "begin":
      case "commit":
      case "abort": sender.transaction(words[0]); break;
      default: throw new IllegalArgumentException("unknown command " + words[0]);
    }
  }

  private List<Sender.Outgoing> readMessages(String[] words) throws IOException {
    List<Sender.Outgoing> messages = new ArrayList<>();
    for (int i = Integer.parseInt(words[3]); i > 0; i--) {
      String[] fields = IN.readLine().split("\t", -1);
      Long timestamp = fields[0].equals("-") ? null : Long.valueOf(fields[0]);
      List<Object> headers = new ArrayList<>();
      for (int at = 3; at < fields.length; at += 2) {
        headers.add(new String(bytes(fields[at]), StandardCharsets.UTF_8));
        headers.add(bytes(fields[at + 1]));
      }
      messages.add(new Sender.Outgoing(
          words[1], Integer.parseInt(words[2]), timestamp, bytes(fields[1]), bytes(fields[2]), headers));
    }
    return messages;
  }

  private static byte[] bytes(String text) {
    return text.equals("-") ? null : Base64.getDecoder().decode(text);
  }
}
