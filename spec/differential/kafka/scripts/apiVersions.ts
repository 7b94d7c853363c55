import type { Part } from '../definitions/PartReader';
import type { Script } from '../script';
import { CLIENT_ID, SILENCE_MS, type Stage } from '../Stage';

const SOFTWARE = { clientSoftwareName: 'spec', clientSoftwareVersion: '1.0' };
/** The key of the request that only brokers in ZooKeeper mode list. */
const LEADER_AND_ISR = 4;

async function run(stage: Stage): Promise<void> {
  const served = new Set([
    ...Object.keys(stage.release.versions).map((name) => stage.definitions.api(name).request.apiKey),
    LEADER_AND_ISR,
  ]);
  const arrange = (parts: readonly Part[]): Part[] =>
    onlyOf(stage.release.generation === '4' ? withoutFeatures(parts) : parts, served);
  const versions = stage.versions('ApiVersions');
  // Brokers that do not know this request may not respond.
  const options = { arrange, ...(versions.length === 0 && { timeoutMs: SILENCE_MS }) };
  for (const version of versions.length === 0 ? [0, 3] : versions) {
    await stage.request(1, 'ApiVersions', version, SOFTWARE, options);
    const nameless = { ...options, clientId: null, note: 'no client id' };
    await stage.request(2, 'ApiVersions', version, SOFTWARE, nameless);
  }
  for (const version of versions.filter((one) => one >= 3)) {
    for (const clientSoftwareName of ['', ' ', 'x y', '-spec', `${CLIENT_ID}.1-a`]) {
      const note = `from "${clientSoftwareName}"`;
      await stage.request(1, 'ApiVersions', version, { ...SOFTWARE, clientSoftwareName }, { arrange, note });
    }
  }
}

/** Joins the tagged fields at the end into one part. They list features such as the version of the KRaft log. */
function withoutFeatures(parts: readonly Part[]): readonly Part[] {
  const from = parts.findIndex(({ field }) => field === 'tags');
  if (from < 0) return parts;
  const bytes = Buffer.concat(parts.slice(from).map((part) => part.bytes));
  return [...parts.slice(0, from), { field: 'features (not embedded)', bytes }];
}

/** Names the supported requests by their keys, and joins those that embedded brokers do not support into one part. */
function onlyOf(parts: readonly Part[], served: ReadonlySet<number>): Part[] {
  const keys = new Map(
    parts
      .filter(({ field }) => /^apiKeys\[\d+\]\.apiKey$/.test(field))
      .map(({ field, bytes }) => [field.split('.')[0] ?? '', bytes.readInt16BE()] as const),
  );
  const others: Buffer[] = [];
  const kept = parts.flatMap((part) => {
    if (part.field === 'apiKeys.length') {
      others.push(part.bytes);
      return [];
    }
    const [entry = '', ...rest] = part.field.split('.');
    const key = keys.get(entry);
    if (key === undefined) return [part];
    if (served.has(key)) return [{ ...part, field: `apiKeys(${key}).${rest.join('.')}` }];
    others.push(part.bytes);
    return [];
  });
  return [...kept, { field: 'apiKeys (not embedded)', bytes: Buffer.concat(others) }];
}

export const apiVersions: Script = { subject: 'ApiVersions', run };
