/**
 * Prints a progress message with `topic` as its prefix.
 * @param {string} topic
 * @param {string} text
 */
export function logStatus(topic, text) {
  console.log(`${topic}: ${text}`);
}

/**
 * Returns the message of any thrown value.
 * @param {unknown} error
 */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Prints a progress message, runs `work`, and then prints the elapsed time.
 * @template T
 * @param {string} topic
 * @param {string} text
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function runTimed(topic, text, work) {
  logStatus(topic, text);
  const start = performance.now();
  const result = await work();
  logStatus(topic, `done in ${((performance.now() - start) / 1000).toFixed(1)} s`);
  return result;
}
