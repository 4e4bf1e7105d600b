import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { salvageStore, type RestoreRequest, type SalvageRequest, type SalvageResult } from '../../../src/engine';
import { useSuiteTempDir } from '../disk/tempDir';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../engine/engineRun';
import { eventually } from '../eventually';
import { startNatsServer, withNatsServer, type NatsServerOptions } from '../servers/natsServer';
import { readStream, type RestorableStreamState } from '../streams/sampleStreams';

/** Provides stores that a real server wrote, and salvages and restores them. Call this inside a `describe`. */
export function useStoreSite(version: string) {
  const folder = useSuiteTempDir();
  const newFolder = () => mkdtempSync(folder('site-'));

  /** Lets `fill` use a new server, ends the server, and returns its `store_dir`. */
  async function writeStore(
    fill: (url: string) => Promise<unknown>,
    { isKilled = false, ...options }: Partial<NatsServerOptions> & { isKilled?: boolean } = {},
  ): Promise<string> {
    const storeDirectory = newFolder();
    const server = await startNatsServer({ version, storeDirectory, ...options });
    try {
      await fill(server.url);
      if (!isKilled) await server.end();
    } finally {
      await server.stop();
    }
    await eventually(() => assert.throws(() => process.kill(server.pid, 0)));
    return storeDirectory;
  }

  async function salvage(source: string, extra: Partial<SalvageRequest> = {}): Promise<SalvageResult> {
    const request = { source, backupFolder: newFolder(), context: 'test', toolVersion: '0.0.0', ...extra };
    return (await finishRun((ctx) => salvageStore(request, ctx))).result;
  }

  /** Restores a salvaged set into a new server, and returns the streams by name. */
  async function restoreAll(
    { directory, streams }: SalvageResult,
    extra: Partial<RestoreRequest> = {},
  ): Promise<Record<string, RestorableStreamState>> {
    assert.ok(directory, JSON.stringify(streams));
    return await withNatsServer({ version }, async ({ url }) => {
      const { result } = await runRestore(restoreRequest(plainSettings(url), directory, extra));
      for (const { name, outcome, error } of result.streams)
        assert.equal(outcome, 'restored', `${name}: ${error?.message}`);
      return await readStreams(
        url,
        streams.map(({ name }) => name),
      );
    });
  }

  return { newFolder, writeStore, salvage, restoreAll };
}

export async function readStreams(
  url: string,
  names: readonly string[],
): Promise<Record<string, RestorableStreamState>> {
  const states: Record<string, RestorableStreamState> = {};
  for (const name of names) states[name] = await readStream(url, name);
  return states;
}
