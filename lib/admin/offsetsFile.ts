import { createReadStream } from 'node:fs';

import { MAX_INT } from '../common/delay';
import { errorText } from '../common/errorText';
import { excerpt } from '../common/excerpt';
import { keyOf, shortList } from '../common/partitionNames';
import type { NextOffset } from '../common/types';
import { wrongArguments } from '../common/wrongArguments';
import { readProblem } from '../config/readProblem';
import { isLegalTopicName } from '../zookeeper/paths';

/** More than half a million partitions. */
const MAX_FILE_BYTES = 64 << 20;
/** A line of Kafka's ExportZkOffsets. */
const NODE_LINE = /^\/consumers\/([^/]+)\/offsets\/([^/]+)\/([^/:]+):(.*)$/;
/** Blank lines, comments, empty rows of spreadsheets, and Excel's line about its separator. */
const NOTHING = /^([\s,;"]*|#.*|"?sep=.?"?)$/;

interface Row {
  readonly where: string;
  /** `[group,] topic, partition, offset` */
  readonly fields: readonly string[];
}

/** Offsets as lines of `topic,partition,offset`, which `kafka-consumer-groups.sh --from-file` reads, too. */
export function formatOffsets(offsets: Iterable<NextOffset>): string {
  return Array.from(
    offsets,
    ({ topic, partition, nextOffset }) => `${topic},${partition},${nextOffset}\n`,
  ).join('');
}

/**
 * Reads a file of `zkconsumer export-offsets` (also with `--json`), `kafka-consumer-groups.sh --export` or ExportZkOffsets.
 *
 * @param group - whose offsets to take, if the file has those of several groups
 * @throws ConnectorError CONFIG_INVALID with the file and the line
 */
export async function loadOffsets(file: string, group?: string): Promise<NextOffset[]> {
  try {
    const text = await textOf(file);
    return offsetsIn(rowsOfGroup(/^\s*[[{]/.test(text) ? jsonRows(text) : byHeader(textRows(text)), group));
  } catch (error) {
    throw wrongArguments([`Offsets file ${excerpt(file)}: ${errorText(error)}`]);
  }
}

async function textOf(file: string): Promise<string> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of createReadStream(file, { end: MAX_FILE_BYTES })) chunks.push(chunk as Buffer);
  } catch (cause) {
    throw new Error(`cannot read it: ${readProblem(cause)}`, { cause });
  }
  const bytes = Buffer.concat(chunks);
  if (bytes.length > MAX_FILE_BYTES)
    throw new Error(`it is larger than the limit of ${MAX_FILE_BYTES} bytes`);
  // PowerShell redirects output as UTF-16.
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}

function textRows(text: string): Row[] {
  return text.split(/\r\n?|\n/).flatMap((raw, index) => {
    const line = raw.trim();
    if (NOTHING.test(line)) return [];
    // Only one separator counts, so that `orders;0;1,200` is refused and not misread.
    const parts = NODE_LINE.exec(line)?.slice(1) ?? line.split(/[,;\t]/.exec(line)?.[0] ?? /\s+/);
    const fields = parts.map((field) => field.trim().replace(/^"(.*)"$/, '$1'));
    while (fields.at(-1) === '') fields.pop();
    return { where: `line ${index + 1}`, fields };
  });
}

/** A header decides which columns count, and their order. */
function byHeader(rows: readonly Row[]): readonly Row[] {
  const [header, ...body] = rows;
  const titles = header?.fields.map((title) => title.toLowerCase()) ?? [];
  if (header === undefined || !titles.includes('topic') || !titles.includes('partition')) return rows;
  const offsets = titles.filter((title) => title.endsWith('offset'));
  if (offsets.length !== 1)
    throw new Error(`${header.where} names ${offsets.length} columns of offsets; expected one`);
  const columns = ['group', 'topic', 'partition', ...offsets]
    .map((title) => titles.indexOf(title))
    .filter((n) => n >= 0);
  return body.map(({ where, fields }) => {
    if (fields.length > titles.length)
      throw new Error(`${where} has ${fields.length} fields; expected ${titles.length}, as in the header`);
    return { where, fields: columns.map((n) => fields[n] ?? '') };
  });
}

function jsonRows(text: string): Row[] {
  const entries: unknown = JSON.parse(text);
  if (!Array.isArray(entries))
    throw new Error('it contains a JSON object; expected a list of { topic, partition, nextOffset }');
  return entries.map((entry: Readonly<Record<string, unknown>> | null, index) => {
    const where = `entry ${index + 1}`;
    const { topic, partition, nextOffset } = entry ?? {};
    if (typeof topic !== 'string' || nextOffset === undefined)
      throw new Error(`${where}: expected { topic, partition, nextOffset }`);
    return { where, fields: [topic, partition, nextOffset].map(String) };
  });
}

/** The rows of the group, without its name. The file of one group can be loaded for any other. */
function rowsOfGroup(rows: readonly Row[], group: string | undefined): readonly Row[] {
  if (rows.length === 0) throw new Error('it contains no offsets; expected lines of topic,partition,offset');
  const hasGroups = rows[0]?.fields.length === 4;
  const odd = rows.find(({ fields }) => fields.length !== (hasGroups ? 4 : 3));
  if (odd !== undefined) {
    throw new Error(
      `${odd.where} has ${odd.fields.length} fields; expected ${hasGroups ? 'group,' : ''}topic,partition,offset`,
    );
  }
  if (!hasGroups) return rows;
  const groups = [...new Set(rows.map(({ fields: [name = ''] }) => name))];
  const own = rows.filter(({ fields: [name] }) => groups.length === 1 || name === group);
  if (own.length === 0)
    throw new Error(
      `it contains several groups; choose one of ${shortList(groups.map((name) => excerpt(name)))}`,
    );
  return own.map(({ where, fields }) => ({ where, fields: fields.slice(1) }));
}

function offsetsIn(rows: readonly Row[]): NextOffset[] {
  const offsets = new Map<string, NextOffset>();
  for (const { where, fields } of rows) {
    const [topic = '', partition = '', offset = ''] = fields;
    const numberIn = (name: string, text: string, max: number): number => {
      if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
      throw new Error(
        `${where}: the ${name} is ${excerpt(text)}; expected a whole number from 0 to ${max}, in plain digits`,
      );
    };
    if (!isLegalTopicName(topic))
      throw new Error(`${where}: the topic is ${excerpt(topic)}; expected the characters a-z A-Z 0-9 . _ -`);
    const at = {
      topic,
      partition: numberIn('partition', partition, MAX_INT),
      nextOffset: numberIn('offset', offset, Number.MAX_SAFE_INTEGER),
    };
    const earlier = offsets.get(keyOf(at))?.nextOffset ?? at.nextOffset;
    if (earlier !== at.nextOffset)
      throw new Error(
        `${where}: ${keyOf(at)} already has the offset ${earlier}; expected one offset per partition`,
      );
    offsets.set(keyOf(at), at);
  }
  return [...offsets.values()];
}
