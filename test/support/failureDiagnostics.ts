import { setTimeout as delay } from 'node:timers/promises';

type StateReporter = () => string | Promise<string>;

/** Maximum number of lines that each resource adds to a failure report. */
const maxLines = 40;
/** Timeout in milliseconds for a resource to report its state, so that a hung resource does not block the others. */
const reportTimeoutMs = 20_000;

const resources = new Map<StateReporter, string>();
let pendingCollection: Promise<unknown> = Promise.resolve();

/**
 * Registers a resource whose state is included in the report of a failing test. In CI, that output is the only
 * diagnostic information.
 *
 * @returns A function that unregisters the resource.
 */
export function reportOnFailure(name: string, reportState: StateReporter): () => void {
  resources.set(reportState, name);
  return () => void resources.delete(reportState);
}

/** Collects the state of all registered resources concurrently. */
export function collectFailureDiagnostics(): Promise<string> {
  const texts = [...resources].map(async ([reportState, name]) => {
    const timeout = delay(reportTimeoutMs, 'the state request timed out', { ref: false });
    const text = await Promise.race([Promise.resolve().then(reportState), timeout]).catch(
      (error: Error) => error.message,
    );
    return text.trim() === '' ? [] : [`--- ${name}`, ...text.trimEnd().split('\n').slice(-maxLines)];
  });
  const all = Promise.all(texts).then((each) => each.flat().join('\n'));
  pendingCollection = Promise.all([pendingCollection, all]);
  return all;
}

/** Waits for any state collection in progress. Resources must not be changed or released until it resolves. */
export async function waitForFailureDiagnostics(): Promise<void> {
  await pendingCollection;
}
