import type { ExportedOffset } from '../../../lib/admin';
import type { OffsetsFile } from './Change';
import type { Group } from './Group';
import type { World } from './World';

/** `bare` is a CSV without its comments, as from version 5.0 or another tool. */
type Format = 'csv' | 'json' | 'bare';

/** Exports the offsets of a group that has some. Throws unless the file has exactly the model's offsets. */
export async function exportFile(world: World, group: Group, format: Format): Promise<OffsetsFile> {
  const json = format === 'json' ? ' --json' : '';
  const output = await world.succeed(group, `export-offsets --offsets-storage ${group.store}${json}`);
  const bare = output.replace(/^#.*\n/gm, '');
  const rows =
    format === 'json' ? (JSON.parse(output) as ExportedOffset[]).map(rowOf) : bare.trim().split('\n');

  const offsets = group.offsetsIn(group.store);
  const expected = offsets.map(({ log, offset }) => `${log.topic},${log.partition},${offset}`).sort();
  const name = `${world.files.length + 1}.${format}`;
  world.history.push(`  ${name} has ${rows.join(' ')}`);
  if (rows.sort().join() !== expected.join()) throw new Error(`The file must have ${expected.join(' ')}`);

  const file = { name, text: format === 'bare' ? bare : output, offsets, hasLogIds: format !== 'bare' };
  world.files.push(file);
  return file;
}

function rowOf({ topic, partition, nextOffset }: ExportedOffset): string {
  return `${topic},${partition},${nextOffset}`;
}
