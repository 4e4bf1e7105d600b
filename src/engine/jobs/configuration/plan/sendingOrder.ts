import { entityKey } from '../../../config/names/entityKey';
import { inOrder, originsOf } from '../../../config/names/feeds';
import { filtersOf } from '../../../config/verdict/consumers/consumerWorkQueue';
import { AccountStreams, reservationOf } from '../../../config/verdict/server/accountStreams';
import type { JsonObject, StreamConfig } from '../../../model';
import { Turns } from '../../../util/turns';

/** A stream or consumer, with its live configuration and the configuration to send. */
export interface Sent {
  stream: string;
  consumer?: string;
  wanted: JsonObject;
  live?: JsonObject;
  /** For a consumer, the current configuration of its stream on the server. */
  liveStream?: StreamConfig;
}

/**
 * Sorts configurations into the order in which they are evaluated and sent. Items that release subjects or capacity
 * precede those that need them, origins precede the streams that mirror or source them, and consumers follow streams.
 * In a cycle, subject dependencies take priority.
 */
export async function inSendingOrder<T extends Sent>(all: readonly T[]): Promise<T[]> {
  const holders = await holdersOf(all);
  const turns = new Turns();
  const [givers, takers, consumers]: [T[], T[], T[]] = [[], [], []];
  for (const each of all) {
    await turns.next();
    (each.consumer !== undefined ? consumers : reservesMore(each) < 0n ? givers : takers).push(each);
  }
  const holdersFor = (each: T) => holders.get(entityKey(each)) ?? [];
  const given = [...givers, ...takers, ...consumers];
  const ordered = inOrder(given, entityKey, (each) => [...holdersFor(each), ...readBy(each)]);
  await turns.next();
  return inOrder(ordered, entityKey, holdersFor);
}

/**
 * Returns, for each item, the indexes of the earlier items that must complete before it is sent: those that currently
 * have its subjects, its origins, and the streams that mirror or source it. All other items can be sent concurrently.
 */
export async function awaitedOf(all: readonly Sent[]): Promise<number[][]> {
  const places = new Map(all.map((each, place) => [entityKey(each), place]));
  const holders = await holdersOf(all);
  const awaited = all.map((each) =>
    [...(holders.get(entityKey(each)) ?? []), ...readBy(each)].flatMap((key) => places.get(key) ?? []),
  );
  awaited.forEach((others, place) => {
    for (const other of others) if (other > place) awaited[other]?.push(place);
  });
  return awaited.map((others, place) => others.filter((other) => other < place));
}

/**
 * Returns the change in the bytes that a stream reserves against its account's limits. Negative if it releases
 * capacity.
 */
export function reservesMore({ consumer, live, wanted }: Sent): bigint {
  if (consumer !== undefined) return 0n;
  const reserved = (config: JsonObject) => {
    const { bytes, replicas } = reservationOf(config);
    return bytes * replicas;
  };
  return reserved(wanted) - (live === undefined ? 0n : reserved(live));
}

function readBy({ consumer, wanted }: Sent): string[] {
  return consumer === undefined ? originsOf(wanted as StreamConfig) : [];
}

/**
 * Maps each item's key to the keys of the other items that currently have the subjects it needs. Subjects must never
 * overlap (10065, 10100).
 */
async function holdersOf(all: readonly Sent[]): Promise<Map<string, string[]>> {
  const spaces = new Map<string, AccountStreams>();
  const turns = new Turns();
  for (const each of all) {
    const space = spaceOf(each);
    if (space === undefined || each.live === undefined) continue;
    await turns.next();
    const present = spaces.get(space) ?? new AccountStreams();
    spaces.set(space, present);
    present.set(subjectsOf(each, each.live));
  }
  const holders = new Map<string, string[]>();
  for (const each of all) {
    const present = spaces.get(spaceOf(each) ?? '');
    if (present === undefined || spaceOf(each) === undefined) continue;
    await turns.next();
    holders.set(entityKey(each), present.overlapping(subjectsOf(each, each.wanted)));
  }
  return holders;
}

/**
 * Returns the scope within which an item's subjects must not overlap: the account for a stream, or the stream for a
 * work queue consumer. Other consumers have no such scope.
 */
function spaceOf({ stream, consumer, liveStream }: Sent): string | undefined {
  if (consumer === undefined) return '';
  return liveStream?.retention === 'workqueue' ? stream : undefined;
}

/** Returns a stream's configuration, or models a consumer as a stream whose name is its key. */
function subjectsOf(each: Sent, config: JsonObject): StreamConfig {
  if (each.consumer === undefined) return config as StreamConfig;
  const filters = filtersOf(config);
  return { name: entityKey(each), subjects: filters.length === 0 ? ['>'] : filters };
}
