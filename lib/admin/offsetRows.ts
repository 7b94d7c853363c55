import { excerpt } from '../common/excerpt';

/* Rows are read one by one, so that a wrong file is refused at its first wrong row, and never fills the memory. */

/** Of a line, or an entry in JSON. The longest name of a group is half as long. */
const MAX_ROW_CHARS = 1 << 16;
/** How many rows of a spreadsheet may precede its header. */
const MAX_TITLE_ROWS = 5;
/** A line of Kafka's ExportZkOffsets. */
const NODE_LINE = /^\/consumers\/([^/]+)\/offsets\/([^/]+)\/([^/:]+):(.*)$/;
/** Blank lines, comments, empty rows of spreadsheets, and Excel's line about its separator. */
const NOTHING = /^([\s,;"]*|#.*|"?sep=.?"?)$/;
const ENTRY = '{ topic, partition, nextOffset }';

export interface Row {
  readonly where: string;
  readonly text: string;
  /** `[group,] topic, partition, offset`, if the file is right. */
  readonly fields: readonly string[];
}

/** The rows of an offsets file in any of its formats, without title and header. */
export function rowsIn(text: string): Iterable<Row> {
  const start = text.search(/\S/);
  if (text[start] === '{') throw new Error(`it contains a JSON object; expected a list of ${ENTRY}`);
  return text[start] === '[' ? jsonRows(text, start + 1) : byHeader(text);
}

/** Whether it has a number where the partition belongs. A title has none. */
export function mayBeOffset({ fields }: Row): boolean {
  return fields.length <= 4 && /^-?\d+$/.test(fields.at(-2) ?? '');
}

function* textRows(text: string): Generator<Row> {
  const lineEnd = /\r\n?|\n/g;
  for (let start = 0, number = 1; start < text.length; number += 1) {
    const end = lineEnd.test(text) ? lineEnd.lastIndex : text.length;
    if (end - start > MAX_ROW_CHARS)
      throw new Error(`line ${number} is too long; expected topic,partition,offset`);
    const line = text.slice(start, end).trim();
    start = end;
    if (line !== '' && !NOTHING.test(line))
      yield { where: `line ${number}`, text: line, fields: fieldsOf(line) };
  }
}

function fieldsOf(line: string): string[] {
  const parts = NODE_LINE.exec(line)?.slice(1) ?? cellsOf(line);
  const fields = parts.map((field) => field.trim().replace(/^"(.*)"$/, '$1'));
  while (fields.at(-1) === '') fields.pop();
  return fields;
}

/** Only one separator counts, and not within quotes, so that `orders;0;1,200` is refused and not misread. */
function cellsOf(line: string): string[] {
  const separator = /[,;\t]/.exec(line.replace(/"[^"]*"/g, ''))?.[0];
  const cells: string[] = [];
  let isQuoted = false;
  for (const piece of line.split(separator ?? /\s+/)) {
    cells.push(isQuoted ? `${cells.pop() ?? ''}${separator ?? ' '}${piece}` : piece);
    isQuoted = isQuoted ? !piece.includes('"') : /^\s*"[^"]*$/.test(piece);
  }
  return cells;
}

/** A header decides which columns count, and their order. */
function* byHeader(text: string): Generator<Row> {
  const rows = textRows(text);
  const header = headerOf(rows);
  if (header === null) {
    yield* textRows(text);
    return;
  }
  const titles = header.fields;
  const offsets = titles.filter((title) => title.endsWith('offset'));
  if (offsets.length !== 1)
    throw new Error(`${header.where} names ${offsets.length} columns of offsets; expected one`);
  const columns = ['group', 'topic', 'partition', ...offsets]
    .map((title) => titles.indexOf(title))
    .filter((n) => n >= 0);
  for (const { where, text: line, fields } of rows) {
    if (fields.length > titles.length)
      throw new Error(`${where} has ${fields.length} fields; expected ${titles.length}, as in the header`);
    yield { where, text: line, fields: columns.map((n) => fields[n] ?? '') };
  }
}

/** Reads up to the header, and returns it in lower case. */
function headerOf(rows: Iterator<Row, void>): Row | null {
  for (let titles = 0; titles <= MAX_TITLE_ROWS; titles += 1) {
    const { done, value: row } = rows.next();
    if (done === true) break;
    const fields = row.fields.map((field) => field.toLowerCase());
    if (fields.includes('topic') && fields.includes('partition')) return { ...row, fields };
    if (mayBeOffset(row)) break;
  }
  return null;
}

function* jsonRows(text: string, first: number): Generator<Row> {
  for (let start = first, number = 1; ; number += 1) {
    const where = `entry ${number}`;
    const end = endOfEntry(text, start);
    const json = text.slice(start, end).trim();
    const isLast = text[end] === ']';
    if (number === 1 && isLast && json === '') return;
    const { topic, partition, nextOffset } = entryOf(json) ?? {};
    if (typeof topic !== 'string' || nextOffset === undefined)
      throw new Error(`${where}: expected ${ENTRY}, but got ${excerpt(json)}`);
    if (isLast ? text.slice(end + 1).trim() !== '' : text[end] !== ',')
      throw new Error(`the JSON is malformed after ${where}; expected one complete list of ${ENTRY}`);
    yield { where, text: json, fields: [topic, partition, nextOffset].map(String) };
    if (isLast) return;
    start = end + 1;
  }
}

/** The index of the comma or bracket after an entry of the list; without one, of where the search has ended. */
function endOfEntry(text: string, start: number): number {
  const limit = Math.min(text.length, start + MAX_ROW_CHARS);
  let [depth, isString] = [0, false];
  for (let index = start; index < limit; index += 1) {
    const char = text[index];
    if (char === '"') isString = !isString;
    else if (isString) index += char === '\\' ? 1 : 0;
    else if (depth === 0 && (char === ',' || char === ']')) return index;
    else if (char === '[' || char === '{') depth += 1;
    else if (char === ']' || char === '}') depth -= 1;
  }
  return limit;
}

function entryOf(json: string): Readonly<Record<string, unknown>> | null {
  try {
    return JSON.parse(json) as Readonly<Record<string, unknown>> | null;
  } catch {
    return null;
  }
}
