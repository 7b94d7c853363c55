import { get, type IncomingHttpHeaders, type IncomingMessage, type RequestOptions } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

import { EVENTS_PATH, GROUP_PARAMETER, type Events, type GroupView } from '../../lib/cli/monitor/views';
import { waitFor } from './waitFor';
import { startZkconsumer, type RunningCommand } from './zkconsumer';

export interface Reply {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** The server-sent events that a simulated browser page has received from `zkconsumer monitor`. */
export interface EventFeed extends Disposable {
  readonly received: { readonly [Name in keyof Events]: Events[Name][] };
  /** Waits until the latest event of the type `name` satisfies `isRight`, and resolves with its data. */
  until<Name extends keyof Events>(
    name: Name,
    isRight?: (data: Events[Name]) => boolean,
  ): Promise<Events[Name]>;
  untilGroup(isRight?: (view: GroupView) => boolean): Promise<GroupView>;
}

/** Runs `zkconsumer monitor` in this process, by default on a free port. */
export class RunningMonitor implements AsyncDisposable {
  readonly command: RunningCommand;
  readonly url: string;

  private constructor(command: RunningCommand) {
    this.command = command;
    this.url = command.stdout.trim();
  }

  /** @param options - the command-line options, separated by spaces; they must include the cluster's address */
  static async start(options: string): Promise<RunningMonitor> {
    const port = options.includes('--port') ? '' : ' --port 0';
    const interval = options.includes('--interval') ? '' : ' --interval 0.1';
    const command = startZkconsumer(`monitor ${options}${port}${interval}`);
    await waitFor(() => command.stdout.endsWith('\n'), {
      description: 'the address of the monitor',
      details: () => command.stderr,
    });
    return new RunningMonitor(command);
  }

  /** Sends an HTTP request to the monitor. The path is sent as it is, without normalizing it. */
  async request(path: string, options: RequestOptions = {}): Promise<Reply> {
    const response = await this.#open(path, options);
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  }

  async json<T>(path: string): Promise<T> {
    return JSON.parse((await this.request(path)).body) as T;
  }

  /** Opens the stream of server-sent events for the page of `group`, or for the group list if `group` is omitted. */
  async events(group?: string): Promise<EventFeed> {
    const query = group === undefined ? '' : `?${GROUP_PARAMETER}=${encodeURIComponent(group)}`;
    const response = await this.#open(EVENTS_PATH + query, {});
    const received: EventFeed['received'] = { status: [], groups: [], group: [] };
    let list: unknown[] = [];
    createInterface(response)
      .on('error', () => undefined) // the monitor aborts its event streams when it stops
      .on('line', (line) => {
        if (line.startsWith('event: ')) list = received[line.slice('event: '.length) as keyof Events];
        if (line.startsWith('data: ')) list.push(JSON.parse(line.slice('data: '.length)));
      });
    const until: EventFeed['until'] = (name, isRight = () => true) =>
      waitFor(() => received[name].slice(-1).filter(isRight)[0], {
        description: `the expected event "${name}"`,
        details: () => `${JSON.stringify(received[name].at(-1))}\n${this.command.stderr}`,
      });
    return {
      received,
      until,
      untilGroup: async (isRight = () => true) =>
        (await until('group', (view) => view.exists === true && isRight(view))) as GroupView,
      [Symbol.dispose]: () => response.destroy(),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.command.stop();
  }

  #open(path: string, options: RequestOptions): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      get(this.url, { path, agent: false, ...options }, resolve).on('error', reject);
    });
  }
}
