import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { JetStreamManager, NatsConnection } from 'nats';
import { useCleanUp } from '../disk/cleanUp';
import { useTool } from '../engine/useTool';
import { withClient } from '../streams/sampleStreams';
import { startNatsServer, type NatsServer } from './natsServer';
import { newestVersion } from './tools';

export const tenants = ['billing', 'orders', 'staging'] as const;
type User = (typeof tenants)[number] | 'sys' | 'narrow';

/** Three accounts and the system account, each with a user of its name. `narrow` is a user of billing who may not read its account. */
export const tenantsConfig = `
accounts {
  BILLING: { jetstream: enabled, users: [
    { user: billing, password: secret }
    { user: narrow, password: secret, permissions: { publish: { deny: "$SYS.>" } } }
  ] }
  ORDERS: { jetstream: enabled, users: [{ user: orders, password: secret }] }
  STAGING: { jetstream: enabled, users: [{ user: staging, password: secret }] }
  SYS: { users: [{ user: sys, password: secret }] }
}
system_account: SYS`;

/** Returns the value of each series in a metrics file, without the common prefix. */
export function readGauges(path: string): Record<string, number> {
  const samples = readFileSync(path, 'utf8').matchAll(/^jetstream_backup_(.+) (\S+)$/gm);
  return Object.fromEntries([...samples].map(([, series = '', value]) => [series, Number(value)]));
}

/**
 * Starts a server with {@link tenantsConfig} for each test. The folder `accounts` has a context file for billing, orders and
 * sys. The first two have a stream with one message. Call this inside a `describe`.
 */
export function useTenants(version = newestVersion) {
  const tool = useTool();
  const cleanUp = useCleanUp();
  let server: NatsServer;

  const as = <T>(user: User, body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>, url = server.url) =>
    withClient(url, body, { user, pass: 'secret' });
  const addStream = (user: User, name: string) =>
    as(user, async (nc, jsm) => {
      await jsm.streams.add({ name });
      await nc.jetstream().publish(name, user);
    });
  /** Writes a context file, and returns its path. */
  const writeContext = (path: string, user: User, fields: object = {}) => {
    writeFileSync(tool.folder(path), JSON.stringify({ url: server.url, user, password: 'secret', ...fields }));
    return `./${path}`;
  };

  beforeEach(async () => {
    server = cleanUp(await startNatsServer({ version, config: tenantsConfig }), (started) => started.stop());
    mkdirSync(tool.folder('accounts'));
    for (const user of ['billing', 'orders', 'sys'] as const) writeContext(`accounts/${user}.json`, user);
    await addStream('billing', 'LEDGER');
    await addStream('orders', 'CARTS');
  });

  const listStreams = (user: User) => as(user, (_, jsm) => jsm.streams.names().next());
  return { ...tool, server: () => server, as, addStream, listStreams, writeContext };
}
