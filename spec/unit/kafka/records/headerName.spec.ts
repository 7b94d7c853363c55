import { headerName } from '../../../../lib/kafka/records/headerName';
import { SetBytes } from '../../../../lib/kafka/records/SetBytes';

it.each([1, 4096])(
  'a header name before %i other bytes is decoded correctly, whichever names were decoded before it',
  (moreBytes) => {
    const texts = ['', 'a', 'trace-id', 'Trace-id', 'trace-Id', 'x'.repeat(100), '\ufffd'];
    // Most of these get the slot of a name that differs in one byte.
    for (let length = 1; length <= 13; length++) {
      for (let at = 0; at < length; at++)
        texts.push('a'.repeat(length), `${'a'.repeat(at)}b`.padEnd(length, 'a'));
    }
    // With all of these, some in UTF-8 get the slot of the same text in Latin-1.
    for (let code = 0x80; code <= 0xff; code++) {
      for (let other = 0; other < 0x80; other++) texts.push(String.fromCharCode(97, code, other, 97));
    }
    const names = texts.flatMap((text) => [
      Buffer.from(text),
      Buffer.from(text),
      Buffer.from(text, 'latin1'),
    ]);
    const [before, after] = [Buffer.from('#'), Buffer.alloc(moreBytes, '#')];
    const wrong = names.filter(
      (name) =>
        headerName(new SetBytes(Buffer.concat([before, name, after])), 1, 1 + name.length) !==
        name.toString(),
    );
    expect(wrong).toEqual([]);
  },
);
