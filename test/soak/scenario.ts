import { serverRules } from '../../src/engine/nats/api/serverRules';
import { habits, type Habit } from '../support/application/declaringApplication';
import { SeededRandom } from '../support/mutation/seededRandom';
import { natsServerVersions } from '../support/servers/tools';

/** Fault kinds that can be injected into any soak scenario, including `nothing` for a run without a fault. */
const commonFaults = [
  'nothing',
  'cancel',
  'engine killed',
  'second run',
  'server killed',
  'server stopped',
  'link dropped',
  'link cut',
  'link frozen',
  'other client',
] as const;
export const singleRunFaults = commonFaults.filter((kind) => kind !== 'second run' && kind !== 'other client');
const backupFaults = ['disk frozen', 'disk full', 'stream deleted'] as const;
const restoreFaults = ['name taken'] as const;
const clusterFaults = ['leader moved', 'leader moved'] as const;

/** Faults that leave all servers running, for scenarios that already take one down. */
const faultsWithoutOutage = [
  'nothing',
  'nothing',
  'nothing',
  'cancel',
  'engine killed',
  'link dropped',
  'leader moved',
] as const;

/** The ways in which a production server differs from a test server. */
export const serverKinds = ['slow-disk', 'new-cluster', 'old-cluster', 'reserved-storage', 'few-connections'] as const;
export type ServerKind = (typeof serverKinds)[number];

const hazardKinds = ['busy-bucket', 'offline-consumer', 'election'] as const;
export type HazardKind = (typeof hazardKinds)[number];

/** A condition of the first stream under which an operation could lose data and still report success. */
export type Hazard =
  /** A client rewrites keys of a KV bucket throughout a backup. */
  | { kind: 'busy-bucket'; writeIntervalMs: number }
  /** The server of an R1 consumer is down throughout a backup of its R3 stream. */
  | { kind: 'offline-consumer'; isGraceful: boolean }
  /** The leader of an R3 stream is killed just before a replace is planned, or by a fault while it runs. */
  | { kind: 'election'; isBeforePlan: boolean };

export type FaultKind =
  | 'leader killed'
  | (typeof commonFaults)[number]
  | (typeof backupFaults)[number]
  | (typeof restoreFaults)[number]
  | (typeof clusterFaults)[number];

export interface PlannedFault {
  kind: FaultKind;
  /** Fraction of the expected bytes that have been transferred when the fault fires. Above 1, it fires at the end. */
  progressFraction: number;
  /** Additional delay before the fault fires, in milliseconds. */
  delayMs: number;
  /** Duration of a temporary fault, in milliseconds. */
  durationMs: number;
  /** Index of the affected server in a cluster. The operation is connected to server 0. */
  server: number;
  /** Position of the affected stream as a fraction of the stream list, for faults that target a stream. */
  stream: number;
}

export interface PlannedStream {
  name: string;
  kind: 'plain' | 'queue' | 'bucket' | 'busy bucket';
  messages: number;
  /** Size of each message body in bytes. */
  messageSize: number;
  replicas: number;
  maxBytes?: number;
}

/** An operation and the faults to inject into it, fully determined by the seed. */
export interface Scenario {
  seed: number;
  version: string;
  clustered: boolean;
  operation: 'backup' | 'restore' | 'replace' | 'merge' | 'consumer restore' | 'account repair' | 'account replace';
  /** The loss that a merge repairs, its resolution after an interruption, and the application that uses the stream. */
  merge?: {
    loss: 'purge' | 'wipe';
    resolution: 'finish' | 'rollBack';
    habit: Habit;
    hasInterest: boolean;
    /** Whether a mirror and a sourcing stream copy the stream. */
    hasFollowers: boolean;
  };
  hazard?: Hazard | undefined;
  server?: ServerKind;
  /** Whether the backup that is taken or restored continues a base. */
  incremental?: boolean;
  streams: PlannedStream[];
  faults: PlannedFault[];
  parallel: number;
  /** Whether the leftovers of a failed restore may be deleted. */
  cleanUp: boolean;
  /** Whether a canceled backup keeps the streams that it completed. */
  keepPartial: boolean;
  /** Network bandwidth limit in bytes per second, low enough for a fault to interrupt the operation. */
  bytesPerSecond: number;
  /** Timeout in milliseconds for an unresponsive server. Undefined selects the engine's defaults. */
  idleTimeoutMs: number | undefined;
}

const bytesPerMiB = 1024 * 1024;
/** Minimum bandwidth in bytes per second. API requests and replies must get through in addition to the stream data. */
const minBytesPerSecond = 64 * 1024;

/** Parses the value of `--hazard`. Returns undefined if the option is absent, and throws if the name is unknown. */
export function parseHazard(value: string | undefined): HazardKind | undefined {
  const kind = hazardKinds.find((each) => each === value);
  if (value !== undefined && kind === undefined)
    throw new Error(`--hazard must be one of ${hazardKinds.join(', ')}, not ${value}.`);
  return kind;
}

