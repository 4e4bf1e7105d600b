import { setTimeout as delay } from 'node:timers/promises';

type Tell = () => string | Promise<string>;

/** Maximum number of lines that each resource adds to a failure report. */
const longest = 40;
/** Timeout in milliseconds for a resource to report its state, so that a hung resource does not block the others. */
const within = 20_000;

const things = new Map<Tell, string>();
let asked: Promise<unknown> = Promise.resolve();

/**
 * Registers a resource whose state is included in the report of a failing test. In CI, that output is the only
 * diagnostic information.
 *
 * @returns A function that unregisters the resource.
 */
export function tellsOnFailure(name: string, tell: Tell): () => void {
  things.set(tell, name);
  return () => void things.delete(tell);
}

/** Collects the state of all registered resources concurrently. */
export function gatherEvidence(): Promise<string> {
  const texts = [...things].map(async ([tell, name]) => {
    const late = delay(within, 'it did not tell its state in time', { ref: false });
    const text = await Promise.race([Promise.resolve().then(tell), late]).catch((error: Error) => error.message);
    return text.trim() === '' ? [] : [`--- ${name}`, ...text.trimEnd().split('\n').slice(-longest)];
  });
  const all = Promise.all(texts).then((each) => each.flat().join('\n'));
  asked = Promise.all([asked, all]);
  return all;
}

/** Waits for any state collection in progress. Resources must not be changed or released until it resolves. */
export async function evidenceGathered(): Promise<void> {
  await asked;
}
