import { setTimeout as delay } from 'node:timers/promises';
import { useCleanUp } from '../../disk/cleanUp';
import { startCluster } from '../cluster';
import { startNatsServer, type NatsServer } from '../natsServer';
import { startRelay, type Relay, type RelayOptions } from './relay';

/** Starts servers behind a link that is slow enough to interrupt a transfer. Call this inside a `describe`. */
export function useFlakyLink(version: string) {
  const cleanUp = useCleanUp();
  const own = <T extends { stop(): Promise<void> }>(servers: T) => cleanUp(servers, (each) => each.stop());
  return {
    startServer: async (config = '') => own(await startNatsServer({ version, config })),
    /** Each server has its name as a tag. */
    startCluster: async () => own(await startCluster({ version, config: (name) => `server_tags: [${name}]` })),
    restart: async (server: NatsServer) => {
      await server.end();
      await delay(2000);
      return own(await server.restart());
    },
    connect: async (url: string, hold?: RelayOptions['hold']) => {
      const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 8e6, ...(hold && { hold }) });
      return cleanUp(relay, (each) => each.cut());
    },
  };
}

/** Runs `work`, and causes a fault once it has transferred 2 MB. */
export async function interrupt<T>(relay: Relay, fault: () => unknown, work: () => Promise<T>): Promise<T> {
  let caused: Promise<unknown> | undefined;
  void relay.waitForBytes(relay.sent + relay.received + 2e6).then(() => void (caused = Promise.resolve(fault())));
  const result = await work();
  if (caused === undefined) throw new Error('The transfer ended before the fault.');
  await caused;
  return result;
}
