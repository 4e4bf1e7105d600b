import type { IdentifiedSource } from '../../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { listSavedConsumers } from '../../../backupSet/manifest/savedConsumers';
import { findConsumerBackups, type KnownBackups } from '../../../catalog/queries/findConsumerBackups';
import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { skipUnlessCanceled } from '../../../errors';
import type { JsonObject, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { bigintOf, textOf } from '../../../nats/api/replies';
import { findFirstMessageFrom } from '../../../nats/api/streamDetails';
import type { PlannedChange } from '../../../results/configurationResults';
import { isWithin } from '../../../storage/address';
import { maxBigint } from '../../../util/bigintBounds';
import { hasLoadingSubject } from '../../../util/loadingSubject';
import type { PlannedConfiguration } from './plan';

/** A backup that has the position of a consumer. */
interface SavedPosition {
  backup: string;
  /** The first unacknowledged sequence. Undefined if only the backup's archive has it. */
  sequence?: string | undefined;
}

/** Adds to each consumer that is created on a stream with messages where its delivery starts, and which backup has its position. */
export class ConsumerStarts {
  private readonly manifests: ManifestCache;

  constructor(
    private readonly api: JetStreamApi,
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
      const { warnings = [], ...fields } =
        change.action === 'create' && change.consumer !== undefined ? await this.describe(item, change.consumer) : {};
      annotated.push({ ...item, change: { ...change, ...fields, warnings: [...change.warnings, ...warnings] } });
    }
    return annotated;
  }

  private async describe(
    item: PlannedConfiguration,
    consumer: string,
  ): Promise<Partial<Pick<PlannedChange, 'warnings' | 'steps' | 'skipsMessages'>>> {
    const info = this.streams.get(item.change.stream);
    if (info === undefined || info.state.messages === 0) return {};
    // The server loads a consumer's files when it is created, and their position is newer than that of any backup.
    const mayHaveFiles = hasLoadingSubject(info.config);
    const opening = mayHaveFiles
      ? 'It keeps its position if the server still has its files. Otherwise, delivery'
      : 'Delivery';
    const start = `${opening} starts ${describeStart(item.wanted, info)}.`;
    // A work queue has only the messages that are still to be processed.
    if (info.config.retention === 'workqueue') return { warnings: [start] };
    const position = await this.findPosition(item, consumer).catch(skipUnlessCanceled);
    if (position === undefined) return { warnings: [start] };
    const { backup } = position;
    const skips = await this.skipsMessages(item.wanted, info, position);
    const gap = skips ? ' That skips messages which the consumer may not have processed.' : '';
    if (mayHaveFiles) return { warnings: [start + gap], ...(skips && { skipsMessages: true }) };
    return {
      warnings: [`${start}${gap} To continue at its position in the backup ${backup}, restore the consumer instead.`],
      steps: [
        { kind: 'restoreConsumer', stream: item.change.stream, consumer, source: backup, needsStartSequence: true },
      ],
      ...(skips && { skipsMessages: true }),
    };
  }

  /** Returns the backup that has a consumer's position: the source of its configuration, or else the latest such backup. */
  private async findPosition({ source }: PlannedConfiguration, consumer: string): Promise<SavedPosition | undefined> {
    const { stream, file, form } = source;
    const set = this.sources.find((each) => each.set !== undefined && isWithin(file, each.set.path))?.set?.path;
    if (form === 'archive') return { backup: set ?? file };
    if (set !== undefined) {
      const manifest = await this.manifests.read(set);
      const saved = listSavedConsumers(manifest, stream);
      if (manifest.options['data'] === true && saved.has(consumer))
        return { backup: set, sequence: saved.get(consumer) };
    }
    if (this.backups === undefined) return undefined;
    const catalog = await this.backups.readCatalog(this.signal);
    const found = findConsumerBackups(catalog, this.manifests, stream, { includesSafety: true });
    for await (const { point, consumers } of found)
      if (consumers.has(consumer)) return { backup: point.set.directory, sequence: consumers.get(consumer) };
    return undefined;
  }

  /** Returns whether a new consumer would start after a message that matches its filter and follows its saved position. */
  private async skipsMessages(config: JsonObject, info: StreamInfo, { sequence }: SavedPosition): Promise<boolean> {
    const { firstSeq, firstTime, lastSeq } = info.state;
    const policy = textOf(config['deliver_policy']) || 'all';
    // Without a position, a fixed start is the best evidence of where the consumer began.
    if (policy === 'all' || (sequence === undefined && policy.startsWith('by_start'))) return false;
    const from = maxBigint(BigInt(sequence ?? 0), firstSeq);
    if (from > lastSeq) return false;
    for (const filter of effectiveFiltersOf(config)) {
      // If the user may not read messages, any sequence can match.
      const owed = await findFirstMessageFrom(this.api, info, from, filter).catch(
        (error: unknown) => skipUnlessCanceled(error) ?? { sequence: from, time: from === firstSeq ? firstTime : '' },
      );
      if (owed !== undefined && startsAfter(config, owed, lastSeq)) return true;
    }
    return false;
  }
}

function startsAfter(config: JsonObject, message: { sequence: bigint; time: string }, lastSeq: bigint): boolean {
  switch (config['deliver_policy']) {
    case 'by_start_sequence':
      return message.sequence < bigintOf(config['opt_start_seq']);
    case 'by_start_time':
      return Date.parse(message.time) < Date.parse(textOf(config['opt_start_time']));
    case 'new':
      return true;
    default:
      return message.sequence < lastSeq;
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
