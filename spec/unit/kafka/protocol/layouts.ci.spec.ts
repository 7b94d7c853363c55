import fc from 'fast-check';

import { ByteReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../lib/kafka/protocol/encoding/ByteWriter';
import { hasTaggedResponseHeader, type Layout } from '../../../../lib/kafka/protocol/wire';
import { initProducerId } from '../../../../lib/testing/kafka/requests/initProducerId';
import { produce } from '../../../../lib/testing/kafka/requests/produce';
import { CLIENT_APIS } from '../../../support/proxy/clientApis';
import { kafkaMessages } from '../../../support/testing/kafkaSchemas';
import { layoutOf } from '../../../support/testing/layoutOf';
import { valuesOf } from '../../../support/testing/valuesOf';
import { CLIENT_REQUESTS, clientVersionsOf } from '../support/clientRequests';

const LAYOUTS: readonly Layout[] = [...Object.values(CLIENT_APIS), produce, initProducerId];

describe.each(['request', 'response'] as const)('the %s', (side) => {
  const all = kafkaMessages(side);

  it('is in the fixture in every version that the client uses', () => {
    const missing = CLIENT_REQUESTS.flatMap(({ api }) =>
      clientVersionsOf(api)
        .filter((version) => !all.some((message) => message.key === api.key && message.version === version))
        .map((version) => `${api.name} v${version}`),
    );

    expect(missing).toEqual([]);
    expect(CLIENT_REQUESTS.map(({ api }) => api.name)).toEqual(Object.keys(CLIENT_APIS));
  });

  describe.each(LAYOUTS)('of $name', (layout) => {
    const type = layout[side];
    const messages = all.filter(({ key }) => key === layout.key);
    const isFlexible = (version: number): boolean => version >= layout.flexibleSince;

    function written(value: unknown, version: number): Buffer {
      const writer = new ByteWriter(version, isFlexible(version));
      type.write(writer, value as never);
      return writer.toBuffer();
    }

    const read = (bytes: Buffer, version: number): unknown =>
      type.read(new ByteReader(bytes, version, isFlexible(version)));

    it("has Kafka's header and fields in each version", () => {
      const ours = messages.map(({ version }) => ({
        version,
        hasTaggedHeader: side === 'request' ? isFlexible(version) : hasTaggedResponseHeader(layout, version),
        fields: layoutOf(type, version, isFlexible(version)),
      }));

      expect(messages).toMatchObject(ours);
      expect(messages).not.toEqual([]);
    });

    it("is read from Kafka's bytes, and written with the same bytes", () => {
      for (const { version, sample } of messages) {
        expect(written(read(sample, version), version).toString('hex')).toBe(sample.toString('hex'));
      }
    });

    it('is read as it was written, and refused if it is incomplete', () => {
      for (const { version } of messages.filter(({ sample }) => sample.length > 0)) {
        const values = valuesOf(type, version, isFlexible(version));
        fc.assert(
          fc.property(values, fc.nat(), (value, cut) => {
            const bytes = written(value, version);

            expect(read(bytes, version)).toEqual(value);
            expect(() => read(bytes.subarray(0, cut % bytes.length), version)).toThrow(RangeError);
          }),
          { numRuns: 5 },
        );
      }
    });
  });
});
