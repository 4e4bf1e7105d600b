import type { DownloadedArchive } from '../../../backupSet/location/s3/downloadArchive';
import type { SourceStream } from '../../../backupSet/read/source';
import type { LossRecords } from '../../../catalog/judgement/records';
import type { RestoreOverrides } from '../../../config/fields/overrides';
import type { FileIdentity } from '../../../disk/archiveFile';
import type { TemporaryEntry } from '../../../disk/temporary/temporaryFolder';
import { BackupError, toPlainError, type PlainError } from '../../../errors';
import type {
  ArchiveSummary,
  ConnectionSettings,
  ConsumerConfig,
  ConsumerSnapshot,
  JsonObject,
  LaterEnd,
  MessageFilter,
  StreamConfig,
  StreamInfo,
  StreamState,
} from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { toStreamState } from '../../../nats/api/replies';
import type { NextStep } from '../../../nextStep';
import type { PlannedEntry } from '../../../results/bucketResults';
import type { KeptBackup, RepairMirror, StreamRepair } from '../../../results/recoveryResults';
import type {
  MergeReport,
  MirrorReport,
  RestoreAdvice,
  StreamFigures,
  StreamRestoreResult,
} from '../../../results/runResults';
import type { MirrorArchive } from '../../../transfer/threads/mergedArchive';
import type { EarlierMerge } from '../../../transfer/threads/mergeTask';
import type { Conversion, VerifyTaskResult } from '../../../transfer/threads/transferTasks';
import { isInsideFolder } from '../../../util/paths';
import type { ConfigurationPlan } from '../../configuration/plan/plan';
import type { StreamFingerprint } from '../../safety/streamFingerprint';
import type { KnownServer } from '../../server/knownServer';
import type { LossEvidence } from '../../server/streamAvailability';
import { emptyStatistics } from '../../sets/verify/archiveStatistics';
import type { UnfinishedOperation } from '../../journal/findOperations';
import type { OpenedBackup } from '../../source/openBackup';
import type { RelaxedLimit } from '../checks/findRelaxedLimits';
import type { UploadVariant } from '../checks/listUploadVariants';
import type { SizedStream } from '../checks/storedBytes';
import type { NextSequence, NextSequenceOption } from '../rewrite/nextSequence';
import type { RewrittenArchive } from '../rewrite/rewriteArchive';
import type { WarningFields } from '../../run/planNotes';

