import {
  fieldOf,
  isJsonObject,
  parseZnodeObject,
  znodeError,
  type ZnodeData,
  type ZnodeSubject,
} from '../zookeeper/znodeText';

const MAX_PARTITION = 2 ** 31 - 1;

/**
 * Returns a topic's partition ids in ascending order, from the data of `/brokers/topics/<topic>` in any format version.
 */
export function decodeTopicPartitions(data: ZnodeData, path: string): number[] {
  const subject: ZnodeSubject = { code: 'REGISTRATION_INVALID', what: 'topic registration', path };
  const { text, fields } = parseZnodeObject(data, subject);
  const replicas = fieldOf(fields, 'partitions');
  if (!isJsonObject(replicas)) throw znodeError(subject, text, 'has no object in its field "partitions"');
  const partitions = new Set<number>();
  for (const key of Object.keys(replicas)) {
    const partition = /^[0-9]+$/.test(key) ? Number(key) : Number.NaN;
    if (!(partition <= MAX_PARTITION)) {
      throw znodeError(
        subject,
        text,
        `has the partition ${JSON.stringify(key)}, which is not a partition number`,
      );
    }
    partitions.add(partition);
  }
  return [...partitions].sort((a, b) => a - b);
}

/**
 * Reads the id from the data of `/brokers/topics/<topic>` or `/cluster/id`. Returns null instead of throwing if the id
 * is missing or invalid, because a member can work without it.
 */
export function decodeId(data: Buffer, field: 'topic_id' | 'id'): string | null {
  try {
    const fields: unknown = JSON.parse(data.toString('utf8'));
    const id = isJsonObject(fields) ? fieldOf(fields, field) : null;
    return typeof id === 'string' && id !== '' ? id : null;
  } catch {
    return null;
  }
}
