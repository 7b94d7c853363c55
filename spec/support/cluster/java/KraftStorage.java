import java.io.File;
import java.io.PrintStream;
import java.security.MessageDigest;
import java.util.Base64;

/** Prepares the data folders of a KRaft broker, which does not start with empty ones. */
final class KraftStorage {
  private KraftStorage() {}

  /** Does nothing if the folders are already formatted. */
  static void format(File settings) throws Exception {
    String[] arguments = {"format", "--ignore-formatted", "--config", settings.getPath(), "--cluster-id", clusterId(settings)};
    Object code = Class.forName("kafka.tools.StorageTool")
        .getMethod("execute", String[].class, PrintStream.class)
        .invoke(null, arguments, System.err);
    if (!code.equals(0)) throw new IllegalStateException("the storage tool ended with " + code);
  }

  /** 16 bytes in base64url. The brokers of a cluster share a folder, and clients must tell two clusters apart. */
  private static String clusterId(File settings) throws Exception {
    byte[] bytes = MessageDigest.getInstance("MD5").digest(settings.getAbsoluteFile().getParent().getBytes("UTF-8"));
    bytes[0] = 0; // an id that starts with a dash would be taken for an option
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
