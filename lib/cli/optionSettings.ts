/** The command-line options that give the cluster's address, each with the setting that it sets. */
const ADDRESSES = [
  ['zookeeper', 'zookeeper.connect'],
  ['bootstrap-server', 'bootstrap.servers'],
] as const;

/**
 * The command-line options that correspond to a setting, each with that setting's name. An option takes precedence over
 * the same setting in the `--command-config` file.
 */
export const OPTION_SETTINGS = [...ADDRESSES, ['offsets-storage', 'offsets.storage']] as const;

/**
 * Patterns that find `zookeeper.connect` or `bootstrap.servers` in an error message, each with a replacement that adds
 * the command-line option. The setting must be a separate word, not part of a quoted name or a path. If the message
 * already has the option after the setting, the pattern includes it in the match, so that it is not added twice.
 */
const MENTIONS = ADDRESSES.map(([option, setting]) => ({
  pattern: new RegExp(`(?<!\\S)${setting.replace('.', '\\.')}(?=[:;,.]?(?:\\s|$))(?: \\(--${option}\\))?`),
  replacement: `${setting} (--${option})`,
}));

/**
 * Adds the command-line option after a setting's name in an error message, as in `zookeeper.connect (--zookeeper)`.
 * This is needed for errors from code that `GroupAdmin` shares with the connector, which knows nothing of the command
 * line. The setting's name stays in the message, because the user may have set it in the `--command-config` file.
 */
export function withOptionNames(error: string): string {
  return MENTIONS.reduce((text, { pattern, replacement }) => text.replace(pattern, replacement), error);
}
