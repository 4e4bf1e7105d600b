/** A promise that its owner resolves. Only the first value counts. Node.js 20 lacks `Promise.withResolvers`. */
export class Deferred<T = void> {
  resolve!: (value: T) => void;
  readonly promise = new Promise<T>((resolve) => (this.resolve = resolve));
}