/**
 * Generates the scenario for a seed.
 * @param forcedHazard Hazard to add. By default, 30% of the seeds get a random one.
 * @param forcesIncrements Whether to use increments. By default, 30% of the seeds do.
 * @param forcedOperation By default, about 10% of the seeds get a merge, half of them with followers, and 10% a consumer restore.
 */
export function generateScenario(
  seed: number,
  forcedHazard?: HazardKind,
  forcesIncrements = false,
  forcedOperation?: 'merge' | 'followed merge' | 'consumer restore',
): Scenario {
  const random = new SeededRandom(seed);
  const scenario = {
    ...generateWithHazard(seed, random, forcedHazard),
    incremental: random.chance(0.3) || forcesIncrements,
  };
  const restoresConsumers = random.chance(0.15) && scenario.hazard === undefined;
  if (forcedOperation === 'merge') return withMerge(scenario, random);
  if (forcedOperation === 'followed merge') return withMerge(scenario, random, true);
  if (restoresConsumers || forcedOperation === 'consumer restore') return withConsumerRestore(scenario, random);
  return random.chance(0.17) && scenario.hazard === undefined ? withMerge(scenario, random) : scenario;
}

export function withMerge(scenario: Scenario, random: SeededRandom, forcesFollowers = false): Scenario {
  const { clustered, incremental } = scenario;
  const loss = random.pick(['purge', 'wipe'] as const);
  const stream: PlannedStream = {
    name: 'S0',
    kind: random.pick(['plain', 'plain', 'queue'] as const),
    messages: random.between(100, 400),
    messageSize: 8 * 1024,
    replicas: clustered ? 3 : 1,
  };
  // A merge takes three snapshots of the remaining messages, and then uploads all messages. Nothing changes before the
  // third, so the faults start shortly before it. Both numbers are multiples of the stream's size.
  const { start, length } = loss === 'purge' ? { start: 0.9, length: 1.6 } : { start: 0, length: 1.1 };
  const kinds = [...singleRunFaults, ...(clustered ? clusterFaults : [])];
  const faults = scenario.faults.map((fault): PlannedFault => ({
    ...fault,
    kind: random.chance(0.5) ? 'engine killed' : random.pick(kinds),
    progressFraction: (start + fault.progressFraction * length) * (incremental ? 2 : 1),
  }));
  // Without a closed upload, the plan says to stop an application that does more than retry.
  const { supportsClosedUpload } = serverRules(scenario.version);
  // Even without a merge, a restarted 2.9 server rejects the consumer of a followed work queue with error 10099.
  const canHaveFollowers = stream.kind !== 'queue' || !scenario.version.startsWith('2.9.');
  return {
    ...scenario,
    operation: 'merge',
    merge: {
      loss,
      resolution: random.pick(['finish', 'rollBack'] as const),
      habit: supportsClosedUpload ? random.pick(habits) : 'only retries',
      hasInterest: supportsClosedUpload && stream.kind === 'plain' && random.chance(0.5),
      hasFollowers: (random.chance(0.5) || forcesFollowers) && canHaveFollowers,
    },
    hazard: undefined,
    streams: [stream],
    faults,
    bytesPerSecond: totalPayloadBytes({ streams: [stream] }),
  };
}

function withConsumerRestore(scenario: Scenario, random: SeededRandom): Scenario {
  const clustered = random.chance(0.5);
  const kinds = [...singleRunFaults, ...(clustered ? clusterFaults : [])];
  const faults = scenario.faults.map((fault): PlannedFault => {
    return { ...fault, kind: random.pick(kinds), delayMs: 0, server: clustered ? random.between(0, 2) : 0 };
  });
  const stream: PlannedStream = {
    name: 'S0',
    kind: 'plain',
    messages: 60,
    messageSize: 10,
    replicas: clustered ? 3 : 1,
  };
  return {
    ...scenario,
    operation: 'consumer restore',
    hazard: undefined,
    clustered,
    streams: [stream],
    faults,
    bytesPerSecond: minBytesPerSecond,
  };
}

function generateWithHazard(seed: number, random: SeededRandom, forcedHazard: HazardKind | undefined): Scenario {
  const scenario = generatePlainScenario(seed, random);
  const hasHazard = random.chance(0.3);
  const randomHazard = random.pick(hazardKinds);
  if (forcedHazard === undefined && !hasHazard) return scenario;
  const changed =
    (forcedHazard ?? randomHazard) === 'busy-bucket'
      ? withBusyBucket(scenario, random)
      : withOutage(scenario, forcedHazard ?? randomHazard, random);
  return {
    ...changed,
    bytesPerSecond: Math.max(minBytesPerSecond, totalPayloadBytes(changed) / random.pick([0.5, 2, 6])),
  };
}

