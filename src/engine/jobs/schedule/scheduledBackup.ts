import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { changesOfSet, type SetChanges } from '../../backupSet/manifest/changesOfSet';
import type { ManifestStream } from '../../backupSet/manifest/manifest';
import { readManifest } from '../../backupSet/manifest/manifestFile';
import { setsOfContext } from '../../backupSet/read/setsOfContext';
import { readJsonObject } from '../../disk/readJson';
import { replaceFile } from '../../disk/replaceFile';
import { takeTurn } from '../../disk/turn';
import { redact } from '../../redact';
import type { BackupResult } from '../../results';
import { throwIfAborted } from '../../util/abort';
import { reportError, type RunReport } from '../report/report';
import { reportBackup } from '../report/reportBackup';
import { nextBackup, type Attempt, type BackupSchedule, type NextBackup } from './nextBackup';

const mostAttemptBytes = 64 * 1024;

/** One schedule as the disk knows it, so that all windows agree on it, also after a restart. It has no timer. */
export class ScheduledBackup {
  private readonly turn: string;
  private readonly attemptFile: string;
  /** The sets that were read, each with the time that it was finished if its manifest lets it count. */
  private readonly sets = new Map<string, number | undefined>();
  /** How their files were at the last look. */
  private readonly changes = new Map<string, SetChanges>();

  /** @param stateFolder absolute; the same for all who must not make a backup twice */
  constructor(
    readonly schedule: BackupSchedule,
    stateFolder: string,
  ) {
    const key = createHash('sha256').update(`${schedule.context}\n${schedule.directory}`).digest('hex').slice(0, 16);
    this.turn = join(stateFolder, key);
    this.attemptFile = `${this.turn}.json`;
  }

  /** Never throws: what cannot be read is no backup. */
  async next(): Promise<NextBackup> {
    return nextBackup(this.schedule.hours, await this.lastSet(), await this.lastAttempt(), Date.now());
  }

  /**
   * Waits until nobody else carries this schedule out, and backs up if that is still due.
   *
   * @returns undefined where it was not
   * @throws BackupError `cancelled` while it waits; `fileAccess`, `diskFull` of the state folder
   */
  async runIfDue(backUp: () => Promise<BackupResult>, signal: AbortSignal): Promise<RunReport | undefined> {
    const giveBack = await takeTurn(this.turn, signal, () => undefined);
    try {
      const { due, attempt } = await this.next();
      if (due > Date.now()) return undefined;
      throwIfAborted(signal, 'The scheduled backup');
      // Should this process die of it, the next one does not begin again at once.
      await this.record({ ended: Date.now(), failures: (attempt?.failures ?? 0) + 1 });
      const report = await backUp().then(reportBackup, reportError);
      await this.record(attemptOf(report, attempt));
      return report;
    } finally {
      await giveBack();
    }
  }

  private async record(attempt: Attempt): Promise<void> {
    await replaceFile(this.attemptFile, JSON.stringify(attempt));
  }

  private async lastSet(): Promise<number | undefined> {
    for (const set of await setsOfContext(this.schedule.directory, this.schedule.context).catch(() => [])) {
      const finished = await this.finishedIfItCounts(set).catch(() => undefined);
      if (finished !== undefined && finished <= Date.now()) return finished;
    }
    return undefined;
  }

  /** A set counts if it has all that a scheduled one would have. One that came by git has its manifest, and no archives. */
  private async finishedIfItCounts(set: string): Promise<number | undefined> {
    if (!this.sets.has(set)) this.sets.set(set, await this.finishedByManifest(set));
    if (this.sets.get(set) === undefined) return undefined;
    const changes = await changesOfSet(set, this.changes.get(set));
    this.changes.set(set, changes);
    return changes.byStream.size === 0 ? this.sets.get(set) : undefined;
  }

  private async finishedByManifest(set: string): Promise<number | undefined> {
    const { context, options, streams, mayLackStreams, finished } = await readManifest(set);
    const counts =
      context === this.schedule.context &&
      options['streams'] === undefined &&
      options['consumers'] !== false &&
      (options['data'] === true || !this.schedule.data) &&
      streams.every(isAsCompleteAsPossible) &&
      mayLackStreams === undefined;
    return counts ? Date.parse(finished) : undefined;
  }

  private async lastAttempt(): Promise<Attempt | undefined> {
    const kept = await readJsonObject(this.attemptFile, mostAttemptBytes).catch(() => undefined);
    const { ended, failures, incomplete, problem } = kept ?? {};
    if (typeof ended !== 'number' || typeof failures !== 'number') return undefined;
    return {
      ended,
      failures,
      ...(typeof incomplete === 'number' ? { incomplete } : {}),
      ...(typeof problem === 'string' ? { problem } : {}),
    };
  }
}

/** Another attempt would not help if the server or the connection does not support a complete backup of the stream. */
function isAsCompleteAsPossible({ outcome, error }: ManifestStream): boolean {
  return outcome !== 'failed' && outcome !== 'cancelled' && (error === undefined || error.code === 'notSupported');
}

function attemptOf({ status, summary }: RunReport, before: Attempt | undefined): Attempt {
  if (status === 'ok') return { ended: Date.now(), failures: 0 };
  const attempt = { ended: Date.now(), problem: redact(summary).slice(0, 2000) };
  if (status === 'incomplete') return { ...attempt, failures: 0, incomplete: (before?.incomplete ?? 0) + 1 };
  return { ...attempt, failures: (before?.failures ?? 0) + 1 };
}