export interface RestoreRequest {
  settings: ConnectionSettings;
  /** Whether the steps use a connection of the enclosing operation instead of opening their own. Default: false. */
  prefersSharing?: boolean;
  /** Absolute path of a backup set, a stream's folder, or an account backup folder of the NATS CLI. */
  source: string;
  /** Names of the streams to restore. Default: all streams of the source. */
  streams?: string[];
  /**
   * Planned streams from other sources that are restored earlier in the same run. This plan treats the streams that are
   * restored as existing.
   */
  plannedEarlier?: readonly PlannedStream[];
  /**
   * How to handle an existing stream. `update` applies the backup's configuration and sends no messages. `replace`
   * backs up the stream, deletes it and restores the backup; use `restore` to run such a plan. `replace-empty`
   * replaces only a stream that has never held a message, without a safety backup, and rejects any other. `merge` adds the
   * messages or entries of the backup that the stream lacks, and keeps all others.
   */
  existing: 'fail' | 'skip' | 'update' | 'replace' | 'replace-empty' | 'merge';
  overrides: RestoreOverrides;
  /** New name of the only restored stream, or new names keyed by the names in the backup. */
  renameTo?: string | Record<string, string>;
  /**
   * Whether a bucket that gets the stream name of another bucket is rewritten, so that clients can use it under that
   * name. This changes its subjects and the metadata of its objects. Default: false.
   */
  renameBuckets?: boolean;
  /** The messages to restore, for every stream of the request. Default: all. */
  filter?: MessageFilter;
  /** The sequence at which each restored stream continues. Default: `auto`. */
  nextSequence?: NextSequenceOption | undefined;
  /** The last sequence of the stream that an interrupted operation deleted. It counts like that of an existing stream. */
  deletedLastSeq?: bigint;
  /** The creation time of that stream, which a recreation keeps. */
  deletedCreated?: string | undefined;
  /**
   * Streams for which the user confirmed deletions: cleaning up after a failed restore, and configuration updates that
   * delete messages.
   */
  confirmedDeletions: string[];
  /** Streams that `replace` may delete without a safety backup although the cluster does not report them as lost. */
  assumeLost?: string[];
  /** Streams that `replace` may delete after an unverified copy, if their safety backup fails its verification. */
  acceptDamaged?: string[];
  /** Prompts the user whether to continue for a stream that is not in `acceptDamaged`. `copy` is the copy's folder. */
  confirmDamaged?: (stream: string, copy: string) => Promise<boolean>;
  /**
   * Whether streams are restored with their push consumers, `republish` and message schedules disabled.
   * `copiesInSameAccount` applies this only to streams that are restored under a new name in their original account.
   * Default: false.
   */
  inactive?: boolean | 'copiesInSameAccount';
  /** Absolute path of the folder in which the configuration is saved before an update. Required for `update`. */
  undoFolder?: string;
  /** Whether a stream gets a safety backup before an `update` that deletes messages. Default: true. */
  backUpFirst?: boolean | undefined;
  /**
   * Absolute path of the folder with safety backups. A plan reports the unfinished operations that are recorded there,
   * and a restore records the limits that it relaxes.
   */
  safetyFolder?: string;
  /** Absolute paths of the other backup locations whose catalogs record the restores of this context. Default: none. */
  otherLocations?: readonly string[];
  /**
   * Whether the source is a current backup of the streams that it replaces. The plan then has no warning about their
   * deletion, because the caller reports the messages that its filter drops. Default: false.
   */
  hasCurrentSource?: boolean;
  /**
   * Whether the restore brings back a stream that was deleted for it. It then lifts `max_bytes` even if setting it back
   * may fail, because the stream would otherwise be missing. Default: false.
   */
  followsDeletion?: boolean;
  /** Whether the restore repairs a loss, so that it must survive an application that is running. Default: false. */
  isRepair?: boolean;
  /** The findings of the repair plan for each stream, by its name. */
  repairs?: ReadonlyMap<string, RepairFindings> | undefined;
  /** The mirror whose messages from after the backup a merge adds to its origin. Only that stream is restored. */
  fromMirror?: string | undefined;
  /** The backups of the mirrors to use, by the name of their origin. `planWithMirrors` takes them. */
  mirrors?: ReadonlyMap<string, MirrorBackup> | undefined;
  /** The losses that a repair has found. The run records those of its streams before its first change. Default: none. */
  unrecordedLosses?: LossRecords | undefined;
  /** Whether a stream is replaced with its own backup, only to change fields that no update can. Default: false. */
  isRecreation?: boolean;
  /** Consumer configurations for the only restored stream. See `ArchiveChanges.consumers`. */
  consumers?: ConsumerConfig[] | undefined;
  /** Throws if another process has taken over the operation that this upload is a part of. */
  assertOwner?: (api: JetStreamApi) => Promise<void>;
  /** Frees the HA assets of the operation's fences. Returns false if there is no fence. */
  shrinkFences?: () => Promise<boolean>;
  /** Receives the last sequence of each upload that may have become a stream, even a partial one that is then removed. */
  onReadable?: (lastSeq: bigint) => void;
  /** Receives the name of each existing stream as soon as its replace or merge has succeeded. */
  onReplaced?: (stream: string) => void;
  /** Whether the server's disk has stalled an upload. All stages of a run share this object. */
  disk?: { hasStalled: boolean };
  /** Absolute path of a current backup of the only stream to merge. Default: the plan takes a temporary one. */
  liveBackup?: string;
  /** `PlannedMerge.written` from an earlier plan for that stream. */
  earlierMerge?: EarlierMerge | undefined;
  /**
   * Whether the source is the safety backup of an interrupted merge. Merging it also brings back its configuration, its
   * durable consumers and its last sequence. Default: false.
   */
  isDeletedOriginal?: boolean;
  /** Whether the plan only tests a safety backup and never runs, so that it needs no permission to restore. Default: false. */
  isTrial?: boolean;
  /** Whether a drill restores every message to a server that reaches no origin. Default: false. */
  isDrill?: boolean;
  /** Whether the server validates configurations before they are sent. Default: true. */
  askServer?: boolean;
  /** Number of streams that are restored concurrently. At least 1. */
  parallel: number;
  /**
   * Time in milliseconds that the server may be unresponsive during an upload. Default: 30 seconds. Intended for tests.
   */
  idleTimeoutMs?: number;
  /**
   * Time in milliseconds that the server may be unresponsive before the run treats it as lost. Default: 20 seconds.
   * Intended for tests.
   */
  serverAwayMs?: number;
}

