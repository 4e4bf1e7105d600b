import { basename, dirname, join } from 'node:path';
import type { CancellationToken } from 'vscode';
import {
  findDamage,
  identifySource,
  verifyBackup,
  type VerifiedArchive,
  type VerifyProblem,
  type VerifyResult,
} from '../../../engine';
import { escapeInvisible, traitsOf } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { BackupSets } from './backupSets';
import type { Runner } from '../runs/runner';
import type { Settings } from '../settings';
import { verifiedCondition } from './conditions';
import type { Condition } from './verifications';

/** Verifies backups and updates the Backups view with the results. */
export class BackupVerifier {
  constructor(
    private readonly settings: Settings,
    private readonly runner: Runner,
    private readonly sets: BackupSets,
  ) {}

  /**
   * Verifies a backup.
   *
   * @param source Absolute path of a set, a stream folder, or an account folder written by the NATS CLI.
   * @throws BackupError If there is nothing to verify.
   */
  async verify(source: string, token?: CancellationToken): Promise<VerifyResult> {
    const { verifications } = this.sets.catalog;
    const request = {
      source,
      verifications,
      parallel: this.settings.maxParallelTransfers(),
    };
    const title = t('Verifying backup {0}', basename(source));
    const result = await this.runner.run(title, (ctx) => verifyBackup(request, ctx), token);
    if (traitsOf(source).isOnDisk && (await identifySource(source)).set === undefined) await this.cacheResult(result);
    this.sets.refresh([source]);
    return result;
  }

  private async cacheResult(result: VerifyResult): Promise<void> {
    await Promise.all(result.archives.map((archive) => this.cacheArchiveResult(result.source, archive)));
    await this.cacheOverallResult(result);
  }

  private async cacheArchiveResult(source: string, { path, problems }: VerifiedArchive): Promise<void> {
    const actualProblems = findDamage(problems);
    if (actualProblems.length === 0 && problems.length > 0) return;
    const files = [path, join(dirname(path), 'backup.json'), ...actualProblems.map(({ file }) => join(source, file))];
    await this.sets.verifications.store(path, conditionOf(actualProblems), files);
  }

  private async cacheOverallResult({ source, whole, archives, problems }: VerifyResult): Promise<void> {
    const actualProblems = findDamage([...archives.flatMap((archive) => archive.problems), ...problems]);
    if (actualProblems.length === 0 && !whole) return;
    const files = whole ? archives.map(({ path }) => path) : actualProblems.map(({ file }) => join(source, file));
    const nonStreamProblem = findDamage(problems)[0]?.message;
    const condition = {
      ...conditionOf(actualProblems),
      ...(nonStreamProblem === undefined ? {} : { outside: nonStreamProblem }),
    };
    await this.sets.verifications.store(source, condition, files);
  }
}

function conditionOf(actualProblems: readonly VerifyProblem[]): Condition {
  if (actualProblems.length > 0)
    return { state: 'damaged', reason: actualProblems.map(({ message }) => escapeInvisible(message)).join('\n') };
  return verifiedCondition(Date.now());
}
