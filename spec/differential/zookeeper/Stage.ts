import { RawConnection } from '../RawConnection';
import type { ConnectFields } from './requestFrames';
import { ScriptClient } from './ScriptClient';
import type { ScriptedServer } from './ScriptedServer';
import { Tape } from './Tape';

/** Requests about one subject, below one node. The requests must not depend on the responses. */
export interface Script {
  readonly subject: string;
  play(stage: Stage): Promise<void>;
}

const WORD_LIMIT_MS = 5000;

/** A server and the clients that run scripts on it. */
export class Stage {
  readonly tape = new Tape();
  readonly #server: ScriptedServer;
  #clients: ScriptClient[] = [];

  constructor(server: ScriptedServer) {
    this.#server = server;
  }

  /** Runs the scripts one by one. The clients of a script end before the next script starts. */
  async play(scripts: readonly Script[]): Promise<Tape> {
    for (const script of scripts) {
      this.tape.begin(script.subject);
      try {
        await script.play(this);
        for (const client of this.#clients) await client.end();
      } catch (error) {
        throw new Error(`The script "${script.subject}" failed`, { cause: error });
      } finally {
        for (const client of this.#clients) client.drop();
        this.#clients = [];
      }
    }
    this.tape.end();
    return this.tape;
  }

  /** A client with a session. */
  async client(name: string, fields: ConnectFields = {}): Promise<ScriptClient> {
    const client = this.unconnectedClient(name);
    await client.connect(fields);
    return client;
  }

  /** A client without a connection. */
  unconnectedClient(name: string): ScriptClient {
    const client = new ScriptClient(name, this.#server, this.tape);
    this.#clients.push(client);
    return client;
  }

  /** Sends a four-letter word, and records the first match in the response. */
  async word(word: string, part: RegExp): Promise<void> {
    const connection = await RawConnection.open(this.#server);
    connection.send(Buffer.from(word));
    const response = await connection.bytesToTheEnd(WORD_LIMIT_MS);
    connection.close();
    const text = typeof response === 'string' ? '' : (part.exec(response.toString())?.[0] ?? '');
    const taped = text === '' ? 'silent' : ({ shape: 'word', frame: Buffer.from(text) } as const);
    this.tape.add({ request: word, responses: [taped] });
  }
}
