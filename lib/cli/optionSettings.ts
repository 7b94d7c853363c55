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
 * Patterns and replacements that turn `zookeeper.connect` in an error message into `zookeeper.connect (--zookeeper)`,
 * and do the same for `bootstrap.servers`. A pattern matches the setting only as a separate word, not inside a quoted
 * name or a path. If the message already has the suffix `(--zookeeper)`, the suffix is not added again.
 */
const MENTIONS = ADDRESSES.map(([option, setting]) => ({
  pattern: new RegExp(`(?<!\\S)${setting.replace('.', '\\.')}(?=[:;,.]?(?:\\s|$))(?: \\(--${option}\\))?`),
  replacement: `${setting} (--${option})`,
}));

/**
 * Adds the command-line option after a setting's name in an error message, as in `zookeeper.connect (--zookeeper)`.
 * Some errors name only the setting, because they come from library code that knows nothing of the command line. The
 * setting's name is kept, because the user may have set it in the `--command-config` file.
 */
export function withOptionNames(error: string): string {
  return MENTIONS.reduce((text, { pattern, replacement }) => text.replace(pattern, replacement), error);
}
