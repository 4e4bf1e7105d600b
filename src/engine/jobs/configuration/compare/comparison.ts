import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { entityKey } from '../../../config/names/entityKey';
import { relatedStreamName } from '../../../config/names/origins';
import { findEffectiveChanges, type ServerDefaults } from '../../../config/verdict/formatToMatch';
import type { ConsumerConfig, StreamConfig } from '../../../model';
import { compareNames } from '../../../nats/api/jetstreamApi';
import type { ComparedConfiguration, ComparedField } from '../../../results/configurationResults';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';

/** The configuration of a stream or consumer on the server. */
export type NamedConfiguration =
  | { kind: 'stream'; stream: string; config: StreamConfig }
  | { kind: 'consumer'; stream: string; consumer: string; config: ConsumerConfig };

/** A compared stream or consumer, with its configuration on each side. A side that lacks it is undefined. */
export interface ComparedPair<State extends string, Right> {
  compared: ComparedConfiguration<State>;
  left?: SourceConfiguration;
  right?: Right;
  /** The server whose defaults were applied. */
  server: ServerDefaults;
}

/** The state names that a comparison reports. */
export interface StateNames<State extends string> {
  same: State;
  differs: State;
  onlyLeft: State;
  onlyRight: State;
}

/**
 * Pairs and compares streams and consumers by name. The result is sorted by stream name, with each stream before its
 * consumers. Yields to the event loop periodically.
 *
 * @param streams Live streams from which the compared configurations inherit defaults.
 */
export async function compareSides<State extends string, Right extends NamedConfiguration>(
  left: readonly SourceConfiguration[],
  right: readonly Right[],
  states: StateNames<State>,
  server: ServerDefaults,
  streams: ReadonlyMap<string, StreamConfig> = new Map(),
): Promise<ComparedPair<State, Right>[]> {
  const leftByKey = indexByEntityKey(left);
  const rightByKey = indexByEntityKey(right);
  const keys = [...new Set([...leftByKey.keys(), ...rightByKey.keys()])].sort(compareNames);
  const yielder = new EventLoopYielder();
  const pairs: ComparedPair<State, Right>[] = [];
  for (const key of keys) {
    await yielder.yieldIfDue();
    const leftEntry = leftByKey.get(key);
    const rightEntry = rightByKey.get(key);
    const entity = leftEntry ?? rightEntry;
    const related = entity && streams.get(relatedStreamName(entity) ?? '');
    const pair = comparePair(leftEntry, rightEntry, states, related === undefined ? server : { ...server, related });
    if (pair !== undefined) pairs.push(pair);
  }
  return pairs;
}

/** Compares two configurations, regardless of their names. */
export function comparePair<State extends string, Right extends NamedConfiguration>(
  left: SourceConfiguration | undefined,
  right: Right | undefined,
  states: StateNames<State>,
  server: ServerDefaults,
): ComparedPair<State, Right> | undefined {
  const entity = left ?? right;
  if (entity === undefined) return undefined;
  const changes = left && right ? compareFields(left, right, server) : [];
  const state = !left ? states.onlyRight : !right ? states.onlyLeft : changes.length > 0 ? states.differs : states.same;
  const { kind, stream } = entity;
  return {
    compared: { kind, stream, ...(entity.kind === 'consumer' ? { consumer: entity.consumer } : {}), state, changes },
    server,
    ...(left === undefined ? {} : { left }),
    ...(right === undefined ? {} : { right }),
  };
}

/**
 * Returns the fields that differ between two configurations. Evaluates `left` as if it were restored over `right`, so
 * that backup fields that the server does not support or ignores are reported too.
 */
function compareFields(left: SourceConfiguration, right: NamedConfiguration, server: ServerDefaults): ComparedField[] {
  return findEffectiveChanges(left.kind, right.config, left.config, server).map(({ field, from, to }) => ({
    field,
    from: to,
    to: from,
  }));
}

function indexByEntityKey<T extends NamedConfiguration>(all: readonly T[]): Map<string, T> {
  return new Map(all.map((each) => [entityKey(each), each]));
}