interface RepairFindings extends Pick<
  StreamRepair,
  'isRecreated' | 'holdsOnlyCopies' | 'keptBackups' | 'loss' | 'mismatch'
> {
  cautions?: StreamRepair['cautions'];
  /** `isProven` is present if an interrupted operation had accepted the mirror. */
  mirror?: RepairMirror & { isProven?: true };
}

/** The temporary backup of a mirror. */
export interface MirrorBackup {
  archive: MirrorArchive;
  file: TemporaryEntry;
}

/** One stream of a plan, verified and checked against the server before anything is sent. */
export interface PlannedStream extends WarningFields {
  /** Name that the stream is restored under. */
  name: string;
  /** Name of the stream in the backup, if it differs from `name`. */
  renamedFrom?: string;
  action: 'restore' | 'replace' | 'merge' | 'update' | 'skip' | 'refused';
  /** Whether the server has a stream of this name. */
  exists: boolean;
  /** The configuration of the existing stream, or else that of the backup. A rejected stream has it too. */
  knownConfig?: StreamConfig | undefined;
  /** Set if the existing stream has no leader, so that replacing it deletes it without a safety backup. */
  unanswered?: true;
  /** Set if a missing stream stays closed until it has been checked, as every replacement does. */
  isClosed?: true;
  /** Set if the restore first deletes the closed upload that an earlier plain restore has left. */
  discardsUpload?: true;
  /** Set for a stream of a repair that is replaced, merged or restored closed. */
  isRepair?: true;
  /** Evidence that the existing stream is lost. Present if `unanswered` is set. */
  lossEvidence?: LossEvidence;
  /**
   * Set if it is unknown whether the cluster can place the stream. `probePlacement` must then run before the deletion.
   */
  needsPlacementProbe?: true;
  /** Set if the existing stream is lost, and no other stream has its placement. `provePlacement` must run before the deletion. */
  needsPlacementProof?: true;
  /** Set if the cluster may put this interest stream on a server that is down. See `omitDownReplicas`. */
  mayLackServer?: true;
  /** The replicas that the stream should have, if its upload has fewer for that reason. */
  fullReplicas?: number;
  /** Set if the existing stream has several replicas. Its deletion must then wait for a stable cluster. */
  isReplicated?: true;
  /** The existing stream, and the effect of replacing it. Present if `action` is `replace` and the stream responds. */
  replaces?: ReplacementEffect;
  /** Present if the existing stream has never held a message, and is replaced without a safety backup. */
  emptyOriginal?: EmptyOriginal;
  /** Present if `action` is `merge`, or if it is `skip` because a merge would change nothing. */
  merge?: PlannedMerge;
  /** Absent for a merge, and if the stream keeps the sequences of its backup. One run can combine plans that differ in this. */
  nextSequence?: NextSequence;
  /** A follower that the run restores later, and whose backup is ahead of this stream's. */
  followerAhead?: StreamConfig;
  /** Whether a bucket gets its last message at the end of the run. See `deferLastSequences`. */
  isFilledLast?: boolean;
  /** See `StreamRestoreResult.consumersInUse`. */
  consumersInUse?: string[];
  /** Warning that a skipped stream lacks messages or consumers of its backup. */
  skipWarning?: string;
  /** Present if a skipped stream has only a part of its backup. It has `differences` if a restore may not have finished. */
  shortfall?: Pick<StreamRestoreResult, 'differences' | 'advice' | 'steps'>;
  /**
   * Set if `loadStoredFiles` tests the missing stream before its upload. The test is `needed` if the server may have skipped the stream
   * at startup, and otherwise only allows a conversion.
   */
  fileTest?: 'needed' | 'optional';
  /** The sourcing streams that would take the stream of `loadStoredFiles` for a new origin. Present with `fileTest`. */
  loadFollowers?: string[];
  /** Exact numbers of the backup's messages that the request's filter keeps and drops. Absent without a filter. */
  filtered?: { kept: number; dropped: number };
  /**
   * Whether the push consumers, `republish` and message schedules of a renamed copy or an inactive stream are enabled.
   * Absent if the stream has none of these.
   */
  outputs?: 'active' | 'inactive';
  expected: StreamFigures;
  /** The entries of `warnings` that report an unfinished replace or delete. They apply regardless of the action. */
  unfinished?: string[];
  /** The actions that `warnings` advise before the restore, or instead of it. */
  steps?: NextStep[];
  /** The entries of `warnings` that require an action from the user after the restore. */
  nextSteps?: string[];
  /** The entries of `warnings` that the result repeats, with the steps that it offers. */
  advice?: RestoreAdvice[];
  /** The safety backups that are merged into the stream too, oldest first. `merge` and `upload` cover only the restore point. */
  keptBackups?: KeptBackup[] | undefined;
  /** The report for the restore point and `keptBackups` together. Absent if they could not be counted. */
  seriesReport?: MergeReport;
  /** Present if a repair replaces a stream that can fetch each of its messages again. */
  holdsOnlyCopies?: true;
  /** A configuration that the restore did not choose, and the purpose of applying it. It is saved, so that the user can do so. */
  displaced?: { config: StreamConfig; goal: string };
  /** Set if an existing stream mirrors or sources this one, even if the plan replaces that stream too. */
  isFollowed?: true;
  /** Set if a sourcing stream has passed the end of this one, as after a rewind. Only a new identity moves it back. */
  needsNewIdentity?: true;
  /** The lowest position of the existing mirrors, if one of them is behind the upload. */
  mirroredSeq?: bigint;
  /** Existing sourcing streams that get a start sequence, so that they do not copy the restored stream again. */
  resumedFollowers?: string[];
  /** The sourcing streams that need such a start, and that the user may not update. Each is a difference unless it has that start. */
  deniedFollowers?: string[];
  /** Existing followers for which the restored queue keeps no message until they have connected to it. */
  awaitedFollowers?: string[];
  /** Present if a follower may still be subscribed to a user's consumer of the stream. See `withFollowerWaits`. */
  followerWaitSeconds?: Record<'disconnect' | 'reconnect', number>;
  /** Set if the upload reads its origins through named consumers, which can be ahead of it. */
  namesConsumers?: true;
  /** Sourcing consumers of the backup that no stream will use again. They are deleted after the restore. */
  staleConsumers?: string[];
  /** Whether the stream's limits remove messages of the backup as soon as they are restored. */
  trimmed: boolean;
  /** The reason why the stream was rejected. */
  error?: PlainError;
  /** The ways to upload the stream that may fit, the preferred one first. Absent if the plan did not get that far. */
  variants?: UploadVariant[];
  /** The ways to upload a V1 copy of its V2 archive. Empty if the stream or the account allows no such copy. */
  v1Variants?: UploadVariant[];
  /** The ways to upload the safety backup of a replace, estimated from the existing stream. */
  rollbackVariants?: UploadVariant[];
  /** The data to upload. Undefined if the source could not be read. */
  upload?: PlannedUpload;
}

