/**
 * Merges the events of several producers into one async iterable. Values are buffered until they are consumed. `end`
 * and `fail` take effect after all buffered values, and later values are dropped. There is no backpressure, so
 * producers must limit their own rate.
 */
export class EventQueue<T> implements AsyncIterable<T> {
  private readonly values: T[] = [];
  private hasEnded = false;
  private failure: { error: unknown } | undefined;
  private wake: () => void = () => undefined;

  push(value: T): void {
    if (this.hasEnded) return;
    this.values.push(value);
    this.wake();
  }

  end(): void {
    this.hasEnded = true;
    this.wake();
  }

  fail(error: unknown): void {
    this.failure ??= { error };
    this.end();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void> {
    for (;;) {
      const value = this.values.shift();
      if (value !== undefined) {
        yield value;
      } else if (this.failure !== undefined) {
        throw this.failure.error;
      } else if (this.hasEnded) {
        return;
      } else {
        await new Promise<void>((resolve) => (this.wake = resolve));
      }
    }
  }
}
