import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { GroupAdmin } from '../admin/GroupAdmin';
import { ConnectorError } from '../common/errors';
import { errorText } from '../common/errorText';
import { excerpt, quotedPath } from '../common/excerpt';
import { untilAnyAborted } from '../common/signals';
import { rightNames } from '../common/wrongArguments';
import { loadConsumerProperties } from '../config/loadConsumerProperties';
import { EXIT, type Command, type Invocation } from './Command';
import { consume } from './commands/consume';
import { describe, groups } from './commands/lag';
import { members, removeMember } from './commands/members';
import { migrateBack, migrateFinish, migrateStatus, migrateSwitch } from './commands/migrate';
import { monitor } from './commands/monitor';
import { deleteGroup, deleteOffsets, exportOffsets, importOffsets, resetOffsets } from './commands/offsets';
import { verify } from './commands/verify';
import { commandHelp, generalHelp } from './help';
import { COMMON_OPTIONS, parseCommandLine, usageError, type Values } from './options';
import { OPTION_SETTINGS } from './optionSettings';
import { wholeNumber } from './optionValues';
import { Terminal, type Streams } from './Terminal';

const COMMANDS: ReadonlyMap<string, Command> = new Map([
  ['groups', groups],
  ['describe', describe],
  ['members', members],
  ['verify', verify],
  ['monitor', monitor],
  ['reset-offsets', resetOffsets],
  ['export-offsets', exportOffsets],
  ['import-offsets', importOffsets],
  ['delete-offsets', deleteOffsets],
  ['delete-group', deleteGroup],
  ['remove-member', removeMember],
  ['migrate status', migrateStatus],
  ['migrate switch', migrateSwitch],
  ['migrate back', migrateBack],
  ['migrate finish', migrateFinish],
  ['consume', consume],
]);

/**
 * Maps the action options of kafka-consumer-groups.sh to the equivalent `zkconsumer` commands. If a user passes one of
 * these options, the error message suggests the command.
 */
const JVM_COMMANDS = new Map([
  ['--list', 'groups'],
  ['--members', 'members'],
  ['--describe', 'describe'],
  ['--reset-offsets', 'reset-offsets'],
  ['--delete-offsets', 'delete-offsets'],
  ['--delete', 'delete-group'],
]);

/**
 * Runs `zkconsumer`, and resolves with its exit code.
 *
 * @param onCommand - called with the command's name, once the arguments are parsed and before the command runs
 */
export async function runCommandLine(
  args: readonly string[],
  streams: Streams,
  signal: AbortSignal,
  onCommand: (name: string) => void = () => undefined,
): Promise<number> {
  const terminal = new Terminal(streams);
  try {
    // Abort the command if the reader of standard output closes the pipe, so that `--watch` does not run forever.
    // Apart from `--watch` and `monitor`, a command has finished its work by the time it prints text, so the abort does
    // not change its exit code.
    return await untilAnyAborted([signal, terminal.closedPipe], (ending) =>
      run(args, terminal, ending, onCommand),
    );
  } catch (error) {
    if (signal.aborted && error === signal.reason) return EXIT.interrupted;
    if (ConnectorError.is(error) && error.code === 'CONFIG_INVALID') {
      for (const line of `Error: ${error.message}`.split('\n')) terminal.noteProblem(line);
      terminal.note('--help explains the options.');
      return EXIT.usage;
    }
    terminal.noteProblem(`Error: ${errorText(error)}${ConnectorError.is(error) ? ` [${error.code}]` : ''}`);
    return EXIT.failed;
  } finally {
    terminal.endProgress();
  }
}

async function run(
  args: readonly string[],
  terminal: Terminal,
  signal: AbortSignal,
  onCommand: (name: string) => void,
): Promise<number> {
  for (const [option, name] of JVM_COMMANDS) {
    if (args.includes(option))
      throw usageError(`${option} is a command here: zkconsumer ${name} [option]...`);
  }
  const { words, values } = parseCommandLine(args);
  const nameLength = words[0] === 'migrate' ? 2 : 1;
  const name = words.length === 0 ? undefined : words.slice(0, nameLength).join(' ');
  const extra = words[nameLength];
  if (values.version) {
    await terminal.print([await version()]);
    return EXIT.ok;
  }
  if (name === undefined || name === 'help' || (name === 'migrate' && values.help)) {
    if (name === undefined && args.length > 0 && !values.help)
      throw usageError(`The command is missing${rightNames('', [...COMMANDS.keys()])}`);
    await terminal.print(generalHelp(COMMANDS, terminal.width));
    return args.length === 0 ? EXIT.usage : EXIT.ok;
  }
  if (name === 'migrate') throw usageError('migrate needs one more word: status, switch, back or finish');
  const command = COMMANDS.get(name);
  if (command === undefined)
    throw usageError(`Unknown command ${excerpt(name)}${rightNames(name, [...COMMANDS.keys()])}`);
  if (values.help) {
    await terminal.print(commandHelp(name, command, terminal.width));
    return EXIT.ok;
  }
  if (extra !== undefined)
    throw usageError(
      `${quotedPath(extra)} belongs to no option. Example: zkconsumer ${name} ${command.examples[0]}`,
    );
  const known: readonly string[] = [...COMMON_OPTIONS, ...command.options];
  const unsupported = Object.keys(values).find((option) => !known.includes(option));
  if (unsupported !== undefined) throw usageError(`${name} has no option --${unsupported}`);

  onCommand(name);
  const settings = await settingsOf(values);
  const limit = values.timeout !== undefined && { timeoutMs: wholeNumber('timeout', values.timeout, 100) };
  const admin: Invocation['admin'] = (options) =>
    new GroupAdmin(settings, {
      logger: terminal.logger,
      onProgress: terminal.progress,
      signal,
      ...limit,
      ...options,
    });
  return command.run({ values, settings, admin, terminal, signal });
}

async function version(): Promise<string> {
  const manifest = await readFile(path.join(__dirname, '../../package.json'), 'utf8');
  return (JSON.parse(manifest) as { readonly version: string }).version;
}

async function settingsOf(values: Values): Promise<Invocation['settings']> {
  const file = values['command-config'];
  const settings: Record<string, unknown> = {
    ...(file !== undefined && (await loadConsumerProperties(file))),
  };
  for (const [option, setting] of OPTION_SETTINGS) settings[setting] = values[option] ?? settings[setting];
  if (settings['zookeeper.connect'] === undefined && settings['bootstrap.servers'] === undefined) {
    throw usageError(
      'The cluster is missing: give --zookeeper zk1:2181/kafka, --bootstrap-server kafka1:9092, or both',
    );
  }
  return settings;
}
