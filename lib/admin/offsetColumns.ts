import { excerpt } from '../common/excerpt';
import { shortList } from '../common/partitionNames';

/**
 * Patterns that classify a column title, after it is lowercased and stripped to letters and digits. The first match
 * wins.
 */
const MEANINGS = [
  ['group', /^(consumer)?group(id|name)?$/],
  ['topic', /^(kafka)?topic(name)?$/],
  ['partition', /^(partition(id|index|no|nr|num|number)?|part|pid)$/],
  ['offset', /^(current|consumer|group|consumergroup|next|new|target|stored|saved)?(offsets?|position)$/],
  ['offset', /^(current|(last|current)?commit(t?ed)?(offset)?|offset(committed|current))$/],
  ['other', /^(log)?(end|start|begin|beginning|earliest|oldest)(offset)?$/],
  ['other', /^(logsize|leo|hwm?|(high|low)watermark(offset)?|leaderepoch|metadata)$/],
  ['other', /^((new|consumer|offset)?lag(s|seconds)?|messagesbehind|trend|store|marks)$/],
  ['other', /^(owner|host|(consumer|client|member|instance|groupinstance)(id)?)$/],
  ['unknown', /(time|timestamp|date|committed(at|by))$/],
  // Any other title that mentions an offset is ambiguous. For example, "Last offset" means the committed offset in one
  // tool, and the end offset in another.
  ['doubtful', /offset|commit|position|^(new|next|target|resetto)$/],
] as const;

type Meaning = (typeof MEANINGS)[number][0];

export interface Columns {
  /** The column indexes of the group (if there is one), topic, partition and offset, in that order. */
  readonly used: readonly number[];
  readonly unknownTitles: readonly string[];
}

/**
 * Finds the relevant columns in a header row. Returns null if the row is not a header. Throws if the offset column is
 * ambiguous, because importing end offsets by mistake would skip all messages.
 */
export function columnsOf(titles: readonly string[], where: string): Columns | null {
  const meanings = titles.map(meaningOf);
  if (!meanings.includes('topic') || !meanings.includes('partition')) return null;
  const titlesOf = (...wanted: Meaning[]): string[] =>
    titles.filter((title) => wanted.includes(meaningOf(title))).map((title) => excerpt(title));
  const names = ['group', 'topic', 'partition', 'offset'] as const;
  for (const name of names) {
    const rivals = name === 'offset' ? titlesOf(name, 'doubtful') : titlesOf(name);
    if (rivals.length > 1)
      throw new Error(
        `${where} names ${rivals.length} columns of ${name}s: ${shortList(rivals)}. ` +
          `Rename the right one to "${name}", and the others to "unused"`,
      );
  }
  if (!meanings.includes('offset')) {
    const others = shortList(titlesOf('doubtful', 'other', 'unknown'));
    const advice =
      others === '' ? '' : `, only ${others}. If the group should continue at one of these, call it "offset"`;
    throw new Error(`${where} names no column of committed offsets${advice}`);
  }
  return {
    used: names.map((name) => meanings.indexOf(name)).filter((n) => n >= 0),
    unknownTitles: titlesOf('unknown'),
  };
}

/**
 * True if these column titles belong to the wrong kind of table, such as a table of lags or end offsets. Such a table
 * has a topic column but no column of committed offsets, and its last column has a title such as "lag".
 */
export function namesOtherFigure(titles: readonly string[]): boolean {
  const meanings = titles.map(meaningOf);
  return meanings.includes('topic') && !meanings.includes('offset') && meanings.at(-1) === 'other';
}

function meaningOf(title: string): Meaning {
  const plain = title.toLowerCase().replace(/[^\p{L}\d]/gu, '');
  return MEANINGS.find(([, pattern]) => pattern.test(plain))?.[0] ?? 'unknown';
}

/** True if the cell is what spreadsheets and pandas call a row of totals. A real topic may have such a name too. */
export function isTotalLabel(cell: string): boolean {
  return /^((grand |sub)?totals?|sum|all):?$/i.test(cell);
}
