import { ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import {
  findUnfinishedApply,
  hasLoadingSubject,
  hasPlaceholderSubject,
  isProbeName,
  latestBackupOf,
  mayBeRestoreLeftover,
  findStreamReplicaProblem,
  type BackupError,
  type JetStreamApi,
  type StreamInfo,
  type VerifiedBackup,
} from '../../../engine';
import { bucketOf, isLeaderless } from '../../../engine/helpers';
import { streamClickCommandId } from '../../ids';
import { streamKindOf, streamKindNames, type StreamKind } from '../../ui/texts/describeAccount';
import { describeStreamContents } from '../../ui/texts/describeStreamContents';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { ErrorRow, InfoRow } from '../noteRows';
import { EntriesRow } from '../buckets/entriesRow';
import { Row } from '../row';
import { ConsumerRows } from './consumerRows';
import {
  closedMark,
  consumerDriftMarkOf,
  createMarkUri,
  driftMarkOf,
  driftNoteOf,
  formatDriftLines,
  labelOfMark,
  loadedMark,
  type RowMark,
} from './decorations';
import { createFileOnlyRows } from './filesRow';
import { isClustered } from './isClustered';
import type { RowServices } from './rowServices';
import { buildStreamTooltip, createLossMark, createOverdueNote, createResetMark, formatBackupLines } from './tooltips';

const kindIcons: Readonly<Record<StreamKind, ThemeIcon>> = {
  keyValue: new ThemeIcon('key'),
  objects: new ThemeIcon('package'),
  mirror: new ThemeIcon('mirror'),
  sourced: new ThemeIcon('git-merge'),
  memory: new ThemeIcon('chip'),
  plain: new ThemeIcon('database'),
};
const sealedIcon = new ThemeIcon('lock');

/** A stream. No per-stream request is sent until the row is expanded. */
export class StreamRow extends Row {
  /** Child rows. Set once the row has been expanded and loaded successfully. */
  private childRows: ConsumerRows | undefined;
  private entriesRow: EntriesRow | undefined;
  private hasFailed = false;
  /** When {@link info} was read, in milliseconds since 1970. */
  private readAt = Date.now();

  /**
   * @param info Latest stream info. Undefined if no server responded for the stream.
   * @param isFenced Whether the latest listing had the stream closed behind a fence.
   */
  constructor(
    parent: Row,
    private readonly services: RowServices,
    override readonly context: string,
    override readonly stream: string,
    private info: StreamInfo | undefined,
    private isFenced = false,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { info, stream, backup } = this;
    const mark = this.selectMark(backup);
    const item = new TreeItem(stream, TreeItemCollapsibleState.Collapsed);
    item.id = `${this.context}/${stream}`;
    const isReset = mark?.kind === 'reset';
    item.description = this.describe(mark, backup);
    item.iconPath = info === undefined ? kindIcons.plain : iconOf(info);
    item.contextValue = info === undefined ? 'stream unanswered' : contextValueOf(info, isReset);
    if (mark !== undefined) item.resourceUri = createMarkUri(mark, item.id);
    if (bucketOf(stream) === undefined)
      item.command = { command: streamClickCommandId, title: t('Show Configuration') };
    return item;
  }

  override accessibleDetails() {
    const { info } = this;
    const mark = this.selectMark(this.backup);
    return [info && streamKindNames[streamKindOf(info.config)], info?.config.sealed ? t('sealed') : '', mark?.text];
  }

  override tooltip(): MarkdownString {
    const { info, stream, drift } = this;
    if (isProbeName(stream)) return buildTooltip(stream, [], { text: probeText, icon: 'info' });
    const { lastBackups } = this.services;
    const backup = formatBackupLines(latestBackupOf(this.backup), lastBackups.unreadLocationsOf(this.context));
    const overdue = this.isOverdue ? createOverdueNote(lastBackups.days) : undefined;
    return info === undefined
      ? buildTooltip(stream, backup, this.closedMark, findStreamReplicaProblem(info), overdue)
      : buildStreamTooltip(info, {
          changes: formatDriftLines('stream', drift),
          notes: [
            this.closedMark,
            this.createLossMark(this.backup),
            findStreamReplicaProblem(info),
            overdue,
            driftNoteOf(drift),
            this.consumerMark && { ...this.consumerMark, icon: 'git-compare' },
          ],
          backup,
        });
  }

  /**
   * Returns the children. Consumers that exist only in files are added on each call, because the files can change while
   * the stream is expanded.
   */
  override async children(): Promise<readonly Row[]> {
    const fallbackRows = await super.children();
    const onlyInFiles = this.services.drift.consumersOnlyInFiles(this.context, this.stream);
    const fileRows = await createFileOnlyRows(this, onlyInFiles, this.services);
    return [...(this.childRows?.rows ?? fallbackRows), ...fileRows];
  }

  override clearChildren(): void {
    super.clearChildren();
    this.childRows = this.entriesRow = undefined;
    this.hasFailed = false;
  }

  /**
   * Updates the row with newer stream info.
   *
   * @returns Whether the row must be rendered again.
   */
  applyInfo(info: StreamInfo | undefined, isFenced = this.isFenced): boolean {
    // The children depend on whether the stream responded.
    if ((info === undefined) !== (this.info === undefined)) this.clearChildren();
    return this.applyAndCheckChanged(() => {
      this.setInfo(info);
      this.isFenced = isFenced;
    });
  }

  /** Refreshes an expanded stream and renders the rows that changed. */
  async update(api: JetStreamApi): Promise<void> {
    const { childRows: consumerRows } = this;
    if (this.hasFailed) return await this.retryRead(api);
    if (consumerRows === undefined) return;
    const found = await consumerRows.fetchInfo(api);
    if (this.childRows !== consumerRows) return;
    const changedSelf = this.applyInfo(found.info) ? [this] : [];
    for (const row of [...changedSelf, ...consumerRows.applyInfo(found)]) this.services.redraw(row);
    this.entriesRow?.applyVersion(contentVersionOf(found.info));
  }

  private setInfo(info: StreamInfo | undefined): void {
    this.info = info;
    this.readAt = Date.now();
  }

  private selectMark(backup: VerifiedBackup | undefined): RowMark | undefined {
    if (isProbeName(this.stream)) return undefined;
    const replicaProblem = findStreamReplicaProblem(this.info);
    // Failures take precedence over drift.
    return (
      this.closedMark ?? this.createLossMark(backup) ?? replicaProblem ?? driftMarkOf(this.drift) ?? this.consumerMark
    );
  }

  private get closedMark(): RowMark | undefined {
    const config = this.info?.config;
    if (config !== undefined && hasLoadingSubject(config)) return loadedMark;
    const isClosed = config === undefined ? this.isFenced : hasPlaceholderSubject(config);
    if (isClosed) return closedMark;
    const apply = config && findUnfinishedApply(config);
    return apply && { kind: 'closed', text: apply.text, ...(!apply.isClosed && { label: t('unfinished apply') }) };
  }

  /** The stream's own state can show a loss before the check of the whole context has a plan for it. */
  private createLossMark(backup: VerifiedBackup | undefined): RowMark | undefined {
    return createLossMark(this.services.losses?.of(this.context).get(this.stream)) ?? createResetMark(backup);
  }

  private get drift() {
    return this.services.drift.of(this.context, { stream: this.stream });
  }

  private get consumerMark(): RowMark | undefined {
    return consumerDriftMarkOf(this.services.drift.reportOf(this.context)?.driftingConsumers.get(this.stream));
  }

  private get isOverdue(): boolean {
    return this.services.lastBackups.isOverdue(this.context, this.stream);
  }

  private get backup(): VerifiedBackup | undefined {
    const { context, info } = this;
    const { lastBackups, losses } = this.services;
    const isCurrent = info !== undefined && !isLeaderless(info);
    const backup = isCurrent
      ? lastBackups.compareWithLive(context, info, this.readAt)
      : lastBackups.of(context, this.stream);
    return backup?.reset !== undefined && losses?.isHidden(context) ? withoutReset(backup) : backup;
  }

  /** Returns the stream's worst problem, or else its contents. */
  private describe(mark: RowMark | undefined, backup: VerifiedBackup | undefined): string {
    if (isProbeName(this.stream)) return t('safe to delete');
    if (mark?.kind === 'reset' || mark?.kind === 'closed') return labelOfMark(mark);
    if (this.info === undefined) return t('no reply');
    if (mark !== undefined && findStreamReplicaProblem(this.info) !== undefined) return labelOfMark(mark);
    // Any other mark is drift. Its badge already shows it, and leaves less room.
    if (this.isOverdue) return mark === undefined ? t('backup overdue') : t('backup due');
    if (mark !== undefined) return labelOfMark(mark);
    const hasUnreadLocations = this.services.lastBackups.unreadLocationsOf(this.context).length > 0;
    return hasUnreadLocations && latestBackupOf(backup) === undefined
      ? t('backup unknown')
      : describeStreamContents(this.stream, this.info.state);
  }

  protected override async load(): Promise<readonly Row[]> {
    const entriesRow = this.createEntriesRow();
    const consumerRows = new ConsumerRows(this, this.services.drift, entriesRow);
    const found = await this.services.connections.use(this.context, (api) => consumerRows.fetchInfo(api));
    // A stream that responds directly but is missing from the listing belongs to a failed or running restore.
    if (this.info === undefined && (await this.isStillMissing()))
      return [new InfoRow(this, t('Restore failed or in progress'), 'info', describePartialStream(found.info))];
    consumerRows.applyInfo(found);
    // Keep the stream's row consistent with its children.
    if (this.applyAndCheckChanged(() => this.setInfo(found.info))) this.services.redraw(this);
    this.childRows = consumerRows;
    this.entriesRow = entriesRow;
    entriesRow?.list.reset(contentVersionOf(found.info));
    return consumerRows.rows;
  }

  protected override createFailureRow(error: BackupError): Row {
    // The listing included this name, so "not found" means that a failed or running restore has reserved it.
    if (this.info === undefined && error.code === 'streamNotFound')
      return new InfoRow(this, t('Restore failed or in progress'), 'info', nameWithoutStreamText);
    this.hasFailed = true;
    return new ErrorRow(this, error, { context: this.context, stream: this.stream });
  }

  private createEntriesRow(): EntriesRow | undefined {
    const { context, stream } = this;
    const bucket = bucketOf(stream);
    const list = bucket && this.services.entryLists?.of({ context, bucket });
    return list && new EntriesRow(this, `${context}/${stream}`, list);
  }

  /** Reloads the row after an error once the stream responds. */
  private async retryRead(api: JetStreamApi): Promise<void> {
    await api.streamInfo(this.stream);
    if (!this.hasFailed) return;
    this.clearChildren();
    this.services.redraw(this);
  }

  private async isStillMissing(): Promise<boolean> {
    const { missing } = await this.services.connections.use(this.context, (api) => api.listStreams());
    return missing.includes(this.stream);
  }
}

const probeText = t(
  'JetStream Backup creates this empty stream for a moment to test placement and free storage. If it remains, it reserves storage and is safe to delete.',
);

const nameWithoutStreamText = t(
  'The name is in use, but the stream does not exist: a restore failed or is in progress',
);

function describePartialStream({ state }: StreamInfo): string {
  return t(
    'Contains {0} and accepts no new ones: a restore failed or is in progress',
    countOf(state.messages, 'message'),
  );
}

/** Returns a text that changes whenever a message is added or removed. */
function contentVersionOf({ state }: StreamInfo): string {
  return `${state.lastSeq}/${state.messages}`;
}

/** Returns the context value for the menu `when` clauses in `package.json`. */
function contextValueOf(info: StreamInfo, isReset: boolean): string {
  const { name, storage = 'file', mirror } = info.config;
  const flags = [
    bucketOf(name) && 'bucket',
    isReset && 'reset',
    mayBeRestoreLeftover(info) && 'left',
    isClustered(info) && 'clustered',
    mirror && 'mirror',
  ];
  return ['stream', storage, ...flags].filter(Boolean).join(' ');
}

function iconOf({ config }: StreamInfo): ThemeIcon {
  return config.sealed ? sealedIcon : kindIcons[streamKindOf(config)];
}

/** Returns a stream's latest backup without the data loss that it reveals. */
function withoutReset(backup: VerifiedBackup): VerifiedBackup {
  const latest = { ...(latestBackupOf(backup) ?? backup) };
  delete latest.reset;
  return latest;
}
