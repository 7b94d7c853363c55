import {
  decodeReport,
  encodeReport,
  mergeReports,
} from '../../../../../lib/group/coordinator/classic/partitionReportFormat';

const report = (
  known: Record<string, number>,
  hasJoinedBefore: boolean,
): Parameters<typeof encodeReport>[0] => ({
  known: new Map(Object.entries(known)),
  hasJoinedBefore,
});

describe('reports about the partitions of a group', () => {
  it('are written and read with the bytes of earlier releases', () => {
    const bytes = Buffer.from('{"isExperienced":true,"knownPartitions":{"t":3,"u":0}}');
    expect(encodeReport(report({ t: 3, u: 0 }, true))).toEqual(bytes);
    expect(decodeReport(bytes)).toEqual(report({ t: 3, u: 0 }, true));
  });

  it.each(['', 'text', '{', 'null', '[]', '{"knownPartitions":1}'])(
    'are not found in the user data of other clients: %j',
    (text) => {
      expect(decodeReport(Buffer.from(text))).toBeNull();
    },
  );

  it('are merged with priority for members that have joined before', () => {
    const merged = mergeReports([
      report({ t: 4, u: 2 }, false),
      report({ t: 2 }, true),
      report({ t: 3 }, true),
    ]);
    expect(merged).toEqual(report({ t: 2, u: 2 }, true));
  });
});
