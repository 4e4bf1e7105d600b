import { ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import {
  applyLiveState,
  extentOf,
  latestOf,
  mayBeLeftByRestore,
  troubleOfStream,
  unansweredStream,
  type BackupError,
  type JetStreamApi,
  type StreamInfo,
  type VerifiedBackup,
} from '../../../engine';
import { backupAge } from '../../ui/backupAge';
import { describeStream, kindOf, streamKindNames, type StreamKind } from '../../ui/describeAccount';
import { countOf, phrase } from '../../ui/format';
import { t } from '../../ui/l10n';
import { ErrorRow, InfoRow } from '../noteRows';
import { linesOf } from '../linesOf';
import { Row } from '../row';
import { ConsumerRows } from './consumerRows';
import { markUri, type Mark } from './decorations';
import { changeLines, markOf, noteOf } from './driftMarks';
import { FileOnlyRow } from './filesRow';
import { isClustered } from './isClustered';
import type { RowServices } from './rowServices';
import { backupLines, overdueNote, resetMark, streamTooltip } from './tooltips';

const kindIcons: Readonly<Record<StreamKind, ThemeIcon>> = {
  keyValue: new ThemeIcon('key'),
  objects: new ThemeIcon('package'),
  mirror: new ThemeIcon('mirror'),
  sourced: new ThemeIcon('git-merge'),
  memory: new ThemeIcon('chip'),
  plain: new ThemeIcon('database'),
};
const sealedIcon = new ThemeIcon('lock');

/** One stream. Nothing is asked for it alone until it opens. */
export class StreamRow extends Row {
  /** Known once it was opened, and something is there. */
  private below: ConsumerRows | undefined;
  private hasFailed = false;
  /** When {@link info} was read, in milliseconds since 1970. */
  private readAt = Date.now();

  /** @param info as it was read last; undefined where no server answered for it */
  constructor(
    parent: Row,
    private readonly services: RowServices,
    override readonly context: string,
    override readonly stream: string,
    private info: StreamInfo | undefined,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { info, stream, mark } = this;
    const item = new TreeItem(stream, TreeItemCollapsibleState.Collapsed);
    item.id = `${this.context}/${stream}`;
    const backup = this.backupAge;
    const description = info === undefined ? t('no answer') : describeStream(info);
    // A narrow view cuts what stands last.
    const isReset = this.backup?.reset !== undefined;
    const parts = this.isOverdue ? [backup, description] : [description, backup];
    item.description = phrase(isReset ? t('reset') : '', ...parts);
    item.iconPath = info === undefined ? kindIcons.plain : iconOf(info);
    item.contextValue = info === undefined ? 'stream unanswered' : contextValueOf(info, isReset);
    if (mark !== undefined) item.resourceUri = markUri(mark, item.id);
    return item;
  }

  override inWords() {
    const { info, mark } = this;
    return [info && streamKindNames[kindOf(info.config)], info?.config.sealed ? t('sealed') : '', mark?.text];
  }

  override tooltip(): MarkdownString {
    const { info, stream, drift } = this;
    const { lastBackups } = this.services;
    const backup = backupLines(latestOf(this.backup));
    const overdue = this.isOverdue ? overdueNote(lastBackups.days) : undefined;
    return info === undefined
      ? linesOf(stream, backup, unansweredStream, overdue)
      : streamTooltip(info, {
          changes: changeLines(drift),
          notes: [resetMark(this.backup), troubleOfStream(info), overdue, noteOf(drift)],
          backup,
        });
  }

  /** What stands in files only is known when they were read, and may change while the stream is open. */
  override async children(): Promise<readonly Row[]> {
    const notes = await super.children();
    const gone = this.services.drift.consumersOnlyInFiles(this.context, this.stream);
    return [...(this.below?.rows ?? notes), ...gone.map((file) => new FileOnlyRow(this, this.context, file))];
  }

  /** The row of one of its consumers, if it was listed. */
  async consumerRow(consumer: string): Promise<Row | undefined> {
    if (!this.isLoaded) return undefined;
    return (await this.children()).find((row) => row.consumer === consumer);
  }

  override forget(): void {
    super.forget();
    this.below = undefined;
    this.hasFailed = false;
  }

  /**
   * What a listing has that is newer.
   *
   * @returns whether the row is to be drawn again
   */
  learn(info: StreamInfo | undefined): boolean {
    // With an answer there are other rows below it than without.
    if ((info === undefined) !== (this.info === undefined)) this.forget();
    return this.hasChangedBy(() => {
      this.info = info;
      this.readAt = Date.now();
    });
  }

  /** Reads it again while it is open, and draws what is other than before. */
  async update(api: JetStreamApi): Promise<void> {
    const { below } = this;
    if (this.hasFailed) return await this.tryAgain(api);
    if (below === undefined) return;
    const found = await below.ask(api);
    if (this.below !== below) return;
    const own = this.learn(found.info) ? [this] : [];
    for (const row of [...own, ...below.learn(found)]) this.services.redraw(row);
  }

  private get mark(): Mark | undefined {
    const trouble = this.info === undefined ? unansweredStream : troubleOfStream(this.info);
    // What is broken matters more than what differs.
    return resetMark(this.backup) ?? trouble ?? markOf(this.drift);
  }

  private get drift() {
    return this.services.drift.of(this.context, { stream: this.stream });
  }

  private get isOverdue(): boolean {
    return this.services.lastBackups.isOverdue(this.context, this.stream);
  }

  private get backup(): VerifiedBackup | undefined {
    const backup = this.services.lastBackups.of(this.context, this.stream);
    // A lagging replica may have answered, or another process may have taken a backup since.
    const isLeaderless = this.info?.cluster !== undefined && this.info.cluster.leader === undefined;
    const isUncertain = isLeaderless || this.readAt < Date.parse(latestOf(backup)?.takenAt ?? '');
    return this.info === undefined || isUncertain ? backup : applyLiveState(backup, extentOf(this.info));
  }

  private get backupAge(): string {
    return backupAge(latestOf(this.backup)?.takenAt, this.isOverdue);
  }

  protected override async load(): Promise<readonly Row[]> {
    const below = new ConsumerRows(this, this.services.drift);
    const found = await this.services.connections.use(this.context, (api) => below.ask(api));
    // One that answers for itself and in no listing is a part of a restore, which failed or goes on.
    if (this.info === undefined && (await this.isStillMissing())) return [new InfoRow(this, partial(found.info))];
    below.learn(found);
    // The row above must not say otherwise than those below it.
    if (this.hasChangedBy(() => (this.info = found.info))) this.services.redraw(this);
    this.below = below;
    return below.rows;
  }

  protected override failure(error: BackupError): Row {
    // It was listed, so that somebody has the name.
    if (this.info === undefined && error.code === 'streamNotFound') return new InfoRow(this, nameOnly);
    this.hasFailed = true;
    return new ErrorRow(this, error, { context: this.context, stream: this.stream });
  }

  /** What could not be had is asked for anew once the stream answers. */
  private async tryAgain(api: JetStreamApi): Promise<void> {
    await api.streamInfo(this.stream);
    if (!this.hasFailed) return;
    this.forget();
    this.services.redraw(this);
  }

  private async isStillMissing(): Promise<boolean> {
    const { missing } = await this.services.connections.use(this.context, (api) => api.listStreams());
    return missing.includes(this.stream);
  }
}

const nameOnly = t('The name is taken, and nothing is there: a restore of it failed, or goes on');

function partial({ state }: StreamInfo): string {
  return t('{0}, and it takes no others: a restore of it failed, or goes on', countOf(state.messages, 'message'));
}

/** What the conditions of the manifest's menus ask for. */
function contextValueOf(info: StreamInfo, isReset: boolean): string {
  const { storage = 'file', mirror } = info.config;
  return `stream ${storage}${isReset ? ' reset' : ''}${mayBeLeftByRestore(info) ? ' left' : ''}${isClustered(info) ? ' clustered' : ''}${mirror === undefined ? '' : ' mirror'}`;
}

function iconOf({ config }: StreamInfo): ThemeIcon {
  return config.sealed ? sealedIcon : kindIcons[kindOf(config)];
}
