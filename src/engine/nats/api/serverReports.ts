import type { ClusterInfo, JsonObject, ReplicaInfo, StreamInfo } from '../../model';
import { parseReplyInSlices } from '../../util/json/jsonInSlices';
import { stringifyJson } from '../../util/json/losslessJson';
import { toNatsError } from '../connection/requestErrors';
import type { ReceivedMessage, ServerConnection } from '../connection/serverConnection';
import { parseSubject } from '../connection/subject';
import { readReply } from './apiRequest';
import { listOf, numberOf, objectOf, textOf, toClusterInfo, toStreamInfo } from './replies';
import { isUnresponsiveReplica } from './replicaActivity';

/** Maximum time to collect replies. A timeout is needed because the number of servers is unknown. */
const replyTimeoutMs = 5000;
/** Time to wait for further replies after all known online servers have replied. */
const lateReplyGraceMs = 250;

interface MetaGroupSize {
  /** Number of servers in the meta group. */
  size: number;
  /** Number of servers required for a quorum (2.15+). */
  needed?: number;
  /** True while the quorum is lowered below a majority for a few minutes (2.15+). */
  isRescued?: true;
}

/** One server's report on its JetStream state. */
export interface ServerReport {
  name: string;
  id: string;
  version: string;
  cluster?: string;
  domain: string;
  tags: string[];
  /** Used and maximum file storage in bytes. */
  storage: { used: number; limit: number };
  /**
   * The meta group as this server sees it. Undefined on a standalone server. Up to 2.14 only the leader lists the other
   * peers.
   */
  meta?: ClusterInfo & MetaGroupSize;
  /** The server's own replicas, by account. In operator mode `id` is the public key and `name` is only a display name. */
  accounts: { id: string; name: string; streams: StreamInfo[] }[];
}

/**
 * Reads the user's account name from the server.
 *
 * @returns Undefined before 2.10, or if the user lacks permission for the request.
 */
export async function readUserAccount(connection: ServerConnection): Promise<string | undefined> {
  const operation = "Reading the user's account";
  try {
    const reply = await connection.request(parseSubject('$SYS.REQ.USER.INFO'), '', 2000);
    return textOf(objectOf(readReply(reply, operation)['data'])['account']) || undefined;
  } catch {
    return undefined;
  }
}

/**
 * Queries the JetStream state of all servers with a single request.
 *
 * @param connection A system account connection.
 * @param account The account whose streams to include, or undefined for all accounts.
 * @returns One report per responding JetStream server. Empty if the request has no responders.
 * @throws BackupError `permissionDenied`, `connectionLost`
 */
export async function readServerReports(
  connection: ServerConnection,
  account: string | undefined,
): Promise<ServerReport[]> {
  return await collectReports(connection, { streams: true, ...(account === undefined ? {} : { account }) });
}

/**
 * Queries the JetStream state of all servers, without streams but with the names of all JetStream-enabled accounts.
 *
 * @throws BackupError as {@link readServerReports}
 */
export async function readServers(connection: ServerConnection): Promise<ServerReport[]> {
  return await collectReports(connection, { accounts: true });
}

async function collectReports(connection: ServerConnection, extraOptions: JsonObject): Promise<ServerReport[]> {
  const options = { config: true, raft: true, ...extraOptions };
  const reports: ServerReport[] = [];
  const replies = collectReplies(connection, '$SYS.REQ.SERVER.PING.JSZ', options, () => haveAllServersReplied(reports));
  for await (const serverReply of replies) {
    const report = toReport(serverReply);
    if (report !== undefined) reports.push(report);
  }
  return reports;
}

/** Returns whether all servers that a meta leader considers active have replied. */
function haveAllServersReplied(reports: readonly ServerReport[]): boolean {
  const leaderReports = reports.filter(({ name, meta }) => meta?.leader === name);
  if (leaderReports.length === 0) return reports.length > 0 && reports.every(({ meta }) => meta === undefined);
  const names = new Set(reports.map(({ name }) => name));
  const isOnline = (replica: ReplicaInfo) => !replica.offline && !isUnresponsiveReplica(replica);
  return leaderReports.every(({ meta }) => meta?.replicas.every((each) => names.has(each.name) || !isOnline(each)));
}