export function withAdvice(planned: PlannedStream, advice: RestoreAdvice): PlannedStream {
  return { ...planned, warnings: [...planned.warnings, advice.text], advice: [...(planned.advice ?? []), advice] };
}

export function mirrorReportOf({ merge, upload }: PlannedStream): MirrorReport | undefined {
  return merge ? merge.report.mirror : upload?.rewritten?.mirror;
}

export interface PlannedMerge {
  report: MergeReport;
  /** The existing stream when the plan was created. */
  live: StreamInfo;
  /** Time at which `live` was read, in milliseconds since the Unix epoch. */
  plannedAt: number;
  /** The stream in the backup, and its state for the catalog. */
  source: ReadableSource;
  sample: JsonObject;
  /** The inputs with which the run plans the merge again, because the stream changes in the meantime. */
  options: Pick<
    RestoreRequest,
    'overrides' | 'filter' | 'nextSequence' | 'isDeletedOriginal' | 'repairs' | 'mirrors'
  > & {
    source: OpenedBackup;
  };
  /** The work that the run need not repeat. Present for a stream. */
  written?: EarlierMerge;
  /** The entries to write. Present for a bucket, which has no upload and is not deleted. */
  entries?: PlannedEntry[];
}

export interface ReplacementEffect {
  state: StreamState;
  /** Creation time of the existing stream (RFC 3339). */
  created: string;
  /** Upper bound for the number of existing messages that the restored stream does not have. */
  lostMessages: number;
  /** Number of existing consumers that are moved or deleted. */
  changedConsumers: number;
  /** Number of those consumers that move back, and can deliver acknowledged messages again. */
  rewoundConsumers: number;
  /** Number of the changed consumers that are deleted, because the backup does not have them. */
  deletedConsumers: number;
  /** Names of all existing consumers. */
  consumers: string[];
}

