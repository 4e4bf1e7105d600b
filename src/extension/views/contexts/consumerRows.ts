import type { ConsumerInfo, JetStreamApi, StreamInfo } from '../../../engine';
import { DutyCycleThrottle } from '../../services/contexts/dutyCycleThrottle';
import type { DriftTracker } from '../../services/configuration/drift';
import { t } from '../../ui/l10n';
import { InfoRow } from '../noteRows';
import type { Row } from '../row';
import { ConsumerRow } from './consumerRow';
import { ReplicasRow } from './replicaRows';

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
      this.consumers === undefined || this.listingThrottle.isDue(true)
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
