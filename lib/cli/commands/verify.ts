import type { Verification } from '../../admin/types';
import { counted } from '../../common/counted';
import { EXIT, type Command } from '../Command';
import { required } from '../options';

export const verify: Command = {
  summary: 'check that each partition has the right owner, and find stale nodes',
  options: ['group', 'timeout'],
  examples: ['--zookeeper zk1:2181/kafka --group billing'],
  async run({ values, admin, terminal }) {
    const verification = await admin().verifyGroup(required('group', values.group));
    await (values.json ? terminal.printJson(verification) : terminal.print(linesOf(verification)));
    terminal.noteErrors(verification.errors);
    if (verification.findings.length > 0) return EXIT.failed;
    return verification.ok ? EXIT.ok : EXIT.incomplete;
  },
};

function linesOf({
  group: name,
  migrationPhase,
  ok,
  assignor,
  partitions,
  findings,
}: Verification): string[] {
  const group = migrationPhase === null ? name : `${name} (migration: phase ${migrationPhase})`;
  if (ok)
    return [
      `${group}: OK. ${counted(partitions, 'partition')}, each with the one live owner that ${assignor ?? 'the assignor'} chose.`,
    ];
  if (findings.length === 0) return [`${group}: could not be verified.`];
  const commands = findings.flatMap(({ command }) => (command === null ? [] : `  ${command}`));
  return [
    `${group}: ${counted(findings.length, 'problem')}`,
    ...findings.map(({ message }) => `  ${message}`),
    ...(commands.length === 0 ? [] : ['', 'To remove the stale nodes:', ...commands]),
  ];
}
