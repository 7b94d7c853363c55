/** Prints responses for the parent process. A response is any number of "item" lines, then an "ok" or "failed" line. */
final class Responses {
  private Responses() {}

  interface Step {
    void run() throws Exception;
  }

  /** Runs `step`, then prints "> ok", or "> failed" and the root cause if `step` throws. */
  static void respond(Step step) {
    try {
      step.run();
      say("ok");
    } catch (Throwable failure) {
      failure.printStackTrace();
      Throwable cause = failure;
      while (cause.getCause() != null) cause = cause.getCause();
      say("failed " + cause.toString().replaceAll("\\s+", " "));
    }
  }

  /** Prints a response line. The prefix "> " tells it apart from the lines that brokers and clients write to stdout. */
  static void say(String line) {
    synchronized (System.out) {
      System.out.println("> " + line);
      System.out.flush();
    }
  }
}
