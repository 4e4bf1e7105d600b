import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, type MarkdownString } from 'vscode';
import {
  findMissingUrlWarning,
  formatProxyForDisplay,
  formatUrlForDisplay,
  isBackupError,
  reasonOf,
  type BackupError,
  type ContextEntry,
  type JetStreamApi,
} from '../../../engine';
import { commandId } from '../../ids';
import type { Connections } from '../../services/contexts/connections';
import type { Protection } from '../../services/contexts/contextGuard';
import type { ConnectionState } from '../../services/contexts/sharedConnection';
import { formatLosses, mismatchOf } from '../../ui/dataLoss';
import { formatFirstNames, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import {
  describeScheduleActivity,
  hasScheduleWarning,
  buildScheduleTooltipLines,
  buildScheduleWarning,
} from '../../ui/texts/scheduleText';
import { buildTooltip, type TooltipLine } from '../buildTooltip';
import { dataLossIcon, DataLossRow } from '../dataLossRow';
import { maxIndividualRedraws } from '../findChangedRows';
import { ErrorRow, InfoRow } from '../noteRows';
import { ResolveOperationRow } from '../resolveOperationRow';
import { Row } from '../row';
import { AccountRows } from './accountRows';
import { closedMark, createMarkUri, labelOfMark } from './decorations';
import { ConfigurationFilesRow } from './filesRow';
import type { RowServices } from './rowServices';
import type { StreamRow } from './streamRow';

const maxMissingNames = 20;
const warningIcon = new ThemeIcon('warning', new ThemeColor('list.warningForeground'));

/** A context, with its account and streams as children. The same object is reused as long as the context exists. */
export class ContextRow extends Row {
  override readonly context: string;
  override readonly isSlowToLoad = true;
  selected = false;
  /** Whether the row is empty because the connection failed or a protected context has not been connected yet. */
  lacksConnection = false;
  /** Row that compares the streams with the configuration files in the workspace, or offers to export them. */
  readonly files: ConfigurationFilesRow;
  private readonly loss: DataLossRow;
  private readonly connections: Connections;
  private account: AccountRows | undefined;
  /** Error that prevented the account and its streams from being loaded. */
  private listingError: BackupError | undefined;
  /** Error of the last refresh, which means that the rows may be out of date. */
  private refreshError: BackupError | undefined;
  /**
   * Whether the streams have been listed before. If so, a reload keeps the old rows until it finishes, because showing
   * a partial list would lose the user's scroll position.
   */
  private wasListed = false;

  constructor(
    public entry: ContextEntry,
    private readonly services: RowServices,
  ) {
    super(undefined);
    this.context = entry.name;
    this.connections = services.connections;
    this.files = new ConfigurationFilesRow(this, entry.name, services);
    this.loss = new DataLossRow(this, entry.name, () => [...(services.losses?.of(entry.name).values() ?? [])]);
  }

  override item(): TreeItem {
    const { file } = this.entry;
    const item = new TreeItem(this.context, TreeItemCollapsibleState.Collapsed);
    item.id = this.context;
    const rowAppearance =
      file === undefined
        ? damagedFileAppearance
        : connectionAppearanceOf(this.connections.stateOf(this.context), this.protection);
    const state = this.refreshError === undefined ? rowAppearance.text : t('not up to date');
    const schedule = this.services.schedules?.stateOf(this.context);
    const hasWarning = file !== undefined && hasScheduleWarning(schedule);
    const { lostCount, outage } = this;
    const running = this.services.operations?.isInProgress(this.context) ? t('operation in progress') : undefined;
    const unfinished = this.closedStreams.size > 0 && !running ? t('unfinished operation') : undefined;
    const apply = this.account?.hasUnfinishedApply ? t('unfinished apply') : undefined;
    const needsAttention = hasWarning || outage || unfinished || apply;
    const problemIcon = lostCount > 0 ? dataLossIcon : needsAttention ? warningIcon : undefined;
    // A lock or a broken connection keeps its symbol, in the color of the problem.
    const keepsSymbol = this.protection !== 'none' || rowAppearance.text !== '';
    const symbol = this.protection === 'none' ? rowAppearance.icon.id : 'lock';
    item.iconPath =
      problemIcon && keepsSymbol ? new ThemeIcon(symbol, problemIcon.color) : (problemIcon ?? rowAppearance.icon);
    // The count of a loss is outdated while the server cannot be read.
    const loss = lostCount > 0 ? state || formatLosses(this.loss.listLost()) : undefined;
    const activity = file && schedule && describeScheduleActivity(schedule);
    item.description = loss ?? outage ?? (state || unfinished || apply || running || activity || this.describeSetup());
    const flags = [
      file === undefined ? 'damaged' : lostCount > 0 ? 'lost' : outage ? 'outage' : unfinished && 'unfinished',
      this.selected && 'selected',
    ];
    item.contextValue = ['context', ...flags].filter(Boolean).join(' ');
    return item;
  }

  override accessibleDetails() {
    const { kind } = this.connections.stateOf(this.context);
    return [this.protection === 'protected' ? t('protected') : '', kind === 'connected' ? t('connected') : ''];
  }

  override tooltip(): MarkdownString {
    const { file, path, error } = this.entry;
    const state = this.connections.stateOf(this.context);
    const connection = 'error' in state ? reasonOf(state.error) : connectionNames[state.kind];
    const schedule = this.services.schedules?.stateOf(this.context);
    const lines: TooltipLine[] = [
      [t('Error'), error?.message],
      [t('Description'), file?.description],
      [t('Servers'), file && formatUrlForDisplay(file.url ?? '')],
      [t('SOCKS5 proxy'), file?.socks_proxy ? formatProxyForDisplay(file.socks_proxy) : undefined],
      [t('Warning'), file && findMissingUrlWarning(file, this.context)],
      [t('Connection'), file && connection],
      [t('Last check'), this.lostCount > 0 ? formatLosses(this.loss.listLost()) : undefined],
      [t('Outage'), this.outage],
      [t('Not up to date'), this.refreshError && reasonOf(this.refreshError)],
      [t('Selected'), this.selected ? t('the default context, also for the NATS CLI') : ''],
      [t('Protection'), protectionTexts[this.protection]],
      ...buildScheduleTooltipLines(schedule),
      [t('File'), path],
    ];
    return buildTooltip(this.context, lines, buildScheduleWarning(schedule));
  }

  override async children(): Promise<readonly Row[]> {
    const loaded = super.children();
    const firstRowsPromise = this.wasListed ? undefined : this.account?.firstRows;
    const fallbackRows = await Promise.race(firstRowsPromise === undefined ? [loaded] : [loaded, firstRowsPromise]);
    const [first, ...others] = this.account?.rows ?? [];
    if (first === undefined) return fallbackRows;
    return [
      ...this.createClosedRows(),
      ...(this.lostCount > 0 ? [this.loss, ...this.createMissingRow()] : []),
      first,
      this.files,
      ...others,
    ];
  }

  /** Resolves when all streams are listed or listing fails. {@link children} may return the first streams earlier. */
  async waitUntilListed(): Promise<void> {
    await super.children();
  }

  /** Returns the row of a stream, if the streams have been listed. */
  streamRow(stream: string): StreamRow | undefined {
    return this.account?.streamRow(stream);
  }

  /** The row of the account, if it has been read. */
  get accountRow(): Row | undefined {
    return this.account?.rows[0];
  }

  override clearChildren(): void {
    super.clearChildren();
    this.account?.markObsolete();
    this.account = this.listingError = this.refreshError = undefined;
    this.lacksConnection = false;
  }

  /**
   * Refreshes the children and renders those that changed.
   *
   * @param hasStreamChanges Whether the servers reported stream changes.
   * @param expandedStreams Names of the expanded streams.
   */
  async update(api: JetStreamApi, hasStreamChanges: boolean, expandedStreams: ReadonlySet<string>): Promise<void> {
    const { account } = this;
    if (this.listingError !== undefined) return await this.retryRead(api, this.listingError);
    if (account === undefined || account.rows.length === 0) return;
    const changed = await account.refresh(api, hasStreamChanges).catch(asBackupErrorOrRethrow);
    if (this.account !== account) return;
    const problem = isBackupError(changed) ? changed : undefined;
    if (this.applyAndCheckChanged(() => (this.refreshError = problem))) this.services.redraw(this);
    if (isBackupError(changed)) return;
    for (const row of changed.length > maxIndividualRedraws ? [this] : changed) this.services.redraw(row);
    const streams = [...expandedStreams].flatMap((stream) => account.streamRow(stream) ?? []);
    await Promise.allSettled(streams.map((row) => row.update(api)));
  }

  protected override async load(): Promise<readonly Row[]> {
    if (this.entry.error !== undefined) throw this.entry.error;
    const account = (this.account = new AccountRows(this, this.services));
    const read = this.connections.useAutomatically(this.context, (api) => account.read(api));
    await read.finally(() => {
      // VS Code has only the first rows until a change event makes it fetch them again.
      const hasMoreRows = !this.wasListed && account.hasFirstRows;
      if (hasMoreRows || account.outage !== undefined || account.hasUnfinishedApply) this.services.redraw(this);
    });
    this.wasListed ||= account.rows.length > 0;
    return [];
  }

  protected override createFailureRow(error: BackupError): Row {
    this.listingError = error;
    this.lacksConnection = this.connections.stateOf(this.context).kind !== 'connected';
    if (error.code === 'protectedContext') return new ConnectRow(this, this.context);
    return new ErrorRow(this, error, { context: this.context });
  }

  /** Reloads the row after an error once the account responds. Permission errors are not retried. */
  private async retryRead(api: JetStreamApi, error: BackupError): Promise<void> {
    if (error.code === 'permissionDenied') return;
    await api.accountInfo();
    if (this.listingError !== error) return;
    this.clearChildren();
    this.services.redraw(this);
  }

  /** Returns the row of the unfinished operations, and one for each stream that they have deleted. */
  private createClosedRows(): Row[] {
    const closed = this.closedStreams;
    if (closed.size === 0) return [];
    const deleted = [...closed].filter(([name]) => this.streamRow(name) === undefined);
    const isInProgress = this.services.operations?.isInProgress(this.context);
    return [
      ...(isInProgress ? [] : [new ResolveOperationRow(this, this.context, closed)]),
      ...deleted.map(([name, description]) => new DeletedStreamRow(this, name, description)),
    ];
  }

  /** Names the lost streams that no longer exist, and therefore have no row of their own. */
  private createMissingRow(): Row[] {
    const lost = [...(this.services.losses?.of(this.context).values() ?? [])];
    const missing = lost.flatMap((each) => (mismatchOf(each) || this.streamRow(each.name) ? [] : each.name));
    const text = t('Missing: {0}', formatFirstNames(missing, maxMissingNames));
    return missing.length === 0 ? [] : [new InfoRow(this, text, 'circle-slash')];
  }

  /** Describes a context that has no problem. */
  private describeSetup(): string {
    const { context, protection } = this;
    const facts = [
      this.selected ? t('selected') : '',
      protection === 'readOnly' ? t('read-only') : '',
      this.services.schedules?.stateOf(context) && t('scheduled'),
      // The lock icon shows the connection only by its color.
      protection !== 'none' && this.connections.stateOf(context).kind === 'connected' ? t('connected') : '',
    ];
    return joinWithDots(...facts.filter(Boolean).slice(0, 2));
  }

  private get closedStreams(): ReadonlyMap<string, string> {
    return this.services.operations?.closedStreamsOf(this.context) ?? new Map();
  }

  private get lostCount(): number {
    return this.services.losses?.of(this.context).size ?? 0;
  }

  /** The listing is outdated without a connection, whose state the row then shows. */
  private get outage(): string | undefined {
    return this.connections.stateOf(this.context).kind === 'connected' ? this.account?.outage : undefined;
  }

  private get protection(): Protection {
    return this.connections.guard.protectionOf(this.context);
  }
}

/** The child row of a disconnected protected context. Clicking it connects the context. */
class ConnectRow extends Row {
  constructor(
    parent: ContextRow,
    override readonly context: string,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const item = new TreeItem(t('Connect'));
    item.description = t('protected context');
    item.iconPath = new ThemeIcon('plug');
    item.contextValue = 'connect';
    item.command = { command: commandId('connectContext'), title: t('Connect'), arguments: [this] };
    return item;
  }
}

/** A stream that an unfinished operation has deleted and not yet restored. */
class DeletedStreamRow extends Row {
  constructor(
    override readonly parent: ContextRow,
    private readonly name: string,
    private readonly description: string,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const item = new TreeItem(this.name);
    item.description = labelOfMark(closedMark);
    item.iconPath = new ThemeIcon('circle-slash');
    item.contextValue = 'info';
    item.resourceUri = createMarkUri(closedMark, `${this.parent.context}/${this.name}`);
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.name, [], closedMark, { text: this.description, icon: 'info' });
  }
}

