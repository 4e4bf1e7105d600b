import { createHash } from 'node:crypto';
import type { Deployment } from '../../catalog/judgement/deployment';
import { toLiveAccount, type LiveAccount } from '../../catalog/liveState';
import { hasPlaceholderSubject } from '../../config/names/pausedSubject';
import { BackupError, isBackupError } from '../../errors';
import type { AccountIdentity, ConnectionSettings, Credentials, StreamConfig, StreamInfo } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { listRoutes } from '../../nats/connection/listRoutes';
import { accountOfJwt, userOfJwt } from '../../nats/connection/userJwt';
import { inParallel } from '../../util/async/inParallel';
import { fenceNameOf } from '../../util/fenceName';
import { countOf, joinFirstNames } from '../../util/text/format';
import { assignedStreamsOf } from './findAssignedStream';
import { findDifferenceInRun, nameOf, type RunStreams } from './reconnection';

const accountPrefix = 'account ';

/**
 * The identity of the server and account that a plan was created for. An address is not sufficient, because a different
 * server may be listening there by the time the plan is applied.
 */
export interface KnownServer {
  /** Server addresses, each as `host:port` with any WebSocket path and proxy. */
  addresses: string[];
  apiPrefix: string;
  /**
   * The server ID. It changes at every start and differs between the servers of a cluster, so only a match is
   * meaningful.
   */
  serverId: string;
  /** Absent in the operation records of release 0.2.0. */
  serverName?: string;
  clusterName?: string;
  /**
   * Human-readable account or user from the credentials, or undefined if the credentials identify neither. The value
   * does not change with a new password or JWT.
   */
  account?: string;
  /** Phrase for credentials that `account` does not fully describe, such as `with a token`. It is never compared. */
  login?: string;
  /** The account of the streams, for the catalog's records. It is never compared. */
  owner?: AccountIdentity;
  /** Creation time of each stream, as formatted by the server. */
  created: ReadonlyMap<string, string>;
  /**
   * True once the operation has checked the server and deleted a stream there. If no other stream identifies the
   * server, the same address is then sufficient unless `evidence` contradicts it: otherwise a restart would prevent the rollback.
   */
  trustsAddress?: true;
  /** The run's own evidence, for a server that `created` does not identify. All copies of an identity share it, and no record stores it. */
  evidence?: ServerEvidence | undefined;
  /** True if the streams were not listed, for example for lack of permission, so that `created` has only the streams that the plan names. */
  isUnlisted?: true;
}

interface ServerEvidence {
  /** The run's current fences, by their names. */
  fences: Map<string, OwnFence>;
  /** The creation times before any stream was omitted. */
  created: ReadonlyMap<string, string>;
  /** Present for a plain restore. It deletes no stream, so only its first connection gets the strict check. */
  plainRestore?: RunStreams & { hasStarted: boolean };
}

interface OwnFence {
  /** Returns whether a stream of the fence's name is this fence. The name is the same on every server. */
  matches(config: StreamConfig): boolean;
  /** Whether the fence has file storage, so that it survives a restart. */
  isDurable: boolean;
}

/** The error for a context that no longer connects to the server or account that an operation was planned for. */
export class ServerMismatchError extends BackupError {
  constructor(
    context: string,
    planned: KnownServer,
    readonly difference: string,
    { hasStarted = false } = {},
  ) {
    super(
      'changedMeanwhile',
      hasStarted
        ? `Context ${context} now connects to a different server, or to one that has lost its data: ${difference}. Check its address.`
        : `Context ${context} may connect to a different server or account than when the plan was created: ${difference}. ` +
            `The plan is for ${describeKnownServer(planned)}. Streams are identified by their creation time. ` +
            `Nothing was sent. Check the context, then create the plan again.`,
    );
  }
}

/**
 * Returns the identity of the connected server.
 *
 * @param streams The streams that identify the server.
 */
