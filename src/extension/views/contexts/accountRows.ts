import {
  compareNames,
  inTurns,
  toBackupError,
  type BackupError,
  type FirstStreams,
  type JetStreamApi,
  type StreamInfo,
  type StreamListing,
} from '../../../engine';
import type { ListedStreams } from '../../services/backups/lastBackups';
import { AccountReader, type AccountReading } from '../../services/contexts/accountReader';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { ErrorRow, InfoRow } from '../noteRows';
import type { Row } from '../row';
import { AccountRow } from './accountRow';
import { StreamRow } from './streamRow';
import { mostSingleRows, type RowServices } from './rowServices';

/** Up to so many streams are listed soon enough to be drawn once. */
const listedSoon = 1000;

/** The account and the streams of a context, as rows below it: read once, and again as long as they are shown. */
export class AccountRows {
  private showFirst: (rows: readonly Row[]) => void = () => undefined;
  /** What can be shown of a large account while the rest is listed. Of another one it never resolves. */
  readonly firstRows = new Promise<readonly Row[]>((resolve) => (this.showFirst = resolve));
  /** Whether it has resolved. */
  hasFirstRows = false;
  private readonly reader = new AccountReader();
  private account: Row | undefined;
  /** By name, in order. */
  private streams: ReadonlyMap<string, StreamRow> = new Map();
  /** Why the streams are not known. */
  private refusal: Row | undefined;
  private ended = false;

  constructor(
    private readonly parent: Row & { readonly context: string },
    private readonly services: RowServices,
  ) {}

  /** None until they were read. */
  get rows(): readonly Row[] {
    if (this.account === undefined) return [];
    if (this.refusal !== undefined) return [this.account, this.refusal];
    return [
      this.account,
      ...(this.streams.size === 0 ? [new InfoRow(this.parent, t('No streams'))] : this.streams.values()),
    ];
  }

  streamRow(stream: string): StreamRow | undefined {
    return this.streams.get(stream);
  }

  /** What is read from now on is about something else. */
  end(): void {
    this.ended = true;
  }

  /**
   * The account and the streams are asked for side by side; one may be refused without the other.
   *
   * @throws BackupError where both are
   */
  async read(api: JetStreamApi): Promise<void> {
    const { context } = this.parent;
    this.services.lastBackups.follow(context);
    const { account, listing } = await this.reader.read(api, (first) => this.learnFirst(first));
    if (listing.status === 'rejected' && account.status === 'rejected') throw account.reason;
    if (this.ended) return;
    if (listing.status === 'fulfilled') await this.learnStreams(listing.value, account, api);
    else this.refusal = this.errorRow(listing.reason);
    this.learnAccount(account, api);
  }

  /**
   * Reads them again. Rows that stay are the same objects.
   *
   * @param told whether the servers said that streams changed
   * @returns the rows to be drawn again; the one above all where others are below it now
   * @throws BackupError where it cannot be known now how they are
   */
  async readAgain(api: JetStreamApi, told: boolean): Promise<Row[]> {
    const { account, listing } = await this.reader.readAgain(api, told);
    const problem = problemOf(account) ?? problemOf(listing);
    if (problem !== undefined) throw problem;
    if (this.ended) return [];
    const streams = listing?.status === 'fulfilled' ? await this.learnStreams(listing.value, account, api) : [];
    return [...this.learnAccount(account, api), ...streams];
  }

  /** The note stands where the account will. */
  private learnFirst({ streams, total }: FirstStreams): void {
    if (this.ended || total <= listedSoon) return;
    this.hasFirstRows = true;
    const { parent, services } = this;
    const rows = streams.map((info) => new StreamRow(parent, services, parent.context, info.config.name, info));
    this.streams = new Map(rows.map((row) => [row.stream, row]));
    this.showFirst([new InfoRow(parent, t('Listing {0}…', countOf(total, 'stream')), 'loading~spin'), ...rows]);
  }

  private learnAccount(account: AccountReading['account'], { connection }: JetStreamApi): Row[] {
    const { account: row } = this;
    if (row instanceof AccountRow) return account.status === 'fulfilled' && row.learn(account.value) ? [row] : [];
    if (row !== undefined && account.status === 'rejected') return [];
    this.account =
      account.status === 'fulfilled'
        ? new AccountRow(this.parent, account.value, connection.server)
        : this.errorRow(account.reason);
    return [this.parent];
  }

  private async learnStreams(
    listing: StreamListing,
    account: AccountReading['account'],
    { rules, clustered }: JetStreamApi,
  ): Promise<Row[]> {
    const { context } = this.parent;
    const { drift, lastBackups } = this.services;
    const before = this.streams;
    const changed: Row[] = [];
    const outdated: Row[] = [];
    const rows = await inTurns(infosOf(listing), ([name, info]): [string, StreamRow] => {
      const row = before.get(name);
      if (row?.learn(info) === true) changed.push(row);
      else if (row?.isOutdated === true) outdated.push(row);
      return [name, row ?? new StreamRow(this.parent, this.services, context, name, info)];
    });
    if (this.ended) return [];
    const known = account.status === 'fulfilled' ? account.value : undefined;
    drift.streamsListed(context, listing, { version: rules.version, clustered }, known);
    const isSame = rows.length === before.size && rows.every(([name]) => before.has(name));
    if (isSame && this.account !== undefined && this.refusal === undefined) {
      // Ages of backups go on in all rows at once: never are all drawn for that, but some each time.
      return [...changed, ...outdated.slice(0, Math.max(0, mostSingleRows / 2 - changed.length))];
    }
    this.streams = new Map(rows);
    this.refusal = undefined;
    lastBackups.streamsListed(context, listedStreams(listing, rules.memorySnapshots));
    return [this.parent];
  }

  private errorRow(error: unknown): Row {
    return new ErrorRow(this.parent, toBackupError(error), { context: this.parent.context });
  }
}

/** By name, in order; without an answer for those that are missing. */
function infosOf({ streams, missing }: StreamListing): [string, StreamInfo | undefined][] {
  const infos = streams.map((info): [string, StreamInfo | undefined] => [info.config.name, info]);
  if (missing.length === 0) return infos;
  const silent = missing.map((name): [string, undefined] => [name, undefined]);
  return [...infos, ...silent].sort(([a], [b]) => compareNames(a, b));
}

/** Why it could not be read; what the user may not see is no problem. */
function problemOf(result: PromiseSettledResult<unknown> | undefined): BackupError | undefined {
  if (result?.status !== 'rejected') return undefined;
  const error = toBackupError(result.reason);
  return error.code === 'permissionDenied' ? undefined : error;
}

function listedStreams({ streams, missing }: StreamListing, memorySnapshots: boolean): ListedStreams {
  const inMemory = streams.filter(({ config }) => config.storage === 'memory').map(({ config }) => config.name);
  const names = [...streams.map(({ config }) => config.name), ...missing];
  return { names, notBackedUp: new Set(memorySnapshots ? [] : inMemory) };
}
