type AnyMethod = (this: unknown, ...args: unknown[]) => unknown;

/**
 * Replaces a method with a wrapper. Compiled code looks up functions on the module or object at each call, so the
 * wrapper takes effect immediately.
 */
export function wrapMethod(target: object, name: string, wrap: (original: AnyMethod) => AnyMethod): void {
  Reflect.set(target, name, wrap(Reflect.get(target, name) as AnyMethod));
}
