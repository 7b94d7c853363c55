type Allocate = (size: number, ...more: never[]) => Buffer;

const BUFFER_ALLOCATORS = ['alloc', 'allocUnsafe', 'allocUnsafeSlow'] as const;
const TYPED_ARRAYS = [
  ...['ArrayBuffer', 'Uint8Array', 'Int8Array', 'Uint8ClampedArray', 'Uint16Array', 'Int16Array'],
  ...['Uint32Array', 'Int32Array', 'Float64Array', 'BigInt64Array', 'BigUint64Array'],
] as const;
/** Plain arrays are counted too, because `new Array(n)` allocates its n elements immediately. */
const ARRAY = 'Array';
const BYTES_PER_PLACE = 8;

/**
 * Counts the bytes requested from `Buffer.alloc` and similar functions (which node:zlib also uses), and from
 * constructors such as `new Uint8Array(n)`. Failed allocations count too. Other memory is not counted, because it can
 * only grow gradually: a fuzz case would reach its time limit before it used too much.
 */
export class AllocationMeter {
  #bytes = 0;
  #isCounting = false;
  /** Functions that restore the original allocators. */
  readonly #undo: (() => void)[] = [];

  /** Replaces the global allocators with counting ones, until `remove` is called. */
  install(): void {
    for (const name of BUFFER_ALLOCATORS) {
      const original = Buffer[name].bind(Buffer) as Allocate;
      this.#replace(Buffer, name, (size: number, ...more: never[]) => {
        this.#count(size);
        return original(size, ...more);
      });
    }
    const realm = globalThis as unknown as Record<string, new (...args: unknown[]) => object>;
    for (const name of [...TYPED_ARRAYS, ARRAY]) {
      const original = realm[name];
      if (original === undefined) continue;
      const bytesPerOne =
        name === ARRAY
          ? BYTES_PER_PLACE
          : 'BYTES_PER_ELEMENT' in original
            ? Number(original.BYTES_PER_ELEMENT)
            : 1;
      const counting: typeof original = new Proxy(original, {
        construct: (target, args: unknown[], newTarget) => {
          if (typeof args[0] === 'number' && args.length === 1) this.#count(args[0] * bytesPerOne);
          return Reflect.construct(target, args, newTarget === counting ? target : newTarget) as object;
        },
      });
      this.#replace(realm, name, counting);
    }
  }

  remove(): void {
    for (const undo of this.#undo.splice(0).reverse()) undo();
  }

  /** Calls `work`, and returns how many bytes it tried to allocate. Errors from `work` are not caught. */
  measure(work: () => void): number {
    this.#bytes = 0;
    this.#isCounting = true;
    try {
      work();
    } finally {
      this.#isCounting = false;
    }
    return this.#bytes;
  }

  #count(bytes: number): void {
    if (this.#isCounting) this.#bytes += bytes;
  }

  #replace(owner: object, name: string, value: unknown): void {
    const before = Object.getOwnPropertyDescriptor(owner, name);
    if (before === undefined) return;
    Object.defineProperty(owner, name, { ...before, value });
    this.#undo.push(() => Object.defineProperty(owner, name, before));
  }
}
