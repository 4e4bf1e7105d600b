/**
 * Timeout in milliseconds for any condition that a test waits for. Only a hang should reach it: tests poll for the
 * condition itself, and a busy machine can be 20 times slower than an idle one. It is shorter than the test timeout in
 * `.mocharc.json`, so that the failure names the condition.
 */
export const waitTimeoutMs = 180_000;
