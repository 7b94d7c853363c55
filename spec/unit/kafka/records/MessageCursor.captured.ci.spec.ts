import { scanMessageSet } from '../../../../lib/kafka/records/messageSet';
import { CAPTURED_RELEASES, releaseOf } from '../../../tools/capture/releases';
import {
  RESPONSES,
  responsesOf,
  decodeAll,
  expectedMessages,
  readResponse,
  recordsOf,
  TOPICS,
} from '../support/captures';

/** Since 2.0, brokers pad converted responses with a meaningless entry that is always truncated. */
function mayBePadded(kafka: string): boolean {
  return releaseOf(kafka).fetchVersions.includes(10);
}

describe.each(TOPICS)('the response of Kafka $kafka for $topic', (topic) => {
  it.each(responsesOf(topic))('is decoded as it was produced: $label', (captured) => {
    const response = readResponse(captured.version, Buffer.from(captured.body, 'base64'));

    expect(response).toMatchObject({
      errorCode: 0,
      partitions: [
        {
          topic: topic.topic,
          partition: 0,
          errorCode: captured.errorCode,
          highWatermark: captured.highWatermark,
        },
      ],
    });
    const { records = Buffer.alloc(0), abortedTransactions } = response.partitions[0] ?? {};

    expect(
      decodeAll(records, captured.offset, abortedTransactions === undefined ? {} : { abortedTransactions }),
    ).toEqual(expectedMessages(captured));
  });

  it.each(responsesOf(topic))('is scanned up to its last complete entry: $label', (captured) => {
    const scan = scanMessageSet(recordsOf(captured));

    expect(scan).toMatchObject({ nextOffset: captured.endsAt ?? -1, damaged: false });
    const { isCut, endsAt } = captured;

    // A padded response may end either way.
    expect(mayBePadded(topic.kafka) ? isCut || !scan.partial : scan.partial === isCut).toBe(true);
    expect(scan.needsBytes > captured.maxBytes).toBe(scan.partial && endsAt === null);
  });
});

describe('the captured responses', () => {
  it('cover each release with each of its Fetch versions and codecs', () => {
    const found = new Set(
      RESPONSES.filter((response) => expectedMessages(response).length > 0).map(
        ({ topic, version }) => `${topic.kafka} ${topic.codec} v${version}`,
      ),
    );
    const wanted = CAPTURED_RELEASES.flatMap((kafka) =>
      releaseOf(kafka).codecs.flatMap((codec) =>
        releaseOf(kafka)
          // Batches in zstd cannot be given in older formats.
          .fetchVersions.filter((version) => codec !== 'zstd' || version >= 4)
          .map((version) => `${kafka} ${codec} v${version}`),
      ),
    );

    expect(wanted.filter((name) => !found.has(name))).toEqual([]);
  });

  it.each(['aborted', 'open', 'compacted'] as const)('contain messages that are %s', (fate) => {
    const releases = new Set(
      TOPICS.filter(({ messages }) => messages.some((message) => message.fate === fate)).map(
        ({ kafka }) => kafka,
      ),
    );

    expect([...releases].sort()).toEqual(
      expect.arrayContaining(['0.11.0.3', '1.1.1', '2.8.2', '3.9.1'].sort()),
    );
  });

  it('include some truncated in the first entry and some truncated in a later one', () => {
    const cut = RESPONSES.filter(({ isCut, topic }) => isCut && !mayBePadded(topic.kafka));

    expect(cut.filter(({ endsAt }) => endsAt === null).length).toBeGreaterThan(5);
    expect(cut.filter(({ endsAt }) => endsAt !== null).length).toBeGreaterThan(5);
  });
});
