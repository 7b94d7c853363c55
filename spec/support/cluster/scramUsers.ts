import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';

import type { ZookeeperAdmin } from './ZookeeperAdmin';

const HASHES = { 'SCRAM-SHA-256': ['sha256', 32], 'SCRAM-SHA-512': ['sha512', 64] } as const;
/** The lowest iteration count that brokers accept. */
const ITERATIONS = 4096;
/** Any salt works. A fixed one makes runs reproducible. */
const SALT = Buffer.from('salt of the specs');

/**
 * Creates a SCRAM user or changes the password, by writing the same znode as kafka-configs.sh. Running brokers are not
 * notified, so a broker loads the credentials only when it starts.
 */
export async function writeScramUser(
  zookeeper: ZookeeperAdmin,
  name: string,
  password: string,
): Promise<void> {
  const mechanisms = Object.keys(HASHES) as (keyof typeof HASHES)[];
  const config = Object.fromEntries(mechanisms.map((one) => [one, credentials(one, password)]));
  await zookeeper.mkdirp('/config/users');
  const path = `/config/users/${name}`;
  const data = JSON.stringify({ version: 1, config });
  if (await zookeeper.exists(path)) await zookeeper.set(path, data);
  else await zookeeper.create(path, data);
}

/** Returns the salted SCRAM credentials (RFC 5802) that brokers store instead of the password. */
function credentials(mechanism: keyof typeof HASHES, password: string): string {
  const [hash, length] = HASHES[mechanism];
  const salted = pbkdf2Sync(password, SALT, ITERATIONS, length, hash);
  const keyOf = (text: string): Buffer => createHmac(hash, salted).update(text).digest();
  const stored = createHash(hash).update(keyOf('Client Key')).digest('base64');
  const server = keyOf('Server Key').toString('base64');
  return `salt=${SALT.toString('base64')},stored_key=${stored},server_key=${server},iterations=${ITERATIONS}`;
}
