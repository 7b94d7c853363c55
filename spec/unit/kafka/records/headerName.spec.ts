import { headerName } from '../../../../lib/kafka/records/headerName';

it('a header name is decoded correctly, whichever names were decoded before it', () => {
  const texts = ['', 'a', 'trace-id', 'Trace-id', 'trace-Id', 'x'.repeat(100), '\ufffd'];
  // With all of these, some in UTF-8 get the slot of the same text in Latin-1.
  for (let code = 0x80; code <= 0xff; code++) {
    for (let other = 0; other < 0x80; other++) texts.push(String.fromCharCode(97, code, other, 97));
  }
  const names = texts.flatMap((text) => [Buffer.from(text), Buffer.from(text), Buffer.from(text, 'latin1')]);
  const around = Buffer.from('#');
  const wrong = names.filter(
    (name) => headerName(Buffer.concat([around, name, around]), 1, 1 + name.length) !== name.toString(),
  );
  expect(wrong).toEqual([]);
});
