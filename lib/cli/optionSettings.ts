/** The settings that name the cluster, with their options. */
const ADDRESSES = [
  ['zookeeper', 'zookeeper.connect'],
  ['bootstrap-server', 'bootstrap.servers'],
] as const;

/** The settings that options stand for. They take precedence over the file. */
export const OPTION_SETTINGS = [...ADDRESSES, ['offsets-storage', 'offsets.storage']] as const;

/** As a word of its own, so not in a quoted name or a path, and with its option if that follows already. */
const MENTIONS = ADDRESSES.map(([option, setting]) => ({
  pattern: new RegExp(`(?<!\\S)${setting.replace('.', '\\.')}(?=[:;,.]?(?:\\s|$))(?: \\(--${option}\\))?`),
  replacement: `${setting} (--${option})`,
}));

/**
 * The code that `GroupAdmin` shares with the connector knows no options. This makes its errors name them as those of
 * `GroupAdmin` do: `zookeeper.connect (--zookeeper)`. The setting stays, since its value may come from `--command-config`.
 */
export function withOptionNames(error: string): string {
  return MENTIONS.reduce((text, { pattern, replacement }) => text.replace(pattern, replacement), error);
}
