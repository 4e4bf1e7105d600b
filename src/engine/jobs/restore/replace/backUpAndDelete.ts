import { mergeRefusedError } from '../../../archive/merge/mergeInput';
import { removeSet } from '../../../backupSet/write/removeSet';
import { createPlaceholderSubjectError, hasPlaceholderSubject } from '../../../config/names/pausedSubject';
import { BackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { neverAborted, throwIfAborted } from '../../../util/async/abort';
import { optionName } from '../../../util/userTerms';
import type { Replacement } from '../../journal/operationRecord';
import { createSafetyBackup } from '../../safety/createSafetyBackup';
import { withDeleteLock } from '../../safety/deleteStreamIfUnchanged';
import { DamagedStreamError, IncompleteBackupError, MustNotWaitError } from '../../safety/deletionErrors';
import { IntakePause } from '../../safety/intakePause';
import { buildCopiedMessageWarnings, canBlockPublishers } from '../../safety/intakeWarnings';
import { hasOnlyOwnAdvisories, storesAdvisories, storesApiTraffic } from '../../safety/ownAdvisories';
import type { SafeDeletion } from '../../safety/safeDeletion';
import { removeUnverifiedCopy, saveUnverifiedCopy } from '../../safety/saveUnverifiedCopy';
import { isSameStream, readFingerprint, type StreamFingerprint } from '../../safety/streamFingerprint';
import { watchForCreators } from '../../safety/watchForCreators';
import { stopCreatorAdvice } from '../../server/emptyStreams';
import { assertSameStream } from '../../server/knownServer';
import { withApi } from '../../server/withApi';
import type { PlannedStream } from '../plan/restorePlan';
import { assertRollbackPossible } from './rollback';

/** Maximum number of safety backups during which a stream may change, and of pauses that end for a wait. */
const maxAttempts = 3;

/** A stream that is saved and about to be deleted. */
export interface SavedOriginal {
  /** Absolute path of the safety backup or the unverified copy. */
  folder: string;
  lastSeq: bigint;
  /** The planned restore of the safety backup. Undefined for an unverified copy. */
  rollback: PlannedStream | undefined;
  /** Whether publishers are already being rejected. A step that would wait must then throw {@link MustNotWaitError}. */
  isPaused: boolean;
  /** Whether the stream has changed since, so that another safety backup follows. */
  isOutdated: boolean;
}

interface DeletionHooks {
  /** The backup that is restored afterward, if it is known before the safety backup. */
  replacement?: Replacement | undefined;
  /** Returns the backup that is restored afterward. Runs after each safety backup, and throws to prevent the deletion. */
  planReplacement?: (saved: SavedOriginal) => Promise<Replacement>;
  /** If present, a damaged stream is saved as an unverified copy, and deleted if this returns true for the copy's folder. */
  acceptDamage?: ((copy: string) => Promise<boolean>) | undefined;
}

/**
 * Deletes a stream after a safety backup that has all its messages.
 *
 * The first backup runs while the stream accepts messages, so a quiet stream is paused only for the deletion. If the
 * stream is in use, that backup has tested the keys, the disk space and the rollback at no cost to its publishers. The
 * next attempt then pauses the stream first.
 */
export async function backUpAndDelete(deletion: SafeDeletion, hooks: DeletionHooks = {}): Promise<void> {
  const attempts = new DeletionAttempts(deletion, hooks);
  try {
    await repeatUntilDeleted(deletion, attempts);
  } catch (error) {
    await attempts.reportOutdatedBackup();
    throw error;
  }
}

async function repeatUntilDeleted(deletion: SafeDeletion, attempts: DeletionAttempts): Promise<void> {
  const { request, stream, ctx } = deletion;
  const log = (text: string) => ctx.emit({ kind: 'message', level: 'info', text, brief: '' });
  let shouldPauseFirst = false;
  let waitCount = 0;
  for (let changeCount = 0; ;) {
    const before = await readStreamToDelete(deletion);
    const { config } = before.info;
    try {
      if (await (shouldPauseFirst ? attempts.pauseFirst(before.info) : attempts.backUpFirst(before))) return;
    } catch (thrown) {
      if (!(thrown instanceof MustNotWaitError) || deletion.report.unfinished) throw thrown;
      await attempts.discardBackup();
      if (++waitCount === maxAttempts) throw new BackupError(thrown.code, `${thrown.message} Try again later.`);
      shouldPauseFirst = false;
      log(`${thrown.message} It accepts messages again until the next attempt.`);
      continue;
    }
    await attempts.discardBackup();
    // The attempt after a wait runs without a pause, so it is expected to see a change.
    if (++changeCount === maxAttempts + waitCount) throw keepsChangingError(config, shouldPauseFirst);
    shouldPauseFirst = await withApi(request, ctx.signal, (api) => canBlockPublishers(api, config));
    const nextStep = shouldPauseFirst ? 'Pausing its intake and backing it up again.' : 'Retrying.';
    log(`Stream ${stream} changed during its safety backup. ${nextStep}`);
  }
}

/** Removes the safety backup or the copy of a stream that was not deleted, so that attempts do not fill the disk. */
export async function discardSafetyBackup({ report }: SafeDeletion): Promise<void> {
  if (report.savedIn !== undefined) await removeSet(report.savedIn).catch(() => undefined);
  if (report.unverifiedCopy !== undefined) await removeUnverifiedCopy(report.unverifiedCopy);
  delete report.savedIn;
  delete report.unverifiedCopy;
}

async function readStreamToDelete({ request, stream, ctx }: SafeDeletion): Promise<StreamFingerprint> {
  throwIfAborted(ctx.signal, `Deleting stream ${stream}`);
  const found = await withApi(request, ctx.signal, (api) => readFingerprint(api, stream));
  // Check only unreplicated streams. The replicas of a restored stream report different creation times (2.15.2),
  // and the safety backup protects against deleting the wrong stream.
  if ((found.info.config.num_replicas ?? 1) === 1) assertSameStream(request.server, found.info);
  if (hasPlaceholderSubject(found.info.config)) throw createPlaceholderSubjectError(stream);
  return found;
}

/** The two orders in which a stream can be saved and deleted. Each returns false if the stream has changed. */
class DeletionAttempts {
  /** `confirmed` if a safety backup has failed even without publishers, and `accepted` once the user has agreed. */
  private damage: 'unknown' | 'confirmed' | 'accepted' = 'unknown';
  /** The previous safety backup of a lossless operation. Some applications delete a stream that they cannot update. */
  private outdated: string | undefined;
  /** The stream as it was saved last. */
  private saved: StreamInfo | undefined;

  constructor(
    private readonly deletion: SafeDeletion,
    private readonly hooks: DeletionHooks,
  ) {}

  async backUpFirst(before: StreamFingerprint): Promise<boolean> {
    const { deletion } = this;
    const saved = await deletion.step('backUp', () => this.save(before.info, false));
    if (saved === undefined) return false;
    const pause = this.createPause(before.info, false);
    return await deletion.step('delete', () =>
      deletion.runRecorded(before.info, pause, saved.replacement, () => deletion.deleteIfUnchanged(before, pause)),
    );
  }

  async pauseFirst(info: StreamInfo): Promise<boolean> {
    const { deletion } = this;
    const pause = this.createPause(info, true);
    const { request, stream, kind, ctx } = deletion;
    const save = () => this.pauseAndSave(info, pause);
    const saveAndWatch = () => withApi(request, ctx.signal, (api) => watchForCreators(api, stream, save));
    return await deletion.runRecorded(info, pause, this.hooks.replacement, async () => {
      if (this.outdated !== undefined) await deletion.guard.recordBackups(this.outdated, undefined);
      const paused = await deletion.step('backUp', kind === 'delete' || deletion.guard.fence ? save : saveAndWatch);
      return paused !== undefined && (await deletion.step('delete', () => deletion.deleteIfUnchanged(paused, pause)));
    });
  }

  /** Discards the safety backup of a failed attempt. A lossless operation keeps it until it has a newer one. */
  async discardBackup(): Promise<void> {
    const { losslessOperation, report } = this.deletion;
    if (losslessOperation && report.savedIn !== undefined) {
      await this.removeOutdatedBackup();
      this.outdated = report.savedIn;
      delete report.savedIn;
    }
    await discardSafetyBackup(this.deletion);
  }

  /**
   * Ends a failed operation that has only an outdated backup. Removes that backup if its stream still exists.
   *
   * @throws BackupError `streamNotFound` if another client has deleted the stream.
   */
  async reportOutdatedBackup(): Promise<void> {
    const { guard, stream, report, losslessOperation } = this.deletion;
    if (this.outdated === undefined) return;
    // The record of an unfinished operation refers to the outdated backup.
    if (report.unfinished) return void (report.savedIn ??= this.outdated);
    if (report.savedIn !== undefined) return await this.removeOutdatedBackup();
    const live = await withApi(guard.target, neverAborted, (api) => api.findStream(stream)).catch(
      () => 'unknown' as const,
    );
    if (live !== 'unknown' && live !== undefined && !this.hasNewCreationTime(live))
      return await this.removeOutdatedBackup();
    report.savedIn = this.outdated;
    if (live === 'unknown') return;
    const text = `Another client deleted stream ${stream} during the ${losslessOperation}, so the messages that arrived after its safety backup are lost.`;
    throw new BackupError('streamNotFound', `${text} ${stopCreatorAdvice}`);
  }

  /** The replicas of a restored stream report different creation times (2.15.2), so another time alone proves nothing. */
  private hasNewCreationTime({ created }: StreamInfo): boolean {
    const { saved } = this;
    if (saved === undefined || created === saved.created) return false;
    return Date.parse(created) >= Math.max(Date.parse(saved.created), Date.parse(saved.state.lastTime));
  }

  private async removeOutdatedBackup(): Promise<void> {
    if (this.outdated !== undefined) await removeSet(this.outdated).catch(() => undefined);
    this.outdated = undefined;
  }

  private createPause({ config }: StreamInfo, coversBackup: boolean): IntakePause {
    const { losslessOperation } = this.deletion;
    const refuse = (risks: string) =>
      losslessOperation === 'merge'
        ? mergeRefusedError(config.name, 'it cannot be paused', `${risks} Restore the backup under a new name.`)
        : new BackupError(
            'notSupported',
            `Stream ${config.name} cannot be recreated, because it cannot be paused. ${risks}`,
          );
    return new IntakePause(config, { coversBackup, ...(losslessOperation && { refuse }) });
  }

  /** Returns the state that the safety backup has, or undefined if the stream has changed. */
  private async pauseAndSave(info: StreamInfo, pause: IntakePause): Promise<StreamFingerprint | undefined> {
    const { request, stream, ctx } = this.deletion;
    // Acquiring the lock waits for another restore on this machine while the stream still accepts messages.
    const paused = await withDeleteLock(request, stream, ctx, async (api) => {
      // The pause sends the entire configuration, which would undo any change since it was recorded.
      if (!isSameStream(info, await api.streamInfo(stream), info.config)) return undefined;
      await pause.start(api);
      return await readFingerprint(api, stream);
    });
    const saved = paused && (await this.save({ ...paused.info, config: info.config }, pause.state === 'paused'));
    if (saved === undefined) return undefined;
    await this.deletion.recordSafetyBackup(saved.replacement);
    await this.removeOutdatedBackup();
    return paused;
  }

  /** Saves the stream and plans its replacement. Returns undefined if publishers have outdated the backup, or may have made it fail. */
  private async save(
    info: StreamInfo,
    isPaused: boolean,
  ): Promise<{ replacement: Replacement | undefined } | undefined> {
    const { request, stream, kind, report, ctx } = this.deletion;
    if (this.outdated !== undefined && this.hasNewCreationTime(info))
      throw new BackupError('changedMeanwhile', `Stream ${stream} was recreated after its safety backup.`);
    const configBeforePause = isPaused ? info.config : undefined;
    const reason = kind === 'delete' ? kind : 'replace';
    let folder: string;
    let rollback: PlannedStream | undefined;
    try {
      folder = report.savedIn = await createSafetyBackup({ ...request, configBeforePause }, stream, reason, ctx);
      if (!isPaused) await this.removeOutdatedBackup();
      this.saved = info;
      rollback = await assertRollbackPossible(request, folder, stream, ctx);
    } catch (thrown) {
      if (thrown instanceof IncompleteBackupError && !isPaused && (await this.mayPauseHelp(info))) return undefined;
      if (!(thrown instanceof DamagedStreamError)) throw thrown;
      folder = await this.saveDamagedStream(thrown, configBeforePause);
    }
    const { planReplacement } = this.hooks;
    const isOutdated = planReplacement !== undefined && !isPaused && (await this.hasNewMessages(info));
    const replacement = await planReplacement?.({
      folder,
      lastSeq: info.state.lastSeq,
      rollback,
      isPaused,
      isOutdated,
    });
    return isOutdated ? undefined : { replacement };
  }

  /** Returns false if that is unknown, because the deletion checks again and handles the errors. */
  private async hasNewMessages(before: StreamInfo): Promise<boolean> {
    const { request, stream, ctx } = this.deletion;
    return await withApi(request, ctx.signal, async (api) => {
      const { lastSeq } = (await api.streamInfo(stream)).state;
      return lastSeq > before.state.lastSeq && !(await hasOnlyOwnAdvisories(api, before, lastSeq));
    }).catch(() => false);
  }

  /** Returns whether the stream has received messages since `before`, and can be paused. */
  private async mayPauseHelp(before: StreamInfo): Promise<boolean> {
    const { request, stream, ctx } = this.deletion;
    if (this.damage !== 'unknown') return false;
    return await withApi(request, ctx.signal, async (api) => {
      const { state, config } = await api.streamInfo(stream);
      return state.lastSeq > before.state.lastSeq && (await canBlockPublishers(api, config));
    });
  }

  /** Returns the folder of an unverified copy that the user has accepted. */
  private async saveDamagedStream(
    error: DamagedStreamError,
    configBeforePause: StreamConfig | undefined,
  ): Promise<string> {
    const { request, stream, report, ctx } = this.deletion;
    const { acceptDamage } = this.hooks;
    if (acceptDamage === undefined) throw error;
    if (configBeforePause !== undefined && this.damage !== 'accepted') {
      this.damage = 'confirmed';
      throw new MustNotWaitError(stream, 'it may be damaged');
    }
    const copy = await saveUnverifiedCopy({ ...request, configBeforePause }, stream, ctx);
    report.unverifiedCopy = copy;
    if (this.damage !== 'accepted' && !(await acceptDamage(copy))) throw damageNotAcceptedError(error);
    this.damage = 'accepted';
    const text = `Stream ${stream} has no safety backup, so its replacement cannot be rolled back. Its unverified copy is ${copy}`;
    ctx.emit({ kind: 'message', level: 'warning', text });
    return copy;
  }
}

function damageNotAcceptedError({ message }: DamagedStreamError): BackupError {
  const text =
    `${message} The backup that you are restoring is intact. A replace would keep only an unverified copy of the ` +
    `stream, which may not be restorable. To accept that, specify the stream in the option ${optionName('acceptDamaged')}.`;
  return new BackupError('confirmationRequired', text, { option: 'acceptDamaged' });
}

function keepsChangingError(config: StreamConfig, wasPaused: boolean): BackupError {
  const text =
    `The messages, configuration or consumers of stream ${config.name} changed during each of ${maxAttempts} safety backups. ` +
    `${adviseStoppingChanges(config, wasPaused)}, then try again.`;
  return new BackupError('changedMeanwhile', text);
}

function adviseStoppingChanges(config: StreamConfig, wasPaused: boolean): string {
  if (buildCopiedMessageWarnings(config).length > 0)
    return 'Stop the clients that change it or publish to the streams that it copies from';
  if (wasPaused)
    return 'Stop the clients that set its subjects back or change its durable consumers, and any message schedules';
  return storesAdvisories(config) || storesApiTraffic(config)
    ? 'The stream stores JetStream API traffic or advisories, which a backup also causes. Change its subjects to an unused one'
    : 'Stop the clients that publish to it or change it';
}
