import { isLegalTopicName } from '../zookeeper/paths';

/** How spreadsheets and pandas label a row of sums. A topic or a group may have such a name, too. */
const LABEL = /(^| )((sub)?totals?|sum):?( |$)|^all$/i;

export function isTotalLabel(cell: string): boolean {
  return LABEL.test(cell);
}

/**
 * Whether a row is a total, judging by the row alone: it has such a label and cannot be an offset, or it has a number but
 * neither a topic nor a partition.
 *
 * @param fields - the cells that belong to `[group,] topic, partition, offset`
 */
export function looksLikeTotal(cells: readonly string[], fields: readonly string[]): boolean {
  const [topic = '', partition = '', offset = ''] = [fields.at(-3), fields.at(-2), fields.at(-1)];
  if (cells.some(isTotalLabel)) return !isLegalTopicName(topic) || !/^\d/.test(partition);
  return topic === '' && partition === '' && /^\d/.test(offset) && fields.length >= 3;
}

/** Recognises the other totals, whose number is the sum of the offsets above them. */
export class RunningTotals {
  #total = 0;
  #subtotal = 0;
  #rows = 0;
  /** Topics that are named like a total, and whose partition 0 has been read. */
  readonly #realTopics = new Set<string>();

  /** Call it for each row in order. */
  isTotal(topic: string, partition: string, offset: string): boolean {
    const number = Number(offset);
    if (partition === '0' && isTotalLabel(topic)) this.#realTopics.add(topic);
    const mayBeSum = number > 0 || (this.#rows > 0 && this.#total === 0 && isTotalLabel(topic));
    const isSum = mayBeSum && (number === this.#total || number === this.#subtotal);
    if (isSum && this.#mayBeLabel(topic, partition)) {
      this.#subtotal = 0;
      return true;
    }
    this.#rows += 1;
    this.#total += number;
    this.#subtotal += number;
    return false;
  }

  /** A label in another language shows in an empty partition, or in characters that no topic has. */
  #mayBeLabel(topic: string, partition: string): boolean {
    if (isTotalLabel(topic)) return !this.#realTopics.has(topic);
    // Below a single row, a mistyped row with the same offset is more likely.
    return this.#rows > 1 && (partition === '' || (topic !== '' && !isLegalTopicName(topic)));
  }
}
