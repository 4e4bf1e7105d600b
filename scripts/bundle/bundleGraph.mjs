// Checks on the chunks of the bundle, as esbuild's metafile describes them.

/** @typedef {import('esbuild').Metafile['outputs']} Outputs */

const entry = 'dist/extension.js';
/** Packages that only worker threads may load. */
const workerPackages = /node_modules\/(@aws-sdk|@aws|@smithy|@noble|age-encryption)\//;

/**
 * Returns the given outputs and those that they import, directly or indirectly, by path.
 * @param {Outputs} outputs
 * @param {string[]} paths
 * @param {boolean} followsLazyImports Whether `import()` counts.
 */
export function findReachableOutputs(outputs, paths, followsLazyImports = true) {
  /** @type {Map<string, Outputs[string]>} */
  const reached = new Map();
  const queue = new Set(paths);
  for (const path of queue) {
    const output = outputs[path];
    if (output === undefined) continue;
    reached.set(path, output);
    for (const { kind, path: next } of output.imports)
      if (followsLazyImports || kind !== 'dynamic-import') queue.add(next);
  }
  return reached;
}

/**
 * Returns the outputs that are loaded at activation, which include those that the entry point loads with `import()`.
 * @param {Outputs} outputs
 */
export function findActivationOutputs(outputs) {
  return findReachableOutputs(outputs, [entry, ...(outputs[entry]?.imports.map(({ path }) => path) ?? [])], false);
}

/**
 * Throws if the NATS client or the commands are loaded at activation, because they would make up much of the loaded code,
 * or if the main thread can load a package that is meant for worker threads.
 * @param {Outputs} outputs
 */
export function assertLazyLoading(outputs) {
  const early = findInput(findActivationOutputs(outputs), /\/nats\/lib\/src\//);
  if (early !== undefined) throw new Error(`${early} is read at activation: leave it to nats/connection/dial.ts`);
  const commands = findInput(findActivationOutputs(outputs), /extension\/commands\/index\.ts$/);
  if (commands !== undefined) throw new Error(`${commands} is read at activation: import it only dynamically`);
  const misplaced = findInput(findReachableOutputs(outputs, [entry, 'dist/cli.js']), workerPackages);
  if (misplaced !== undefined) throw new Error(`${misplaced} can be read by the main thread: leave it to a worker`);
}

/**
 * @param {Map<string, Outputs[string]>} outputs
 * @param {RegExp} pattern
 */
function findInput(outputs, pattern) {
  return [...outputs.values()].flatMap(({ inputs }) => Object.keys(inputs)).find((input) => pattern.test(input));
}
