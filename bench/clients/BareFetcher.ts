import { connect, type Socket } from 'node:net';

import { readInt64, viewOf } from '../../lib/kafka/records/messageFormat';
import { scanMessageSet } from '../../lib/kafka/records/messageSet';
import { NO_BYTES, SetBytes } from '../../lib/kafka/records/SetBytes';
import { bareRequest } from './bareRequest';
import { failAndExit, type Job } from './job';

/** The complete entries that a response has for one partition. */
export interface BareChunk {
  readonly partition: number;
  readonly highWatermark: number;
  readonly set: SetBytes;
}

/** Pages that are never written cost nothing. */
const BUFFER_BYTES = 64 << 20;
const SIZE_BYTES = 4;

/** Reads responses into two buffers in turn, and requests the next one before the last one is decoded. */
export class BareFetcher {
  readonly #job: Job;
  readonly #socket: Socket;
  readonly #positions: number[];
  #filling = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #reading = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #filledBytes = 0;
  #responses = 0;
  #onResponse: () => void = () => undefined;
  #response: Promise<void>;

  constructor(job: Job) {
    this.#job = job;
    this.#positions = new Array<number>(job.partitions).fill(0);
    const onread = {
      buffer: () => this.#filling.subarray(this.#filledBytes),
      callback: (receivedBytes: number) => this.#receive(receivedBytes),
    };
    this.#socket = connect({ ...job.broker, noDelay: true, onread });
    this.#socket.on('error', failAndExit);
    this.#response = this.#request();
  }

  /** The chunks are valid until the event loop turns. */
  async next(): Promise<BareChunk[]> {
    await this.#response;
    const { topic, fetchVersion } = this.#job;
    const isNew = fetchVersion === 10;
    const skipsToEnd = this.#job.isLive && this.#responses++ === 0;
    const view = viewOf(this.#reading);
    let at = (isNew ? 28 : 22) + topic.length;
    const chunks = this.#positions.map((): BareChunk => {
      const [partition, errorCode] = [view.getInt32(at), view.getInt16(at + 4)];
      if (errorCode !== 0) throw new Error(`error ${errorCode}`);
      const highWatermark = readInt64(view, at + 6);
      at += isNew ? 38 : 18;
      const records = this.#reading.subarray(at, (at += Math.max(0, view.getInt32(at - SIZE_BYTES))));
      const { validBytes, nextOffset } = scanMessageSet(records);
      if (skipsToEnd) {
        this.#positions[partition] = highWatermark;
        return { partition, highWatermark, set: NO_BYTES };
      }
      if (validBytes > 0) this.#positions[partition] = nextOffset;
      return { partition, highWatermark, set: new SetBytes(records.subarray(0, validBytes), 'windows') };
    });
    this.#response = this.#request();
    return chunks;
  }

  #request(): Promise<void> {
    this.#socket.write(bareRequest(this.#job, this.#positions));
    return new Promise((resolve) => (this.#onResponse = resolve));
  }

  #receive(receivedBytes: number): true {
    this.#filledBytes += receivedBytes;
    if (this.#filledBytes < SIZE_BYTES || this.#filledBytes < SIZE_BYTES + this.#filling.readInt32BE())
      return true;
    [this.#filling, this.#reading] = [this.#reading, this.#filling];
    this.#filledBytes = 0;
    this.#onResponse();
    return true;
  }
}
