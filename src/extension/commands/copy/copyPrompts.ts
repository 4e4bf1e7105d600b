import { BackupError, consumeTemporaryBackup, temporaryBackupOptions, type RestoreResult } from '../../../engine';
import type { Services } from '../../createServices';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import type { SelectedContext, Selection } from '../options/selection';
import type { RestorePrompts } from '../restore/restorePrompts';
import type { RestoreSource } from '../restore/restoreSource';

/** Prompts that precede copying streams. The plan, its confirmations and the result are the same as for a restore. */
export class CopyPrompts {
  constructor(
    private readonly services: Pick<Services, 'transfers' | 'undoFolders'>,
    private readonly contexts: ContextPrompts,
    private readonly writes: WritePrompts,
    private readonly restores: RestorePrompts,
  ) {}

  async copy({ contexts }: Selection): Promise<void> {
    const { from: selected, to: target } = splitSourceAndTarget(contexts);
    if (target !== undefined) this.writes.assertWritable(target);
    const from = await this.contexts.chooseContextToConnect(selected?.context, t('Copy streams from which context?'));
    if (from === undefined) return;
    const streams = selected?.streams ?? (await this.contexts.streams(from, t('Copy which streams from {0}?', from)));
    if (streams === undefined) return;
    const suggestedTarget = await this.contexts.findOtherContext(from);
    const to = await this.contexts.chooseContextToConnect(
      target,
      t('Copy {0} from {1}', formatStreamNameOrCount(streams), from),
      t('Into which context?'),
      suggestedTarget,
    );
    if (to === undefined) return;
    this.writes.assertWritable(to);
    await this.withTemporaryBackup(from, streams, (source) => this.restores.restoreInto(to, [source]));
  }

  /**
   * Copies one stream with fixed options, so that the user only has to confirm. See `RestorePrompts.restoreAs`.
   *
   * @returns Whether the stream was copied.
   */
  async copyAs(
    { from, to, stream }: { from: string; to: string; stream: string },
    change: Parameters<RestorePrompts['restoreAs']>[2],
  ): Promise<boolean> {
    const result = await this.withTemporaryBackup(from, [stream], (source) =>
      this.restores.restoreAs(to, source, change),
    );
    return result?.streams.every(({ outcome }) => outcome === 'restored') ?? false;
  }

  private async withTemporaryBackup(
    from: string,
    streams: string[],
    restore: (source: RestoreSource) => Promise<RestoreResult | undefined>,
  ): Promise<RestoreResult | undefined> {
    const { transfers, undoFolders } = this.services;
    const saved = await transfers.backup(
      { context: from, streams, backupFolder: await undoFolders.findSafetyFolder(from), ...temporaryBackupOptions },
      t('Reading {0} from {1}', formatStreamNameOrCount(streams), from),
    );
    return await consumeTemporaryBackup(saved, async () => {
      const { directory, streams: backupResults } = saved;
      const failedStream = backupResults.find(({ outcome, error }) => outcome !== 'backedUp' || error !== undefined);
      if (directory === undefined || failedStream !== undefined) throw createUnreadableError(from, failedStream);
      return await restore({ source: directory, name: t('{0} (current state)', from), streams, passing: true });
    });
  }
}

/**
 * Splits the selection into the source context with its streams and, after a drag and drop, the target context that the
 * streams were dropped on.
 */
function splitSourceAndTarget([from, to, ...others]: readonly SelectedContext[]): {
  from?: SelectedContext;
  to?: string;
} {
  if (others.length > 0 || to?.streams !== undefined) {
    throw new BackupError(
      'invalidOption',
      t('The selection includes streams from several contexts. Select streams from a single context.'),
    );
  }
  return { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to: to.context }) };
}

function createUnreadableError(
  from: string,
  failedStream?: { name: string; error?: { code: BackupError['code']; message: string } },
): Error {
  const { name = t('The stream'), error } = failedStream ?? {};
  const text = error?.message ?? t('{0} cannot be backed up with its messages.', name);
  return new BackupError(error?.code ?? 'notSupported', t('{0} Nothing was copied from {1}.', text, from));
}
