import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;

/**
 * Times a client from its first message to its last, and prints the results as JSON, in the format of `ClientReport` in
 * clients/job.ts.
 */
final class Report {
    private static final OperatingSystemMXBean SYSTEM =
        (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    private long firstNs;
    private long firstCpuNs;
    private long lastNs;
    private long lastCpuNs;

    /** Starts the clock. Later calls have no effect. */
    void begin() {
        if (firstNs != 0) return;
        firstNs = System.nanoTime();
        firstCpuNs = SYSTEM.getProcessCpuTime();
    }

    void end() {
        lastNs = System.nanoTime();
        lastCpuNs = SYSTEM.getProcessCpuTime();
    }

    void print(int messages, int checksum) throws Exception {
        System.out.printf(
            "{\"messages\":%d,\"checksum\":%d,\"tookMs\":%.3f,\"steadyCpuMs\":%.3f,\"cpuMs\":%.3f,\"maxRssBytes\":%d}%n",
            messages, checksum, (lastNs - firstNs) / 1e6, (lastCpuNs - firstCpuNs) / 1e6,
            SYSTEM.getProcessCpuTime() / 1e6, maxRssBytes());
    }

    /** The peak resident size, or 0 without /proc. */
    private static long maxRssBytes() throws Exception {
        Path status = Paths.get("/proc/self/status");
        if (!Files.exists(status)) return 0;
        for (String line : Files.readAllLines(status)) {
            if (line.startsWith("VmHWM:")) return Long.parseLong(line.replaceAll("\\D", "")) * 1024;
        }
        return 0;
    }
}
