import { PassThrough } from 'node:stream';
import { constants, createGunzip, gzipSync } from 'node:zlib';

import { libraryFailures } from '../../../../lib/kafka/compression/Library';
import { ReusedStream } from '../../../../lib/kafka/compression/ReusedStream';
import { withKeywords } from '../../../support/keywords';

it.each([
  ["lacks Node's internals", () => new PassThrough()],
  [
    'repeats its first output',
    () => Object.assign(createGunzip(), { _processChunk: () => Buffer.from('first') }),
  ],
])('a stream that %s is not used, and is reported once', (_, createStream) => {
  const stream = new ReusedStream('gzip', 100, {
    createStream,
    compress: gzipSync,
    finish: constants.Z_FINISH,
  });
  const before = libraryFailures.length;

  expect([stream.decode(gzipSync('a')), stream.decode(gzipSync('b'))]).toEqual([null, null]);
  expect(libraryFailures.slice(before)).toEqual([withKeywords('gzip is slower … reusable stream')]);
});
