import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import { findGroupReplicaProblem, type ClusterInfo, type ReplicaInfo, type ReplicaProblem } from '../../../engine';
import { abbreviateCount, countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { createMarkUri } from './decorations';
import { buildReplicaTooltip } from './tooltips';

/** The servers that store a stream. Its children require no additional request. */
export class ReplicasRow extends Row {
  constructor(
    parent: Row,
    private cluster: ClusterInfo,
    private count = 1,
  ) {
    super(parent);
  }

  /** Updates the cluster information and returns whether the row and its children must be rendered again. */
  applyInfo(cluster: ClusterInfo, count = 1): boolean {
    return this.applyAndCheckChanged(() => Object.assign(this, { cluster, count }));
  }

  override item(): TreeItem {
    const { leader } = this.cluster;
    const item = new TreeItem(countOf(this.count, 'replica'), TreeItemCollapsibleState.Collapsed);
    item.id = `${this.parent?.context}/${this.parent?.stream}//replicas`;
    item.description = leader === undefined ? t('no leader') : t('leader {0}', leader);
    item.iconPath = new ThemeIcon('server-environment');
    item.contextValue = 'replicas';
    if (this.replicaProblem !== undefined) item.resourceUri = createMarkUri(this.replicaProblem, item.id);
    return item;
  }

  override accessibleDetails() {
    return [this.replicaProblem?.text];
  }

  override tooltip(): MarkdownString {
    const { leader, name } = this.cluster;
    return buildTooltip(
      countOf(this.count, 'replica'),
      [
        [t('Leader'), leader],
        [t('Cluster'), name],
      ],
      this.replicaProblem,
    );
  }

  /** Builds the children from the current cluster information on every call. */
  override children(): Promise<readonly Row[]> {
    return Promise.resolve(this.replicaRows());
  }

  protected override appearance(item?: TreeItem): string {
    const rows = this.replicaRows().map((row) => String(row.item().description));
    return [super.appearance(item), ...rows].join('\n');
  }

  private get replicaProblem(): ReplicaProblem | undefined {
    return findGroupReplicaProblem(this.cluster, this.count);
  }

  private replicaRows(): ReplicaRow[] {
    const { leader, replicas } = this.cluster;
    const leaderRows = leader === undefined ? [] : [new ReplicaRow(this, { name: leader })];
    return [...leaderRows, ...replicas.map((replica) => new ReplicaRow(this, replica))];
  }
}

class ReplicaRow extends Row {
  /** @param replica The replica, or only a name for the leader. */
  constructor(
    parent: Row,
    private readonly replica: ReplicaInfo | { name: string },
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { replica } = this;
    const item = new TreeItem(replica.name);
    item.contextValue = 'replica';
    item.iconPath = new ThemeIcon('server');
    if (!('current' in replica)) {
      item.description = t('leader');
    } else if (replica.offline) {
      item.description = t('offline');
      item.iconPath = new ThemeIcon('server', new ThemeColor('list.errorForeground'));
    } else if (replica.current) {
      item.description = t('current');
    } else {
      item.description = replica.lag > 0 ? t('lagging by {0}', abbreviateCount(replica.lag)) : t('not current');
      item.iconPath = new ThemeIcon('server', new ThemeColor('list.warningForeground'));
    }
    return item;
  }

  override tooltip(): MarkdownString | undefined {
    return 'current' in this.replica ? buildReplicaTooltip(this.replica) : undefined;
  }
}
