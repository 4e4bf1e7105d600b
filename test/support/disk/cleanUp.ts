/**
 * Returns a function that registers a resource for cleanup after the current test, whether the test passes or fails.
 * Resources are released in reverse order. A resource left running would keep the test process from exiting. Call this
 * inside a `describe`.
 */
export function useCleanUp(): <T>(thing: T, end: (thing: T) => Promise<void>) => T {
  const ends: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });
  return (thing, end) => {
    ends.push(() => end(thing));
    return thing;
  };
}
