import java.io.IOException;
import java.io.OutputStream;

/** The process that started this one. */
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
