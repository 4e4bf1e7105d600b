import { isBackupError } from '../../errors';
import type { JsonObject, StreamInfo } from '../../model';
import { inParallel } from '../../util/async/inParallel';
import { isServerVersionAtLeast, olderVersionOf } from '../../util/serverVersion';
import { generateUnusedName } from '../connection/readOnly';
import type { ServerConnection, ServerFacts } from '../connection/serverConnection';
import { apiRequest, serverCodes } from './apiRequest';
import { numberOf, objectOf, textOf } from './replies';

/**
 * Timeout for version detection requests to the connected server, in milliseconds. It is short because a cluster
 * without a meta leader does not reply but still serves snapshots, and the reply could only reveal that another server
 * is older.
 */
const localReplyTimeoutMs = 1000;
const remoteReplyTimeoutMs = 5000;
const maxConcurrentLeaderQueries = 8;

/**
 * The server generations that can be distinguished without an exact version, as the minor and patch number of each
 * one's first release.
 */
const generations = [
  [9, 0],
  [10, 0],
  [11, 0],
  [12, 0],
  [12, 5],
  [14, 0],
  [15, 0],
] as const;
const newestGeneration = generations.length - 1;

/**
 * The server that handles JetStream API requests on a connection, which determines the available features. It differs
 * from the connected server behind a leaf node with a domain, or if the connected server has no JetStream. In a cluster
 * any server may handle a request, so the oldest known version applies.
 *
 * The exact version of another server is available only from a stream (`_nats.ver`, 2.11+). Until {@link detectLeaderVersions}
 * is called, the first version of its generation is assumed, or the oldest supported version if the user lacks
 * permission for the request. Both assumptions are safe.
 */
export class ApiServer {
  /** The oldest exact version that was reported. */
  private exactVersion: string | undefined;

  private constructor(
    private readonly connection: ServerConnection,
    /** Whether requests are handled by the connected server or another server of its cluster. */
    readonly isConnected: boolean,
    /** Index in {@link generations} of the oldest version range that was detected without an exact version. */
    private generation: number | undefined,
    private inCluster: boolean | undefined,
  ) {
    if (isConnected) this.exactVersion = connection.info.version;
  }

  /**
   * Detects the server with at most two small requests. Sends none if only the connected server can handle the API.
   *
   * @throws BackupError `connectionLost`; `timeout` if a server other than the connected one should reply and does not
   */
  static async detect(connection: ServerConnection): Promise<ApiServer> {
    const { jetstream, domain, clusterName, serverName } = connection.info;
    const isLocal = targetsConnectedServer(connection);
    if (isLocal && domain === undefined && clusterName === undefined) {
      return new ApiServer(connection, true, undefined, false);
    }
    const timeoutMs = isLocal ? localReplyTimeoutMs : remoteReplyTimeoutMs;
    const account = await readAccountInfo(connection, timeoutMs, isLocal);
    const isConnected = account === undefined ? isLocal : jetstream && textOf(account['domain']) === (domain ?? '');
    const generation = account && generationOfAccount(account);
    // A standalone leaf node also reports a cluster, under its own server name.
    const isTopologyKnown = isConnected && clusterName !== serverName;
    const inCluster = isTopologyKnown ? clusterName !== undefined : await detectCluster(connection, timeoutMs);
    return new ApiServer(connection, isConnected, generation, inCluster);
  }

  /** The version as reported by the server, or a value such as `2.14.0` if only the generation is known. */
  get version(): string {
    const { exactVersion: exact, generation = exact === undefined ? 0 : newestGeneration } = this;
    return exact !== undefined && generationOf(exact) <= generation ? exact : `2.${generations[generation]?.join('.')}`;
  }

  /** Whether the server is part of a cluster. False if unknown, so that restores run one at a time. */
  get clustered(): boolean {
    return this.inCluster ?? false;
  }

  /**
   * Detects the exact server versions by reading one stream from each leader, because listings do not include them.
   *
   * @param streams The streams from a listing.
   */
  async detectLeaderVersions(streams: readonly StreamInfo[]): Promise<void> {
    if (this.isConnected && this.inCluster === false) return;
    this.inCluster ??= streams[0] && streams.some(({ cluster }) => cluster !== undefined);
    const availableStreams = streams.filter(({ cluster }) => cluster === undefined || cluster.leader !== undefined);
    const streamNameByLeader = new Map(availableStreams.map((stream) => [stream.cluster?.leader, stream.config.name]));
    await inParallel([...streamNameByLeader.values()], maxConcurrentLeaderQueries, async (name) => {
      const request = apiRequest(this.connection, ['STREAM', 'INFO', name], `Reading stream ${name}`, undefined, 2000);
      const reply = await request.catch(() => undefined);
      if (reply !== undefined) this.recordVersion(objectOf(reply['config']));
    });
  }

  private recordVersion(config: JsonObject): void {
    const version = textOf(objectOf(config['metadata'])['_nats.ver']);
    if (version !== '')
      this.exactVersion = this.exactVersion === undefined ? version : olderVersionOf(this.exactVersion, version);
    else this.generation = Math.min(this.generation ?? newestGeneration, config['compression'] === undefined ? 0 : 1);
  }
}

/** Returns whether requests go to the connected server, based on its server info and the context. */
export function targetsConnectedServer({ info, settings }: ServerConnection): boolean {
  return info.jetstream && ['$JS.API', `$JS.${info.domain}.API`].includes(settings.apiPrefix);
}

/** Returns whether the connected server is a single leaf node that extends the JetStream cluster of its hub. */
export function isClusterExtension({ clusterName, serverName }: ServerFacts, isClustered: boolean): boolean {
  return isClustered && clusterName === serverName;
}

/** Reads the account info. Returns undefined if it is unavailable, for example because the user lacks permission. */
async function readAccountInfo(
  connection: ServerConnection,
  timeoutMs: number,
  isLocal: boolean,
): Promise<JsonObject | undefined> {
  try {
    return await apiRequest(connection, ['INFO'], 'Reading the JetStream account', undefined, timeoutMs);
  } catch (error) {
    if (isBackupError(error) && (error.code === 'connectionLost' || (error.code === 'timeout' && !isLocal)))
      throw error;
    return undefined;
  }
}

/**
 * Detects whether JetStream is clustered by requesting a leader step-down for a nonexistent stream. A standalone server
 * replies "not clustered", whereas a cluster looks up the stream. Returns undefined if the reply is inconclusive.
 */
async function detectCluster(connection: ServerConnection, timeoutMs: number): Promise<boolean | undefined> {
  const tokens = ['STREAM', 'LEADER', 'STEPDOWN', generateUnusedName()];
  try {
    await apiRequest(connection, tokens, 'Checking whether the server is clustered', undefined, timeoutMs);
  } catch (error) {
    const code = isBackupError(error) ? error.serverCode : undefined;
    if (code === serverCodes.notClustered) return false;
    if (code === serverCodes.streamNotFound || code === serverCodes.noMetaLeader) return true;
  }
  return undefined;
}

/**
 * Returns the index in {@link generations} that matches the account's API level. Level 1 is 2.11, and earlier servers
 * have none. Only `reserved_memory` distinguishes 2.10 from 2.9.
 */
function generationOfAccount(account: JsonObject): number {
  const level = numberOf(objectOf(account['api'])['level']);
  if (level === 0 && account['reserved_memory'] === undefined) return 0;
  return Math.min(level + 1, newestGeneration);
}

function generationOf(version: string): number {
  return generations.findLastIndex(([minor, patch]) => isServerVersionAtLeast(version, minor, patch));
}