/** An existing stream that had never held a message when the plan was created. */
export interface EmptyOriginal {
  /** The state that the stream must still have when it is deleted. */
  fingerprint: StreamFingerprint;
  /** The durable consumers, which a rollback creates again. */
  consumers: ConsumerConfig[];
  /** Whether the stream cannot be stopped from receiving messages, so that the user must confirm its name. */
  needsConfirmation: boolean;
}

/** Returns whether a stream is replaced only if the user confirms its name. */
export function needsConfirmation({ action, emptyOriginal, merge, keptBackups }: PlannedStream): boolean {
  if (keptBackups !== undefined) return true;
  if (action === 'merge') return merge?.entries === undefined;
  return action === 'replace' && (emptyOriginal?.needsConfirmation ?? true);
}

export function isChanged({ action, keptBackups }: PlannedStream): boolean {
  return action !== 'refused' && (action !== 'skip' || keptBackups !== undefined);
}

/** Returns whether a stream is deleted only for a merge, so that it keeps its messages. */
export function isOnlyMerged({ keptBackups, ...planned }: PlannedStream): boolean {
  return planned.action === 'merge' || (keptBackups !== undefined && !needsConfirmation(planned));
}

/** Returns whether a stream is replaced, merged or restored closed, so that it is no part of a plain upload. */
export function needsOwnOperation({ action, merge, isClosed, keptBackups }: PlannedStream): boolean {
  if (keptBackups !== undefined) return true;
  return (
    action === 'replace' || (action === 'restore' && isClosed === true) || (merge !== undefined && action !== 'refused')
  );
}

/** A source stream with the archive, configuration and state that a restore requires. */
export type ReadableSource = SourceStream & Required<Pick<SourceStream, 'archivePath' | 'config' | 'state'>>;

