import type { IdentifiedSource } from '../../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { listSavedConsumers } from '../../../backupSet/manifest/savedConsumers';
import { findConsumerBackups, type KnownBackups } from '../../../catalog/queries/findConsumerBackups';
import { skipUnlessCanceled } from '../../../errors';
import type { JsonObject, StreamInfo } from '../../../model';
import { bigintOf, textOf } from '../../../nats/api/replies';
import { stepsFieldOf, type Advice } from '../../../nextStep';
import { isWithin } from '../../../storage/address';
import type { PlannedConfiguration } from './plan';

/** Adds to each consumer that is created on a stream with messages where its delivery starts, and which backup has its position. */
export class ConsumerStarts {
  private readonly manifests: ManifestCache;

  constructor(
    private readonly streams: ReadonlyMap<string, StreamInfo>,
    private readonly sources: readonly IdentifiedSource[],
    private readonly backups: KnownBackups | undefined,
    private readonly signal: AbortSignal,
  ) {
    this.manifests = backups?.manifests ?? new ManifestCache();
  }

  /** @throws BackupError `cancelled` */
  async annotate(items: readonly PlannedConfiguration[]): Promise<PlannedConfiguration[]> {
    const annotated: PlannedConfiguration[] = [];
    for (const item of items) {
      const { change } = item;
      const warning =
        change.action === 'create' && change.consumer !== undefined
          ? await this.describe(item, change.consumer)
          : undefined;
      annotated.push(
        warning === undefined
          ? item
          : {
              ...item,
              change: { ...change, warnings: [...change.warnings, warning.text], ...stepsFieldOf([warning]) },
            },
      );
    }
    return annotated;
  }

  private async describe(item: PlannedConfiguration, consumer: string): Promise<Advice | undefined> {
    const info = this.streams.get(item.change.stream);
    if (info === undefined || info.state.messages === 0) return undefined;
    const start = `Delivery starts ${describeStart(item.wanted, info)}.`;
    // A work queue has only the messages that are still to be processed.
    if (info.config.retention === 'workqueue') return { text: start };
    const backup = await this.findPosition(item, consumer).catch(skipUnlessCanceled);
    if (backup === undefined) return { text: start };
    return {
      text: `${start} To continue at its position in the backup ${backup}, restore the consumer instead.`,
      steps: [{ kind: 'restoreConsumer', stream: item.change.stream, consumer, source: backup }],
    };
  }

  /** Returns the backup that has a consumer's position: the source of its configuration, or else the latest such backup. */
  private async findPosition({ source }: PlannedConfiguration, consumer: string): Promise<string | undefined> {
    const { stream, file, form } = source;
    const set = this.sources.find((each) => each.set !== undefined && isWithin(file, each.set.path))?.set?.path;
    if (form === 'archive') return set ?? file;
    if (set !== undefined) {
      const manifest = await this.manifests.read(set);
      if (manifest.options['data'] === true && listSavedConsumers(manifest, stream).has(consumer)) return set;
    }
    if (this.backups === undefined) return undefined;
    const catalog = await this.backups.readCatalog(this.signal);
    for await (const found of findConsumerBackups(catalog, this.manifests, stream))
      if (found.consumers.has(consumer)) return found.point.set.directory;
    return undefined;
  }
}

function describeStart(config: JsonObject, { state: { firstSeq, lastSeq } }: StreamInfo): string {
  const startSeq = bigintOf(config['opt_start_seq']);
  switch (config['deliver_policy']) {
    case 'new':
      return `with the next new message, after sequence ${lastSeq}`;
    case 'last':
      return 'at the last message that matches';
    case 'last_per_subject':
      return 'at the last message of each subject';
    case 'by_start_time':
      return `at the first message since ${textOf(config['opt_start_time'])}`;
    default:
      return startSeq > firstSeq ? `at sequence ${startSeq}` : `at the stream's first message, sequence ${firstSeq}`;
  }
}
