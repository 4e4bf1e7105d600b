import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import {
  describeResetConsumers,
  hasLostData,
  riskOf,
  statusOf,
  type ConsumerAhead,
  type RecoveryPeer,
  type RecoveryReport,
  type StreamRecovery,
  type StreamStatus,
} from '../../../engine';
import { createCommandTarget } from '../../ui/commandTarget';
import { countOf, joinWithDots } from '../../ui/format';
import { formatBackupAge } from '../../ui/texts/formatBackupAge';
import { t } from '../../ui/l10n';
import { formatRecoveryStatus } from '../../ui/texts/recoveryStatusLabels';
import {
  conditionStateLabels,
  conditionTitles,
  describeBackupAge,
  describePeerState,
  newestBackupOf,
  safetyLabel,
} from '../../ui/texts/recoveryTexts';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';
import { DetailRow } from './detailRow';
import { createStateIcon, recoveryStatusIcons } from './recoveryIcons';

/** Short forms of the recovery statuses that do not fit next to a stream's name. */
const briefStatusLabels: Partial<Record<StreamStatus, string>> = {
  leftByRestore: t('possible leftover'),
  restoreFromBackup: t('needs a restore'),
  restoreFromMirror: t('needs its mirror'),
  consumerAhead: t('consumer skips'),
  waitsForPeerRemoval: t('available, lost a peer'),
  needsNewerServer: t('server too old'),
};

/**
 * A stream with its recovery status. In a cluster, its children show the four conditions for automatic recovery, and
 * its replicas. A simulated status offers no repair, because the failure has not happened.
 */
export class RecoveryStreamRow extends Row {
  override readonly context: string;
  override readonly stream: string;
  /** Path of the backup to restore the stream from. */
  declare readonly source?: string;

  constructor(
    private readonly report: RecoveryReport,
    private readonly recovery: StreamRecovery,
    readonly isSimulated: boolean,
  ) {
    super(undefined);
    this.context = report.context;
    this.stream = recovery.name;
    const { command } = recovery;
    if (command?.id === 'restoreStream') this.source = command.options.source;
  }

  override item(): TreeItem {
    const { name, verdict, lastVerifiedBackup, command } = this.recovery;
    const item = new TreeItem(name, TreeItemCollapsibleState.Collapsed);
    const backupText =
      (lastVerifiedBackup?.safety === 'salvage' && t('salvaged')) ||
      formatBackupAge(newestBackupOf(lastVerifiedBackup)?.takenAt) ||
      (this.report.unreadLocations === undefined ? t('no backup') : t('backup unknown'));
    const status = statusOf(this.recovery);
    item.description =
      riskOf(this.recovery) === undefined
        ? backupText
        : (briefStatusLabels[status] ?? formatRecoveryStatus(this.recovery));
    item.iconPath = recoveryStatusIcons[status];
    if (this.report.closedStreams?.some((closed) => closed.name === name)) {
      item.description = t('rejects publishers');
      item.iconPath = new ThemeIcon('warning', new ThemeColor('list.warningForeground'));
    }
    // A short replica needs several steps in the right order.
    const advised = verdict === 'shortReplica' ? 'openRunbook' : command?.id;
    const remedy = hasLostData(this.recovery) && command !== undefined ? 'restoreLostStreams' : advised;
    const repairs = [
      remedy,
      this.report.clustered && verdict === 'healthy' && this.recovery.replicas === 1 && 'scaleReplicas',
      lastVerifiedBackup?.reset && 'reset',
      verdict === 'leftByRestore' && 'left',
    ];
    item.contextValue = ['recovery stream', ...(this.isSimulated ? [] : repairs)].filter(Boolean).join(' ');
    return item;
  }

  override accessibleDetails(): readonly string[] {
    return riskOf(this.recovery) === undefined ? [formatRecoveryStatus(this.recovery)] : [];
  }

