import { findUnfinishedApply } from '../../../config/fields/findUnfinishedApply';
import { hasPlaceholderSubject } from '../../../config/names/pausedSubject';
import type { BackupError } from '../../../errors';
import type { JsonObject, StreamInfo } from '../../../model';
import { listOf, numberOf, objectOf, textOf } from '../../../nats/api/replies';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { stepsFieldOf } from '../../../nextStep';
import type {
  HeldMessages,
  LeftByRestore,
  RecoveryPeer,
  SeenStream,
  StreamExtent,
  VerifiedBackup,
} from '../../../results/recoveryResults';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { findUnfinishedRestoreError } from '../../journal/unfinishedRestores';
import type { ServerStatusTracker } from './serverStatusTracker';

/** All information collected about the streams of an account. */
interface CollectedStreamData {
  /**
   * Each stream as reported by its leader, or else by a replica. A stream that is also in `silent` has only a
   * configuration.
   */
  streams: readonly StreamInfo[];
  /** Names of the streams for which no server responded. */
  silent: ReadonlySet<string>;
  /** Names of the silent streams that were not asked. */
  notQueried: readonly string[];
  /** Names of the streams that have not elected a leader in time. */
  overdue: ReadonlySet<string>;
  keptOffline: Readonly<Record<string, string>>;
  leftByRestores: ReadonlyMap<string, LeftByRestore>;
  /** Each server's report of its own replicas. Empty without a system account. */
  reports: readonly ServerReport[];
  /** Names of the servers whose replicas report that they are current but differ from the leader, by stream name. */
  differing: ReadonlyMap<string, string[]>;
  backups: ReadonlyMap<string, VerifiedBackup>;
}

/**
 * Yields the observed state of each stream, sorted by name.
 *
 * @param standaloneServer Name of the standalone server that hosts the streams. Undefined in a cluster.
 */
export function* buildObservedStreams(
  found: CollectedStreamData,
  servers: ServerStatusTracker,
  standaloneServer: string | undefined,
): Generator<SeenStream, void> {
  const infos = new Map(found.streams.map((info) => [info.config.name, info]));
  const names = [...new Set([...infos.keys(), ...found.silent, ...Object.keys(found.keptOffline)])].sort();
  const dependentsByOrigin = mapDependentsByOrigin(found.streams);
  const replicas = replicasByStream(found.reports);
  const notQueried = new Set(found.notQueried);
  for (const name of names) {
    const info = infos.get(name);
    const backup = found.backups.get(name);
    const reason = found.keptOffline[name];
    const differing = found.differing.get(name);
    const leftover = found.leftByRestores.get(name);
    const isSilent = info === undefined || found.silent.has(name);
    yield {
      name,
      replicas: info?.config.num_replicas ?? backup?.replicas ?? 1,
      ...(info?.cluster?.leader === undefined ? {} : { leader: info.cluster.leader }),
      ...(info?.cluster?.change === undefined ? {} : { change: info.cluster.change }),
      ...(found.overdue.has(name) && { isElectionOverdue: true as const }),
      peers: peersOf(info, servers, standaloneServer).map((peer) => withReplicaContents(peer, replicas.get(name))),
      ...(!isSilent && contentsOf(info)),
      ...(notQueried.has(name) && { wasNotQueried: true as const }),
      ...(info === undefined ? {} : { created: info.created, ...placementOf(info) }),
      ...(dependentsByOrigin.get(name) ?? { mirrors: [], sourcedBy: [] }),
      ...mirrorOf(info),
      ...(info?.config.retention === 'interest' && { hasInterestRetention: true as const }),
      ...(info !== undefined && hasPlaceholderSubject(info.config) && { isPaused: true as const }),
      ...toUnfinishedRestore(findUnfinishedRestoreError(info?.config)),
      ...unfinishedApplyOf(info),
      ...(differing === undefined ? {} : { differing }),
      ...(leftover === undefined ? {} : { leftByRestore: leftover }),
      ...(reason === undefined ? {} : { needsNewerServer: reason }),
      ...(backup === undefined ? {} : { lastVerifiedBackup: backup }),
    };
  }
}

/** Returns every stream of the account by name, with its information only if it has a leader or a current replica. */
export async function selectCurrentStates(
  { streams, silent, keptOffline }: Pick<CollectedStreamData, 'streams' | 'silent' | 'keptOffline'>,
  servers: ServerStatusTracker,
  standaloneServer: string | undefined,
): Promise<Map<string, StreamInfo | undefined>> {
  const states = new Map<string, StreamInfo | undefined>();
  await mapYielding(streams, (info) => {
    const isCurrent = peersOf(info, servers, standaloneServer).some(({ state }) => state === 'current');
    states.set(info.config.name, isCurrent ? info : undefined);
  });
  for (const name of [...silent, ...Object.keys(keptOffline)]) states.set(name, undefined);
  return states;
}

