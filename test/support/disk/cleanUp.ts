/**
 * Returns a function that registers a resource for cleanup after the current test, whether the test passes or fails.
 * Resources are released in reverse order. A resource left running would keep the test process from exiting. Call this
 * inside a `describe`.
 */
export function useCleanUp(): <T>(resource: T, dispose: (resource: T) => Promise<void>) => T {
  const disposers: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const dispose of disposers.splice(0).reverse()) await dispose();
  });
  return (resource, dispose) => {
    disposers.push(() => dispose(resource));
    return resource;
  };
}