function withBusyBucket(scenario: Scenario, random: SeededRandom): Scenario {
  const bucket: PlannedStream = {
    name: 'S0',
    kind: 'busy bucket',
    messages: random.between(3000, 10_000),
    messageSize: random.between(100, 1000),
    replicas: scenario.clustered ? 3 : 1,
  };
  return {
    ...scenario,
    // Only the newest archive format omits overwritten keys, so that version gets most of the runs.
    version: random.chance(0.6) ? (natsServerVersions.at(-1) ?? scenario.version) : scenario.version,
    operation: 'backup',
    hazard: { kind: 'busy-bucket', writeIntervalMs: random.pick([1, 3, 10]) },
    streams: [bucket, ...scenario.streams.slice(1)],
    faults: scenario.faults.map((fault) => ({
      ...fault,
      kind: random.chance(0.5) ? 'nothing' : random.pick([...commonFaults, ...backupFaults]),
    })),
  };
}

function withOutage(scenario: Scenario, kind: HazardKind, random: SeededRandom): Scenario {
  const streams = scenario.streams
    .slice(0, 2)
    .map((stream): PlannedStream => ({ ...stream, kind: 'plain', replicas: 3 }));
  const faults = scenario.faults.map((fault): PlannedFault => ({ ...fault, kind: random.pick(faultsWithoutOutage) }));
  const common = { ...scenario, clustered: true, streams, faults };
  if (kind !== 'election')
    return { ...common, operation: 'backup', hazard: { kind: 'offline-consumer', isGraceful: random.chance(0.5) } };
  const isBeforePlan = random.chance(0.5);
  // A replace transfers each stream twice: into the safety backup, and back from the backup that is restored.
  const leaderKillFaults = faults
    .slice(0, 1)
    .map((fault): PlannedFault => ({ ...fault, kind: 'leader killed', progressFraction: fault.progressFraction * 2 }));
  return {
    ...common,
    operation: 'replace',
    hazard: { kind, isBeforePlan },
    faults: isBeforePlan ? faults : [...leaderKillFaults, ...faults.slice(1)],
  };
}

export function generatePlainScenario(seed: number, random: SeededRandom): Scenario {
  const clustered = random.chance(0.25);
  const verb = random.pick(['backup', 'restore'] as const);
  const faultKinds = [
    ...commonFaults,
    ...(verb === 'backup' ? backupFaults : restoreFaults),
    ...(clustered ? clusterFaults : []),
  ];
  const fault = (): PlannedFault => ({
    kind: random.pick(faultKinds),
    progressFraction: random.fraction() * 1.1,
    delayMs: random.chance(0.5) ? 0 : random.between(0, 300),
    durationMs: random.pick([200, 1000, 3000, 7000, 30_000]),
    server: clustered ? random.between(0, 2) : 0,
    stream: random.fraction(),
  });
  const streams = Array.from({ length: random.between(1, 6) }, (_, index) => generateStream(random, index, clustered));
  return {
    seed,
    version: random.pick(natsServerVersions),
    clustered,
    operation: verb,
    streams,
    faults: Array.from({ length: random.chance(0.25) ? 2 : 1 }, fault),
    parallel: random.between(1, 4),
    cleanUp: random.chance(0.5),
    keepPartial: random.chance(0.7),
    bytesPerSecond: Math.max(minBytesPerSecond, totalPayloadBytes({ streams }) / random.pick([0.5, 2, 6])),
    idleTimeoutMs: random.pick([10_000, 10_000, undefined]),
  };
}

function generateStream(random: SeededRandom, index: number, clustered: boolean): PlannedStream {
  const large = random.chance(0.2);
  return {
    name: `S${index}`,
    kind: large ? 'plain' : random.pick(['plain', 'plain', 'queue', 'bucket'] as const),
    messages: large ? random.between(50, 600) : random.between(0, 200),
    messageSize: large ? 32 * 1024 : random.between(1, 2000),
    replicas: clustered ? random.pick([1, 3, 3]) : 1,
  };
}

/** Returns the total size of all message bodies in bytes. The bodies are incompressible. */
export function totalPayloadBytes({ streams }: Pick<Scenario, 'streams'>): number {
  return streams.reduce((sum, { messages, messageSize }) => sum + messages * messageSize, 0);
}

/** Returns a short description of a scenario for the log line. */
export function describeScenario(scenario: Scenario): string {
  const { version, clustered, operation: verb, streams, hazard, incremental, merge, server } = scenario;
  const condition =
    hazard?.kind ??
    (merge &&
      `${merge.loss} of ${merge.hasInterest ? 'interest' : streams[0]?.kind} stream${merge.hasFollowers ? ' with followers' : ''}, client ${merge.habit}`);
  const size = `${streams.length} streams, ${(totalPayloadBytes(scenario) / bytesPerMiB).toFixed(1)} MiB`;
  return `${incremental ? 'incremental ' : ''}${verb} ${version}${clustered ? ' cluster' : ''}${server ? ` (${server})` : ''}, ${size}${condition ? `, ${condition}` : ''}`;
}

/** Lists the faults and the progress at which each one fires. */
export function describeFaults(faults: readonly PlannedFault[]): string {
  return faults.map(({ kind: what, progressFraction: at }) => `${what} at ${(at * 100).toFixed(0)} %`).join(', ');
}
