import { ByteReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../lib/kafka/protocol/encoding/ByteWriter';
import { FETCH } from '../../../../lib/kafka/protocol/fetch';
import { capturedTopics } from '../../../support/records/capturedResponses';

const TOPICS = capturedTopics();

describe('the response to Fetch', () => {
  it.each(TOPICS.map((topic) => [topic.kafka, topic.topic, topic] as const))(
    'of Kafka %s for %s is read, and written again with the same bytes',
    (_kafka, name, { captures }) => {
      for (const { fetchVersions, body, errorCode, highWatermark } of captures) {
        for (const version of fetchVersions) {
          const reader = new ByteReader(Buffer.from(body, 'base64'), version);
          const response = FETCH.response.read(reader);
          expect(reader.remainingBytes).toBe(0);
          expect(response.responses).toMatchObject([
            { topic: name, partitions: [{ partitionIndex: 0, errorCode, highWatermark }] },
          ]);
          const writer = new ByteWriter(version);
          FETCH.response.write(writer, response);
          expect(writer.toBuffer().toString('base64')).toBe(body);
        }
      }
      expect(captures).not.toEqual([]);
    },
  );
});
