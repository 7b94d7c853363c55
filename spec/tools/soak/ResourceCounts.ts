import { createHook } from 'node:async_hooks';
import { EventEmitter, getEventListeners } from 'node:events';

type Target = EventEmitter | EventTarget;
type EventName = string | symbol;

/**
 * Counts the sockets, timers and listeners that this process creates from now on. `process.getActiveResourcesInfo()` is
 * not enough, because it omits listeners and any resource that does not keep the process alive.
 */
export class ResourceCounts {
  openedSockets = 0;
  /** The async ids of the open sockets and of the active timers. */
  readonly #sockets = new Set<number>();
  readonly #timers = new Set<number>();
  readonly #targets = new Set<WeakRef<Target>>();
  readonly #events = new WeakMap<Target, Set<EventName>>();

  constructor() {
    createHook({
      init: (id, type) => {
        if (type === 'Timeout') this.#timers.add(id);
        if (type !== 'TCPWRAP') return;
        this.#sockets.add(id);
        this.openedSockets += 1;
      },
      destroy: (id) => {
        this.#timers.delete(id);
        this.#sockets.delete(id);
      },
    }).enable();
    this.#watch(EventTarget.prototype, 'addEventListener');
    for (const method of ['on', 'addListener', 'prependListener'])
      this.#watch(EventEmitter.prototype, method);
  }

  /** Call this after a garbage collection, so that only the listeners of reachable objects count. */
  read(): { sockets: number; timers: number; listeners: number } {
    let listeners = 0;
    for (const reference of this.#targets) {
      const target = reference.deref();
      if (target === undefined) this.#targets.delete(reference);
      else
        for (const event of this.#events.get(target) ?? [])
          listeners += getEventListeners(target, event).length;
    }
    return { sockets: this.#sockets.size, timers: this.#timers.size, listeners };
  }

  #watch(prototype: object, method: string): void {
    const watched = new Proxy(Reflect.get(prototype, method) as (event: EventName) => unknown, {
      apply: (add, target: Target, args: [EventName]) => {
        if (!this.#events.has(target)) this.#targets.add(new WeakRef(target));
        this.#events.set(target, (this.#events.get(target) ?? new Set<EventName>()).add(args[0]));
        return add.apply(target, args);
      },
    });
    Reflect.set(prototype, method, watched);
  }
}
