import {
  listRepairOffers,
  openBackup,
  type Catalog,
  type OpenedBackup,
  type SetEncryption,
  type StreamRepair,
  type VerifiedBackup,
} from '../../../../engine';
import type { BackupSets } from '../../../services/backups/backupSets';
import { describeTimestamp } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import type { ReviewSource, RowBackup } from './reviewRow';

interface ReadBackup {
  encryption: SetEncryption | undefined;
  /** Returns the parts of a stream's row that depend on this backup. */
  describe: (stream: string, repair: StreamRepair | undefined) => RowBackup;
}

/** The backups that a review reads. Each is opened once, and stays open until the review ends. */
export class ReviewBackups {
  private readonly handles = new Map<string, OpenedBackup>();
  private readonly catalogs = new Map<string, Catalog | undefined>();

  /** @param known A catalog that need not be read again. */
  constructor(
    private readonly sets: Pick<BackupSets, 'readCatalog'>,
    known: Catalog | undefined,
    private readonly isDisposable: (context: string) => boolean,
  ) {
    if (known !== undefined) this.catalogs.set(known.input.context, known);
  }

  open({ source, backup }: Pick<ReviewSource, 'source' | 'backup'>): OpenedBackup {
    const handle = this.handles.get(source) ?? openBackup(backup ?? source);
    this.handles.set(source, handle);
    return handle;
  }

  /** @throws BackupError if the backup cannot be read. */
  async read(from: ReviewSource): Promise<ReadBackup> {
    const { streams, manifest } = await this.open(from).inspect();
    const contents = new Map(streams.map((each) => [each.name, each]));
    const backupStreams = new Set(contents.keys());
    const catalog = manifest && (await this.readCatalog(manifest.context));
    // The user wipes a disposable context on purpose.
    const offersOtherLosses = manifest === undefined || !this.isDisposable(manifest.context);
    return {
      encryption: manifest?.encryption,
      describe: (stream, repair) => ({
        from,
        backedUp: contents.get(stream),
        manifest,
        backupStreams,
        offers:
          repair?.backup?.directory === from.source
            ? repair.offers
            : catalog &&
              listRepairOffers(catalog, stream, from.source).filter(
                ({ kind }) => offersOtherLosses || kind !== 'otherLoss',
              ),
      }),
    };
  }

  reload(): void {
    for (const handle of this.handles.values()) handle.reload();
  }

  release(): void {
    for (const handle of this.handles.values()) handle.release();
  }

  /** Returns undefined if the catalog cannot be read. It only adds offers, and must not prevent a restore. */
  private async readCatalog(context: string): Promise<Catalog | undefined> {
    if (!this.catalogs.has(context))
      this.catalogs.set(context, (await this.sets.readCatalog(context).catch(() => undefined))?.catalog);
    return this.catalogs.get(context);
  }
}

export function toReviewSource({ directory: source, startedAt, safety }: VerifiedBackup): ReviewSource {
  const time = describeTimestamp(startedAt);
  if (safety === 'salvage') return { source, name: t('the set that was salvaged at {0}', time) };
  return {
    source,
    name: safety === undefined ? t('the backup taken at {0}', time) : t('the safety backup taken at {0}', time),
  };
}
