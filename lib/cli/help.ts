import type { Command } from './Command';
import { COMMON_OPTIONS, OPTIONS, type Option, type OptionName } from './options';
import { wrapped } from './textWidth';

/** Where the explanation of an option starts. That of a longer option starts on the next line. */
const HELP_COLUMN = 34;

const EXIT_CODES = [
  'Exit codes:',
  '  0  success',
  '  1  the command failed or was refused, or verify or migrate status found a problem',
  '  2  wrong arguments, settings or file',
  '  3  the output is incomplete; standard error says why',
];

export function generalHelp(commands: ReadonlyMap<string, Command>, width: number): string[] {
  return [
    'Inspects and repairs Kafka consumer groups, in ZooKeeper or at the brokers.',
    '',
    'Usage: zkconsumer COMMAND [option]...',
    '',
    'Commands (zkconsumer COMMAND --help explains each):',
    ...[...commands].flatMap(([name, { summary }]) => entryLines(`  ${name.padEnd(16)}`, summary, width)),
    '',
    'Options:',
    ...optionLines([...COMMON_OPTIONS, 'version', 'group', 'watch', 'wait'], width),
    '',
    'Examples:',
    ...Array.from(commands, ([name, { examples }]) => `  zkconsumer ${name} ${examples[0]}`),
    '',
    ...EXIT_CODES,
  ];
}

export function commandHelp(name: string, { summary, options, examples }: Command, width: number): string[] {
  return [
    ...wrapped(`zkconsumer ${name}: ${summary}`, width),
    '',
    'Options:',
    ...optionLines([...options, ...COMMON_OPTIONS], width),
    '',
    'Examples:',
    ...examples.map((example) => `  zkconsumer ${name} ${example}`),
    '',
    ...EXIT_CODES,
  ];
}

function optionLines(names: readonly OptionName[], width: number): string[] {
  return names.flatMap((name) => {
    const { short, value = '', help }: Option = OPTIONS[name];
    const head = `  ${short === undefined ? '   ' : `-${short},`} --${name} ${value}`;
    if (head.length < HELP_COLUMN) return entryLines(head.padEnd(HELP_COLUMN), help, width);
    return [head, ...entryLines(' '.repeat(HELP_COLUMN), help, width)];
  });
}

function entryLines(head: string, text: string, width: number): string[] {
  return wrapped(text, width - head.length).map(
    (line, n) => (n === 0 ? head : ' '.repeat(head.length)) + line,
  );
}
