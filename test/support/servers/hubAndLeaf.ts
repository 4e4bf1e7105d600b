import type { ConnectionSettings } from '../../../src/engine/model';
import { plainSettings } from '../engine/engineRun';
import { eventually } from '../eventually';
import { withClient } from '../streams/sampleStreams';
import { startNatsServer, type NatsServer } from './natsServer';
import { startRelay, type Relay, type RelayOptions } from './network/relay';

/** A hub whose JetStream API is reached through a leaf node that also runs JetStream. */
export interface HubAndLeaf {
  /** Settings for a client that connects to the leaf node and addresses the hub by its domain. */
  readonly settings: ConnectionSettings;
  readonly hub: NatsServer;
  readonly leaf: NatsServer;
  /** Stops both servers regardless of their state. */
  stop(): Promise<void>;
}

export interface HubAndLeafOptions {
  /** Text to add to the hub's configuration file. */
  hubConfig?: string;
  /** Text to add to the leaf node's configuration file. */
  leafConfig?: string;
  /** JetStream domain of the leaf node. Default: none. */
  leafDomain?: string;
  /** Port on which the hub accepts the leaf node. Default: a free port, which changes at a restart. */
  leafPort?: number;
  /** Subjects that the leaf node does not forward to the hub. Default: none. */
  deniedExports?: string[];
  /** Throttling of the leaf node connection. Default: none. */
  network?: Omit<RelayOptions, 'target'>;
}

/** Starts a hub and a leaf node, and resolves when the hub responds through the leaf node. */
export async function startHubAndLeaf(
  hubVersion: string,
  leafVersion: string,
  { hubConfig = '', leafConfig = '', leafDomain, leafPort = -1, deniedExports, network }: HubAndLeafOptions = {},
): Promise<HubAndLeaf> {
  const listen = `leafnodes { listen: "127.0.0.1:${leafPort}"${network ? ', compression: off' : ''} }\n${hubConfig}`;
  const hub = await startNatsServer({ version: hubVersion, domain: 'hub', config: listen, threads: 2 });
  const started = [hub];
  let relay: Relay | undefined;
  const stop = async () => {
    await relay?.cut();
    await Promise.all(started.map((server) => server.stop()));
  };
  try {
    const target = /leafnode connections on (\S+)/.exec(hub.log())?.[1] ?? '';
    relay = network && (await startRelay({ target, ...network }));
    const address = relay === undefined ? target : new URL(relay.url).host;
    const denial = deniedExports ? `, deny_exports: ${JSON.stringify(deniedExports)}` : '';
    const remote = `leafnodes { remotes: [{ url: "nats-leaf://${address}"${denial} }] }`;
    const leaf = await startNatsServer({
      version: leafVersion,
      config: `${remote}\n${leafConfig}`,
      ...(leafDomain === undefined ? {} : { domain: leafDomain }),
    });
    started.push(leaf);
    const settings = { ...plainSettings(leaf.url), apiPrefix: '$JS.hub.API' };
    await eventually(() => withClient(leaf.url, (nc) => nc.request(`${settings.apiPrefix}.INFO`)));
    return { settings, hub, leaf, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