function toReport({ server, data }: JsonObject): ServerReport | undefined {
  const [serverInfo, jetstream] = [objectOf(server), objectOf(data)];
  if (data === undefined || jetstream['disabled'] === true) return undefined;
  const config = objectOf(jetstream['config']);
  const group = toClusterInfo(jetstream['meta_cluster']);
  const cluster = textOf(serverInfo['cluster']);
  const name = textOf(serverInfo['name']);
  return {
    name,
    id: textOf(serverInfo['id']),
    version: textOf(serverInfo['ver']),
    ...(cluster === '' ? {} : { cluster }),
    domain: textOf(config['domain']),
    tags: listOf(serverInfo['tags']).map(textOf),
    storage: { used: numberOf(jetstream['storage']), limit: numberOf(config['max_storage']) },
    ...(group && {
      meta: { ...includeReportingServer(group, name), ...toMetaSize(objectOf(jetstream['meta_cluster'])) },
    }),
    accounts: listOf(jetstream['account_details']).map((each) => {
      const detail = objectOf(each);
      return {
        id: textOf(detail['id']),
        name: textOf(detail['name']),
        streams: listOf(detail['stream_detail']).map((each) => toLocalStreamInfo(objectOf(each), name)),
      };
    }),
  };
}

function toMetaSize({ cluster_size: size, quorum_needed: needed, rescue }: JsonObject): MetaGroupSize {
  return {
    size: numberOf(size),
    ...(needed === undefined ? {} : { needed: numberOf(needed) }),
    ...(rescue === true ? { isRescued: true } : {}),
  };
}

function toLocalStreamInfo(detail: JsonObject, server: string): StreamInfo {
  const stream = toStreamInfo(detail);
  const { cluster, config } = stream;
  const namedStream = { ...stream, config: { ...config, name: textOf(detail['name']) } };
  return cluster === undefined ? namedStream : { ...namedStream, cluster: includeReportingServer(cluster, server) };
}

/**
 * Normalizes a Raft group so that its replicas include the reporting server and exclude the leader. In a group with a
 * leader, the server's own report omits itself instead of the leader.
 */
function includeReportingServer({ leader, replicas, ...rest }: ClusterInfo, server: string): ClusterInfo {
  if (leader === undefined) return { ...rest, replicas };
  // Up to 2.14 only the meta leader lists the other peers.
  if (leader === server || replicas.length === 0) return { ...rest, leader, replicas };
  const ownReplica = { name: server, current: true, offline: false, active: 0, lag: 0 };
  return { ...rest, leader, replicas: [ownReplica, ...replicas.filter(({ name }) => name !== leader)] };
}

/** Yields all replies to one request. Ends shortly after `isComplete` returns true, or after 5 seconds. */
export async function* collectReplies(
  connection: ServerConnection,
  subject: string,
  body: JsonObject,
  isComplete: () => boolean,
): AsyncGenerator<JsonObject, void> {
  const operation = 'Querying the JetStream state of the servers';
  const queuedMessages: ReceivedMessage[] = [];
  let wake: () => void = () => undefined;
  let failure: unknown;
  const fail = (error: unknown) => {
    failure ??= error;
    wake();
  };
  const inbox = connection.newInbox();
  const unsubscribe = connection.subscribe(inbox, (error, message) => {
    if (error !== null) return fail(error);
    queuedMessages.push(message);
    wake();
  });
  const removeRejectionListener = connection.onPermissionError(fail);
  void connection.closed.then((reason) => fail(reason ?? connection.lostReason));
  const deadline = performance.now() + replyTimeoutMs;
  try {
    connection.publish(parseSubject(subject), stringifyJson(body), inbox);
    for (;;) {
      const message = queuedMessages.shift();
      if (message !== undefined) {
        // No responders, so this is not the system account.
        if (message.status?.code === 503) return;
        yield objectOf(await parseReplyInSlices(Buffer.from(message.data)));
        continue;
      }
      if (failure !== undefined) throw toNatsError(failure, operation, connection.lostReason);
      const remainingMs = Math.min(deadline - performance.now(), isComplete() ? lateReplyGraceMs : replyTimeoutMs);
      const hasTimedOut = remainingMs <= 0 || !(await waitForWake(remainingMs, (resolve) => (wake = resolve)));
      if (hasTimedOut && queuedMessages.length === 0) return;
    }
  } finally {
    removeRejectionListener();
    if (connection.lostReason === undefined) unsubscribe();
  }
}

async function waitForWake(milliseconds: number, onWake: (wake: () => void) => void): Promise<boolean> {
  return await new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), milliseconds);
    onWake(() => {
      clearTimeout(timer);
      resolve(true);
    });
  });
}
