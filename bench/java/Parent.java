import java.io.IOException;
import java.io.OutputStream;

/** Ties the lifetime of this process to the process that started it. */
final class Parent {
    private Parent() {}

    /** Exits when stdin ends, so that this process cannot outlive the benchmark. */
    static void exitWithIt() {
        Thread watcher = new Thread(() -> {
            try {
                System.in.transferTo(OutputStream.nullOutputStream());
            } catch (IOException error) {
                error.printStackTrace();
            }
            System.exit(0);
        });
        watcher.setDaemon(true);
        watcher.start();
    }
}
