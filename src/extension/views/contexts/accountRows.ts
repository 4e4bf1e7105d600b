import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import {
  compareNames,
  findUnfinishedApply,
  identifyDeployment,
  listClosedStreams,
  toBackupError,
  withoutProbes,
  type AccountInfo,
  type BackupError,
  type FirstStreamPage,
  type JetStreamApi,
  type StreamInfo,
  type StreamListing,
} from '../../../engine';
import { formatBytes, groupDigits, isLeaderless, mapYielding } from '../../../engine/helpers';
import type { ListedStreams } from '../../services/backups/lastBackups';
import { AccountReader, type AccountReading } from '../../services/contexts/accountReader';
import { countOf, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { maxUsageRatio } from '../../ui/texts/describeAccount';
import { formatBackupAge } from '../../ui/texts/formatBackupAge';
import { maxIndividualRedraws } from '../findChangedRows';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import type { RowServices } from './rowServices';
import { StreamRow } from './streamRow';
import { buildAccountTooltip } from './tooltips';

/** Maximum number of streams that can be listed quickly enough to be rendered in a single step. */
const maxStreamsInOneStep = 1000;

/**
 * The account and stream rows of a context. They are loaded once and refreshed while they are visible. Rows keep their
 * identity and only changed rows are rendered again, which preserves focus, tooltips and the scroll position.
 * Streams are not grouped. Groups would render faster in a huge account, but VS Code's Find skips collapsed rows.
 */
export class AccountRows {
  private resolveFirstRows: (rows: readonly Row[]) => void = () => undefined;
  /** Rows to show for a large account while the rest is being listed. Never resolves for a small account. */
  readonly firstRows = new Promise<readonly Row[]>((resolve) => (this.resolveFirstRows = resolve));
  /** Whether the first page of a large account's streams has been provided through `firstRows`. */
  hasFirstRows = false;
  /** Describes the streams that lack a server, as of the latest listing. Undefined if there are none. */
  outage: string | undefined;
  /** Whether the latest listing had a stream that an apply has not finished. */
  hasUnfinishedApply = false;
  private readonly reader = new AccountReader();
  private account: Row | undefined;
  /** Stream rows by name, in sorted order. */
  private streams: ReadonlyMap<string, StreamRow> = new Map();
  /** Whether the latest listing had a stream behind a fence, which is missing while it is replaced. */
  private hasClosedStreams = false;
  /** Error row that explains why the streams could not be listed. */
  private listingErrorRow: Row | undefined;
  private isObsolete = false;
  /** Time before the latest listing was requested, in milliseconds since 1970. */
  private requestedAt = 0;

  constructor(
    private readonly parent: Row & { readonly context: string },
    private readonly services: RowServices,
  ) {}

  /** The current rows. Empty until they have been loaded. */
  get rows(): readonly Row[] {
    if (this.account === undefined) return [];
    if (this.listingErrorRow !== undefined) return [this.account, this.listingErrorRow];
    const isEmpty =
      this.streams.size === 0 &&
      !this.hasClosedStreams &&
      !this.services.operations?.closedStreamsOf(this.parent.context).size;
    return [this.account, ...(isEmpty ? [new InfoRow(this.parent, t('No streams'))] : this.streams.values())];
  }

  streamRow(stream: string): StreamRow | undefined {
    return this.streams.get(stream);
  }

  /** Marks these rows as obsolete, so that pending results are discarded. */
  markObsolete(): void {
    this.isObsolete = true;
  }

  /**
   * Requests the account and the streams concurrently. Either request can fail independently.
   *
   * @throws BackupError if both fail.
   */
  async read(api: JetStreamApi): Promise<void> {
    const { context } = this.parent;
    this.services.lastBackups.track(context);
    this.requestedAt = Date.now();
    const { account, listing } = await this.reader.read(api, (first) => this.applyFirstPage(first));
    if (listing.status === 'rejected' && account.status === 'rejected') throw account.reason;
    if (this.isObsolete) return;
    this.services.drift.invalidateConsumers(context);
    if (listing.status === 'fulfilled') await this.applyStreams(listing.value, account, api);
    else this.listingErrorRow = this.createErrorRow(listing.reason);
    this.applyAccount(account, api);
  }

  /**
   * Refreshes the rows, reusing the objects of rows that still exist.
   *
   * @param hasStreamChanges Whether the servers reported stream changes.
   * @returns The rows to render again, including the parent if its children changed.
   * @throws BackupError if the current state cannot be read.
   */
  async refresh(api: JetStreamApi, hasStreamChanges: boolean): Promise<Row[]> {
    this.requestedAt = Date.now();
    const { account, listing } = await this.reader.refresh(api, hasStreamChanges);
    const problem = nonPermissionErrorOf(account) ?? nonPermissionErrorOf(listing);
    if (problem !== undefined) throw problem;
    if (this.isObsolete) return [];
    const streams = listing?.status === 'fulfilled' ? await this.applyStreams(listing.value, account, api) : [];
    return [...this.applyAccount(account, api), ...streams];
  }

  /** Shows the first streams of a large account, with a progress row in place of the account row. */
  private applyFirstPage({ streams, total }: FirstStreamPage): void {
    if (this.isObsolete || total <= maxStreamsInOneStep) return;
    this.hasFirstRows = true;
    const { parent, services } = this;
    const rows = streams.map((info) => new StreamRow(parent, services, parent.context, info.config.name, info));
    this.streams = new Map(rows.map((row) => [row.stream, row]));
    this.resolveFirstRows([new InfoRow(parent, t('Listing {0}…', countOf(total, 'stream')), 'loading~spin'), ...rows]);
  }

  private applyAccount(account: AccountReading['account'], { connection }: JetStreamApi): Row[] {
    const { account: row } = this;
    if (row instanceof AccountRow) return account.status === 'fulfilled' && row.applyInfo(account.value) ? [row] : [];
    if (row !== undefined && account.status === 'rejected') return [];
    this.account =
      account.status === 'fulfilled'
        ? new AccountRow(this.parent, account.value, connection.server, () =>
            this.services.lastBackups.listBackupTimes(this.parent.context),
          )
        : this.createErrorRow(account.reason);
    return [this.parent];
  }

  private async applyStreams(
    listing: StreamListing,
    account: AccountReading['account'],
    api: JetStreamApi,
  ): Promise<Row[]> {
    const { context } = this.parent;
    const { drift, lastBackups, losses } = this.services;
    const deployment = identifyDeployment(api);
    lastBackups.recordDeployment(context, deployment);
    const before = this.streams;
    const changed: Row[] = [];
    const outdated: Row[] = [];
    const closed = listClosedStreams(listing);
    const rows = await mapYielding(listInfosByName(listing), ([name, info]): [string, StreamRow] => {
      const row = before.get(name);
      if (row?.applyInfo(info, closed.has(name)) === true) changed.push(row);
      else if (row?.isOutdated === true) outdated.push(row);
      return [name, row ?? new StreamRow(this.parent, this.services, context, name, info, closed.has(name))];
    });
    if (this.isObsolete) return [];
    const accountInfo = account.status === 'fulfilled' ? account.value : undefined;
    const counted = withoutProbes(listing);
    drift.recordStreamListing(context, counted, api, accountInfo);
    this.services.operations?.recordListing(context, listing);
    void losses?.recordListing(context, listing, { time: this.requestedAt, deployment });
    const outage = describeOutage(counted, closed);
    const hasUnfinishedApply = listing.streams.some(({ config }) => findUnfinishedApply(config));
    if (outage !== this.outage || hasUnfinishedApply !== this.hasUnfinishedApply) changed.push(this.parent);
    this.outage = outage;
    this.hasUnfinishedApply = hasUnfinishedApply;
    if (rows.length === 0 && this.hasClosedStreams !== closed.size > 0) changed.push(this.parent);
    this.hasClosedStreams = closed.size > 0;
    const isSame = rows.length === before.size && rows.every(([name]) => before.has(name));
    if (isSame && this.account !== undefined && this.listingErrorRow === undefined) {
      // Many rows can become outdated at the same time, so update only a batch of rows on each refresh.
      return [...changed, ...outdated.slice(0, Math.max(0, maxIndividualRedraws / 2 - changed.length))];
    }
    this.streams = new Map(rows);
    this.listingErrorRow = undefined;
    lastBackups.recordStreamListing(context, toListedStreams(counted, api.rules.supportsMemorySnapshots));
    return [this.parent];
  }

  private createErrorRow(error: unknown): Row {
    return new ErrorRow(this.parent, toBackupError(error), { context: this.parent.context });
  }
}

/** @param closed The streams behind a fence, which do not respond while they are uploaded. */
function describeOutage({ streams, missing }: StreamListing, closed: ReadonlyMap<string, unknown>): string | undefined {
  const leaderless = streams.filter(isLeaderless).map(({ config }) => config.name);
  const unavailable = [...missing, ...leaderless].filter((name) => !closed.has(name)).length;
  if (unavailable > 0) return t('{0} down', countOf(unavailable, 'stream'));
  const degraded = streams.filter(({ cluster }) => cluster?.replicas.some(({ offline }) => offline)).length;
  return degraded === 0 ? undefined : t('{0} degraded', countOf(degraded, 'stream'));
}

/** Returns name and info pairs sorted by name. The info is undefined for streams that did not respond. */
function listInfosByName({ streams, missing }: StreamListing): [string, StreamInfo | undefined][] {
  const infos = streams.map((info): [string, StreamInfo | undefined] => [info.config.name, info]);
  if (missing.length === 0) return infos;
  const unresponsiveStreams = missing.map((name): [string, undefined] => [name, undefined]);
  return [...infos, ...unresponsiveStreams].sort(([a], [b]) => compareNames(a, b));
}

/**
 * Returns the error of a failed request, or undefined if the request succeeded, was not sent or was denied permission.
 */
function nonPermissionErrorOf(result: PromiseSettledResult<unknown> | undefined): BackupError | undefined {
  if (result?.status !== 'rejected') return undefined;
  const error = toBackupError(result.reason);
  return error.code === 'permissionDenied' ? undefined : error;
}

function toListedStreams({ streams, missing }: StreamListing, supportsMemorySnapshots: boolean): ListedStreams {
  const unreadable = streams
    .filter(({ config: { storage, retention = 'limits' } }) => storage === 'memory' && retention !== 'limits')
    .map(({ config }) => config.name);
  const names = [...streams.map(({ config }) => config.name), ...missing];
  return { names, notBackedUp: new Set(supportsMemorySnapshots ? [] : unreadable) };
}

/** The account row, which shows the age of the backups, usage and limits. */
class AccountRow extends Row {
  constructor(
    parent: Row,
    private account: AccountInfo,
    private readonly address: string,
    private readonly listBackupTimes: () => (string | undefined)[],
  ) {
    super(parent);
  }

  /** Updates the account information and returns whether the row must be rendered again. */
  applyInfo(account: AccountInfo): boolean {
    return this.applyAndCheckChanged(() => (this.account = account)) || this.isOutdated;
  }

  override item(): TreeItem {
    const item = new TreeItem(t('Account'));
    item.id = `${this.parent?.context}//account`;
    const { streams, storage, memory } = this.account;
    item.description = this.isNearlyFull
      ? t('nearly full')
      : (this.describeBackups() ?? joinWithDots(countOf(streams, 'stream'), formatBytes(storage + memory)));
    item.iconPath = this.isNearlyFull
      ? new ThemeIcon('warning', new ThemeColor('list.warningForeground'))
      : new ThemeIcon('dashboard');
    item.contextValue = 'account';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildAccountTooltip(this.account, this.address);
  }

  /** Returns the age of the least recently backed-up stream, or how many streams have a backup. Undefined if none has. */
  private describeBackups(): string | undefined {
    const all = this.listBackupTimes();
    const times = all.filter((time) => time !== undefined);
    if (times.length === 0) return undefined;
    return times.length < all.length
      ? t('{0} of {1} backed up', groupDigits(times.length), groupDigits(all.length))
      : formatBackupAge(times.reduce((oldest, time) => (time < oldest ? time : oldest)));
  }

  private get isNearlyFull(): boolean {
    return maxUsageRatio(this.account) >= 0.9;
  }
}
