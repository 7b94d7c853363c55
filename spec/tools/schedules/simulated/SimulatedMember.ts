import { setTimeout as sleep } from 'node:timers/promises';

import type { Command } from '../member/Application';
import { programOf, type Program } from '../member/programOf';
import type { Recorder } from '../member/recordEvents';
import type { ProcessPlan } from '../plan/Schedule';
import type { MemberProcess } from '../play/World';
import { SimulatedProcess, type Simulation } from './Simulation';

/**
 * Runs a group member in a simulated process. Stalling the process postpones its timers and socket events, and killing
 * it discards them.
 */
export class SimulatedMember implements MemberProcess {
  /**
   * Weak references to the connector and its streams, for the memory leak check. Empty until the program has ended
   * normally.
   */
  remains: WeakRef<object>[] = [];
  readonly #simulation: Simulation;
  readonly #process = new SimulatedProcess();
  readonly #program: Program;

  constructor(
    simulation: Simulation,
    plan: ProcessPlan,
    network: Pick<SimulatedProcess, 'routes' | 'names'>,
    record: Recorder,
  ) {
    this.#simulation = simulation;
    Object.assign(this.#process, network);
    this.#program = programOf(plan, record);
    simulation.post(this.#process, 0, () => void this.#run(record));
  }

  get hasEnded(): boolean {
    return this.#process.state === 'dead';
  }

  tell(command: Command): void {
    this.#simulation.post(this.#process, 0, () => this.#program.obey?.(command));
  }

  stall(): void {
    if (!this.hasEnded) this.#process.state = 'stalled';
  }

  resume(): void {
    this.#simulation.resume(this.#process);
  }

  kill(): void {
    this.#simulation.kill(this.#process);
  }

  async #run(record: Recorder): Promise<void> {
    this.remains = await this.#program.run();
    await sleep(1); // lets callbacks that are already due run before the leak check
    for (const { description } of this.#process.handles) record({ type: 'leftover', what: description });
    if (this.#process.emitter.listenerCount('exit') > 0)
      record({ type: 'leftover', what: 'an exit listener' });
    this.kill();
  }
}
