import { isBackupError } from '../../errors';
import type {
  AccountInfo,
  ConsumerConfig,
  ConsumerInfo,
  ConsumerListing,
  JsonObject,
  StreamConfig,
  StreamInfo,
  StreamListing,
} from '../../model';
import { EventLoopYielder } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import { isFenceName } from '../../util/fenceName';
import { isEmptyLoad } from '../../util/loadingSubject';
import { isBackupConsumerName, withoutBackupConsumers } from '../connection/readOnly';
import type { ServerConnection, ServerFacts } from '../connection/serverConnection';
import { apiRequest, sendChangeRequest, serverCodes } from './apiRequest';
import { ApiServer, isClusterExtension } from './apiServer';
import { readBoundedPages, readNames, readPages, type PagedListing } from './pages';
import { listOf, numberOf, objectOf, textOf, toAccountInfo, toConsumerInfo, toStreamInfo } from './replies';
import { serverRules, type ServerRules } from './serverRules';

/** Maximum number of small requests that a job sends concurrently. */
export const maxConcurrentApiRequests = 8;

/** The first page of a long stream listing. */
export interface FirstStreamPage {
  /** The streams for which a server responded. */
  streams: StreamInfo[];
  /** Total number of streams in the account. */
  total: number;
}

/** The JetStream API requests that jobs and views use. Each method throws the same errors as {@link apiRequest}. */
export class JetStreamApi {
  /** Info of the connected server when this object was created. It remains available after the connection closes. */
  readonly server: ServerFacts;

  private constructor(
    readonly connection: ServerConnection,
    private readonly apiServer: ApiServer,
  ) {
    this.server = connection.info;
  }

  /**
   * Creates an API client for a connection and detects which server handles its requests.
   *
   * @throws BackupError as {@link ApiServer.detect}
   */
  static async open(connection: ServerConnection): Promise<JetStreamApi> {
    return new JetStreamApi(connection, await ApiServer.detect(connection));
  }

  /** Version rules of the server that handles the API, which may differ from the connected server. */
  get rules(): ServerRules {
    return serverRules(this.apiServer.version);
  }

  /** Whether the server that handles the API is part of a cluster. */
  get clustered(): boolean {
    return this.apiServer.clustered;
  }

  /** Whether restores must run one at a time, with no concurrent stream creation or deletion. See `ServerRules`. */
  get requiresExclusiveRestore(): boolean {
    return !this.clustered && this.rules.requiresExclusiveRestore;
  }

  /** Whether the API is handled by the connected server or its cluster. */
  get isHandledLocally(): boolean {
    return this.apiServer.isConnected;
  }

  /** The `max_payload` of the server that handles the API, in bytes. Undefined if that server is not the connected one. */
  get maxPayload(): number | undefined {
    return this.isHandledLocally ? this.server.maxPayload : undefined;
  }

  /**
   * Detects exact server versions from a stream listing. Call this if exact versions matter. See
   * {@link ApiServer.detectLeaderVersions}.
   */
  async detectLeaderVersions(streams: readonly StreamInfo[]): Promise<void> {
    await this.apiServer.detectLeaderVersions(streams);
  }

  async accountInfo(): Promise<AccountInfo> {
    return toAccountInfo(await apiRequest(this.connection, ['INFO'], 'Reading the JetStream account'));
  }

  /**
   * Lists all streams of the account, sorted by name. Tolerates streams being created and deleted during the listing.
   *
   * @param onFirstPage Called with the first page before further pages are requested, if there are any.
   */
  async listStreams(onFirstPage?: (first: FirstStreamPage) => void): Promise<StreamListing> {
    const listing = { tokens: ['STREAM', 'LIST'], list: 'streams', what: 'Listing the streams' } as const;
    const pages = await this.readListingPages(listing, (page) => onFirstPage?.(toFirstStreamPage(page)));
    const listed = await convertPageEntries(pages, 'streams', toStreamInfo);
    const nameOf = (stream: StreamInfo) => stream.config.name;
    const find = (name: string) => this.findStream(name);
    const { entries, ...rest } = await this.completeListing(
      pages,
      listed,
      nameOf,
      () => this.readAllStreamNames(),
      find,
    );
    const reasons = pages.flatMap((page) => Object.entries(objectOf(page['offline'])));
    const keptOffline = Object.fromEntries(reasons.map(([name, reason]) => [name, textOf(reason)]));
    const emptyLoads = entries.filter(isEmptyLoad).map(nameOf);
    return separateFences({
      streams: entries.filter((info) => !isEmptyLoad(info)),
      ...rest,
      ...(emptyLoads.length > 0 && { emptyLoads }),
      ...(reasons.length > 0 && { keptOffline }),
    });
  }

