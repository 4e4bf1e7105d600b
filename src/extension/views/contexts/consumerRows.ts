import { ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import {
  findGroupReplicaProblem,
  type ConsumerInfo,
  type JetStreamApi,
  type ReplicaProblem,
  type StreamInfo,
} from '../../../engine';
import type { DriftTracker } from '../../services/configuration/drift';
import { DutyCycleThrottle } from '../../services/contexts/dutyCycleThrottle';
import { informationUri } from '../../services/documents/uris';
import { abbreviateCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { InfoRow } from '../noteRows';
import { Row } from '../row';
import { createMarkUri, driftMarkOf, driftNoteOf, formatDriftLines, labelOfMark, type RowMark } from './decorations';
import { isClustered } from './isClustered';
import { ReplicasRow } from './replicaRows';
import { buildConsumerTooltip } from './tooltips';

/**
 * The replica and consumer rows of a stream. They are loaded when the stream is expanded and refreshed until it is
 * collapsed.
 */
export class ConsumerRows {
  private replicas: ReplicasRow | undefined;
  /** Consumer rows by name, in sorted order. Undefined until they have been listed. */
  private consumers: ReadonlyMap<string, ConsumerRow> | undefined;
  private readonly listingThrottle = new DutyCycleThrottle();

  constructor(
    private readonly parent: Row & { readonly context: string; readonly stream: string },
    private readonly drift: DriftTracker,
    /** The row of a bucket's keys or objects. It takes the place of "No consumers". */
    private readonly entries?: Row,
  ) {}

  get rows(): readonly Row[] {
    const consumers = [...(this.consumers?.values() ?? [])];
    const contents = [...(this.entries === undefined ? [] : [this.entries]), ...consumers];
    const rows = contents.length === 0 ? [new InfoRow(this.parent, t('No consumers'))] : contents;
    return [...(this.replicas === undefined ? [] : [this.replicas]), ...rows];
  }

  /**
   * Requests the stream info and the consumers. Skips the consumers if there are so many that listing them is
   * throttled.
   */
  async fetchInfo(api: JetStreamApi): Promise<{ info: StreamInfo; consumers: ConsumerInfo[] | undefined }> {
    const { stream } = this.parent;
    const [info, consumers] = await Promise.all([
      api.streamInfo(stream),
      this.consumers === undefined || this.listingThrottle.isDue(true, this.consumers.size)
        ? this.listingThrottle.measure(() => api.listConsumers(stream))
        : undefined,
    ]);
    return { info, consumers };
  }

  /**
   * Updates the rows, reusing the objects of rows that still exist.
   *
   * @returns The rows to render again, or the stream's row if its children changed.
   */
  applyInfo({ info, consumers }: Awaited<ReturnType<ConsumerRows['fetchInfo']>>): Row[] {
    const replicas = this.applyReplicas(info);
    if (consumers === undefined) return replicas;
    this.drift.recordStream(this.parent.context, info, consumers);
    const before = this.consumers ?? new Map<string, ConsumerRow>();
    const changed = consumers.flatMap((consumer) => {
      const row = before.get(consumer.name);
      return row?.applyInfo(consumer) === true ? [row] : [];
    });
    if (
      this.consumers !== undefined &&
      consumers.length === before.size &&
      consumers.every(({ name }) => before.has(name))
    )
      return [...replicas, ...changed];
    const rows = consumers.map((each) => before.get(each.name) ?? new ConsumerRow(this.parent, this.drift, each));
    this.consumers = new Map(rows.map((row) => [row.consumer, row]));
    return [this.parent];
  }

  private applyReplicas({ cluster, config }: StreamInfo): Row[] {
    const { replicas } = this;
    if (cluster !== undefined && replicas !== undefined)
      return replicas.applyInfo(cluster, config.num_replicas) ? [replicas] : [];
    if (cluster === undefined && replicas === undefined) return [];
    this.replicas = cluster && new ReplicasRow(this.parent, cluster, config.num_replicas);
    return [this.parent];
  }
}

/** One consumer of a stream. */
class ConsumerRow extends Row {
  override readonly context: string;
  override readonly stream: string;
  override readonly consumer: string;

  constructor(
    parent: Row & { readonly context: string; readonly stream: string },
    private readonly allDrift: DriftTracker,
    private info: ConsumerInfo,
  ) {
    super(parent);
    this.context = parent.context;
    this.stream = parent.stream;
    this.consumer = info.name;
  }

  /** Updates the consumer information and returns whether the row must be rendered again. */
  applyInfo(info: ConsumerInfo): boolean {
    return this.applyAndCheckChanged(() => (this.info = info));
  }

  override item(): TreeItem {
    const item = new TreeItem(this.info.name);
    item.id = `${this.context}/${this.stream}/${this.consumer}`;
    const { mark } = this;
    item.description = mark ? labelOfMark(mark) : t('{0} pending', abbreviateCount(this.info.position.pending ?? 0));
    item.iconPath = new ThemeIcon(this.isPush ? 'broadcast' : 'inbox');
    const details = informationUri({ context: this.context, stream: this.stream, consumer: this.consumer });
    item.command = { command: 'vscode.open', title: t('Show Details'), arguments: [details] };
    const kind = this.info.config.durable_name === undefined ? 'ephemeral' : 'durable';
    item.contextValue = `consumer ${kind}${isClustered(this.info) ? ' clustered' : ''}`;
    const driftMark = driftMarkOf(this.drift);
    if (driftMark !== undefined) item.contextValue = `${item.contextValue} ${driftMark.kind}`;
    if (mark !== undefined) item.resourceUri = createMarkUri(mark, item.id);
    return item;
  }

  override accessibleDetails() {
    return [this.isPush ? t('push consumer') : t('pull consumer'), this.mark?.text];
  }

  override tooltip(): MarkdownString {
    const { drift } = this;
    return buildConsumerTooltip(this.info, {
      changes: formatDriftLines('consumer', drift),
      notes: [this.findReplicaProblem(), driftNoteOf(drift)],
    });
  }

  private get isPush(): boolean {
    return Boolean(this.info.config['deliver_subject']);
  }

  private get mark(): RowMark | undefined {
    return this.findReplicaProblem() ?? driftMarkOf(this.drift);
  }

  private get drift() {
    return this.allDrift.of(this.context, { stream: this.stream, consumer: this.consumer });
  }

  private findReplicaProblem(): ReplicaProblem | undefined {
    const { cluster } = this.info;
    return cluster === undefined ? undefined : findGroupReplicaProblem(cluster, cluster.replicas.length + 1);
  }
}
