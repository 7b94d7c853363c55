import { isLegalTopicName } from '../zookeeper/paths';

/**
 * Matches the labels that spreadsheets and pandas give a row of totals. A real topic or group may have such a name too.
 */
const LABEL = /(^| )((sub)?totals?|sum):?( |$)|^all$/i;

export function isTotalLabel(cell: string): boolean {
  return LABEL.test(cell);
}

/**
 * True if the row looks like a row of totals, judging only by its own cells. There are two such cases:
 *
 * - The row has a label such as "Total", and lacks a valid topic or partition.
 * - The row has a number in the offset column, but its topic and partition are empty.
 *
 * @param fields - the cells of the columns `[group,] topic, partition, offset`
 */
export function looksLikeTotal(cells: readonly string[], fields: readonly string[]): boolean {
  const [topic = '', partition = '', offset = ''] = [fields.at(-3), fields.at(-2), fields.at(-1)];
  if (cells.some(isTotalLabel)) return !isLegalTopicName(topic) || !/^\d/.test(partition);
  return topic === '' && partition === '' && /^\d/.test(offset) && fields.length >= 3;
}

/**
 * Detects rows of totals in an offsets file, by comparing each row's number with the sum of the offsets above it. This
 * finds totals that `looksLikeTotal` misses, since that function sees only one row at a time.
 */
export class RunningTotals {
  #total = 0;
  #subtotal = 0;
  #rows = 0;
  /**
   * Topics with a name such as "total" that are known to be real, because a row for their partition 0 has been seen.
   */
  readonly #realTopics = new Set<string>();

  /**
   * Returns true if the row is a total or subtotal, and otherwise adds its offset to the sums. Call it for every row,
   * in order.
   */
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

  /**
   * True if the topic cell may hold a label such as "Total", rather than a topic name. English labels are recognized by
   * their text. A label in another language is suspected if the cell is not a legal topic name, or if the row's
   * partition cell is empty.
   */
  #mayBeLabel(topic: string, partition: string): boolean {
    if (isTotalLabel(topic)) return !this.#realTopics.has(topic);
    // Require at least two data rows above this one. The sum of a single row is just its offset, and a malformed row
    // that repeats that offset is more likely a typo than a total.
    return this.#rows > 1 && (partition === '' || (topic !== '' && !isLegalTopicName(topic)));
  }
}
