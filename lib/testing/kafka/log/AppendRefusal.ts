import type { KafkaErrorName } from '../protocol/errorCodes';

/**
 * Thrown inside PartitionLog when records are invalid or cannot be converted. PartitionLog catches this error, and
 * returns the Kafka error code for `errorName`.
 */
export class AppendRefusal extends Error {
  override readonly name = 'AppendRefusal';
  readonly errorName: KafkaErrorName;

  constructor(errorName: KafkaErrorName, why: string) {
    super(why);
    this.errorName = errorName;
  }
}

/**
 * An error in the Produce request itself. A real broker detects such an error before it looks up the partition's log,
 * so the error response has no log start offset.
 */
export class RequestRefusal extends AppendRefusal {}
