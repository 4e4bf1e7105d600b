import {
  BackupError,
  consumeTemporaryBackup,
  findUnchangedStreams,
  messageOf,
  openBackup,
  temporaryBackupOptions,
  type BackupResult,
  type RestoreResult,
} from '../../../engine';
import type { Services } from '../../createServices';
import { countOf, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Remainder } from '../restore/restorePrompts';
import type { RestoreSource } from '../restore/restoreSource';

export type SnapshotServices = Pick<Services, 'transfers' | 'undoFolders' | 'access' | 'backupSets'>;

/** The temporary backups from which one copy is reviewed and run. */
export class CopySnapshots {
  private readonly taken: BackupResult[] = [];
  private latest = '';

  constructor(
    private readonly services: SnapshotServices,
    private readonly from: string,
    private readonly streams: string[],
  ) {}

  /** @throws BackupError if a stream cannot be backed up with its messages. */
  async take(): Promise<RestoreSource> {
    const { from, streams } = this;
    const { transfers, undoFolders, backupSets } = this.services;
    const saved = await transfers.backup(
      { context: from, streams, backupFolder: await undoFolders.findSafetyFolder(from), ...temporaryBackupOptions },
      t('Reading {0} from {1}', formatStreamNameOrCount(streams), from),
    );
    this.taken.push(saved);
    const failedStream = saved.streams.find(({ outcome, error }) => outcome !== 'backedUp' || error !== undefined);
    if (saved.directory === undefined || failedStream !== undefined) throw createUnreadableError(from, failedStream);
    this.latest = saved.directory;
    backupSets.setHidden(this.latest, true);
    return { source: this.latest, name: t('{0} (current state)', from), streams, passing: true };
  }

  /** Takes another snapshot, unless the streams and their consumers provably equal the latest one. */
  async renew(): Promise<RestoreSource | undefined> {
    const { from, streams } = this;
    const backup = openBackup(this.latest);
    const unchanged = await this.services.transfers
      .run(from, { title: t('Checking {0} for changes', from) }, ({ settings }, ctx) =>
        findUnchangedStreams({ settings, sources: [{ backup, streams }] }, ctx),
      )
      .finally(() => backup.close());
    return unchanged.length === streams.length ? undefined : await this.take();
  }

  /** Counts the messages that the copied streams have received since the latest snapshot. Never throws. */
  async findLaterMessages({ streams }: RestoreResult): Promise<Remainder> {
    const { from } = this;
    const copied = new Set(streams.flatMap(({ name, outcome }) => (outcome === 'restored' ? name : [])));
    const describe = async () => {
      const saved = (await openBackup(this.latest).inspect()).manifest?.streams.filter(({ name }) => copied.has(name));
      const ends = new Map(saved?.map(({ name, lastSeq = '0' }) => [name, BigInt(lastSeq)]));
      const later = (await this.services.access.listStreams(from))
        .map(({ config: { name }, state: { lastSeq } }) => ({
          name,
          count: Number(lastSeq - (ends.get(name) ?? lastSeq)),
        }))
        .filter(({ count }) => count > 0);
      if (later.length === 0) return [];
      const total = countOf(
        later.reduce((sum, { count }) => sum + count, 0),
        'message',
      );
      const names = formatStreamNameOrCount(later.map(({ name }) => name));
      return [t('The copy lacks {0} that {1} received in {2} after the snapshot.', total, names, from)];
    };
    const texts = await describe().catch((error: unknown) => [
      t('Could not check {0} for later messages. {1}', from, messageOf(error)),
    ]);
    return { findings: texts.map((text) => ({ severity: 'warning', text })), steps: [] };
  }

  /** Deletes the snapshots that the result does not need. Never throws. */
  async remove(result: RestoreResult | undefined): Promise<void> {
    for (const saved of this.taken) {
      await consumeTemporaryBackup(saved, () => Promise.resolve(result));
      this.services.backupSets.setHidden(saved.directory ?? '', false);
    }
  }
}

function createUnreadableError(
  from: string,
  failedStream?: { name: string; error?: { code: BackupError['code']; message: string } },
): Error {
  const { name = t('The stream'), error } = failedStream ?? {};
  const text = error?.message ?? t('{0} cannot be backed up with its messages.', name);
  return new BackupError(error?.code ?? 'notSupported', t('{0} Nothing was copied from {1}.', text, from));
}