export interface PlannedUpload {
  source: ReadableSource;
  summary: ArchiveSummary;
  /** Undefined for a temporary archive that this process wrote. */
  sha256: string | undefined;
  identity: FileIdentity;
  config: StreamConfig;
  /** The final configuration, if `config` has a placeholder subject and possibly a single replica. */
  openConfig?: StreamConfig;
  /** Whether a closed upload fails with `changedMeanwhile` if its consumers are disturbed, so that it can be repeated. */
  canRepeat?: boolean;
  /**
   * Set if the archive's push consumers get different deliver subjects during the upload. `summary` already contains
   * the new subjects.
   */
  redirectsConsumers?: true;
  /** Set if the archive's consumers are kept from expiring. `summary` already contains their new thresholds. */
  suspendsExpiry?: true;
  /**
   * Set if a sourcing stream depends on all replicas having the same creation time (2.15). If they are uploaded together, the one that
   * receives the archive gets a time of its own, so the sourcing stream copies everything again after a leader change.
   */
  needsOneIdentity?: true;
  /** Creation time of the replaced stream, which a V1 copy keeps so that its sourcing streams need no start. */
  keptCreated?: string;
  /** The last sequence that each resumed follower has, by the name of its durable consumer. */
  followerPositions?: ReadonlyMap<string, bigint>;
  /** Names of the consumers that the archive lacks and the upload adds. `summary` already contains them. */
  addedConsumers?: string[];
  /** Set if the upload raises the last sequence. `summary` and the state of `source` already contain it. */
  laterEnd?: LaterEnd | undefined;
  /** The local copy of a remote archive. `identity` then describes the copy. */
  download?: Pick<DownloadedArchive, 'path' | 'sha256'>;
  /** The temporary copy that is uploaded instead of the backup's archive. The other fields then describe the copy. */
  rewritten?: RewrittenUpload;
  /** Present if the file is worth converting for its upload. */
  convertible?: VerifyTaskResult['convertible'];
  /** Present if the file is converted during its upload. The other fields then describe the result, except for the file's hash and size. */
  conversion?: { task: Conversion; original: ArchiveSummary };
  /** A V1 copy that was written before the stream was paused. It may end at an earlier sequence. */
  preparedV1?: RewrittenArchive | undefined;
  /** Present if the plan has accepted the stream. `findUploadMethod` derives the method from them. */
  conditions?: UploadConditions;
  /** See `splitIntoSmallBlocks`. */
  usesSmallBlocks?: true;
}

/** The facts about an upload's target. An obstacle is absent until a request has found it. */
export interface UploadConditions extends Pick<JetStreamApi, 'rules' | 'clustered'> {
  /** A `swap` needs a guard for reasons of its own. A `repair` must survive a running application. */
  operation: 'restore' | 'repair' | 'swap';
  /** Whether the account rejects a stream without `max_bytes`. */
  isMaxBytesRequired?: boolean;
  /** Whether the user could not set a temporary retention back. */
  isUpdateDenied?: boolean;
  hasClosingObstacle?: boolean;
  hasFenceObstacle?: boolean;
  hasScaleUpObstacle?: boolean;
  /** Whether the consumer of `holdMessages` cannot be created. */
  hasHoldObstacle?: boolean;
  /** Whether the server is known to have no files of the stream, which a V1 upload would delete. */
  hasNoStoredFiles?: boolean;
}

/** The result of `chooseUploadMethod`. */
export interface UploadMethod {
  /** Whether the upload runs under a `SwapGuard`, which closes the stream if that is possible. */
  isGuarded: boolean;
  isClosed: boolean;
  hasOneReplicaFirst: boolean;
  /** Whether the stream needs `protectScaledStream` before it opens. */
  isDeclaredAgain: boolean;
  temporaryRetention: RelaxedLimit | undefined;
  /** The size limits that a follower lacks during that retention, and until its unneeded copies are removed. */
  liftedLimits: RelaxedLimit[];
  /** The `num_replicas` that the consumers without a durable name have for as long as that retention. Default: their own. */
  ephemeralReplicas: number | undefined;
  /**
   * The new messages that an interest stream can still discard, because they arrive before its consumers. `all` is the risk of
   * a follower that lacks the temporary retention only because of an obstacle to the hold.
   */
  risks: { published: boolean; copied: false | 'first' | 'all' };
}

