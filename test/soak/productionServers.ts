import { SeededRandom } from '../support/mutation/seededRandom';
import { buildLimitedAccountConfig, createReservedAccount } from '../support/servers/limitedAccounts';
import { natsServerVersions } from '../support/servers/tools';
import {
  generatePlainScenario,
  serverKinds,
  singleRunFaults,
  totalPayloadBytes,
  withMerge,
  type PlannedStream,
  type Scenario,
  type ServerKind,
} from './scenario';

/** Time after its start at which a clustered server deletes the consumers of a running V2 upload. */
const orphanCheckDelayMs = 30_000;
const newClusterUploadSeconds = 6;

/** Parses the value of `--server`. Returns the kinds that take turns, or undefined if the option is absent. */
export function parseServerKinds(value: string | undefined): readonly ServerKind[] | undefined {
  if (value === undefined) return undefined;
  const kinds = serverKinds.filter((each) => value === 'any' || value === each);
  if (kinds.length === 0) throw new Error(`--server must be any, or one of ${serverKinds.join(', ')}, not ${value}.`);
  return kinds;
}

/** Generates a restore, replace or merge of one stream on a production server. */
export function generateProductionScenario(seed: number, kinds: readonly ServerKind[]): Scenario {
  const random = new SeededRandom(seed);
  const server = kinds[seed % kinds.length]!;
  const plain = generatePlainScenario(seed, random);
  const clustered = server.endsWith('-cluster') || plain.clustered;
  const needsV2 = server === 'slow-disk' || server === 'new-cluster';
  const version = server === 'old-cluster' ? '2.10.29' : random.pick(natsServerVersions.slice(needsV2 ? -1 : -2));
  const operation = random.pick(['restore', 'replace', 'merge'] as const);
  const limit = server === 'reserved-storage' && { maxBytes: 16 * 1024 * 1024 };
  // The first S2 block of these messages takes a slow disk about 8 seconds.
  const streams: PlannedStream[] = [
    { name: 'S0', kind: 'plain', messages: 1400, messageSize: 1000, replicas: clustered ? 3 : 1, ...limit },
  ];
  const faults = plain.faults.map((fault) => ({
    ...fault,
    kind: random.pick(singleRunFaults),
    // A replace transfers the stream twice.
    progressFraction: fault.progressFraction * (operation === 'replace' ? 2.2 : 1),
  }));
  const bytesPerSecond = totalPayloadBytes({ streams }) / (server === 'new-cluster' ? newClusterUploadSeconds : 1);
  const scenario = { ...plain, server, version, clustered, operation, streams, faults, bytesPerSecond, cleanUp: false };
  if (operation !== 'merge') return scenario;
  const { merge, ...merging } = withMerge(scenario, random);
  // On these servers, the plan says to stop an application that declares its stream or consumer.
  const isUnguarded = server === 'reserved-storage' || server === 'old-cluster';
  return {
    ...merging,
    streams: merging.streams.map((stream) => ({ ...stream, ...limit })),
    merge: { ...merge!, ...(isUnguarded && { habit: 'only retries', hasFollowers: false }) },
  };
}

export function buildServerOptions({ server, streams: [stream] = [] }: Partial<Scenario>): {
  config?: string;
  flushDelayMs?: number;
} {
  if (server === 'slow-disk') return { flushDelayMs: 8 };
  if (server === 'reserved-storage') return createReservedAccount(stream!.maxBytes!, stream!.replicas);
  return server === 'few-connections'
    ? { config: buildLimitedAccountConfig({ connections: 5, subscriptions: 50 }) }
    : {};
}

/** Returns the age of the servers at which the operation starts, so that a new cluster checks for orphans during its upload. */
export function startAgeMsOf({ server, operation }: Partial<Scenario>): number {
  if (server !== 'new-cluster') return 0;
  return orphanCheckDelayMs - 1000 * newClusterUploadSeconds * (operation === 'replace' ? 1.8 : 0.6);
}