const protectionTexts: Readonly<Record<Protection, string | undefined>> = {
  none: undefined,
  protected: t('Connects only on request. You must type its name to confirm every write.'),
  readOnly: t('Connects only on request and does not allow writes.'),
};

const connectionNames = { closed: t('closed'), connecting: t('connecting'), connected: t('connected') };

function asBackupErrorOrRethrow(error: unknown): BackupError {
  if (isBackupError(error)) return error;
  throw error;
}

/** Icon and text that a context row shows for its connection state or for an unreadable context file. */
interface ConnectionAppearance {
  icon: ThemeIcon;
  text: string;
}

const warningColor = new ThemeColor('list.warningForeground');
const errorColor = new ThemeColor('list.errorForeground');

const damagedFileAppearance: ConnectionAppearance = {
  icon: new ThemeIcon('error', errorColor),
  text: t('damaged file'),
};

/** Returns the icon for a connection state, and the text if the state is a problem. A protected context has a lock. */
function connectionAppearanceOf(state: ConnectionState, protection: Protection): ConnectionAppearance {
  const { icon, text } = defaultAppearances[state.kind];
  if (protection === 'none' || state.kind === 'connecting') return { icon, text };
  return { icon: new ThemeIcon('lock', icon.color), text };
}

const defaultAppearances: Readonly<Record<ConnectionState['kind'], ConnectionAppearance>> = {
  closed: { icon: new ThemeIcon('circle-outline'), text: '' },
  connecting: { icon: new ThemeIcon('loading~spin'), text: '' },
  connected: { icon: new ThemeIcon('plug', new ThemeColor('testing.iconPassed')), text: '' },
  disconnected: { icon: new ThemeIcon('debug-disconnect', warningColor), text: t('connection lost') },
  failed: { icon: new ThemeIcon('debug-disconnect', errorColor), text: t('not connected') },
};