export function identifyServer({ connection }: JetStreamApi, streams: readonly StreamInfo[]): KnownServer {
  const { settings, info } = connection;
  const account = describeAccount(settings.credentials);
  const login = describeLogin(settings, account);
  const created = new Map(streams.map(({ config, created }) => [config.name, created]));
  return {
    addresses: listRoutes(settings),
    apiPrefix: settings.apiPrefix,
    serverId: info.serverId,
    serverName: info.serverName,
    ...(info.clusterName === undefined ? {} : { clusterName: info.clusterName }),
    ...(account === undefined ? {} : { account }),
    ...(login === undefined ? {} : { login }),
    created,
    evidence: { fences: new Map(), created },
  };
}

/** Returns the part of a server's identity that the catalog records. */
export function deploymentOf(server: KnownServer): Deployment {
  const { addresses, apiPrefix, serverId, clusterName, serverName = serverId, account, owner } = server;
  const isAccountKnown = account?.startsWith(accountPrefix) === true;
  return {
    addresses,
    apiPrefix,
    name: clusterName ?? serverName,
    serverId,
    ...(isAccountKnown && { account }),
    ...(owner && { owner }),
  };
}

/** Returns the deployment of the connected server. */
export function identifyDeployment(api: JetStreamApi): Deployment {
  const { domain } = api.server;
  return { ...deploymentOf(identifyServer(api, [])), ...(domain !== undefined && { domain }) };
}

/** Lists the account's streams for a comparison with its backups. */
export async function readLiveAccount(api: JetStreamApi): Promise<LiveAccount> {
  const reading = { time: Date.now(), deployment: identifyDeployment(api) };
  const { supportsMemorySnapshots } = api.rules;
  return { ...(await toLiveAccount(await api.listStreams(), reading)), supportsMemorySnapshots };
}

/** Describes the target of a plan, for example `cluster east at n1:4222 as user app, which has 12 streams`. */
export function describeKnownServer(server: KnownServer): string {
  const count = server.created.size;
  const streams = count === 0 ? 'no streams' : countOf(count, 'stream');
  const address = server.addresses.length > 0 && `at ${joinFirstNames(server.addresses, 3)}`;
  const login = server.login ?? (server.account && `as ${server.account}`);
  const streamsSuffix = server.isUnlisted === true ? '' : `, which has ${streams}`;
  return [describeCluster(server), address, login].filter(Boolean).join(' ') + streamsSuffix;
}

/**
 * Returns the server's identity without a stream that the operation has deleted, because recreating the stream changes
 * its creation time.
 */
export function omitStreamFromIdentity(server: KnownServer, ...streams: string[]): KnownServer {
  const created = new Map(server.created);
  for (const stream of streams) created.delete(stream);
  return { ...server, created, trustsAddress: true };
}

/** Returns the identity for a run that only restores missing streams. All its stages share what it has restored. */
export function withPlainRestore(server: KnownServer, planned: readonly string[]): KnownServer {
  const { evidence } = server;
  const serverId = server.clusterName === undefined ? server.serverId : undefined;
  const plainRestore = { planned, restored: new Set<string>(), serverId, hasStarted: false };
  return { ...server, evidence: evidence && { ...evidence, plainRestore } };
}

/**
 * Returns a recorded identity without the address and the streams that have changed since. Call this only if the
 * operation's own fence proves the server. The account, API prefix and cluster must still agree in each check, unless the
 * operation used a domain: they then describe only its route, and a rollback may need a more direct one.
 */
export async function renewIdentity(recorded: KnownServer, api: JetStreamApi): Promise<KnownServer> {
  const current = identifyServer(api, (await readStreams(api, recorded, [])).streams);
  const { addresses, created } = current;
  const changed = [...recorded.created].flatMap(([stream, time]) => (created.get(stream) === time ? [] : stream));
  const known = recorded.apiPrefix === '$JS.API' ? recorded : { ...current, created: recorded.created };
  return { ...omitStreamFromIdentity(known, ...changed), addresses };
}

/**
 * Checks that a connection leads to the planned server and account. Every operation that has a plan calls this on the
 * connection that it writes on, before its first write.
 *
 * @throws ServerMismatchError if the server or account is different, or cannot be confirmed to be the same
 */
