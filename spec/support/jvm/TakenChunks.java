import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import kafka.consumer.ConsumerIterator;

/**
 * Reports when a Scala ConsumerIterator takes the next chunk (the messages fetched from one partition) from its queue.
 * The connector's API does not expose chunks, so this class wraps the queue in a proxy.
 */
final class TakenChunks {
  /** Calls the listener whenever the iterator has taken a chunk from its queue, before it starts to read that chunk. */
  static void listenTo(ConsumerIterator<?, ?> iterator, Callable<?> listener) throws ReflectiveOperationException {
    Field channel = ConsumerIterator.class.getDeclaredField("channel");
    channel.setAccessible(true);
    Object queue = channel.get(iterator);
    channel.set(iterator, Proxy.newProxyInstance(null, new Class<?>[] {BlockingQueue.class}, (proxy, method, args) -> {
      Object result = method.invoke(queue, args);
      if (method.getName().matches("take|poll")) listener.call();
      return result;
    }));
  }
}
