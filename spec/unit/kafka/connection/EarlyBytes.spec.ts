import { EarlyBytes } from '../../../../lib/kafka/connection/EarlyBytes';

it('EarlyBytes buffers the bytes that arrive before a sink is attached, and delivers them first', () => {
  const early = new EarlyBytes();
  const room = Buffer.alloc(16);
  const arrive = (text: string): boolean => early.take(room, room.write(text));
  const received: string[] = [];
  expect([arrive('first'), arrive('2nd')]).toEqual([false, false]);
  early.attach({
    room: () => room,
    filled: (buffer, bytes) => void received.push(buffer.toString('utf8', 0, bytes)),
  });
  expect(arrive('third')).toBe(true);
  expect(received).toEqual(['first', '2nd', 'third']);
});
