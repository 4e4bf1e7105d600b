import { rmSync } from 'node:fs';
import type { JetStreamManager } from 'nats';
import { withClient } from '../streams/sampleStreams';
import { listPrintedCommands, useToolWithServer } from './useConfigurationTool';

export const orders = { name: 'ORDERS', subjects: ['orders.*'] };
export const other = { name: 'OTHER', subjects: ['other'] };
export const consumer = (name: string, fields: object = {}) => ({
  stream_name: 'ORDERS',
  durable_name: name,
  ack_policy: 'explicit',
  ...fields,
});

/** Provides a server with the files of ORDERS, its consumer `old` and OTHER. Call this inside a `describe`. */
export function useRetirement(version: string) {
  const tool = useToolWithServer(version);
  const manage = <T>(body: (jsm: JetStreamManager) => Promise<T>) => withClient(tool.url(), (_, jsm) => body(jsm));
  const remove = (...files: string[]) => files.forEach((file) => rmSync(tool.folder('nats', file)));
  return {
    ...tool,
    manage,
    remove,
    setUp: async (streamFields: object = {}) => {
      tool.write({ 'orders.json': { ...orders, ...streamFields }, 'old.json': consumer('old'), 'other.json': other });
      await tool.apply(0);
      await withClient(tool.url(), async (nc) => {
        for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('orders.new', `${id}`);
      });
    },
    /** Applies the folder with one confirmed deletion. */
    retire: (exitCode: number, name: string, ...args: string[]) =>
      tool.apply(exitCode, '--delete', name, '--confirm', 'ORDERS', '--directory', 'backups', ...args),
    listStreams: () => manage((jsm) => jsm.streams.names().next()),
    listConsumers: () => manage(async (jsm) => (await jsm.consumers.list('ORDERS').next()).map(({ name }) => name)),
    count: (stream = 'ORDERS') => manage(async (jsm) => (await jsm.streams.info(stream)).state.messages),
    runPrintedCommands: async (output: string) => {
      for (const command of listPrintedCommands(output)) await tool.runInShell(`${command} --yes --confirm ORDERS`);
    },
  };
}
