import type { Command } from './Command';
import { COMMON_OPTIONS, OPTIONS, type Option, type OptionName } from './options';

const EXIT_CODES = [
  'Exit codes:',
  '  0  success',
  '  1  the command failed or was refused, or verify found a problem',
  '  2  wrong arguments, settings or file',
  '  3  the output is incomplete; standard error says why',
];

export function generalHelp(commands: ReadonlyMap<string, Command>): string[] {
  return [
    'Inspects and repairs Kafka consumer groups, in ZooKeeper or at the brokers.',
    '',
    'Usage: zkconsumer COMMAND [option]...',
    '',
    'Commands (zkconsumer COMMAND --help explains each):',
    ...Array.from(commands, ([name, { summary }]) => `  ${name.padEnd(16)}${summary}`),
    '',
    'Options:',
    ...[...COMMON_OPTIONS, 'group' as const, 'watch' as const].map(optionLine),
    '',
    'Examples:',
    ...Array.from(commands, ([name, { examples }]) => `  zkconsumer ${name} ${examples[0]}`),
    '',
    ...EXIT_CODES,
  ];
}

export function commandHelp(name: string, { summary, options, examples }: Command): string[] {
  return [
    `zkconsumer ${name}: ${summary}`,
    '',
    'Options:',
    ...[...options, ...COMMON_OPTIONS].map(optionLine),
    '',
    'Examples:',
    ...examples.map((example) => `  zkconsumer ${name} ${example}`),
    '',
    ...EXIT_CODES,
  ];
}

function optionLine(name: OptionName): string {
  const { short, value = '', help }: Option = OPTIONS[name];
  return `  ${short === undefined ? '   ' : `-${short},`} ${`--${name} ${value}`.padEnd(28)}${help}`;
}
