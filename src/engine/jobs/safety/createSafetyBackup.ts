import { isPartial } from '../../backupSet/manifest/manifest';
import { removeSet } from '../../backupSet/write/removeSet';
import type { StreamFinding, StreamObservation } from '../../catalog/judgement/records';
import { recordObservations } from '../../catalog/recordObservations';
import { BackupError, fromPlainError, isDamageCode } from '../../errors';
import { isSnapshotInProgress } from '../../nats/api/serverTexts';
import type { SafetyReason } from '../../results/recoveryResults';
import { throwIfAborted } from '../../util/async/abort';
import { backup } from '../backup/backup';
import type { BackupRequest } from '../backup/backupRequest';
import { isRetryableSnapshotError } from '../backup/snapshot/snapshotErrors';
import type { OperationRecord } from '../journal/operationRecord';
import type { RecordedRun } from '../journal/recordedRun';
import type { OperationContext } from '../run/operationContext';
import { deploymentOf, type KnownServer } from '../server/knownServer';
import type { ServerTarget } from '../server/withApi';
import { openBackup, type OpenedBackup } from '../source/openBackup';
import { assertKeyAvailable } from './assertKeyAvailable';
import {
  DamagedStreamError,
  IncompleteBackupError,
  MustNotWaitError,
  unusableSafetyBackupError,
} from './deletionErrors';

/** Options for the safety backup that precedes a deletion. */
export interface SafetyBackupRequest
  extends
    ServerTarget,
    Pick<BackupRequest, 'parallel' | 'configBeforePause' | 'repairStarted' | 'isForRollback'>,
    Pick<OperationRecord, 'resolves'> {
  /** Absolute path of the folder that receives the safety backup. */
  safetyFolder: string;
  /**
   * Absolute paths of other backup locations in which the change is recorded, so that it is not reported as a reset.
   */
  otherLocations?: readonly string[];
  /** Collects the records of changed streams, even if no location can store them. */
  recordedChanges?: StreamObservation[];
  /** Other streams that the caller replaces after the plan, so that their creation times do not identify the server. */
  changingStreams?: readonly string[];
  /** The file of the run, if it has several streams. */
  run?: RecordedRun | undefined;
  toolVersion: string;
}

/**
 * Records the new state of changed streams in the catalog of every known backup location, so that the change is not
 * reported as a reset. The catalog ignores it unless `server` is the deployment that is backed up there. Never throws.
 */
export async function recordStreamChanges(
  request: Omit<SafetyBackupRequest, 'server'>,
  { server, source, backups = [] }: { server: KnownServer; source?: string; backups?: readonly OpenedBackup[] },
  observations: StreamObservation[],
  findings: StreamFinding[] = [],
): Promise<void> {
  const { safetyFolder, otherLocations = [], settings } = request;
  if (observations.length + findings.length === 0) return;
  const target = deploymentOf(server);
  const targeted = observations.map((observation) => ({ ...observation, target }));
  for (const observation of targeted) request.recordedChanges?.push(observation);
  // The user may restore through another context than the one that takes the backups.
  const opened = source === undefined ? undefined : openBackup(backups.find(({ path }) => path === source) ?? source);
  const sourceContext = await opened?.findBackedUpContext().catch(() => undefined);
  for (const context of new Set([settings.context, sourceContext ?? settings.context]))
    await recordObservations([safetyFolder, ...otherLocations], context, targeted, findings);
}

/**
 * Creates and verifies a safety backup of a stream, and returns its folder.
 *
 * @throws BackupError if the backup is incomplete or its completeness cannot be confirmed; `keyRequired` if the user
 * could not decrypt it; `shortLeader` if another replica seems to have more messages; {@link DamagedStreamError}.
 */
export async function createSafetyBackup(
  request: SafetyBackupRequest,
  stream: string,
  safety: SafetyReason,
  ctx: OperationContext,
): Promise<string> {
  const { settings, safetyFolder: backupFolder, parallel, toolVersion, configBeforePause } = request;
  // A temporary backup needs no private key, because this process can decrypt it.
  if (safety !== 'copy') await assertKeyAvailable(stream, ctx);
  const fullBackupOptions = { data: true, consumers: true, checkMessages: false, keepPartial: false };
  const backupRequest = {
    settings,
    streams: [stream],
    backupFolder,
    parallel,
    toolVersion,
    safety,
    repairStarted: request.repairStarted,
    isForRollback: request.isForRollback,
    isInTemporaryFolder: safety === 'copy',
    configBeforePause,
    ...fullBackupOptions,
  };
  // The result names the safety backups, so a short log needs no line for each.
  const emit: OperationContext['emit'] = (event) =>
    ctx.emit(event.kind === 'message' && event.level === 'info' && event.brief ? { ...event, brief: '' } : event);
  const { directory, streams } = await backup(backupRequest, { ...ctx, emit });
  const [saved] = streams;
  if (saved?.error !== undefined) {
    const { code, message } = saved.error;
    if (configBeforePause !== undefined && isSnapshotInProgress(fromPlainError(saved.error)))
      throw new MustNotWaitError(stream, 'another client is taking a snapshot of it');
    const isIncomplete = directory !== undefined && isPartial(saved);
    if (isIncomplete) await removeSet(directory).catch(() => undefined);
    // The code of a damaged archive would blame the backup that the user wants to restore.
    if (
      isIncomplete
        ? isDamageCode(code) || code === 'serverError'
        : isRetryableSnapshotError(fromPlainError(saved.error))
    )
      throw new DamagedStreamError(stream, saved.error);
    if (code === 'cancelled' || code === 'shortLeader' || (code === 'notSupported' && !isIncomplete))
      throw fromPlainError(saved.error);
    const text = `The safety backup of stream ${stream} ${isIncomplete ? 'is incomplete' : 'failed'}. ${message}`;
    // A timeout means that consumers did not respond, which has nothing to do with the messages.
    const lacksMessages = code === 'changedMeanwhile' || (isIncomplete && code !== 'timeout');
    throw new (lacksMessages ? IncompleteBackupError : BackupError)(code, text, saved.error);
  }
  if (saved?.compared === 'notCompared')
    throw unusableSafetyBackupError(stream, 'was not compared with the server', saved.notComparedBecause);
  if (directory !== undefined && saved?.outcome === 'backedUp' && saved.verified) return directory;
  // A cancellation after the snapshot leaves no set, and no error of the stream.
  throwIfAborted(ctx.signal, `The safety backup of stream ${stream}`);
  throw new BackupError('notSupported', `The messages of stream ${stream} cannot be backed up.`);
}
