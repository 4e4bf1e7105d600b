import assert from 'node:assert/strict';
import { readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StreamInfo, StreamUpdateConfig } from 'nats';
import { commands, workspace } from 'vscode';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { natsServerVersions } from '../servers/tools';
import { createSampleStreams, withClient } from '../streams/sampleStreams';
import { writeContext } from './hostContext';

/** A context with the sample streams, and its folder in the workspace of the host tests. */
export interface SampleContext {
  url(): string;
  /** Absolute path of the context's backup folder, or of an entry in it. */
  path(...parts: string[]): string;
  /** Replaces text in one of the context's configuration files. */
  editFile(name: string, from: string, to: string): void;
  readOrders(): Promise<StreamInfo>;
  updateOrders(changes: Partial<StreamUpdateConfig>): Promise<void>;
}

/** Gives the enclosing `describe` a server and a context. Each test starts with new sample streams and without backups. */
export function useSampleContext(name: string): SampleContext {
  const root = realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '');
  const path = (...parts: string[]) => join(root, 'jetstream-backups', name, ...parts);
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext(name, { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
  });
  beforeEach(() => createSampleStreams(server.url));
  afterEach(async () => {
    await withClient(server.url, async (_, jsm) => {
      for (const stream of await jsm.streams.names().next()) await jsm.streams.delete(stream);
    });
    rmSync(path(), { recursive: true, force: true });
  });
  after(() => server.stop());
  return {
    url: () => server.url,
    path,
    editFile: (file, from, to) => {
      const text = readFileSync(path('config', file), 'utf8');
      assert.ok(text.includes(from), `${file} does not contain ${from}`);
      writeFileSync(path('config', file), text.replace(from, to));
    },
    readOrders: () => withClient(server.url, (_, jsm) => jsm.streams.info('ORDERS')),
    updateOrders: (changes) =>
      withClient(server.url, async (_, jsm) => void (await jsm.streams.update('ORDERS', changes))),
  };
}
