import { JavaPattern } from '../../../../lib/topicFilter/javaRegex/JavaPattern';
import { UnsupportedRegex } from '../../../../lib/topicFilter/javaRegex/RegexReader';

describe('a regex that Java rejects', () => {
  it.each([
    ['*a', '"*a": there is nothing to repeat'],
    ['a|+', '"+": there is nothing'],
    ['a**', '"*": there is nothing'],
    ['a{2}*', '"*": there is nothing'],
    ['(?i)*', '"*": there is nothing'],
    ['{a', '"{a": there is nothing'],
    ['a{', '"{": this is not a valid number of repetitions'],
    ['a{x}', '"{x}": this is not a valid number of repetitions'],
    ['a{2', '"{2": this is not a valid number of repetitions'],
    ['a{2|3}', '"{2|3}": in a topic filter a comma separates alternatives'],
    ['a{2|}', '"{2|}": in a topic filter a comma'],
    ['(a', '"(a": this group is not closed'],
    ['(?=a', '"(?=a": this group is not closed'],
    ['a)', '")": this closes no group'],
    ['a)(b', '")(b": this closes no group'],
    ['(?<1>a)', '"(?<": the name of a group'],
    ['(?<a_b>a)', '"(?<": the name of a group'],
    ['(?<a>x)(?<a>y)', '"(?<a>": two groups have this name'],
    ['(?P<a>x)', '"(?P": P is not a flag'],
    ['(?', '"(?": Java does not know this kind of group'],
    ['(?i', '"(?i": Java does not know this kind of group'],
    ['(?i--s)a', 'Java does not know this kind of group'],
    ['[a', '"[a": this class is not closed'],
    ['[]', '"[]": this class is not closed'],
    ['[^]', '"[^]": this class is not closed'],
    ['[a[b]', 'this class is not closed'],
    ['[a-', 'this class is not closed'],
    ['[c-a]', '"c-a": this range ends before its start'],
    ['[a-\\d]', '"a-\\\\d": this range ends with a class'],
    ['a\\', '"\\\\": there is nothing after the last backslash'],
    ['\\q', '"\\\\q": not all Java releases from 8 to 17 know this escape'],
    ['[\\b]', '"\\\\b": not all Java releases from 8 to 17 know this escape'],
    ['[\\R]', 'know this escape'],
    ['\\x6', '"\\\\x": this escape is incomplete'],
    ['\\x{61', 'this escape is incomplete'],
    ['\\x{110000}', 'this character does not exist'],
    ['\\u006', 'this escape is incomplete'],
    ['\\08', 'this escape is incomplete'],
    ['\\c', 'this escape is incomplete'],
    ['\\p', 'this escape is incomplete'],
    ['\\p{Alpha', 'this escape is incomplete'],
    ['\\p{Foo}', '"\\\\p{Foo}": this property is unknown'],
    ['\\p{toString}', 'this property is unknown'],
    ['(?<!x(a|b){2})c', '"(a|b){2}": Java may not be able to determine the length'],
  ])('%s is rejected here, too', (regex, message) => {
    expect(() => new JavaPattern(regex)).toThrow(UnsupportedRegex);
    expect(() => new JavaPattern(regex)).toThrow(message);
  });
});

describe('a regex that cannot be evaluated reliably', () => {
  it.each([
    ['(a)\\1', 'references to groups are not supported'],
    ['(?<n>a)\\k<n>', 'references to groups are not supported'],
    ['\\X', 'not all Java releases'],
    ['\\N{LATIN SMALL LETTER A}', 'not all Java releases'],
    ['\\b{g}', 'not a valid number of repetitions'],
    ['\\p{IsAlphabetic}', 'this property is unknown'],
    ['\\p{javaLowerCase}', 'this property is unknown'],
    ['(?i)\\p{Lower}', 'the Java releases interpret this property differently'],
    ['(?c)a', 'c is not a flag'],
    ['(?x)a#b', 'the flag x is not supported'],
    ['(?iu)\u212a', 'letters outside ASCII'],
    ['(?iU)[\u212a]', 'letters outside ASCII'],
    ['\\ud83d\\ude00', 'half of a character'],
    ['[\\v-a]', 'does not interpret this \\v as a class'],
    // Java 8: all but "a", and "b". Later ones: all but "a" and "b".
    ['[^a[b]]', 'Java 8 negates only the first part'],
    ['[^a-c&&b-d]', 'Java 8 negates only the first part'],
    // Java 8: "c". Later ones: "b" and "c".
    ['[a-z&&[b]c]', 'interpret the text after a nested class'],
    ['[a&&]', 'there is nothing after the &&'],
    ['[&&a]', 'there is nothing before the &&'],
    ['[^&&&a]', 'there is nothing before the &&'],
    // Java accepts some of these.
    ['(?<=a*)b', '"a*": Java may not be able to determine the length'],
    ['(?<=a++)b', 'a possessive quantifier within a look-behind'],
    ['(?<=(?>a|ab))b', 'an atomic group within a look-behind'],
    ['(?<=(a{200}){2})b', 'a look-behind of more than 255 characters'],
    // Java: "aa" only. JavaScript: "a", too.
    ['(?:^|a){2}', 'Java ends counted repetitions'],
    // Java: only the empty string, at once.
    ['(?>(?:|a)*)b', 'a repeated group that may match nothing, within an atomic group'],
    ['a{256}', 'no topic name is longer than 255'],
    ['a\0b', 'a NUL character'],
  ])('%j is rejected', (regex, message) => {
    expect(() => new JavaPattern(regex)).toThrow(UnsupportedRegex);
    expect(() => new JavaPattern(regex)).toThrow(message);
  });
});

describe('a regex of excessive size', () => {
  it.each([
    ['a million characters', 'a|'.repeat(500_000), 'more than 20000 characters'],
    ['10,000 groups within each other', '('.repeat(10_000), 'groups are nested deeper than 100 levels'],
    ['10,000 classes within each other', '['.repeat(10_000), 'classes are nested deeper than 50 levels'],
    ['5,000 parts of an intersection', `[a${'&&a'.repeat(5000)}]`, 'more than 50 parts are joined'],
  ])('with %s is rejected before it is processed', (_size, regex, message) => {
    expect(() => new JavaPattern(regex)).toThrow(UnsupportedRegex);
    expect(() => new JavaPattern(regex)).toThrow(message);
  });

  it('that is too complex for the engine is rejected without repeating it in the message', () => {
    const match = (): boolean => new JavaPattern('(?>a)'.repeat(4000)).matches('a');
    expect(match).toThrow(UnsupportedRegex);
    expect(match).toThrow(/^it is too complex for the JavaScript engine \(.{1,60}\)$/);
  });

  it.each([
    [
      'a list of 400 topics',
      Array.from({ length: 400 }, (_, n) => `team.some-topic.with.a.long.name-${n}`).join('|'),
    ],
    ['100 groups within each other', `${'('.repeat(99)}(team\\..*)${')'.repeat(99)}`],
  ])('is accepted if it is reasonable: %s', (_size, regex) => {
    const pattern = new JavaPattern(regex);
    expect(pattern.matches('team.some-topic.with.a.long.name-399')).toBe(true);
    expect(pattern.matches('some-topic')).toBe(false);
  });
});
