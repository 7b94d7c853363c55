import { HOST, type ServerAddress } from '../cluster/clusterFiles';
import { FaultProxy } from './FaultProxy';
import { withLength } from './frames';
import { KafkaRequest } from './kafkaFrames';
import type { Link } from './Link';
import { decodeRequest } from './zookeeperFrames';

const IS_COMMIT = {
  kafka: (frame: Buffer): boolean => new KafkaRequest(frame).api === 'OffsetCommit',
  zookeeper: (frame: Buffer): boolean =>
    frame.includes('/offsets/') &&
    ['create', 'setData', 'multi', 'recreate'].includes(decodeRequest(frame).op),
};

/** A proxy that can keep commits from reaching the server, together with the later requests on their connections. */
export class CommitGate implements AsyncDisposable {
  readonly proxy: FaultProxy;
  readonly #isCommit: (frame: Buffer) => boolean;
  readonly #holding = new Set<Link>();
  #isClosed = false;

  private constructor(store: keyof typeof IS_COMMIT, target: ServerAddress) {
    this.#isCommit = IS_COMMIT[store];
    this.proxy = new FaultProxy(target, (link) => this.#carry(link));
  }

  /** @param target - If the server is not running yet, omit this and set `proxy.target` later. */
  static async start(
    store: keyof typeof IS_COMMIT,
    target: ServerAddress = { host: HOST, port: 0 },
  ): Promise<CommitGate> {
    const gate = new CommitGate(store, target);
    await gate.proxy.listen();
    return gate;
  }

  /** True if a commit is waiting. */
  get isHolding(): boolean {
    return this.#holding.size > 0;
  }

  close(): void {
    this.#isClosed = true;
  }

  open(): void {
    this.#isClosed = false;
    this.#holding.clear();
    this.proxy.heal();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.proxy[Symbol.asyncDispose]();
  }

  #carry(link: Link): void {
    link.isSilent = (direction) => direction === 'requests' && this.#holding.has(link);
    link.onFrames('requests', (frame) => {
      if (this.#isClosed && this.#isCommit(frame)) this.#holding.add(link);
      link.pass('requests', () => link.server.write(withLength(frame)));
    });
    link.server.on('data', (chunk: Buffer) => link.pass('responses', () => link.client.write(chunk)));
    link.passEnds();
  }
}
