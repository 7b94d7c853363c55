import { apiVersionsRequest } from '../../../../lib/kafka/protocol/apiVersions';
import { HEARTBEAT, heartbeatRequest } from '../../../../lib/kafka/protocol/groupRequests';
import { listGroupsRequest } from '../../../../lib/kafka/protocol/listGroups';
import { encodeRequest } from '../../../../lib/kafka/protocol/wire';
import { connectorErrorOf } from '../../../support/connectorErrorOf';
import { responseBytes, resultOf } from '../support/exchange';

const heartbeat = heartbeatRequest({ group: 'g', generationId: 1, memberId: 'm', instanceId: null });

describe('a request', () => {
  it.each([
    [2, '0000000c' + '00100002' + '00000007' + '0002c3bc'],
    [3, '0000000e' + '00100003' + '00000007' + '0002c3bc' + '00' + '00'],
  ])('of version %d has the header of that version, whose client id is never compact', (version, hex) => {
    const frame = encodeRequest(listGroupsRequest(), { version, correlationId: 7, clientId: 'ü' });

    expect(frame.toString('hex')).toBe(hex);
  });
});

describe('a response', () => {
  it('may have unknown tagged fields in its header and its body', () => {
    const bytes = Buffer.from('010902ffff' + '00000000' + '001b' + '012a01ff', 'hex');

    expect(resultOf(heartbeat, 4, bytes)).toEqual({ errorCode: 27 });
  });

  it("may have bytes after its end, as with Java's client", () => {
    const bytes = Buffer.concat([responseBytes(HEARTBEAT, 1, { errorCode: 27 }), Buffer.alloc(4)]);

    expect(resultOf(heartbeat, 1, bytes)).toEqual({ errorCode: 27 });
  });

  it('causes BROKER_ERROR if an array length exceeds the remaining bytes', () => {
    const bytes = Buffer.concat([Buffer.from('000000000002', 'hex'), Buffer.alloc(11)]);
    const { code, context, message } = connectorErrorOf(() => resultOf(apiVersionsRequest(), 0, bytes));

    expect({ code, context, message }).toEqual({
      code: 'BROKER_ERROR',
      context: { broker: 'host:9092' },
      message:
        'truncated or malformed response to ApiVersions v0: array of 2 entries, 11 bytes left at byte 6 of 17',
    });
  });
});
