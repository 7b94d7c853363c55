import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.PatternSyntaxException;

/**
 * Reports which topic names a regex matches in java.util.regex.
 * Usage: RegexOracle TOPIC...
 *
 * A command on stdin is a line with a count, followed by that many lines, each with a regex in base64. For each regex,
 * the program prints "item" and one of these results:
 * - one digit per TOPIC: 1 if the regex matches it, otherwise 0
 * - "refused REASON" if Java rejects the regex
 * - "slow" if matching has timed out
 */
public final class RegexOracle {
  private static final long LIMIT_MS = 1_000;

  private final String[] topics;
  private final ExecutorService matching = Executors.newCachedThreadPool(RegexOracle::thread);

  private RegexOracle(String[] topics) {
    this.topics = topics;
  }

  public static void main(String[] topics) throws Exception {
    RegexOracle oracle = new RegexOracle(topics);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
    Responses.say("ok");
    for (String count = in.readLine(); count != null; count = in.readLine()) {
      int regexes = Integer.parseInt(count);
      Responses.respond(() -> {
        for (int i = 0; i < regexes; i++) {
          byte[] regex = Base64.getDecoder().decode(in.readLine());
          Responses.say("item " + oracle.evaluate(new String(regex, StandardCharsets.UTF_8)));
        }
      });
    }
    // Halt the JVM, because a thread may still be backtracking in a regex, which cannot be interrupted.
    Runtime.getRuntime().halt(0);
  }

  private static Thread thread(Runnable work) {
    Thread thread = new Thread(work, "matching");
    thread.setDaemon(true);
    return thread;
  }

  private String evaluate(String regex) throws Exception {
    Future<String> matches = matching.submit(() -> matches(regex));
    try {
      return matches.get(LIMIT_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException backtracks) {
      return "slow";
    }
  }

  private String matches(String regex) {
    StringBuilder results = new StringBuilder();
    try {
      for (String topic : topics) results.append(topic.matches(regex) ? '1' : '0');
      return results.toString();
    } catch (PatternSyntaxException refused) {
      return "refused " + refused.getDescription();
    } catch (RuntimeException defect) {
      // Some unusual character classes compile, but then throw a NullPointerException when they are matched.
      return "refused " + defect;
    }
  }
}
