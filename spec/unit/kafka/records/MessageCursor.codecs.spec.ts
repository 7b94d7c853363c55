import { codecsWith, type Decompressor } from '../../../../lib/kafka/compression/codecs';
import { messageSet, wrapper } from '../support/encodeMessageSet';
import { readAll, type ReadResult } from '../support/readAll';

function errorWith(gzip: () => unknown): ReadResult['error'] {
  const set = wrapper({ offset: 0 }, messageSet([{ offset: 0, value: Buffer.from('value') }]));
  return readAll(set, 0, { codecs: codecsWith({ gzip: gzip as Decompressor }) }).error;
}

describe("the error of the application's decompressor", () => {
  it.each([
    ['a promise', () => Promise.resolve(Buffer.alloc(0))],
    ['a string', () => 'text'],
  ])('does not offer to skip the messages if it returns %s', (_, gzip) => {
    const error = errorWith(gzip);
    expect(error).toMatchObject({ code: 'DECODE_FAILED', context: { offset: 0 } });
    expect(error?.context).not.toHaveProperty('nextOffset');
    expect(error?.message).not.toContain('nextOffset');
  });

  it('offers to skip the messages if it throws, because their data may be damaged', () => {
    const error = errorWith(() => {
      throw new Error('bad block');
    });
    expect(error).toMatchObject({ code: 'DECODE_FAILED', context: { offset: 0, nextOffset: 1 } });
  });
});