  override tooltip(): MarkdownString {
    const { name, why, leader, mirrors, sourcedBy, quorumNeeded, current, replicas } = this.recovery;
    return buildTooltip(
      name,
      [
        [this.isSimulated ? t('Simulated status') : t('Recovery status'), formatRecoveryStatus(this.recovery)],
        [t('Last verified backup'), describeBackupAge(newestBackupOf(this.recovery.lastVerifiedBackup), this.report)],
        [t('Only copy'), this.recovery.lastVerifiedBackup?.safety === 'salvage' ? safetyLabel('salvage') : undefined],
        [t('Current replicas'), t('{0} of {1}', current, replicas)],
        [t('Replicas needed for quorum'), String(quorumNeeded)],
        [t('Leader'), leader],
        [t('Mirrors (not backups: deletions are not replicated)'), mirrors.join(', ')],
        [t('Sourced by'), sourcedBy.join(', ')],
      ],
      { text: why, icon: 'info' },
    );
  }

  protected override load(): Promise<readonly Row[]> {
    const { why, conditions, peers, consumersAhead = [], resetConsumers = [], shortReplicas = [] } = this.recovery;
    const opens = createCommandTarget({ context: this.context, stream: this.stream });
    const rows = [
      new DetailRow(this, { label: t('Show in Recovery Map'), icon: new ThemeIcon('table'), sentences: [why], opens }),
      ...consumersAhead.map((consumer) => new ConsumerAheadRow(this, consumer)),
      ...resetConsumers.map(
        (consumer) =>
          new DetailRow(this, {
            label: consumer.name,
            description: t('position to restore'),
            icon: recoveryStatusIcons.positionsToRestore,
            sentences: describeResetConsumers([{ ...consumer, stream: this.stream }]),
          }),
      ),
    ];
    if (!this.report.clustered) return Promise.resolve(rows);
    return Promise.resolve([
      ...rows,
      ...conditionTitles.map(([name, label]) => {
        const { state, seen } = conditions[name];
        const description = conditionStateLabels[state];
        return new DetailRow(this, { label, description, icon: createStateIcon(state), sentences: [seen] });
      }),
      ...peers.map(
        (peer) =>
          new PeerRow(
            this,
            peer,
            shortReplicas.some(({ server }) => server === peer.server),
          ),
      ),
    ]);
  }
}

class ConsumerAheadRow extends Row {
  override readonly context: string;
  override readonly stream: string;
  override readonly consumer: string;

  constructor(
    override readonly parent: RecoveryStreamRow,
    private readonly ahead: ConsumerAhead,
  ) {
    super(parent);
    this.context = parent.context;
    this.stream = parent.stream;
    this.consumer = ahead.name;
  }

  override item(): TreeItem {
    const { name, remedy } = this.ahead;
    const item = new TreeItem(name);
    item.description = t('skips messages');
    item.iconPath = recoveryStatusIcons.consumerAhead;
    if (remedy !== 'newConsumer' && !this.parent.isSimulated) item.contextValue = 'ahead restoreConsumers';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.consumer, [[t('Skips up to sequence'), String(this.ahead.deliveredSeq)]]);
  }
}

class PeerRow extends Row {
  override readonly context: string;
  override readonly stream: string;
  override readonly server: string;

  constructor(
    override readonly parent: RecoveryStreamRow,
    private readonly peer: RecoveryPeer,
    private readonly isShort: boolean,
  ) {
    super(parent);
    this.context = parent.context;
    this.stream = parent.stream;
    this.server = peer.server;
  }

  override item(): TreeItem {
    const { server, state } = this.peer;
    const item = new TreeItem(server);
    const current = this.isShort ? t('lacks messages') : t('current');
    item.description = { current, lagging: t('lagging'), offline: t('offline') }[state];
    item.iconPath = createStateIcon(state === 'current' && !this.isShort ? 'met' : 'notMet', 'server');
    item.contextValue = state === 'offline' && !this.parent.isSimulated ? 'peer offline' : 'peer';
    return item;
  }

  override tooltip(): MarkdownString {
    const { server, holds } = this.peer;
    return buildTooltip(server, [
      [t('State'), joinWithDots(describePeerState(this.peer), this.isShort ? t('lacks messages') : '')],
      [t('Contents'), holds && countOf(holds.messages, 'message')],
    ]);
  }
}
