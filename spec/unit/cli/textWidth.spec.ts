import { shortened, textWidth, wrapped } from '../../../lib/cli/textWidth';

it('textWidth counts the terminal columns that a text occupies', () => {
  expect(['abc', 'größe', 'e\u0301', '注文', '🚀'].map(textWidth)).toEqual([3, 5, 1, 4, 2]);
});

it('wrapped breaks lines only between words', () => {
  expect(wrapped('one two three /a/very/long/path', 8)).toEqual(['one two', 'three', '/a/very/long/path']);
});

it('shortened keeps both ends of an id', () => {
  expect([shortened('billing-0123456789', 11), shortened('注文注文注文注文', 11)]).toEqual([
    'bill...6789',
    '注文...注文',
  ]);
});
