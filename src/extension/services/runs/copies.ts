import type { CancellationToken } from 'vscode';
import {
  removeSet,
  type BackupResult,
  type RestorePlan,
  type RestoreRequest,
  type RestoreResult,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { ContextRequest } from './contextRequest';
import { buildNotCopiedResults } from './notCopiedResults';
import type { Transfers } from './transfers';
import type { BackupDestinations } from './undoFolders';
import { formatStreamNameOrCount } from '../../ui/format';

/** The streams to copy from one context to another, and the options for the copy. */
export interface CopyRequest extends Pick<
  RestoreRequest,
  'overrides' | 'cleanUp' | 'renameTo' | 'assumeLost' | 'inactive'
> {
  from: string;
  streams: string[];
  /** What to do if the target stream exists. `replace` backs it up, deletes it and restores the copy. */
  existing: 'fail' | 'replace';
  /** Inspects the plan and throws to prevent it from being applied. */
  check?: (plan: RestorePlan) => void;
}

/**
 * Copies streams from one context to another through a temporary, verified backup set that is deleted afterward. If the
 * window closes first, the set remains as a regular backup.
 */
export class Copies {
  constructor(
    private readonly transfers: Transfers,
    private readonly undoFolders: BackupDestinations,
  ) {}

  /**
   * Copies streams without prompting. Streams that cannot be backed up appear in the result like streams that fail
   * later.
   */
  async copy(permit: WritePermit, copy: CopyRequest, token?: CancellationToken): Promise<RestoreResult> {
    const { from, check, ...rest } = copy;
    const startTime = performance.now();
    return await this.withTemporaryBackup(
      copy,
      async ({ directory, streams }) => {
        const notCopiedStreams = buildNotCopiedResults(from, { directory, streams });
        const saved = streams
          .map(({ name }) => name)
          .filter((name) => !notCopiedStreams.some((each) => each.name === name));
        if (directory === undefined || saved.length === 0)
          return { streams: notCopiedStreams, seconds: secondsSince(startTime) };
        const request: ContextRequest<RestoreRequest> = {
          ...rest,
          ...{ context: permit.context, source: directory, streams: saved },
        };
        const plan = await this.transfers.planRestore(request, token);
        check?.(plan);
        const result = await this.transfers.restore(permit, request, plan, token);
        return { streams: [...result.streams, ...notCopiedStreams], seconds: secondsSince(startTime) };
      },
      token,
    );
  }

  /**
   * Backs up streams, passes the backup to `use`, and deletes the backup afterward. The backup is kept if it holds a
   * replaced stream or a replacement is unfinished, because the deleted stream may exist nowhere else.
   */
  async withTemporaryBackup<T extends RestoreResult | undefined>(
    { from: context, streams }: Pick<CopyRequest, 'from' | 'streams'>,
    use: (saved: BackupResult) => Promise<T>,
    token?: CancellationToken,
  ): Promise<T> {
    const streamsLabel = formatStreamNameOrCount(streams);
    const saved = await this.transfers.backup(
      {
        ...{ context, streams, backupFolder: this.undoFolders.safetyFolder() },
        ...{ data: true, consumers: true, checkMessages: false, keepPartial: false, safety: 'copy' },
      },
      t('Reading {0} from {1}', streamsLabel, context),
      token,
    );
    const { directory } = saved;
    let result: T | undefined;
    try {
      return (result = await use(saved));
    } finally {
      const isBackupStillNeeded = result?.streams.some(
        ({ replaced }) => replaced?.savedIn === directory || replaced?.unfinished === true,
      );
      // A set that cannot be deleted remains as a regular backup and does not fail the copy.
      if (directory !== undefined && isBackupStillNeeded !== true) await removeSet(directory).catch(() => undefined);
    }
  }
}

function secondsSince(startTime: number): number {
  return (performance.now() - startTime) / 1000;
}
