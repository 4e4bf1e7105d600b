import type { ArchiveFormat } from '../../model';
import { isServerPatchAtLeast, isServerVersionAtLeast, minorVersionOf } from '../../util/serverVersion';

/**
 * Version-dependent server behavior that affects transfers. All of it is derived from the server version, and only in
 * this file.
 */
export interface ServerRules {
  version: string;
  /** Minor number of the 2.x version, or 0 if the version cannot be parsed. */
  minor: number;
  /** Format of the snapshots that the server creates. */
  archiveFormat: ArchiveFormat;
  /** Whether the server can restore V2 archives. Every server restores V1. */
  readsArchiveV2: boolean;
  /** Whether snapshot requests may specify `window_size` (2.12.5+). Older servers ignore or reject it. */
  hasWindowSize: boolean;
  /** Whether memory streams support snapshots (2.15+). */
  supportsMemorySnapshots: boolean;
  /**
   * Whether limits and `max_age` are suspended during a snapshot (before 2.10). Purges and rollups still remove
   * messages.
   */
  snapshotSuspendsLimits: boolean;
  /**
   * Whether a restore applies `max_msgs_per_subject` from the first sequence that an `N.fss` file lists for a subject
   * (before 2.10). After deletes, that sequence can be too high, so the server removes newer messages than it should.
   */
  trustsSubjectFiles: boolean;
  /**
   * Whether a server that has crashed treats the last change of its cluster's metadata as a new request (before 2.15.1). It
   * records that a change was committed only with the next change, or with a periodic snapshot.
   */
  repeatsLastClusterChange: boolean;
  /**
   * Whether a server that has crashed may forget a stream that was created and then updated since its last snapshot of the
   * cluster's metadata (2.11 to 2.12.2). It then deletes the stream as an orphan. 2.10 takes a snapshot after an update.
   */
  forgetsUpdatedNewStream: boolean;
  /**
   * Whether a snapshot may end with a spurious `500` status without text, caused by a race on a closed error channel
   * (2.12.5 to 2.14).
   */
  bareErrorEndsSnapshot: boolean;
  /** Whether the server supports tombstones in message blocks (2.10+). Older servers treat them as messages. */
  readsTombstones: boolean;
  /**
   * Whether the server finds messages after a sequence gap in a block (2.9.21+). Older servers count records from the
   * start of the block and cannot read past a gap. Compaction creates such blocks on 2.4 and on 2.10 and later.
   */
  readsPastSequenceGaps: boolean;
  /**
   * Whether the restore of a V2 archive keeps the messages of an interest stream if a consumer starts after the next
   * sequence (2.15.3+). Older servers purge the stream and report success.
   */
  keepsMessagesBeforeLateConsumer: boolean;
  /** Newest `index.db` version that the server accepts in a V1 archive, or 0 if it accepts none (before 2.10). */
  streamIndexVersion: number;
  restoreWindow: RestoreWindow;
  /** Whether `max_msgs` and `max_bytes` keep all existing messages if `discard` is "new" (2.10+). */
  discardNewKeepsAll: boolean;
  /** Whether that also applies to the files that a new stream loads. 2.10.0 applies `max_bytes` to them, and 2.10.29 does not. */
  discardNewKeepsLoadedFiles: boolean;
  /**
   * Whether a standalone server needs restores to run one at a time, with no concurrent stream creation or deletion
   * (2.10+). When a restore starts, the server iterates over the account's streams without a lock. If a stream is added
   * or removed at that moment, for example by another restore, the server crashes with `concurrent map iteration and
   * map write` (seen on 2.12.15, 2.14.9 and 2.15.2).
   */
  requiresExclusiveRestore: boolean;
  /**
   * Whether a restore starts only with its first chunk (2.15+), so that it can be requested while another is in
   * progress. On older servers it starts with the request.
   */
  allowsEarlyRestoreRequest: boolean;
  /**
   * Whether the unpacked size of a V1 archive counts against the limits of the server and the account in addition to
   * every `max_bytes` reservation, including the stream's own (2.10.27+ and 2.11.1+). Older servers do not check.
   */
  restoreCountsMaxBytes: boolean;
  /** Whether a compressed archive must fit next to the messages that the server stores (seen on 2.10.29, up to 2.12.5). */
  restoreCountsCompressedBytes: boolean;
  /**
   * Whether an update from `max_bytes` -1 reserves one byte more than the new value (seen on 2.10.29, fixed in 2.11.12
   * and 2.12.4 at the latest).
   */
  updateReservesExtraByte: boolean;
  /** Whether a tier's storage limits apply to one replica (2.10+). Older servers count every replica against them. */
  tierLimitsArePerReplica: boolean;
  /**
   * Whether a stream can be restored with a placeholder subject, behind a fence (2.10+). Older servers check the filters of
   * consumers against the subjects, and store no metadata.
   */
  supportsClosedUpload: boolean;
  /**
   * Whether consumers survive the upload and scale-up of their stream while a client declares them (2.12.15 at the latest). Server 2.10.29
   * applies the declaration to the old replicas, so that the consumer keeps one replica, or loses its position and skips messages.
   */
  scalesDeclaredConsumers: boolean;
  /**
   * Whether a subscribed follower resets its consumer if a new message has a delivery number that it has seen (2.15.3+). An older
   * source discards that message (`processInboundSourceMsg`). Server 2.14.11 has the same change, which is untested.
   */
  followerDetectsRewoundConsumer: boolean;
  /**
   * Whether the replicas that a consumer gains continue at its position (2.11+). On older servers, each selects a start from the
   * deliver policy, and keeps a later one when it becomes the leader (`applyState` in `consumer.go`).
   */
  scaleUpKeepsPositions: boolean;
  /** Whether the new replicas of an interest stream can drop its messages if it is moved, or scaled up from one replica (2.15+). */
  newReplicasDropInterestMessages: boolean;
  /**
   * Whether temporary limits retention protects the new replicas of an interest stream (2.12+). Older servers keep the previous
   * retention of its consumers until a restart. Before 2.15, those replicas drop messages only rarely, on a busy machine.
   */
  limitsRetentionProtectsReplicas: boolean;
  /** Whether a new replica of a stream with `discard` "new" stores all of the log, although that exceeds a size limit (2.14+). */
  replayIgnoresDiscardNew: boolean;
  /**
   * Whether the meta leader takes a stream's consumers along when it changes the stream's replicas (2.15+). Older servers reassign
   * them at once, so that a consumer can lose its state, and a concurrent update of it can be lost.
   */
  coordinatesReplicaChanges: boolean;
  /**
   * Whether a consumer's backlog exceeds the messages of its stream's leader only if that leader lacks some (2.14+). On 2.10.29,
   * the backlog also stays too high after a filtered purge or a rollup.
   */
  backlogsShowShortLeader: boolean;
  /**
   * Whether a stream can lose messages in a crash soon after its scale-up (2.12 to 2.14). Until the next snapshot of the cluster's metadata, a
   * restarted server deletes its new replica, and the first server briefly acknowledges messages alone, before they repeat the scale-up.
   * An interest stream that was empty also applies its new messages before it has the consumers.
   */
  crashUndoesScaleUp: boolean;
  /** Whether a cluster avoids a crashed server for a new stream before it reports that server offline (`IsFollowerCaughtUp`, seen from 2.14.11). */
  placementAvoidsSilentServers: boolean;
  /**
   * Whether a cluster keeps the creation time of a stream that is declared again (2.12.15 and 2.14.5, nats-server#8449).
   * Older servers report the time of the declaration after their next restart.
   */
  declarationKeepsCreationTime: boolean;
  /** Whether a consumer request can specify create or update (2.10+). Older servers do whichever applies. */
  supportsConsumerActions: boolean;
  /** Whether a consumer can be moved to a sequence without changing its configuration (2.14+). */
  supportsConsumerReset: boolean;
  /**
   * Deliver policies with which a consumer in an archive can skip messages if its stream is restored with several replicas.
   * Another replica selects a start from the policy before it applies the saved position. It keeps a later start (before
   * 2.10.17), and its list of each subject's last message (before 2.12.8).
   */
  policiesThatSkipOnReplicas: readonly string[];
  /** Whether an update can change a stream's `max_consumers` (2.12.5+). */
  canUpdateMaxConsumers: boolean;
  /** Whether an update can switch a stream between limits and interest retention (2.10+). */
  canUpdateRetention: boolean;
  /** Whether an ephemeral consumer gets the replicas of its stream when that changes from limits to interest retention (2.15+). */
  retentionUpdateScalesConsumers: boolean;
  /** Whether the server reports the last sequence read from each source of a stream (2.15+). */
  reportsSourcePositions: boolean;
  /**
   * Whether a stream copies a source again from its first message if the origin was recreated under the same name
   * (2.15+). The origin is identified by its creation time, which a V1 archive preserves and a V2 archive does not.
   */
  identifiesSourcesByCreationTime: boolean;
  /** Whether a source with a changed filter counts as a new source and starts at its `opt_start_seq` (2.10+). */
  identifiesSourcesByFilter: boolean;
  /**
   * Whether a sourcing stream skips all messages up to the sequence that it had already read if its origin is rolled
   * back (2.12.8+). On older servers, the sourcing stream continues after the last message that the origin has when
   * reading resumes.
   */
  sourcesSkipReadSequences: boolean;
  /** Whether a mirror whose origin was rolled back misses only the sequences that it already has (2.14+). */
  mirrorsKeepPositionAfterRollback: boolean;
  /** Whether a replicated mirror passes skipped sequences in one step (2.15+). Older servers propose a Raft entry for each. */
  mirrorsSkipInOneStep: boolean;
  /**
   * Whether a peer removal that is rejected for lack of a replacement leaves the stream unchanged (2.15+). Older
   * servers remove the peer anyway.
   */
  refusedRemovalKeepsPeer: boolean;
  /** Whether a server that was removed from the meta group rejoins it when it comes back online (up to 2.14). */
  removedServersRejoin: boolean;
  /** Whether an account's usage stops including the bytes of a server that is removed from the meta group (2.14+, `removeRemoteUsage`). */
  removalReleasesUsage: boolean;
  /**
   * Whether a peer removal gives every durable consumer all of its stream's peers (`removePeerFromStreamLocked`). One that had a
   * single replica on a running server can then get a leader without its position.
   */
  removalResetsSingleReplicaConsumers: boolean;
  /**
   * Whether an update can promote a mirror by removing its `mirror` field (2.12+). Older servers do not allow changes
   * to that field.
   */
  supportsMirrorPromotion: boolean;
  /** Whether a user can request its own account with `$SYS.REQ.USER.INFO` (2.10+). */
  supportsUserInfo: boolean;
  /** Whether a step-down request can name the preferred new leader (2.11+). */
  supportsPreferredLeader: boolean;
  /** Whether a meta group that lost its quorum can be forced to continue with the remaining servers (2.15+). */
  supportsMetaRescue: boolean;
  /** Whether a single request can move all streams off a running server (2.15+). */
  supportsServerEvacuation: boolean;
  /** Whether the system account can address a cluster by its domain. Otherwise the NATS CLI rejects a domain there. */
  systemApiHasDomains: boolean;
  /** Whether an interrupted restore leaves a partial stream with the data received so far (2.15+). */
  failedRestoreLeavesPartialStream: boolean;
  /** Whether a placement counts `max_ha_assets` from the assignments, so that a deletion frees them immediately (2.15+). */
  deletionFreesHaAssets: boolean;
  /** Whether a stream's server has the meta leader assign its restored consumers (2.15+). An older meta leader ignores that request. */
  requestsConsumerAssignments: boolean;
  /** Whether restoring a V2 archive fails to rebuild the duplicate window (2.15 before 2.15.3). */
  v2RestoreForgetsMessageIds: boolean;
  /** User-facing description of the operations that a running snapshot blocks. */
  snapshotRestrictions: string;
}

