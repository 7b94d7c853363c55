/** A promise that the spec resolves. Declare it with `using` after the group, so that it opens before the members stop. */
export interface Gate extends Disposable {
  readonly opened: Promise<void>;
  readonly open: () => void;
}

export function gate(): Gate {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open, [Symbol.dispose]: open };
}
