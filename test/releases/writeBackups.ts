import assert from 'node:assert/strict';
import { basename, join } from 'node:path';
import { createKeyring, setKeyring, testKey } from '../support/encryption/testKeys';
import { allowPlaintext, backupRequest, finishRun } from '../support/engine/engineRun';
import { readStream, withClient } from '../support/streams/sampleStreams';
import { incidentsFolderName, toPortablePath, type StoredMemorySet } from './fixtureRecord';
import type { FixtureRun, WrittenItem } from './fixtureRun';
import { bucketStream, escapedConsumer, escapedStream, memoryStream } from './fixtureStreams';

/** Backs up the account. With an empty `streams`, writes a configuration-only set. */
export async function writeSet(run: FixtureRun, streams: string[]): Promise<WrittenItem> {
  const { engine, toolVersion } = run.release;
  const data = streams.length > 0;
  const request = backupRequest(run.settings, run.folder, {
    data,
    toolVersion,
    memoryStreams: streams.includes(memoryStream),
  });
  const { result } = await finishRun((ctx) => engine.backup(request, ctx), run.signal);
  const backedUp = result.streams.filter(({ outcome }) => outcome === 'backedUp').map(({ name }) => name);
  assert.deepEqual(backedUp, streams);
  const title = data ? 'backup set' : 'configuration-only set';
  return { title, kind: 'set', path: result.directory, streams, configurations: run.configurations };
}

/** Backs up the account with encryption to the test key. */
export async function writeEncryptedSet(run: FixtureRun, streams: string[]): Promise<WrittenItem> {
  const recipients = () => Promise.resolve([testKey.recipient]);
  const identities = () => Promise.resolve([]);
  setKeyring({ ...createKeyring(), recipients, identities });
  try {
    return { ...(await writeSet(run, streams)), title: 'encrypted set' };
  } finally {
    setKeyring(undefined);
  }
}

/**
 * Changes the bucket between a base and an increment, if the release supports increments. Call it before the server's
 * contents are recorded.
 */
export async function writeIncrement(run: FixtureRun): Promise<WrittenItem[]> {
  const { engine, toolVersion } = run.release;
  if (engine.copyStandaloneSet === undefined) return [];
  const streams = [bucketStream];
  const options = { streams, toolVersion, incremental: true, ignoresIncrementSize: true };
  const backUp = async () =>
    (await finishRun((ctx) => engine.backup(backupRequest(run.settings, run.folder, options), ctx), run.signal)).result;
  const base = await backUp();
  await withClient(run.url, async (nc) => (await nc.jetstream().views.kv('settings')).put('color', 'yellow'));
  const { directory: path, streams: results } = await backUp();
  assert.deepEqual(results[0]?.increment, { messages: 1 });
  const needs = { name: basename(base.directory ?? ''), messages: base.streams[0]?.messages ?? 0 };
  return [{ title: 'increment', kind: 'set', path, streams, configurations: streams, needs }];
}

/** Writes the set that {@link StoredMemorySet} describes. Requires a server before 2.15. */
export async function writeMemorySet({ release, settings, folder, url }: FixtureRun): Promise<StoredMemorySet> {
  const options = { streams: [memoryStream], toolVersion: release.toolVersion };
  const request = backupRequest(settings, join(folder, incidentsFolderName, 'memory-stream'), options);
  const { result } = await finishRun((ctx) => release.engine.backup(request, ctx));
  assert.equal(result.streams[0]?.outcome, 'backedUp');
  return { path: toPortablePath(folder, result.directory ?? ''), stream: await readStream(url, memoryStream) };
}

/** Exports one stream of a set as `.tgz`, if the release supports that. */
export async function writeTgz(run: FixtureRun, source: string): Promise<WrittenItem[]> {
  const { engine } = run.release;
  if (engine.exportTgz === undefined) return [];
  const streams = [escapedStream];
  const request = { source, streams, target: join(run.folder, 'exported'), parallel: 1 };
  const { result } = await finishRun((ctx) => engine.exportTgz!(request, ctx), run.signal);
  const configurations = [escapedStream, `${escapedStream}/${escapedConsumer}`];
  return [{ title: '.tgz export', kind: 'tgz', path: result.files[0], streams, configurations }];
}

/** Deletes the bucket with a safety backup, if the release supports that. */
export async function writeSafetyBackup(run: FixtureRun): Promise<WrittenItem[]> {
  const { engine, toolVersion } = run.release;
  if (engine.removeFromStreams === undefined) return [];
  const streams = [bucketStream];
  const request = { settings: run.settings, safetyFolder: run.folder, parallel: 1, toolVersion };
  const { result } = await finishRun(
    (ctx) =>
      engine.removeFromStreams!(
        { ...request, streams, removal: { kind: 'stream' }, backUpFirst: true },
        allowPlaintext(ctx),
      ),
    run.signal,
  );
  return [{ title: 'safety backup', kind: 'set', path: result.streams[0]?.savedIn, streams, configurations: streams }];
}
