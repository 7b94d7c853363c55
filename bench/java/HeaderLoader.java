/**
 * Fills a topic like Loader, but adds up to four typical headers to each message. Their number follows Loader's
 * arguments. This code is kept out of Loader so that Loader still compiles against Kafka 0.10, which has no headers.
 */
public class HeaderLoader {
    public static void main(String[] args) throws Exception {
        String[] names = {"traceparent", "content-type", "event-type", "event-id"};
        byte[][] values = {
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".getBytes(),
            "application/json".getBytes(),
            "order.created".getBytes(),
            "3f2b8c1e-5d47-4a96-b0e3-7c9a1d6f4e28".getBytes(),
        };
        int count = Integer.parseInt(args[8]);
        Loader.load(args, record -> {
            for (int at = 0; at < count; at++) record.headers().add(names[at], values[at]);
        });
    }
}
