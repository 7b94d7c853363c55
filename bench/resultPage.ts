import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { format } from 'prettier';

import { ROOT } from './build';
import { currentCommit, machineFacts } from './machine';

/** Prints the results of `npm run bench:NAME`, and writes them to `results/NAME.md`. */
export async function writeResultPage(
  name: string,
  title: string,
  loadBefore: readonly number[],
  lines: readonly string[],
): Promise<void> {
  const { cores, processor, node, java } = await machineFacts(loadBefore);
  const origin = `Measured with \`npm run bench:${name}\` at commit ${await currentCommit(ROOT)}: ${cores} cores (${processor}), Node ${node}, Java ${java}.`;
  const page = await format([`# ${title}`, '', origin, '', ...lines].join('\n'), { parser: 'markdown' });
  process.stdout.write(page);
  await writeFile(path.join(__dirname, 'results', `${name}.md`), page);
}
