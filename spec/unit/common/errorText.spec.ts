import { errorText, shortened } from '../../../lib/common/errorText';

describe('errorText', () => {
  it.each([
    [new Error('one'), 'one'],
    [new AggregateError([new Error('one'), new Error('two')], ''), 'one; two'],
    [new AggregateError([], 'none'), 'none'],
    [new AggregateError([{ status: '422' }], 'refused'), 'refused'],
    [new AggregateError([{ status: '422' }, new Error('two')], 'refused'), 'unknown error; two'],
    ['text', 'text'],
    [null, 'null'],
    [undefined, 'undefined'],
    [{}, 'unknown error'],
  ])('returns the text of %p', (error, text) => {
    expect(errorText(error)).toBe(text);
  });
});

describe('shortened', () => {
  it('does not cut a character in half', () => {
    expect(shortened(`x${'😀'.repeat(600)}`)).toBe(`x${'😀'.repeat(499)}... (1201 characters)`);
  });
});
