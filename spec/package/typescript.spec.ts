import { copyFile, cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import type { EmbeddedCluster } from '../../lib/testing';
import { startCluster } from '../support/cluster/startCluster';
import { withAddresses } from './support/addresses';
import { ROOT, run } from './support/commands';
import { NodeProcess } from './support/NodeProcess';
import { unpackInto } from './support/tarball';

const TSC = path.join(ROOT, 'node_modules/@typescript/native/bin/tsc');
const GUIDE = 'docs/guide/first-messages.md';

/** What the blocks take from the text around them. A block's own declarations hide these. */
const CONTEXT = `import type * as library from 'zookeeper-consumer-connector';
declare global {
  interface Order { id: string }
  const ConnectorError: typeof library.ConnectorError;
  const ZookeeperConsumerConnector: typeof library.ZookeeperConsumerConnector;
  const decoders: typeof library.decoders;
  const connector: library.ZookeeperConsumerConnector;
  const cluster: import('zookeeper-consumer-connector/testing').EmbeddedCluster;
  const settings: { 'zookeeper.connect': string; 'group.id': string };
  const error: unknown;
  function save(value: Buffer | null): Promise<void>;
}`;

let folder: string;
let cluster: EmbeddedCluster;

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'typescript-'));
  cluster = await startCluster({ topics: { orders: 1 } });
  cluster.produce('orders', ['green tea']);
});

afterAll(async () => {
  await cluster.stop();
  await rm(folder, { recursive: true, force: true });
});

const read = (page: string): Promise<string> => readFile(path.join(ROOT, page), 'utf8');

const tsc = (project: string, ...args: string[]): Promise<string> =>
  run(process.execPath, [TSC, ...args], project);

async function blocksOf(page: string, language: string): Promise<string[]> {
  const block = new RegExp(`^ *\`\`\`${language}\n(.*?)^ *\`\`\`$`, 'gms');
  return Array.from((await read(page)).matchAll(block), ([, code = '']) => code);
}

/** A statement for each object of settings in a block, or for a block that only lists settings. */
function settingsIn(code: string): string[] {
  const objects = /^ +'[a-z.]+':/.test(code)
    ? [`{ ...settings,\n${code}}`]
    : Array.from(
        code.matchAll(/new ZookeeperConsumerConnector\(\s*(\{.*?\})[,)]/gs),
        ([, object = '']) => object,
      );
  return objects.map((object) => `new ZookeeperConsumerConnector(${object});`);
}

/** A project with the package, and the tsconfig.json that the guide's command writes. */
async function createProject(type: string, otherPackages: readonly string[] = []): Promise<string> {
  const project = await mkdtemp(path.join(folder, type));
  await writeFile(path.join(project, 'package.json'), JSON.stringify({ type }));
  await unpackInto(project, ['@types/node', ...otherPackages]);
  const [, args = ''] = /^npx tsc (--init.*)$/m.exec(await read(GUIDE)) ?? [];
  await tsc(project, ...args.split(' '));
  return project;
}

/** The files that the program for NestJS imports. */
async function addNestFiles(project: string): Promise<void> {
  await copyFile(path.join(ROOT, 'examples/nestTransport.ts'), path.join(project, 'nestTransport.ts'));
  await writeFile(path.join(project, 'app.module.ts'), 'export class AppModule {}');
}

describe.each(['commonjs', 'module'])("a project of the type %s, after the guide's steps,", (type) => {
  let project: string;

  beforeAll(async () => {
    project = await createProject(type);
    const [install = ''] = await blocksOf(GUIDE, 'sh examples');
    await run('sh', ['-ec', install.replace(/^.*npm .*$/gm, '')], project);
    const [, before = '', after = ''] = /change `(.+?)` to `(.+?)`/.exec(await read(GUIDE)) ?? [];
    for (const [name, page] of Object.entries({ readme: 'README.md', guide: GUIDE })) {
      const [code = ''] = await blocksOf(page, 'js');
      const program = withAddresses(code, cluster)
        .replace(before, after)
        .replace("'group.id': '", `$&${type}-`);
      await writeFile(path.join(project, `${name}.mts`), program);
    }
    await tsc(project);
  });

  it.each([
    ['readme.mjs', []],
    ['guide.mjs', []],
    ['examples/ConsumerGroupExample.js', []],
    ['examples/ConsumerGroupExample.js', ['--worker-threads']],
  ])('compiles and runs %s %j', async (file, options) => {
    const args = [cluster.zookeeperConnect, `${type}${options.join()}`, 'orders', '1'];
    await using node = new NodeProcess([`dist/${file}`, ...args, ...options], project);
    await node.untilPrinted('green tea');
    node.child.kill('SIGINT');
    expect(await node.exitCode()).toBe(0);
  });
});

describe('with the options of tsc --init,', () => {
  it('all examples compile, as do the ts blocks and the settings of the guide and of errors.md', async () => {
    const project = await createProject('module', [
      '@nestjs',
      '@opentelemetry',
      '@types/pg',
      'kafkajs',
      'prom-client',
      'rxjs',
    ]);
    const examples = path.join(project, 'node_modules/zookeeper-consumer-connector/examples');
    await cp(examples, path.join(project, 'examples'), { recursive: true });
    await writeFile(path.join(project, 'context.d.ts'), CONTEXT);
    await addNestFiles(project);
    const guide = (await readdir(path.join(ROOT, 'docs/guide'))).map((name) => `docs/guide/${name}`);
    let compiled = '';
    for (const page of ['README.md', ...guide, 'docs/reference/errors.md']) {
      // The ts blocks of testing.md are parts of tests for jest, which testingPage.spec.ts covers.
      const typed = page.endsWith('testing.md') ? [] : await blocksOf(page, 'ts');
      const sources = [...typed, ...(await blocksOf(page, 'js')).flatMap(settingsIn)];
      for (const [index, source] of sources.entries()) {
        await writeFile(path.join(project, `${path.basename(page, '.md')}-${index}.ts`), source);
        compiled += source;
      }
    }
    for (const sample of [
      'error.context',
      '@Injectable',
      "'group.id': undefined",
      "'sasl.username': 'billing'",
    ]) {
      expect(compiled).toContain(sample);
    }
    expect(await tsc(project, '--noEmit', '--verbatimModuleSyntax', '--experimentalDecorators')).toBe('');
  });

  it('the program for NestJS compiles as CommonJS, also as a hybrid application', async () => {
    const project = await createProject('commonjs', ['@nestjs', 'rxjs']);
    await addNestFiles(project);
    const blocks = await blocksOf('docs/guide/recipes.md', '[jt]s');
    const [main = '', lines = ''] = blocks.filter((code) => code.includes('NestFactory'));
    const hybrid = main.replace(/app = await.*app\.listen\(\);/s, lines);
    expect(hybrid).toContain('connectMicroservice');
    await writeFile(path.join(project, 'main.ts'), main);
    await writeFile(path.join(project, 'hybrid.ts'), hybrid);
    expect(await tsc(project, '--noEmit')).toBe('');
  });

  it('optional settings and options accept undefined', async () => {
    const project = await createProject('module');
    await copyFile(path.join(__dirname, 'fixture/unsetOptions.mts'), path.join(project, 'main.mts'));
    await tsc(project);
    expect(await run(process.execPath, ['dist/main.mjs'], project)).toBe('tea\ncoffee\n');
  });
});
