import { JuteWriter } from '../JuteWriter';
import { connectFrame, framed, requestFrame } from '../requestFrames';
import { auth, create, exists, getData, ping, unusual } from '../requests';
import type { Script } from '../Stage';

/** Types that no server supports, or that clients may not send. */
const TYPES = [0, -1, -2, -12, 10, 23, 77, 99, 108, 1000, 2147483647, -2147483648];
/** The longest frame that a server accepts by default. */
const MAX_FRAME = 0xfffff;

export const oddRequests: Script = {
  subject: 'odd requests',
  async play(stage) {
    const a = await stage.client('a');
    await a.request(create('/o', 'x'));
    for (const type of TYPES) {
      const client = await stage.client(`type ${type}`);
      await client.request(unusual(`type ${type}`, type));
      await client.closed(`type ${type}`);
      await client.end();
    }
    for (const type of [1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 101]) {
      await a.request(unusual(`type ${type} without a body`, type), exists('/o'));
    }
    const path = new JuteWriter().buffer('/o').bytes;
    await a.request(unusual('exists without a watch', 3, path), unusual('setData without data', 5, path));
    await a.request(unusual('path longer than the frame', 3, new JuteWriter().int32(99).raw(path).bytes));
    await a.request(unusual('path with a negative length', 3, new JuteWriter().int32(-5).raw(path).bytes));
    await a.request(
      unusual('extra bytes after the body', 3, Buffer.concat([path, Buffer.alloc(20)]), 'stat'),
    );
    await a.request(unusual('many ACLs', 7, new JuteWriter().buffer('/o').int32(0x7fffffff).bytes));
    await a.request(
      unusual('negative number of ACLs', 7, new JuteWriter().buffer('/o').int32(-2).int32(0).bytes),
    );
    await a.request(unusual('watch of 7', 4, Buffer.concat([path, Buffer.of(7)]), 'dataStat'));
    await a.request(
      unusual('invalid UTF-8', 3, new JuteWriter().buffer(Buffer.of(47, 0xff, 0xc0)).boolean(false).bytes),
    );
    await a.request(
      unusual('truncated UTF-8', 1, new JuteWriter().buffer(Buffer.of(47, 111, 47, 0xe6, 0xbc)).bytes),
    );
    await a.request(exists('/o'), ping());

    // Xids that are reserved or were already used.
    for (const xid of [0, -2, -4, -8, 1, 1, 2147483647, -2147483648]) {
      a.send(requestFrame(exists('/o'), xid));
      await a.receive(`exists with xid ${xid}`, 'stat');
      a.send(requestFrame(ping(), xid));
      await a.receive(`ping with xid ${xid}`);
      a.send(requestFrame(auth('digest', 'a:b'), xid));
      await a.receive(`auth with xid ${xid}`);
    }
    for (const type of [100, 102]) {
      const client = await stage.client(`type ${type}`);
      client.send(requestFrame(unusual('', type), 1));
      await client.receive(`type ${type} without a body`);
      client.send(requestFrame(ping(), 2));
      await client.receive('ping');
      await client.end();
    }

    const whole = requestFrame(getData('/o'), 1000);
    for (const cut of [1, 4, 9, whole.length - 1]) {
      a.send(whole.subarray(0, cut));
      await stage.word('ruok', /.*/s);
      a.send(whole.subarray(cut));
      await a.receive(`getData in two parts, cut at ${cut}`, 'dataStat');
    }
    const big = Buffer.alloc(MAX_FRAME);
    const room = requestFrame(create('/o/big'), 1).length - 4;
    await a.request(create('/o/big', big.subarray(room)), exists('/o/big'));

    const broken: readonly (readonly [string, Buffer])[] = [
      ['empty frame', framed(Buffer.alloc(0))],
      ['one byte', framed(Buffer.alloc(1))],
      ['xid only', framed(Buffer.alloc(4))],
      ['seven bytes', framed(Buffer.alloc(7))],
      ['negative length', new JuteWriter().int32(-2).bytes],
      ['length one above the limit', new JuteWriter().int32(MAX_FRAME + 1).bytes],
      ['longest length', new JuteWriter().int32(0x7fffffff).bytes],
      ['another connect request', connectFrame({})],
      ['four-letter word', Buffer.from('ruok')],
      ['request longer than the limit', requestFrame(create('/o/bigger', big), 1)],
    ];
    for (const [name, bytes] of broken) {
      const client = await stage.client(name);
      client.send(bytes);
      await client.closed(name);
      await client.connect();
      await client.request(ping());
      await client.end();
    }
    await a.request(exists('/o'));
  },
};
