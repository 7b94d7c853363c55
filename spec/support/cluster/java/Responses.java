/** The responses to the process that controls this program: any number of items, then one line with the outcome. */
final class Responses {
  private Responses() {}

  interface Step {
    void run() throws Exception;
  }

  /** Runs the step and reports "ok", or "failed" with the reason. */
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

  /** Prints a response line with the prefix "> ", because brokers and clients also write to stdout. */
  static void say(String line) {
    synchronized (System.out) {
      System.out.println("> " + line);
      System.out.flush();
    }
  }
}