export function contentsOf(info: StreamInfo): Pick<SeenStream, 'holds' | 'lastMessageAt'> {
  return { holds: streamExtentOf(info), ...(info.state.messages > 0 && { lastMessageAt: info.state.lastTime }) };
}

function placementOf({ config }: StreamInfo): Pick<SeenStream, 'placement' | 'inMemory' | 'maxBytes'> {
  const maxBytes = numberOf(config.max_bytes);
  return {
    ...(config.placement !== undefined && { placement: config.placement }),
    ...(config.storage === 'memory' && { inMemory: true }),
    ...(maxBytes > 0 && { maxBytes }),
  };
}

function peersOf(
  info: StreamInfo | undefined,
  servers: ServerStatusTracker,
  standaloneServer: string | undefined,
): RecoveryPeer[] {
  if (info?.cluster !== undefined) return servers.peersOf(info.cluster);
  return info === undefined || standaloneServer === undefined ? [] : [{ server: standaloneServer, state: 'current' }];
}

function withReplicaContents(peer: RecoveryPeer, replicas: ReadonlyMap<string, StreamInfo> | undefined): RecoveryPeer {
  const replica = replicas?.get(peer.server);
  return replica === undefined ? peer : { ...peer, holds: heldMessagesOf(replica) };
}

export function heldMessagesOf({ state }: StreamInfo): HeldMessages {
  return { messages: state.messages, firstSeq: String(state.firstSeq), lastSeq: String(state.lastSeq) };
}

function streamExtentOf(info: StreamInfo): StreamExtent {
  const { messages, firstTime, bytes } = info.state;
  return { ...heldMessagesOf(info), bytes, ...(messages === 0 ? {} : { firstTime }) };
}

/** Indexes the replicas by stream name and server name. */
export function replicasByStream(reports: readonly ServerReport[]): Map<string, Map<string, StreamInfo>> {
  const replicas = new Map<string, Map<string, StreamInfo>>();
  for (const { name: server, accounts } of reports) {
    for (const stream of accounts.flatMap(({ streams }) => streams)) {
      const { name } = stream.config;
      replicas.set(name, (replicas.get(name) ?? new Map<string, StreamInfo>()).set(server, stream));
    }
  }
  return replicas;
}

/**
 * Maps each stream to the streams that mirror or source it. Ignores origins in other accounts and domains, which are
 * different streams even if the name matches.
 */
function mapDependentsByOrigin(
  streams: readonly StreamInfo[],
): Map<string, { mirrors: string[]; sourcedBy: string[] }> {
  const dependentsByOrigin = new Map<string, { mirrors: string[]; sourcedBy: string[] }>();
  const addDependent = (origin: JsonObject, dependent: string, kind: 'mirrors' | 'sourcedBy') => {
    if (origin['external'] !== undefined) return;
    const name = textOf(origin['name']);
    const originDependents = dependentsByOrigin.get(name) ?? { mirrors: [], sourcedBy: [] };
    if (!originDependents[kind].includes(dependent)) originDependents[kind].push(dependent);
    dependentsByOrigin.set(name, originDependents);
  };
  for (const { config } of streams) {
    const { mirror, sources = [] } = config;
    if (mirror !== undefined) addDependent(mirror, config.name, isFullMirror(mirror) ? 'mirrors' : 'sourcedBy');
    for (const source of sources) addDependent(source, config.name, 'sourcedBy');
  }
  return dependentsByOrigin;
}

/** Returns whether a mirror copies all messages of its origin. */
export function isFullMirror(mirror: JsonObject): boolean {
  const isFiltered = textOf(mirror['filter_subject']) !== '' || listOf(mirror['subject_transforms']).length > 0;
  return !isFiltered && !mirror['opt_start_seq'] && mirror['opt_start_time'] === undefined;
}

function mirrorOf(info: StreamInfo | undefined): { mirrorOf?: string } {
  const mirror = objectOf(info?.config.mirror);
  return mirror['name'] === undefined || mirror['external'] !== undefined ? {} : { mirrorOf: textOf(mirror['name']) };
}

function toUnfinishedRestore(error: BackupError | undefined): Pick<SeenStream, 'unfinishedRestore'> {
  return error ? { unfinishedRestore: { text: error.message, ...stepsFieldOf([error]) } } : {};
}

/** Omits a stream that rejects publishers, because the report lists it among the closed streams. */
function unfinishedApplyOf(info: StreamInfo | undefined): Pick<SeenStream, 'unfinishedApply'> {
  const apply = info && findUnfinishedApply(info.config);
  return apply === undefined || apply.isClosed ? {} : { unfinishedApply: { text: apply.text } };
}
