import { BackupError, type RestoreResult } from '../../../engine';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import type { SelectedContext, Selection } from '../options/selection';
import type { RestoreOptions, RestorePrompts } from '../restore/restorePrompts';
import type { RestoreSource } from '../restore/restoreSource';
import { CopySnapshots, type SnapshotServices } from './copySnapshots';

/** Prompts that precede copying streams. The plan, its confirmations and the result are the same as for a restore. */
export class CopyPrompts {
  constructor(
    private readonly services: SnapshotServices,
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
    await this.withSnapshots(from, streams, (source, options) => this.restores.restoreInto(to, [source], options));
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
    const result = await this.withSnapshots(from, [stream], (source, options) =>
      this.restores.restoreAs(to, source, change, options),
    );
    return result?.streams.every(({ outcome }) => outcome === 'restored') ?? false;
  }

  private async withSnapshots(
    from: string,
    streams: string[],
    restore: (source: RestoreSource, options: RestoreOptions) => Promise<RestoreResult | undefined>,
  ): Promise<RestoreResult | undefined> {
    const snapshots = new CopySnapshots(this.services, from, streams);
    let result: RestoreResult | undefined;
    try {
      const options = {
        renewSource: () => snapshots.renew(),
        findRemainder: (each: RestoreResult) => snapshots.findLaterMessages(each),
      };
      return (result = await restore(await snapshots.take(), options));
    } finally {
      await snapshots.remove(result);
    }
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