  /** Lists the names of all assigned streams, including fences. */
  async streamNames(): Promise<string[]> {
    return [...(await this.readAllStreamNames()).names].sort(compareNames);
  }

  /**
   * Reads a stream's info. In a cluster, a stream without a leader causes a timeout or an error from another server,
   * never a 404.
   */
  async streamInfo(stream: string): Promise<StreamInfo> {
    return toStreamInfo(await apiRequest(this.connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`));
  }

  /** Reads a stream's info like {@link streamInfo}, but returns undefined if the stream does not exist. */
  async findStream(stream: string): Promise<StreamInfo | undefined> {
    try {
      return await this.streamInfo(stream);
    } catch (error) {
      if (isBackupError(error) && error.code === 'streamNotFound') return undefined;
      throw error;
    }
  }

  /** Lists a stream's consumers, sorted by name, without the temporary consumers of backups. */
  async listConsumers(stream: string): Promise<ConsumerInfo[]> {
    return (await this.readConsumerListing(stream)).consumers;
  }

  /**
   * Lists a stream's consumers and the names of those that did not respond, except those known to be ephemeral. The
   * temporary consumers of backups are in neither list.
   */
  async readConsumerListing(stream: string): Promise<ConsumerListing> {
    const listing = { list: 'consumers', what: `Listing the consumers of stream ${stream}` } as const;
    const pages = await this.readListingPages({ tokens: ['CONSUMER', 'LIST', stream], ...listing });
    const listed = await convertPageEntries(pages, 'consumers', toConsumerInfo);
    const names = () => this.readAllConsumerNames(stream);
    const find = (consumer: string) => this.findConsumer(stream, consumer);
    // A consumer whose servers are known to be offline is listed with its configuration, but without a name.
    const responded = listed.filter(({ name }) => name !== '');
    const offline = listed.filter(({ name }) => name === '').map(({ config }) => config);
    const { entries, missing, unsure } = await this.completeListing(pages, responded, ({ name }) => name, names, find);
    const unresponsiveReaders = missing.filter(isBackupConsumerName);
    const unresponsive = withoutEphemeral(
      missing.filter((name) => !isBackupConsumerName(name)),
      offline.filter(({ name = '' }) => !isBackupConsumerName(name)),
    );
    // A consumer that is deleted during the listing does not respond either.
    const assignedConsumerNames = unresponsive.length === 0 ? undefined : await names().catch(() => undefined);
    const stillMissing = unresponsive.filter((name) => assignedConsumerNames?.names.has(name) ?? true);
    return {
      consumers: withoutBackupConsumers(entries),
      missing: stillMissing,
      ...(stillMissing.length > 0 && offline.length >= missing.length && { areMissingOffline: true }),
      ...(unresponsiveReaders.length > 0 && { unresponsiveReaders }),
      ...(unsure && { unsure }),
    };
  }

  /**
   * Lists the names of the assigned consumers, even if the stream's server has none of its data. Returns an empty list
   * if the stream is not found.
   */
  async listConsumerNames(stream: string): Promise<string[]> {
    try {
      return [...(await this.readAllConsumerNames(stream)).names].sort(compareNames);
    } catch (error) {
      if (isBackupError(error) && error.code === 'streamNotFound') return [];
      throw error;
    }
  }

  /** Reads a consumer's info. Returns undefined if the consumer does not exist. */
  async findConsumer(stream: string, consumer: string, timeoutMs?: number): Promise<ConsumerInfo | undefined> {
    const tokens = ['CONSUMER', 'INFO', stream, consumer];
    try {
      return toConsumerInfo(
        await apiRequest(this.connection, tokens, `Reading consumer ${consumer} of ${stream}`, undefined, timeoutMs),
      );
    } catch (error) {
      if (isBackupError(error) && error.serverCode === serverCodes.consumerNotFound) return undefined;
      throw error;
    }
  }

  /**
   * Creates a stream. Fails if it exists with a different configuration, and succeeds if it exists with the same one.
   */
  async createStream(config: StreamConfig): Promise<StreamInfo> {
    const tokens = ['STREAM', 'CREATE', config.name];
    return toStreamInfo(
      await sendChangeRequest(this.connection, tokens, `Creating stream ${config.name}`, config, 20_000),
    );
  }

  /** Replaces a stream's entire configuration. Omitted fields are reset to their defaults. */
  async updateStream(config: StreamConfig): Promise<StreamInfo> {
    const tokens = ['STREAM', 'UPDATE', config.name];
    return toStreamInfo(
      await sendChangeRequest(
        this.connection,
        tokens,
        `Updating stream ${config.name}`,
        withoutEmptyPlacement(config),
        20_000,
      ),
    );
  }

  /**
   * Creates a consumer. If it exists with a different configuration, 2.10 and later fail, and older servers update it.
   */
  async createConsumer(stream: string, config: ConsumerConfig): Promise<ConsumerInfo> {
    return await this.putConsumer(stream, config, 'create');
  }

  /** Replaces a consumer's entire configuration. Omitted fields are reset to their defaults. */
  async updateConsumer(stream: string, config: ConsumerConfig): Promise<ConsumerInfo> {
    return await this.putConsumer(stream, config, 'update');
  }

  /**
   * Moves a consumer to a stream sequence. Requires {@link ServerRules.supportsConsumerReset}.
   *
   * @param seq Undefined to move it to its first unacknowledged message.
   * @param isRetried Whether the caller repeats a request that gets no reply, which shortens the timeout.
   */
  async resetConsumer(
    stream: string,
    consumer: string,
    seq: bigint | undefined,
    { isRetried = false } = {},
  ): Promise<void> {
    const what = `Moving consumer ${consumer} of stream ${stream} to ${seq === undefined ? 'its ack floor' : `sequence ${seq}`}`;
    await sendChangeRequest(
      this.connection,
      ['CONSUMER', 'RESET', stream, consumer],
      what,
      { seq },
      isRetried ? 10_000 : 20_000,
    );
  }

  /** Pauses a consumer until a time (RFC 3339), or resumes it without one. Requires nats-server 2.11. */
  async pauseConsumer(stream: string, consumer: string, until: string | undefined): Promise<void> {
    const what = `${until === undefined ? 'Resuming' : 'Pausing'} consumer ${consumer} of stream ${stream}`;
    await sendChangeRequest(this.connection, ['CONSUMER', 'PAUSE', stream, consumer], what, { pause_until: until });
  }

  async deleteStream(stream: string): Promise<void> {
    await sendChangeRequest(
      this.connection,
      ['STREAM', 'DELETE', stream],
      `Deleting stream ${stream}`,
      undefined,
      30_000,
    );
  }

  /**
   * Purges messages from a stream.
   *
   * @param subject Subject filter, which may contain the wildcards `*` and `>`.
   * @param before Purges only messages with a lower sequence.
   * @returns The number of purged messages.
   */
  async purgeStream(stream: string, { subject, before }: { subject?: string; before?: bigint }): Promise<number> {
    const body = {
      ...(subject === undefined ? {} : { filter: subject }),
      ...(before === undefined ? {} : { seq: before }),
    };
    const tokens = ['STREAM', 'PURGE', stream];
    return numberOf(
      (await sendChangeRequest(this.connection, tokens, `Purging stream ${stream}`, body, 30_000))['purged'],
    );
  }

  async deleteMessage(stream: string, seq: bigint): Promise<void> {
    const what = `Deleting message ${seq} of stream ${stream}`;
    await sendChangeRequest(this.connection, ['STREAM', 'MSG', 'DELETE', stream], what, { seq });
  }

  async deleteConsumer(stream: string, consumer: string): Promise<void> {
    const what = `Deleting consumer ${consumer} of stream ${stream}`;
    await sendChangeRequest(this.connection, ['CONSUMER', 'DELETE', stream, consumer], what);
  }

  private async putConsumer(
    stream: string,
    config: ConsumerConfig,
    action: 'create' | 'update',
  ): Promise<ConsumerInfo> {
    const name = config.durable_name ?? config.name ?? '';
    const tokens =
      config.durable_name === undefined ? ['CONSUMER', 'CREATE', stream] : buildDurableCreateTokens(stream, name);
    const what = `${action === 'create' ? 'Creating' : 'Updating'} consumer ${name} of ${stream}`;
    const body = { stream_name: stream, config, ...(this.rules.supportsConsumerActions ? { action } : {}) };
    return toConsumerInfo(await sendChangeRequest(this.connection, tokens, what, body, 20_000));
  }

  private async readListingPages(listing: PagedListing, onFirstPage?: (page: JsonObject) => void) {
    const mayCrossLeafNode = !this.isHandledLocally || isClusterExtension(this.server, this.clustered);
    return await (mayCrossLeafNode ? readBoundedPages : readPages)(this.connection, listing, onFirstPage);
  }

  private async readAllConsumerNames(stream: string): ReturnType<typeof readNames> {
    const what = `Listing the consumers of stream ${stream}`;
    return await readNames(this.connection, { tokens: ['CONSUMER', 'NAMES', stream], list: 'consumers', what });
  }

  private async readAllStreamNames(): ReturnType<typeof readNames> {
    const what = 'Listing the stream names';
    return await readNames(this.connection, { tokens: ['STREAM', 'NAMES'], list: 'streams', what });
  }

  /**
   * Sorts a listing and fills its gaps. An entry can move between pages while they are read, so any name that appears
   * on no page is requested individually. Names for which no server responded are returned as `missing`. If the meta
   * leader listed such an entry from its assignments, the entry is returned as `offline`.
   */
  private async completeListing<T>(
    pages: JsonObject[],
    listed: T[],
    nameOf: (entry: T) => string,
    names: () => ReturnType<typeof readNames>,
    find: (name: string) => Promise<T | undefined>,
  ): Promise<{ entries: T[]; offline: T[]; missing: string[]; unsure?: true }> {
    const yielder = new EventLoopYielder();
    const missing = new Set(pages.flatMap((page) => listOf(page['missing']).map(textOf)));
    const entries = new Map(listed.map((entry) => [nameOf(entry), entry]));
    const nameListing = pages.length === 1 ? { names: [], settled: true } : await names().catch(ignorePermissionDenied);
    await yielder.yieldIfDue();
    const skippedNames = [...nameListing.names].filter((name) => !entries.has(name) && !missing.has(name));
    await inParallel(skippedNames, maxConcurrentApiRequests, async (name) => {
      try {
        const entry = await find(name);
        if (entry !== undefined) entries.set(name, entry);
      } catch (error) {
        if (!isBackupError(error) || error.code !== 'timeout') throw error;
        missing.add(name);
      }
    });
    await yielder.yieldIfDue();
    const sorted = [...entries.values()].sort((a, b) => compareNames(nameOf(a), nameOf(b)));
    const selectEntries = (isMissing: boolean) => sorted.filter((entry) => missing.has(nameOf(entry)) === isMissing);
    const unsure = nameListing.settled ? {} : { unsure: true as const };
    return {
      entries: selectEntries(false),
      offline: selectEntries(true),
      missing: [...missing].sort(compareNames),
      ...unsure,
    };
  }
}

/**
 * Removes ephemeral consumers from the missing names. An ephemeral consumer may have no name in its configuration, in
 * which case it can be identified only if every missing consumer is listed.
 */
function withoutEphemeral(missing: string[], offline: readonly ConsumerConfig[]): string[] {
  const durableNames = new Set(offline.map((config) => config.durable_name));
  const listed = new Set(offline.map((config) => config.name));
  return missing.filter((name) => durableNames.has(name) || (offline.length < missing.length && !listed.has(name)));
}

function toFirstStreamPage(page: JsonObject): FirstStreamPage {
  const missing = new Set(listOf(page['missing']).map(textOf));
  const listed = listOf(page['streams']).map((each) => toStreamInfo(objectOf(each)));
  const streams = listed.filter(({ config }) => !missing.has(config.name) && !isFenceName(config.name));
  return { streams, total: numberOf(page['total']) };
}

function separateFences(listing: StreamListing): StreamListing {
  const { streams, offline, missing } = listing;
  const fences = new Map<string, StreamConfig | undefined>(
    missing.filter(isFenceName).map((name) => [name, undefined]),
  );
  for (const { config } of [...streams, ...offline]) if (isFenceName(config.name)) fences.set(config.name, config);
  if (fences.size === 0) return listing;
  return {
    ...listing,
    streams: streams.filter(({ config }) => !fences.has(config.name)),
    offline: offline.filter(({ config }) => !fences.has(config.name)),
    missing: missing.filter((name) => !fences.has(name)),
    fences,
  };
}

/**
 * Converts the entries of all pages. Yields to the event loop between pages, because there can be thousands of entries.
 */
async function convertPageEntries<T>(pages: JsonObject[], list: string, read: (entry: JsonObject) => T): Promise<T[]> {
  const yielder = new EventLoopYielder();
  const entries: T[] = [];
  for (const page of pages) {
    if (pages.length > 1) await yielder.yieldIfDue();
    for (const each of listOf(page[list])) entries.push(read(objectOf(each)));
  }
  return entries;
}

/**
 * Ignores a permission error. A user who may list streams may lack permission to list their names, in which case the
 * pages are not cross-checked.
 */
function ignorePermissionDenied(error: unknown) {
  if (isBackupError(error) && error.code === 'permissionDenied') return { names: [], settled: false };
  throw error;
}

/** Compares by code unit, so that the order is the same on every machine. */
export function compareNames(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function buildDurableCreateTokens(stream: string, name: string): string[] {
  return ['CONSUMER', 'DURABLE', 'CREATE', stream, name];
}

/**
 * Omits the empty members of a placement, and an empty placement. The server stores neither, but treats an update with `"tags": []`
 * as a new placement, and moves the stream.
 */
function withoutEmptyPlacement({ placement, ...config }: StreamConfig): JsonObject {
  const isEmpty = (value: unknown) => value === null || value === '' || (Array.isArray(value) && value.length === 0);
  const members = Object.entries(placement ?? {}).filter(([, value]) => !isEmpty(value));
  return members.length === 0 ? config : { ...config, placement: Object.fromEntries(members) };
}