/** Limits on the unacknowledged data of an upload. */
export interface RestoreWindow {
  chunks: number;
  bytes: number;
  /** Chunk size in bytes, before the connection's `max_payload` is applied. */
  chunkSize: number;
}

/**
 * Upload window for servers before 2.12.6. When a restore fails, those servers push a result for every chunk into a
 * channel with a capacity of one. With three chunks in flight, the server's read loop hangs indefinitely, so the
 * maximum is two. From 2.12.6 on, the chunk handler applies TCP backpressure.
 */
const legacyRestoreWindow: RestoreWindow = { chunks: 2, bytes: 2 * 1024 * 1024, chunkSize: 1024 * 1024 };
/**
 * Upload window for later servers. Other traffic on the same route waits behind the window, and one of 16 MiB saves only
 * 0.1 s for 60 MB at a round trip of 40 ms. Chunks of 64 KiB or 1 MiB are no faster.
 */
const currentRestoreWindow: RestoreWindow = { chunks: 64, bytes: 4 * 1024 * 1024, chunkSize: 256 * 1024 };

/** Minor numbers of the 2.x releases that introduced a new `index.db` version, oldest first. */
const indexVersionMinors = [10, 11, 12, 14];

/**
 * Returns the oldest server version that uses the given `index.db` version. Version 0 stands for servers without an
 * index.
 */
