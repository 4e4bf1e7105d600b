import { ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import { findGroupReplicaProblem, type ConsumerInfo, type ReplicaProblem } from '../../../engine';
import type { DriftTracker } from '../../services/configuration/drift';
import { abbreviateCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { Row } from '../row';
import { labelOfMark, createMarkUri, type RowMark } from './decorations';
import { formatDriftLines, driftMarkOf, driftNoteOf } from './driftMarks';
import { isClustered } from './isClustered';
import { buildConsumerTooltip } from './tooltips';

/** One consumer of a stream. */
export class ConsumerRow extends Row {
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
    const kind = this.info.config.durable_name === undefined ? 'ephemeral' : 'durable';
    item.contextValue = `consumer ${kind}${isClustered(this.info) ? ' clustered' : ''}`;
    if (mark !== undefined) item.resourceUri = createMarkUri(mark, item.id);
    return item;
  }

  override accessibleDetails() {
    return [this.isPush ? t('push consumer') : t('pull consumer'), this.mark?.text];
  }

  override tooltip(): MarkdownString {
    const { drift } = this;
    return buildConsumerTooltip(this.info, {
      changes: formatDriftLines(drift),
      notes: [this.findReplicaProblem(), driftNoteOf(drift, t('Save Configuration is in the menu of its stream.'))],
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
