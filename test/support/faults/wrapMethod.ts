type Call = (this: unknown, ...args: unknown[]) => unknown;

/**
 * Replaces a method with a wrapper. Compiled code looks up functions on the module or object at each call, so the
 * wrapper takes effect immediately.
 */
export function replace(target: object, name: string, wrap: (original: Call) => Call): void {
  Reflect.set(target, name, wrap(Reflect.get(target, name) as Call));
}
