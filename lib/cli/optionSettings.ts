/** The command-line options that give the cluster's address, each with the setting that it sets. */
const ADDRESSES = [
  ['zookeeper', 'zookeeper.connect'],
  ['bootstrap-server', 'bootstrap.servers'],
] as const;

/** All command-line options that set a setting. They take precedence over the `--command-config` file. */
export const OPTION_SETTINGS = [...ADDRESSES, ['offsets-storage', 'offsets.storage']] as const;

/**
 * Patterns that find the name of an address setting in a message. The name must be a separate word, not part of a
 * quoted name or a path. If the option already follows the name, it is matched too, so that it is not added twice.
 */
const MENTIONS = ADDRESSES.map(([option, setting]) => ({
  pattern: new RegExp(`(?<!\\S)${setting.replace('.', '\\.')}(?=[:;,.]?(?:\\s|$))(?: \\(--${option}\\))?`),
  replacement: `${setting} (--${option})`,
}));

/**
 * Adds the command-line option after a setting's name in an error message, as in `zookeeper.connect (--zookeeper)`.
 * `GroupAdmin`'s own errors already do this, but the code that it shares with the connector knows nothing of the
 * command line. The setting's name is kept, because its value may come from `--command-config`.
 */
export function withOptionNames(error: string): string {
  return MENTIONS.reduce((text, { pattern, replacement }) => text.replace(pattern, replacement), error);
}