/** Returns the path of the local file that is uploaded. */
export function archivePathOf({ rewritten, download, source }: PlannedUpload): string {
  return rewritten?.path ?? download?.path ?? source.archivePath;
}

/** Returns the path from which another run can restore an upload. It outlives the temporary copy of a packed backup. */
export function findBackupPath(
  { source, backups }: Pick<RestorePlan, 'source' | 'backups'>,
  upload: PlannedUpload,
): string {
  const { archivePath, folder } = upload.source;
  const packedFile = backups.find((backup) => backup.contains(archivePath))?.packedFile;
  return packedFile ?? (isInsideFolder(source, archivePath) ? source : folder);
}

export interface RewrittenUpload extends RewrittenArchive {
  /** The stream state that the backup recorded. */
  originalState: JsonObject;
}

export interface RestorePlan {
  context: string;
  /** Identity of the server that the plan was created for. See `ConfigurationPlan.server`. */
  server: KnownServer;
  source: string;
  /** The planned streams, with origins before the streams that mirror or source them. */
  streams: PlannedStream[];
  /** See `RestoreResult.gaps`. */
  gaps?: string[];
  /** Set if the plan repairs a loss, so that it runs in the order of `listRepairStages`. */
  isRepair?: true;
  /** Set if the plan is one step of `mergeKeptBackups`, whose caller records the restore. */
  isPart?: true;
  /** Warning for everyone who uses the server, to be shown before the restore starts. */
  caution?: string;
  /** Warning that the context's own backup came from a server or cluster with another name. A repair has it among its cautions too. */
  nameChange?: string | undefined;
  /** Present if the target has a stream of the backup, but is known to be another account, so that it has lost nothing. */
  isOtherAccount?: true;
  /** Configuration plan for the streams whose action is `update`. */
  configuration?: ConfigurationPlan;
  /** The handles of the backups that the plan reads. Running the plan closes them. */
  backups: OpenedBackup[];
  /** The abandoned replaces that the plan repeats. Their records are removed once their streams are restored. */
  repeated?: UnfinishedOperation[];
  /** The request that each stream was planned with, by the name that it is restored under. */
  requests?: ReadonlyMap<string, RestoreRequest>;
}

/**
 * Completes a source stream for a restore. For a standalone archive, the stream's name, configuration and state are
 * taken from the archive.
 *
 * @throws BackupError `notABackup` if neither the archive nor a file next to it contains a configuration.
 */
export function toReadableSource(source: SourceStream, summary: ArchiveSummary): ReadableSource {
  const { archivePath = '' } = source;
  const config = source.config ?? summary.config;
  if (config === undefined) {
    const advice = `Save the configuration next to the archive as stream_${source.name}.json.`;
    const text = `${archivePath} was created by nats-server 2.15 or later and does not contain the stream's configuration. ${advice}`;
    throw new BackupError('notABackup', text);
  }
  return { ...source, name: config.name, archivePath, config, state: source.state ?? buildStateFromSummary(summary) };
}

/** Builds the stream state that a server would have reported for the archive. */
function buildStateFromSummary({
  messages,
  bytes,
  firstSeq,
  lastSeq,
  consumers,
  firstTime,
  lastTime,
}: ArchiveSummary): JsonObject {
  const zeroTime = '0001-01-01T00:00:00Z';
  return {
    messages,
    bytes,
    first_seq: firstSeq,
    first_ts: firstTime ?? zeroTime,
    last_seq: lastSeq,
    last_ts: lastTime ?? zeroTime,
    consumer_count: consumers.length,
  };
}

