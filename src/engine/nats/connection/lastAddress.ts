import type { ConnectionSettings } from '../../model';

/** Each run resolves its context again, and its copies of the settings share one list of servers, which therefore identifies it. */
const lastAddresses = new WeakMap<readonly string[], number>();

/** Returns the index of the context's address at which the run connected last. Undefined if it has never connected. */
export function lastAddressOf({ servers }: ConnectionSettings): number | undefined {
  return lastAddresses.get(servers);
}

export function recordLastAddress({ servers }: ConnectionSettings, index: number): void {
  lastAddresses.set(servers, index);
}
