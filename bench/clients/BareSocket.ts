import { connect, type Socket } from 'node:net';

import { failAndExit, type Job } from './job';

/** Sends one request at a time. Responses are read straight into their final buffer: first the size, then the rest. */
export class BareSocket {
  readonly #socket: Socket;
  /** The buffer for the next bytes: four bytes for a size, or a response. */
  #target = Buffer.allocUnsafeSlow(4);
  #filledBytes = 0;
  #onResponse: (response: Buffer) => void = () => undefined;

  constructor({ host, port }: Job['broker']) {
    const onread = {
      buffer: () => this.#target.subarray(this.#filledBytes),
      callback: (receivedBytes: number) => this.#receive(receivedBytes),
    };
    this.#socket = connect({ host, port, noDelay: true, onread });
    this.#socket.on('error', failAndExit);
  }

  /** Returns the response without its size. It starts with the correlation id. */
  ask(request: Buffer): Promise<Buffer> {
    return new Promise((resolve) => {
      this.#onResponse = resolve;
      this.#socket.write(request);
    });
  }

  #receive(receivedBytes: number): true {
    this.#filledBytes += receivedBytes;
    if (this.#filledBytes < this.#target.length) return true;
    const target = this.#target;
    const isSize = target.length === 4;
    this.#target = Buffer.allocUnsafeSlow(isSize ? target.readInt32BE() : 4);
    this.#filledBytes = 0;
    if (!isSize) this.#onResponse(target);
    return true;
  }
}
