import { connect, credsAuthenticator } from 'nats';
import { eventually } from '../eventually';
import { tierSuffixFor } from '../tiers';
import { startNatsServer, waitForStoreCleanup, type NatsServer } from './natsServer';
import { isAddressInUse, pickStablePort } from './stablePort';
import { natsServerVersions } from './tools';

const defaultClusterSize = 3;
/** Maximum attempts to start a cluster. Another process may be using a port that was chosen for routes. */
const maxStartAttempts = 5;

/** A cluster of real nats-server processes. Default size: 3. */
export interface Cluster {
  readonly name: string;
  readonly version: string;
  readonly servers: readonly NatsServer[];
  /** URL of the first server. */
  readonly url: string;
  /** Starts a further server with an empty disk, and appends it to `servers`. It has the cluster's version by default. */
  addServer(server: string, version?: string): Promise<NatsServer>;
  /** Stops all servers regardless of their state. Safe to call twice. */
  stop(): Promise<void>;
}

export interface ClusterOptions {
  version: string;
  /** Cluster name, for tests that check the displayed name. Default: a unique name. */
  name?: string;
  size?: number;
  /** Client port of the first server. Default: a free port. */
  port?: number;
  /** Text to add to each server's configuration, or a function that returns it for a server name: `n1`, `n2`, `n3`. */
  config?: string | ((server: string) => string);
  /** Contents of a credentials file for the readiness check. Required in operator mode. */
  creds?: string;
  /** JetStream domain of all servers. */
  domain?: string;
  /** See `NatsServerOptions.flushDelayMs`. */
  flushDelayMs?: number | undefined;
  /** See `NatsServerOptions`. */
  maxCatchUpBytes?: number;
  /** See `NatsServerOptions`. */
  maxHaAssets?: number | undefined;
  /**
   * Names of the servers to start with little storage, so that they receive an R1 stream only through placement tags.
   * Use this for servers that a test kills: 2.9.10 assigns new streams to the server that had the most free disk space
   * at startup, even in the first minutes after that server goes down.
   */
  small?: readonly string[];
  /**
   * Maps a route's `host:port` to the address to dial instead. Works only with two servers, because larger clusters
   * gossip their direct addresses.
   */
  routeVia?: (address: string) => Promise<string>;
}

/** Starts a cluster and resolves when every server can host a stream replica. */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const name = options.name ?? `test-${crypto.randomUUID()}`;
  const { servers, routes } = await startServers(name, options);
  const addServer = async (server: string, version = options.version) => {
    const added = await startMember({ cluster: name, server, port: pickStablePort(), routes }, { ...options, version });
    servers.push(added);
    return added;
  };
  const stop = async () => {
    await Promise.all(servers.map((server) => server.stop()));
  };
  try {
    await eventually(() => checkClusterReady(servers, options));
    return { name, version: options.version, servers, url: servers[0]?.url ?? '', addServer, stop };
  } catch (error) {
    // The failure report includes no log of a server that was stopped.
    const logs = servers.map((server, index) => `Log of n${index + 1}:\n${server.log()}`);
    await stop();
    throw new Error(`The cluster did not become ready: ${String(error)}\n${logs.join('\n')}`, { cause: error });
  }
}

async function startServers(name: string, options: ClusterOptions): Promise<{ servers: NatsServer[]; routes: string }> {
  for (let attempt = 1; ; attempt += 1) {
    const ports = Array.from({ length: options.size ?? defaultClusterSize }, pickStablePort);
    const { routeVia = (address) => Promise.resolve(address) } = options;
    const addresses = await Promise.all(ports.map((port) => routeVia(`127.0.0.1:${port}`)));
    const routes = addresses.map((address) => `nats-route://${address}`).join(', ');
    const starts = ports.map((port, index) =>
      startMember({ cluster: name, server: `n${index + 1}`, port, routes }, options),
    );
    const started = await Promise.allSettled(starts);
    const servers = started.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    const failures = started.flatMap((each) => (each.status === 'rejected' ? [each.reason as Error] : []));
    if (failures.length === 0) return { servers, routes };
    await Promise.all(servers.map((server) => server.stop()));
    const isPortConflict = failures.every(({ message }) => isAddressInUse(message));
    if (!isPortConflict || attempt === maxStartAttempts) throw new AggregateError(failures, failures[0]?.message);
  }
}

/** `port` is the port for routes. */
function startMember(
  { cluster, server, port, routes }: { cluster: string; server: string; port: number; routes: string },
  options: ClusterOptions,
): Promise<NatsServer> {
  const extraConfig = typeof options.config === 'function' ? options.config(server) : (options.config ?? '');
  return startNatsServer({
    version: options.version,
    flushDelayMs: options.flushDelayMs,
    maxCatchUpBytes: options.maxCatchUpBytes,
    maxHaAssets: options.maxHaAssets,
    ...(server === 'n1' && options.port !== undefined && { port: options.port }),
    ...(options.domain === undefined ? {} : { domain: options.domain }),
    ...(options.small?.includes(server) === true ? { maxFileStore: 16 * 1024 * 1024 } : {}),
    config:
      `server_name: ${server}\n` +
      `cluster { name: "${cluster}", listen: "127.0.0.1:${port}", routes: [${routes}] }\n${extraConfig}`,
  });
}

/**
 * Checks readiness by creating a stream with a replica on every server, which requires all servers and a meta leader.
 */
export async function checkClusterReady(
  servers: readonly NatsServer[],
  { creds }: Pick<ClusterOptions, 'creds'> = {},
): Promise<void> {
  const credentials = creds === undefined ? {} : { authenticator: credsAuthenticator(Buffer.from(creds)) };
  for (const [index, server] of servers.entries()) {
    const name = `PROBE-${index}`;
    // Use a plain client with its short timeout. A request that is sent before the election gets no reply and must be
    // retried.
    const nc = await connect({ servers: server.url, ...credentials });
    try {
      const jsm = await nc.jetstreamManager();
      await jsm.streams.add({ name, subjects: [name], num_replicas: servers.length, max_bytes: 1 });
      await jsm.streams.delete(name);
    } finally {
      await nc.close();
    }
    // Wait until every server has removed its own folder for the probe stream.
    await Promise.all(servers.map(({ port }) => waitForStoreCleanup(port, name)));
  }
}

/**
 * Defines one suite for each server version, with a cluster that its tests share. The quick tier runs only the newest
 * version.
 */
export function eachCluster(title: string, body: (cluster: () => Cluster, version: string) => void): void {
  for (const version of natsServerVersions) {
    describe(`${title} on a cluster of nats-server ${version}${tierSuffixFor(version)}`, () => {
      let cluster: Cluster | undefined;
      before(async () => {
        cluster = await startCluster({ version });
      });
      after(async () => {
        await cluster?.stop();
      });
      const getCluster = () => {
        if (cluster === undefined) throw new Error('the cluster is not running');
        return cluster;
      };
      body(getCluster, version);
    });
  }
}
