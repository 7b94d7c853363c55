import { AsyncLocalStorage } from 'node:async_hooks';

const used = new Set<AsyncLocalStorage<unknown>>();

// oxlint-disable-next-line typescript/unbound-method -- the proxy passes `this` on
AsyncLocalStorage.prototype.run = new Proxy(AsyncLocalStorage.prototype.run, {
  apply(run, storage: AsyncLocalStorage<unknown>, args): unknown {
    used.add(storage);
    return Reflect.apply(run, storage, args);
  },
});

/**
 * Disables each AsyncLocalStorage that has been used since the last call. jest-circus creates a storage for each spec
 * file and never disables it. Before Node 24, every new promise gets a property for each enabled storage, so a jest
 * worker would become slower with every file.
 */
export function disableStorages(): void {
  for (const storage of used) storage.disable();
  used.clear();
}
