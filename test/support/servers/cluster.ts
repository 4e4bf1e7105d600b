import { connect } from 'nats';
import { eventually } from '../eventually';
import { fullTierUnlessNewest } from '../tiers';
import { startNatsServer, storeSettled, type NatsServer } from './natsServer';
import { isTaken, steadyPort } from './steadyPort';
import { natsServerVersions } from './tools';

const usualSize = 3;
/** Another program may have a port that was chosen for routes. */
const attempts = 5;

/** Real nats-servers with routes to each other, three unless told. */
export interface Cluster {
  readonly name: string;
  readonly version: string;
  readonly servers: readonly NatsServer[];
  /** Of the first server. */
  readonly url: string;
  /** Ends all whatever their state. Safe to call twice. */
  stop(): Promise<void>;
}

export interface ClusterOptions {
  version: string;
  /** For where people see it; else one that no other cluster has. */
  name?: string;
  size?: number;
  /** Text added to the configuration of each server, or that of a server by its name: `n1`, `n2`, `n3`. */
  config?: string | ((server: string) => string);
  /** The JetStream domain of all. */
  domain?: string;
  /**
   * Servers with little storage, which get a stream of one replica only by its tags. For those that a test kills: 2.9.10 gives
   * new streams to whichever had the most free disk at its start, also in the first minutes after that is gone.
   */
  small?: readonly string[];
  /** Where the route to a `host:port` is dialled instead. For two servers: more tell each other of the direct way. */
  routeVia?: (address: string) => Promise<string>;
}

/** Starts a cluster and resolves when each of its servers can take part in a stream. */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const name = options.name ?? `test-${crypto.randomUUID()}`;
  const servers = await startServers(name, options);
  const stop = async () => {
    await Promise.all(servers.map((server) => server.stop()));
  };
  try {
    await eventually(() => probe(servers));
    return { name, version: options.version, servers, url: servers[0]?.url ?? '', stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function startServers(name: string, options: ClusterOptions): Promise<NatsServer[]> {
  for (let attempt = 1; ; attempt += 1) {
    const ports = Array.from({ length: options.size ?? usualSize }, steadyPort);
    const { routeVia = (address) => Promise.resolve(address) } = options;
    const addresses = await Promise.all(ports.map((port) => routeVia(`127.0.0.1:${port}`)));
    const routes = addresses.map((address) => `nats-route://${address}`).join(', ');
    const starts = ports.map((port, index) => {
      const server = `n${index + 1}`;
      const more = typeof options.config === 'function' ? options.config(server) : (options.config ?? '');
      return startNatsServer({
        version: options.version,
        ...(options.domain === undefined ? {} : { domain: options.domain }),
        ...(options.small?.includes(server) === true ? { maxFileStore: 16 * 1024 * 1024 } : {}),
        config:
          `server_name: ${server}\n` +
          `cluster { name: "${name}", listen: "127.0.0.1:${port}", routes: [${routes}] }\n${more}`,
      });
    });
    const started = await Promise.allSettled(starts);
    const servers = started.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    const failures = started.flatMap((each) => (each.status === 'rejected' ? [each.reason as Error] : []));
    if (failures.length === 0) return servers;
    await Promise.all(servers.map((server) => server.stop()));
    const collided = failures.every(({ message }) => isTaken(message));
    if (!collided || attempt === attempts) throw new AggregateError(failures, failures[0]?.message);
  }
}

/** A stream with a replica on every server can be made only when all are there and have a leader. */
async function probe(servers: readonly NatsServer[]): Promise<void> {
  for (const [index, server] of servers.entries()) {
    const name = `PROBE-${index}`;
    // Not the patient client: until there is a leader nobody answers, and the request must be sent again.
    const nc = await connect({ servers: server.url });
    try {
      const jsm = await nc.jetstreamManager();
      await jsm.streams.add({ name, subjects: [name], num_replicas: servers.length });
      await jsm.streams.delete(name);
    } finally {
      await nc.close();
    }
    // Each has a folder of its own for it.
    await Promise.all(servers.map(({ port }) => storeSettled(port, name)));
  }
}

/** Defines one suite for each server version, with a cluster that its tests share. The quick tier runs only the newest. */
export function eachCluster(title: string, body: (cluster: () => Cluster, version: string) => void): void {
  for (const version of natsServerVersions) {
    describe(`${title} on a cluster of nats-server ${version}${fullTierUnlessNewest(version)}`, () => {
      let cluster: Cluster | undefined;
      before(async () => {
        cluster = await startCluster({ version });
      });
      after(async () => {
        await cluster?.stop();
      });
      const running = () => {
        if (cluster === undefined) throw new Error('the cluster is not running');
        return cluster;
      };
      body(running, version);
    });
  }
}
