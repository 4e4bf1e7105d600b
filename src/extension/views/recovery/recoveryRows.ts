import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import {
  findDataLosses,
  fromPlainError,
  restorableBackupOf,
  isUnavailable,
  riskOf,
  type RecoveryReport,
  type RecoveryServer,
  type SavedStream,
} from '../../../engine';
import { groupDigits } from '../../../engine/helpers';
import type { ShownRecovery } from '../../services/recovery/contextRecovery';
import { createCommandTarget } from '../../ui/commandTarget';
import { countOf, joinNames, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { formatBackupAge } from '../../ui/texts/formatBackupAge';
import {
  formatLossStatus,
  formatRecoveryStatusCounts,
  streamComparators,
  type StreamOrder,
} from '../../ui/texts/recoveryStatusLabels';
import {
  describeBackupOnlyStream,
  describeMetaGroup,
  describeOffline,
  safetyLabel,
} from '../../ui/texts/recoveryTexts';
import { buildTooltip } from '../buildTooltip';
import { DataLossRow } from '../dataLossRow';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import { createShowMapCommand, DetailRow } from './detailRow';
import { createStateIcon, recoveryStatusIcons } from './recoveryIcons';
import { RecoveryStreamRow } from './recoveryStreamRow';

/** Returns the account row and the row of a data loss, followed by a row for each stream. */
export function buildRecoveryRows(shown: ShownRecovery | undefined, order: StreamOrder): Row[] {
  if (shown === undefined) return [];
  const { context, report, supposed, error } = shown;
  const failed = error === undefined ? [] : [new ErrorRow(undefined, error, { context })];
  if (report === undefined) return failed;
  const streams = report.streams.toSorted(streamComparators[order]);
  const unread = (report.unreadLocations ?? []).map(({ location, error: reason }) =>
    reason.code === 'timeout'
      ? new DetailRow(undefined, {
          label: t('Reading backups'),
          icon: new ThemeIcon('loading~spin'),
          sentences: [location, reason.message],
        })
      : new ErrorRow(undefined, fromPlainError(reason), { path: location }),
  );
  const streamRows = streams.map((stream) => new RecoveryStreamRow(report, stream, supposed.length > 0));
  const lost = findDataLosses(report).map(({ name, repair }) => ({ ...repair, name }));
  const lossRows = lost.length === 0 || supposed.length > 0 ? [] : [new DataLossRow(undefined, context, () => lost)];
  const missingRows = (report.onlyInBackups ?? [])
    .filter(riskOf)
    .map((each) => new BackupOnlyStreamRow(undefined, context, each));
  return [...failed, ...unread, new AccountRow(shown, report), ...lossRows, ...missingRows, ...streamRows];
}

/**
 * The account's totals. A click opens the Recovery map. Its children show the state of the servers and anything that
 * could not be determined.
 */
class AccountRow extends Row {
  override readonly context: string;
  readonly isSimulated: boolean;

  constructor(
    readonly shown: ShownRecovery,
    private readonly report: RecoveryReport,
  ) {
    super(undefined);
    this.context = shown.context;
    this.isSimulated = shown.supposed.length > 0;
  }

  override item(): TreeItem {
    const { streams, onlyInBackups = [], closedStreams = [], quorumOfMeta } = this.report;
    // Without a quorum, the streams cannot be listed, so those in the report may not be all.
    const lacksQuorum = quorumOfMeta?.held === false;
    const deleted = this.listDeleted();
    const lostCount = onlyInBackups.length - deleted.length;
    const atRiskCount = new Set([...streams.filter(riskOf), ...closedStreams].map(({ name }) => name)).size + lostCount;
    const item = new TreeItem(this.context, TreeItemCollapsibleState.Collapsed);
    const caveat = this.isSimulated ? t('simulation') : this.shown.error && t('outdated');
    const healthy = streams.length === 0 ? t('no streams') : t('{0} healthy', groupDigits(streams.length));
    const totals = atRiskCount === 0 ? healthy : t('{0} at risk', groupDigits(atRiskCount));
    const stoppedCount = this.isSimulated ? streams.filter(isUnavailable).length : 0;
    const summary = stoppedCount === 0 ? totals : t('{0} unavailable', groupDigits(stoppedCount));
    item.description = joinWithDots(caveat, lacksQuorum ? t('no quorum') : summary);
    item.iconPath = this.isSimulated
      ? new ThemeIcon('beaker', new ThemeColor('charts.purple'))
      : new ThemeIcon('table');
    item.contextValue = this.isSimulated ? 'recovery supposed' : 'recovery';
    item.command = createShowMapCommand(createCommandTarget({ context: this.context }));
    return item;
  }

  override tooltip(): MarkdownString {
    const { at, serverVersion, notKnown, streams } = this.report;
    const deleted = this.listDeleted();
    return buildTooltip(
      this.context,
      [
        [t('Simulated loss'), joinNames(this.shown.supposed)],
        [t('Streams'), formatRecoveryStatusCounts(streams)],
        [t('Only in backups'), deleted.length === 0 ? undefined : countOf(deleted.length, 'stream')],
        [t('Checked'), at],
        ['nats-server', serverVersion],
      ],
      { text: t('Click to open the Recovery map.'), icon: 'table' },
      ...notKnown.map((text) => ({ text, icon: 'info' })),
    );
  }

  protected override load(): Promise<readonly Row[]> {
    const { clustered, servers, notKnown } = this.report;
    const deleted = this.listDeleted();
    const notes = new DetailRow(this, {
      label: t('Not determined'),
      description: countOf(notKnown.length, 'note'),
      icon: new ThemeIcon('info'),
      sentences: notKnown,
      opens: createCommandTarget({ context: this.context }),
    });
    return Promise.resolve([
      this.createMetaGroupRow(),
      ...(clustered ? servers : []).map((server) => new ServerRow(this, server)),
      ...(notKnown.length === 0 ? [] : [notes]),
      ...(deleted.length === 0 ? [] : [new BackupOnlyStreamsRow(this, this.context, deleted)]),
    ]);
  }

  /** Returns the streams that exist only in backups, and have not lost data. */
  private listDeleted(): SavedStream[] {
    return (this.report.onlyInBackups ?? []).filter((stream) => riskOf(stream) === undefined);
  }

  private createMetaGroupRow(): Row {
    const meta = describeMetaGroup(this.report, this.isSimulated);
    if (meta === undefined) return new InfoRow(this, t('Standalone server'));
    const { state, seen } = meta;
    const description = { met: t('has quorum'), notMet: t('no quorum'), notKnown: t('unknown') }[state];
    return new DetailRow(this, {
      label: t('Meta group'),
      description,
      icon: createStateIcon(state),
      sentences: [seen],
    });
  }
}

class ServerRow extends Row {
  override readonly context: string;
  override readonly server: string;

  constructor(
    override readonly parent: AccountRow,
    private readonly serverInfo: RecoveryServer,
  ) {
    super(parent);
    this.context = parent.context;
    this.server = serverInfo.name;
  }

  private get isLossSimulated(): boolean {
    return this.parent.shown.supposed.includes(this.server);
  }

  override item(): TreeItem {
    const { name, online } = this.serverInfo;
    const item = new TreeItem(name);
    item.description = this.isLossSimulated ? t('simulated loss') : online ? t('online') : t('offline');
    item.iconPath = createStateIcon(online ? 'met' : 'notMet', 'server');
    item.contextValue = online || this.isLossSimulated ? 'server' : 'server offline';
    return item;
  }

  override tooltip(): MarkdownString {
    const { name, online, version, cluster, offlineSince } = this.serverInfo;
    return buildTooltip(name, [
      [t('State'), this.isLossSimulated ? t('simulated loss') : online ? t('online') : describeOffline(offlineSince)],
      ['nats-server', version],
      [t('Cluster'), cluster],
    ]);
  }
}

/**
 * Maximum number of streams for which the "Only in backups" row starts expanded. More would push the existing streams
 * out of view.
 */
const maxExpandedStreams = 5;

/** Groups the streams that exist only in backups because they were deleted. */
class BackupOnlyStreamsRow extends Row {
  constructor(
    parent: Row,
    private readonly contextName: string,
    private readonly streams: readonly SavedStream[],
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { Collapsed, Expanded } = TreeItemCollapsibleState;
    const item = new TreeItem(t('Only in backups'), this.streams.length > maxExpandedStreams ? Collapsed : Expanded);
    item.description = countOf(this.streams.length, 'stream');
    item.iconPath = new ThemeIcon('archive');
    item.contextValue = 'savedStreams';
    return item;
  }

  protected override load(): Promise<readonly Row[]> {
    return Promise.resolve(this.streams.map((stream) => new BackupOnlyStreamRow(this, this.contextName, stream)));
  }
}

/** A stream that was deleted or lost. */
class BackupOnlyStreamRow extends Row {
  override readonly stream: string;
  /** Path of the backup to restore the stream from. Absent if no backup is good. */
  declare readonly source?: string;

  constructor(
    parent: Row | undefined,
    override readonly context: string,
    private readonly saved: SavedStream,
  ) {
    super(parent);
    this.stream = saved.name;
    const backup = saved.repair?.backup ?? restorableBackupOf(saved.lastVerifiedBackup);
    if (backup !== undefined) this.source = backup.directory;
  }

  override item(): TreeItem {
    const item = new TreeItem(this.stream);
    const { takenAt, reset, isDamaged } = this.saved.lastVerifiedBackup;
    item.description =
      reset !== undefined
        ? formatLossStatus(this.saved.repair)
        : isDamaged
          ? t('backup damaged')
          : formatBackupAge(takenAt);
    item.iconPath = reset === undefined ? new ThemeIcon('archive') : recoveryStatusIcons.behindBackup;
    const canRepair = (this.saved.repair?.actionIfNamed ?? 'none') !== 'none';
    item.contextValue = reset !== undefined ? 'savedStream reset' : canRepair ? 'savedStream deleted' : 'savedStream';
    return item;
  }

  override tooltip(): MarkdownString {
    const { messages, directory, reset, safety } = this.saved.lastVerifiedBackup;
    const lines = [
      [t('Contents'), countOf(messages, 'message')],
      [t('Folder'), directory],
      [t('Only copy'), safetyLabel(safety)],
    ] as const;
    const text = describeBackupOnlyStream(this.saved, this.context);
    return buildTooltip(this.stream, lines, { text, icon: reset === undefined ? 'info' : 'warning' });
  }
}