/**
 * Removes the changed archives of planned streams that will not be restored. Leaves the downloads of `backups` for a later
 * plan. Never throws.
 */
export async function discardRestorePlan({
  streams,
  backups = [],
}: Pick<RestorePlan, 'streams'> & Partial<Pick<RestorePlan, 'backups'>>): Promise<void> {
  for (const file of listTemporaryFiles(streams)) await file.remove();
  for (const backup of backups) backup.release();
}

/** Returns the changed archives of planned streams, and the backups of the mirrors that their merges need. */
export function listTemporaryFiles(streams: readonly PlannedStream[]): TemporaryEntry[] {
  return streams.flatMap(({ name, upload, merge }) =>
    [upload?.rewritten, merge?.options.mirrors?.get(name)?.file].filter((file) => file !== undefined),
  );
}

export function createRejectedStream(name: string, error: BackupError): PlannedStream {
  return {
    name,
    action: 'refused',
    exists: false,
    trimmed: false,
    expected: emptyStatistics,
    warnings: [],
    error: toPlainError(error),
  };
}

/** Returns whether the restore of a stream starts with a safety backup. */
export function isSavedFirst({ action, merge, keptBackups, emptyOriginal, unanswered }: PlannedStream): boolean {
  if (action === 'refused') return false;
  if (keptBackups !== undefined) return true;
  if (action === 'merge') return merge?.entries?.some((entry) => entry.action === 'overwrite') ?? true;
  return action === 'replace' && emptyOriginal === undefined && !unanswered;
}

/** Rejects a planned stream because of an existing stream with the same name. */
export function rejectPlannedStream(planned: PlannedStream, error: BackupError): PlannedStream {
  return { ...planned, exists: true, action: 'refused', error: toPlainError(error) };
}

/** Returns the initial result of a planned stream, before anything is restored. */
export function createNotRestoredResult(planned: PlannedStream): StreamRestoreResult {
  return {
    name: planned.renamedFrom ?? planned.name,
    restoredAs: planned.name,
    outcome: planned.action === 'skip' ? 'skipped' : 'failed',
    expected: planned.expected,
    compared: 'notCompared',
    notComparedBecause: 'Nothing was restored.',
    differences: [],
    explained: [],
    leftBehind: 'nothing',
    ...(planned.shortfall ?? (planned.skipWarning !== undefined && { warnings: [planned.skipWarning] })),
    ...(planned.error === undefined ? {} : { error: planned.error }),
  };
}

/** Returns the result of a planned stream that an error or a cancellation kept from being restored. */
export function createFailedResult(planned: PlannedStream, thrown: unknown): StreamRestoreResult {
  const error = toPlainError(thrown);
  return { ...createNotRestoredResult(planned), outcome: error.code === 'cancelled' ? 'cancelled' : 'failed', error };
}

/** Returns the uploads of the streams that a plan restores, replaces or merges. */
export function uploadsOf(planned: readonly PlannedStream[]): PlannedUpload[] {
  return planned.flatMap(({ action, upload }) =>
    (action === 'restore' || action === 'replace' || action === 'merge') && upload !== undefined ? [upload] : [],
  );
}

export function toSizedStream({ config, summary, source }: PlannedUpload): SizedStream {
  return { config, summary, state: toStreamState(source.state) };
}

export function listDurableConsumers(upload: PlannedUpload): ConsumerSnapshot[] {
  return listConsumers(upload).filter(({ config }) => config.durable_name !== undefined);
}

/** Returns the consumers that a stream needs before it opens. An interest stream discards messages without its ephemeral ones too. */
export function listNeededConsumers(upload: PlannedUpload): ConsumerSnapshot[] {
  return upload.config.retention === 'interest' ? listConsumers(upload) : listDurableConsumers(upload);
}

export function listConsumers({ summary, source }: PlannedUpload): ConsumerSnapshot[] {
  return [...summary.consumers, ...source.missingConsumers];
}
