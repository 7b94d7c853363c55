import { messageLine } from '../../../../lib/common/consoleLogger';
import { silentLogger } from '../../../../lib/common/logger';
import { waitFor } from '../../../support/waitFor';
import { parts } from '../support/messageStreams';
import { feed } from '../support/parts';

it("the warnings about a retry that hangs give the last attempt's error before their advice", async () => {
  const lines: string[] = [];
  const warn = (text: string, fields?: object): void => void lines.push(messageLine(text, fields));
  const { stream, a } = parts({ logger: { ...silentLogger, warn } });
  feed(a, 100);
  void stream.forEach(
    ({ offset }, { attempt }) => {
      if (offset > 0) return null;
      if (attempt === 1) throw new Error('the database is down');
      return new Promise(() => undefined);
    },
    { concurrency: 2, order: 'none', maxAhead: 10, retries: 1 },
  );
  try {
    await waitFor(() => lines.length > 0, { description: 'the warning about the slow call' });
    stream.interrupt(() => true, 'it is too slow', 'Raise the timeout');
  } finally {
    stream.close();
  }
  expect(lines).toEqual([
    expect.stringMatching(/has not finished .* last attempt failed: the database is down\. .* a timeout$/),
    expect.stringMatching(/too slow; its last attempt failed: the database is down\. Raise the timeout$/),
  ]);
});
