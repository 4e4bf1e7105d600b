import type { CancellationToken } from 'vscode';
import {
  consumeTemporaryBackup,
  copyStreams,
  temporaryBackupOptions,
  type BackupResult,
  type CopyStreamsRequest,
  type RestoreResult,
} from '../../../engine';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { ResolveSettings, Transfers } from './transfers';
import type { BackupDestinations } from './undoFolders';

/** The streams to copy from one context to another, and the options for the copy. */
export interface CopyRequest extends Pick<
  CopyStreamsRequest,
  | 'streams'
  | 'existing'
  | 'overrides'
  | 'cleanUp'
  | 'renameTo'
  | 'renameBuckets'
  | 'assumeLost'
  | 'acceptDamaged'
  | 'inactive'
> {
  from: string;
}

/** Copies streams from one context to another, and shows progress. */
export class Copies {
  constructor(
    private readonly transfers: Transfers,
    private readonly undoFolders: BackupDestinations,
    private readonly resolve: ResolveSettings,
  ) {}

  /** Copies streams without prompting. */
  async copy(permit: WritePermit, copy: CopyRequest, token?: CancellationToken): Promise<RestoreResult> {
    const from = await this.resolve(copy.from);
    const title = t('Copying {0} from {1} to {2}', formatStreamNameOrCount(copy.streams), copy.from, permit.context);
    return await this.transfers.runRestore(permit, { title, token }, (target, signal) =>
      copyStreams({ ...copy, ...target, from }, signal),
    );
  }

  /** Backs up streams for a copy whose plan the user reviews, passes the backup to `use`, and deletes it afterward. */
  async withTemporaryBackup<T extends RestoreResult | undefined>(
    { from: context, streams }: Pick<CopyRequest, 'from' | 'streams'>,
    use: (saved: BackupResult) => Promise<T>,
  ): Promise<T> {
    const saved = await this.transfers.backup(
      { context, streams, backupFolder: this.undoFolders.safetyFolder(), ...temporaryBackupOptions },
      t('Reading {0} from {1}', formatStreamNameOrCount(streams), context),
    );
    return await consumeTemporaryBackup(saved, () => use(saved));
  }
}