export function minServerVersionForIndex(indexVersion: number): string {
  return `2.${[9, ...indexVersionMinors][indexVersion] ?? indexVersionMinors.at(-1)}.0`;
}

let cachedRules: ServerRules | undefined;

/**
 * Returns the rules for a server version. The last result is cached, because thousands of streams request the same
 * version.
 */
export function serverRules(version: string): Readonly<ServerRules> {
  if (cachedRules?.version !== version) cachedRules = buildRules(version);
  return cachedRules;
}

function buildRules(version: string): ServerRules {
  const isVersionAtLeast = (minor: number, patch = 0) => isServerVersionAtLeast(version, minor, patch);
  return {
    version,
    minor: minorVersionOf(version),
    archiveFormat: isVersionAtLeast(15) ? 'v2' : 'v1',
    readsArchiveV2: isVersionAtLeast(15),
    hasWindowSize: isVersionAtLeast(12, 5),
    supportsMemorySnapshots: isVersionAtLeast(15),
    bareErrorEndsSnapshot: isVersionAtLeast(12, 5) && !isVersionAtLeast(15),
    readsTombstones: isVersionAtLeast(10),
    snapshotSuspendsLimits: !isVersionAtLeast(10),
    trustsSubjectFiles: !isVersionAtLeast(10),
    repeatsLastClusterChange: !isVersionAtLeast(15, 1),
    forgetsUpdatedNewStream: isVersionAtLeast(11) && !isVersionAtLeast(12, 3),
    readsPastSequenceGaps: isVersionAtLeast(9, 21),
    keepsMessagesBeforeLateConsumer: isVersionAtLeast(15, 3),
    streamIndexVersion: indexVersionMinors.filter((minor) => isVersionAtLeast(minor)).length,
    discardNewKeepsAll: isVersionAtLeast(10),
    discardNewKeepsLoadedFiles: isVersionAtLeast(10, 29),
    requiresExclusiveRestore: isVersionAtLeast(10),
    allowsEarlyRestoreRequest: isVersionAtLeast(15),
    restoreCountsMaxBytes: (isVersionAtLeast(10, 27) && !isVersionAtLeast(11)) || isVersionAtLeast(11, 1),
    restoreCountsCompressedBytes: isVersionAtLeast(10) && !isVersionAtLeast(12, 6),
    updateReservesExtraByte: !isVersionAtLeast(11, 12) || (isVersionAtLeast(12) && !isVersionAtLeast(12, 4)),
    tierLimitsArePerReplica: isVersionAtLeast(10),
    scalesDeclaredConsumers: isVersionAtLeast(12, 15),
    followerDetectsRewoundConsumer: isVersionAtLeast(15, 3),
    scaleUpKeepsPositions: isVersionAtLeast(11),
    newReplicasDropInterestMessages: isVersionAtLeast(15),
    limitsRetentionProtectsReplicas: isVersionAtLeast(12),
    replayIgnoresDiscardNew: isVersionAtLeast(14),
    coordinatesReplicaChanges: isVersionAtLeast(15),
    backlogsShowShortLeader: isVersionAtLeast(14),
    placementAvoidsSilentServers: isVersionAtLeast(14, 11),
    crashUndoesScaleUp: isVersionAtLeast(12) && !isVersionAtLeast(15),
    declarationKeepsCreationTime: isServerPatchAtLeast(version, [12, 15], [14, 5]),
    supportsClosedUpload: isVersionAtLeast(10),
    supportsConsumerActions: isVersionAtLeast(10),
    supportsConsumerReset: isVersionAtLeast(14),
    policiesThatSkipOnReplicas: [
      ...(isVersionAtLeast(10, 17) ? [] : ['new', 'last']),
      ...(isVersionAtLeast(12, 8) ? [] : ['last_per_subject']),
    ],
    canUpdateMaxConsumers: isVersionAtLeast(12, 5),
    canUpdateRetention: isVersionAtLeast(10),
    retentionUpdateScalesConsumers: isVersionAtLeast(15),
    reportsSourcePositions: isVersionAtLeast(15),
    identifiesSourcesByCreationTime: isVersionAtLeast(15),
    identifiesSourcesByFilter: isVersionAtLeast(10),
    sourcesSkipReadSequences: isVersionAtLeast(12, 8),
    mirrorsKeepPositionAfterRollback: isVersionAtLeast(14),
    mirrorsSkipInOneStep: isVersionAtLeast(15),
    refusedRemovalKeepsPeer: isVersionAtLeast(15),
    removedServersRejoin: !isVersionAtLeast(15),
    removalReleasesUsage: isVersionAtLeast(14),
    removalResetsSingleReplicaConsumers: !isVersionAtLeast(15),
    supportsMirrorPromotion: isVersionAtLeast(12),
    supportsUserInfo: isVersionAtLeast(10),
    supportsPreferredLeader: isVersionAtLeast(11),
    supportsMetaRescue: isVersionAtLeast(15),
    supportsServerEvacuation: isVersionAtLeast(15),
    systemApiHasDomains: isVersionAtLeast(15),
    failedRestoreLeavesPartialStream: isVersionAtLeast(15),
    deletionFreesHaAssets: isVersionAtLeast(15),
    requestsConsumerAssignments: isVersionAtLeast(15),
    v2RestoreForgetsMessageIds: isVersionAtLeast(15) && !isVersionAtLeast(15, 3),
    restoreWindow: isVersionAtLeast(12, 6) ? currentRestoreWindow : legacyRestoreWindow,
    snapshotRestrictions: describeSnapshotRestrictions(version),
  };
}