export async function assertSameServer({ server }: { server: KnownServer }, api: JetStreamApi): Promise<void> {
  // A leaf node may have started forwarding requests to a different server, and only the streams can reveal that.
  const isSameProcess = server.serverId === api.connection.info.serverId;
  const isVerified = isSameProcess && (api.isHandledLocally || server.created.size === 0);
  const { context } = api.connection.settings;
  const difference = findConnectionDifference(server, identifyServer(api, []));
  if (difference !== undefined) throw new ServerMismatchError(context, server, difference);
  if (!isVerified) await assertSameStreams(server, api);
  if (server.evidence?.plainRestore) server.evidence.plainRestore.hasStarted = true;
}

/** Identifies a server by its streams. One of the run's own fences proves it, whatever has happened to the others. */
async function assertSameStreams(server: KnownServer, api: JetStreamApi): Promise<void> {
  const { context } = api.connection.settings;
  const { fences = new Map<string, OwnFence>(), plainRestore } = server.evidence ?? {};
  const own = new Map(fences);
  const found = await readStreams(api, server, [...own.keys()]);
  if (found.fences.some((config) => own.get(config.name)?.matches(config))) return;
  const current = identifyServer(api, found.streams);
  // A plain restore waits for a server before it has a fence there, so the address of a standalone server is not sufficient.
  const hasOnlyAddress = server.created.size === 0 && server.clusterName === undefined;
  if (!plainRestore?.hasStarted) assertSameServerIdentity(context, server, current);
  else if (hasOnlyAddress || findStreamDifference(server, current) !== undefined) {
    // A load balancer sends each connection to any server of a cluster, even after all earlier streams were recreated.
    // Behind a leaf node, the cluster's name is unknown, so only those streams identify it.
    const isNamedCluster = api.clustered && api.isHandledLocally;
    const witnesses = isNamedCluster && plainRestore.restored.size > 0 ? new Map<string, string>() : server.created;
    const difference = await findDifferenceInRun(api, nameOf(server), witnesses, plainRestore);
    if (difference !== undefined) throw new ServerMismatchError(context, server, difference, { hasStarted: true });
  }
  // The other swaps of a wave may have deleted their fences during the listing.
  const expected = [...own.keys()].filter((name) => fences.get(name)?.isDurable);
  const closed = found.streams.flatMap(({ config }) => (hasPlaceholderSubject(config) ? fenceNameOf(config.name) : []));
  const isProven = expected.some((name) => closed.includes(name));
  // A cluster loses a fence with its servers, and has already been identified by its name.
  if (server.created.size > 0 || expected.length === 0 || isProven || server.clusterName !== undefined) return;
  const change = findChange(server, current);
  if (change === undefined) return;
  const text = `it lacks the temporary streams of this operation, and ${change}`;
  throw new ServerMismatchError(context, server, text, { hasStarted: true });
}

/** Lists the streams and fences. If the user may not list them, reads those that identify the planned server. */
async function readStreams(
  api: JetStreamApi,
  { created }: KnownServer,
  fences: string[],
): Promise<{ streams: StreamInfo[]; fences: StreamConfig[] }> {
  const listing = await orDenial(api.listStreams());
  if (!isBackupError(listing)) {
    const configs = [...(listing.fences?.values() ?? [])].filter((config) => config !== undefined);
    return { streams: assignedStreamsOf(listing), fences: configs };
  }
  const read = async (names: string[]) =>
    (await inParallel(names, maxConcurrentApiRequests, (name) => api.findStream(name))).flatMap((info) => info ?? []);
  return { streams: await read([...created.keys()]), fences: (await read(fences)).map(({ config }) => config) };
}

/** Describes a new name or a new stream. A restart can cause either, so this counts only against a server without the run's fences. */
function findChange(planned: KnownServer, current: KnownServer): string | undefined {
  const [added] = [...current.created].find(([stream, time]) => planned.evidence?.created.get(stream) !== time) ?? [];
  if (added !== undefined) return `its stream ${added} is not from the plan`;
  return deploymentOf(planned).name === deploymentOf(current).name ? undefined : 'it has another name';
}

