/**
 * Fills a topic like Loader, but adds four typical headers to each message. This code is kept out of Loader so that
 * Loader still compiles against Kafka 0.10, which has no headers.
 */
public class HeaderLoader {
    public static void main(String[] args) throws Exception {
        byte[] trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".getBytes();
        byte[] content = "application/json".getBytes();
        byte[] type = "order.created".getBytes();
        byte[] id = "3f2b8c1e-5d47-4a96-b0e3-7c9a1d6f4e28".getBytes();
        Loader.load(args, record -> record.headers()
            .add("traceparent", trace).add("content-type", content).add("event-type", type).add("event-id", id));
    }
}