/**
 * Clamps a chunk size to a range that is safe on every server. Before 2.12.5, a negative size crashes the server and a
 * huge one is used as is. Later servers clamp it to between 1 KiB and 1 MiB themselves.
 */
export function clampChunkSize(bytes: number): number {
  return Math.min(1024 * 1024, Math.max(1024, Math.trunc(bytes)));
}

/** Clamps a window size to the range that 2.12.5 and later support: 1 KiB to 32 MiB. */
export function clampWindowSize(bytes: number): number {
  return Math.min(32 * 1024 * 1024, Math.max(1024, Math.trunc(bytes)));
}

function describeSnapshotRestrictions(version: string): string {
  const isVersionAtLeast = (minor: number, patch = 0) => isServerVersionAtLeast(version, minor, patch);
  if (isVersionAtLeast(15)) return 'Snapshots do not block publishing, deletes or limits.';
  if ((isVersionAtLeast(11, 12) && !isVersionAtLeast(12)) || isVersionAtLeast(12, 3)) {
    return 'Publishing, deletes and limits work as usual during a snapshot. A second snapshot of the same stream is rejected.';
  }
  if (isVersionAtLeast(10)) {
    return (
      'During a snapshot, the server rejects requests to delete individual messages from the stream. ' +
      'Everything else works as usual.'
    );
  }
  return (
    'During a snapshot, the server rejects requests to delete messages from the stream, and does not remove ' +
    'messages by age, limit or acknowledgment. Publishing works as usual.'
  );
}