/**
 * Checks that a stream has not been recreated since the plan was created.
 *
 * @throws BackupError `changedMeanwhile`
 */
export function assertSameStream(planned: KnownServer, { config, created }: StreamInfo): void {
  if ((planned.created.get(config.name) ?? created) === created) return;
  const text = `Stream ${config.name} was recreated at ${created}, after the plan was created. Check it, then try again.`;
  throw new BackupError('changedMeanwhile', text);
}

/**
 * Checks that two identities belong to the same server and account.
 *
 * @throws ServerMismatchError
 */
export function assertSameServerIdentity(context: string, planned: KnownServer, current: KnownServer): void {
  const difference = findConnectionDifference(planned, current) ?? findStreamDifference(planned, current);
  if (difference !== undefined) throw new ServerMismatchError(context, planned, difference);
}

/**
 * Compares the server of an operation's record with another. The result is `unproven` if only their addresses agree.
 *
 * @param hasOwnFence Whether the other server has that operation's fence.
 */
export function compareServers(
  recorded: KnownServer,
  current: KnownServer,
  hasOwnFence: boolean,
): 'same' | 'unproven' | 'different' {
  if (findConnectionDifference(recorded, current) !== undefined) return 'different';
  if (hasOwnFence || recorded.serverId === current.serverId) return 'same';
  if (findStreamDifference(omitStreamFromIdentity(recorded), current) !== undefined) return 'different';
  return recorded.created.size > 0 || recorded.clusterName !== undefined ? 'same' : 'unproven';
}

function findConnectionDifference(planned: KnownServer, current: KnownServer): string | undefined {
  if (planned.apiPrefix !== current.apiPrefix)
    return `its JetStream API is ${current.apiPrefix}, not ${planned.apiPrefix}`;
  if (planned.account !== current.account)
    return `it connects as ${current.account ?? 'an unnamed user'} instead of ${planned.account ?? 'an unnamed user'}`;
  if (planned.clusterName === current.clusterName) return undefined;
  return `it connects to ${describeCluster(current)} instead of ${describeCluster(planned)}`;
}

/**
 * Describes how the streams of two servers differ, if they do. All creation times are compared, because a server
 * restored from another has the same stream names and some of the same creation times.
 */
function findStreamDifference(planned: KnownServer, current: KnownServer): string | undefined {
  const common = [...planned.created].filter(([stream]) => current.created.has(stream));
  const mismatch = common.find(([stream, created]) => current.created.get(stream) !== created);
  if (mismatch !== undefined)
    return `stream ${mismatch[0]} was created at ${current.created.get(mismatch[0])}, not at ${mismatch[1]}`;
  if (common.length > 0) return undefined;
  if (planned.created.size > 0) return `none of the original server's streams exist`;
  // Without streams, only the cluster name is left, and many clusters share a name.
  const sameAddress = planned.addresses.join() === current.addresses.join();
  return (planned.clusterName !== undefined || planned.trustsAddress === true) && sameAddress
    ? undefined
    : 'the original server had no streams to identify it, so a restart cannot be distinguished from a different server';
}

function describeCluster({ clusterName }: KnownServer): string {
  return clusterName === undefined ? 'a standalone server' : `cluster ${clusterName}`;
}

function describeLogin({ credentials, tls }: ConnectionSettings, account: string | undefined): string | undefined {
  const user = credentials.jwt && userOfJwt(credentials.jwt);
  if (account !== undefined) return user && `as user ${user} of ${account}`;
  if (credentials.token !== undefined) return 'with a token';
  return tls?.cert && 'with a client certificate';
}

function describeAccount({ user, jwt, seed }: Credentials): string | undefined {
  const account = jwt === undefined ? undefined : accountOfJwt(jwt);
  if (account !== undefined) return `${accountPrefix}${account}`;
  if (user !== undefined) return `user ${user}`;
  // An NKEY without a JWT identifies a user directly.
  return seed === undefined ? undefined : `NKEY ${createHash('sha256').update(seed).digest('hex').slice(0, 8)}`;
}
