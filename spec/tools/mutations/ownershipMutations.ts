import type { Mutation } from './mutation';
import { SPECS } from './specNames';

const FILE = 'lib/group/zookeeper/PartitionOwnership.ts';

const RELEASE_CHECK = `const there = await this.#session.exists(path);
      if (there?.ephemeralOwner === this.#session.id) {`;

/** Faults in how a member creates, deletes and watches the ZooKeeper nodes that mark it as a partition's owner. */
export const OWNERSHIP_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a claim that fails because of a conflict is not rolled back',
    edits: [{ file: FILE, find: 'await this.release().catch(() => undefined);', replace: '' }],
    spec: SPECS.conflictRetried,
  },
  {
    fault: 'a claim that fails for another reason than a conflict is not rolled back',
    edits: [
      {
        file: FILE,
        find: 'await this.release().catch(() => undefined);',
        replace: 'if (this.#conflicts.length > 0) await this.release().catch(() => undefined);',
      },
    ],
    spec: SPECS.claimFails,
  },
  {
    fault: 'a claim recognises its own nodes by their text instead of their session',
    edits: [
      {
        file: FILE,
        find: 'if (node.ephemeralOwner !== this.#session.id) return { path',
        replace: 'if (!node.data.equals(data)) return { path',
      },
    ],
    spec: SPECS.sameThreadId,
  },
  {
    fault: 'a claim fails when a node is deleted between creating and reading it',
    edits: [
      {
        file: FILE,
        find: 'if (node === null) continue;',
        replace: 'if (node === null) return { path, owner: null };',
      },
    ],
    spec: SPECS.conflictGoneDuringCheck,
  },
  {
    fault: 'a release deletes owner nodes of other members',
    edits: [{ file: FILE, find: RELEASE_CHECK, replace: '{' }],
    spec: SPECS.foreignNodeOtherData,
  },
  {
    fault: 'a release recognises its own nodes by their text instead of their session',
    edits: [
      {
        file: FILE,
        find: RELEASE_CHECK,
        replace: `const there = await this.#session.read(path);
      if (there?.data.toString() === node.threadId) {`,
      },
    ],
    spec: SPECS.foreignNodeSameData,
  },
  {
    fault: 'a failed claim forgets that no other member has owned its partitions',
    edits: [{ file: FILE, find: 'if (node.isKept || matters(node))', replace: 'if (matters(node))' }],
    spec: SPECS.keptInFailedAttempts,
  },
  {
    fault: 'owner nodes that block a claim are not watched',
    edits: [
      {
        file: FILE,
        find: 'inParallel(watched, ({ path }) => this.#session.exists(path, { watch: true })',
        replace: 'inParallel(watched, ({ path }) => this.#session.exists(path)',
      },
    ],
    spec: SPECS.conflictWatched,
  },
  {
    fault: 'the watch on an owner node that blocks a claim does not end the pause',
    edits: [
      {
        file: 'lib/group/zookeeper/ZookeeperMember.ts',
        find: '&& member.ownership.watchFired(path))\n        onChange.conflictGone();',
        replace: '&& member.ownership.watchFired(path)) return;',
      },
    ],
    spec: SPECS.conflictWatched,
  },
  {
    fault: 'an owner node that blocked an earlier claim shortens all later pauses',
    edits: [{ file: FILE, find: 'this.#conflicts = [];', replace: '' }],
    spec: SPECS.pauseAfterOtherFailure,
  },
  {
    fault: 'a release whose response was lost is repeated although another member may have the node',
    edits: [
      {
        file: 'lib/zookeeper/sessionRequests.ts',
        find: "return node.ephemeralOwner === '0x0' || node.ephemeralOwner === client.sessionId",
        replace: "return node.ephemeralOwner !== ''",
      },
    ],
    spec: SPECS.releaseInterrupted,
  },
  {
    fault: 'a claim whose response was lost does not recognise its own node',
    edits: [
      {
        file: 'lib/zookeeper/sessionRequests.ts',
        find: "const isOwn = kind === 'ephemeral' && node.ephemeralOwner === client.sessionId;",
        replace: "const isOwn = kind === 'ephemeral' && node.ephemeralOwner === '';",
      },
      { file: FILE, find: "if (node.data.equals(data)) return 'later';", replace: '' },
    ],
    spec: SPECS.claimInterrupted,
  },
];
