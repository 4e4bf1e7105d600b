import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { backupRequest, finishRun, plainSettings } from '../support/engine/engineRun';
import { withNatsServer } from '../support/servers/natsServer';
import { damageStoredText } from '../support/streams/damageMessage';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import type { Release } from './buildRelease';
import {
  incidentContext,
  incidentsFolderName,
  type StoredLoss,
  type StoredRepair,
  type StoredSalvage,
} from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';

/** Number of sets from which a release writes an index. */
const indexedSets = 8;

/** Writes the history that {@link StoredLoss} describes. */
export async function writeOpenLoss({ release, folder }: FixtureRun, version: string): Promise<StoredLoss> {
  const path = `${incidentsFolderName}/loss`;
  const location = join(folder, path);
  const sets: string[] = [];
  await withNatsServer({ version }, async ({ url }) => {
    for (const stream of ['DELETED', 'RECREATED']) await appendMessages(url, stream, 5);
    await appendMessages(url, 'SHRUNK', 100);
    const backUpUntil = async (count: number) => {
      while (sets.length < count) sets.push(basename(await backUp(release, url, location)));
    };
    await backUpUntil(2);
    await deleteStream(url, 'RECREATED');
    await appendMessages(url, 'RECREATED', 2);
    await backUpUntil(4);
    await deleteStream(url, 'DELETED');
    await backUpUntil(6);
    await withClient(url, (_, jsm) => jsm.streams.purge('SHRUNK', { keep: 70 }));
    await backUpUntil(indexedSets);
  });
  assert.equal((await release.engine.checkStatus?.({ location, context: incidentContext }))?.status, 'reset');
  assert.ok(existsSync(join(location, incidentContext, '.catalog', 'index.gz')), 'The release wrote no index.');
  return { path, sets, recordedAt: Date.now() };
}

/** Writes the history that {@link StoredRepair} describes. */
export async function writeRepairedLoss({ release, folder }: FixtureRun, version: string): Promise<StoredRepair> {
  const path = `${incidentsFolderName}/repair`;
  const location = join(folder, path);
  const { engine } = release;
  const readStatus = async () => (await engine.checkStatus?.({ location, context: incidentContext }))?.status;
  return await withNatsServer({ version }, async ({ url }) => {
    await appendMessages(url, 'ORDERS', 5);
    const before = await backUp(release, url, location);
    await deleteStream(url, 'ORDERS');
    await appendMessages(url, 'ORDERS', 2);
    const after = await backUp(release, url, location);
    assert.equal(await readStatus(), 'reset');
    await repair(release, url, location, 5);
    assert.equal(await readStatus(), 'ok');
    return { path, sets: [basename(before), basename(after)], recordedAt: Date.now() };
  });
}

/** Writes the sets that {@link StoredSalvage} describes. */
export async function writeSalvage({ release, folder }: FixtureRun, version: string): Promise<StoredSalvage> {
  const path = `${incidentsFolderName}/salvage`;
  const backupFolder = join(folder, path);
  return await withNatsServer({ version }, async (server) => {
    await appendMessages(server.url, 'ORDERS', 3);
    const backup = basename(await backUp(release, server.url, backupFolder));
    await appendMessages(server.url, 'ORDERS', 3);
    const intact = await readStream(server.url, 'ORDERS');
    await server.end();
    damageStoredText(server.storeDirectory, 'ORDERS', 'message 5');
    const { engine, toolVersion } = release;
    const request = { source: server.storeDirectory, backupFolder, context: incidentContext, toolVersion };
    const { result } = await finishRun((ctx) => engine.salvageStore!(request, ctx));
    const salvaged = basename(result.directory ?? assert.fail('The release salvaged nothing.'));
    const stream = { ...intact, messages: intact.messages.filter(({ seq }) => seq !== 5) };
    return { path, backup, salvaged, stream, recordedAt: Date.now() };
  });
}

/** Creates a stream unless it exists, and publishes messages whose bodies contain their sequences. */
export async function appendMessages(url: string, name: string, count: number): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    const { state } = await jsm.streams.add({ name });
    for (let added = 1; added <= count; added += 1)
      await nc.jetstream().publish(name, `message ${state.last_seq + added}`);
  });
}

/** Backs up an account, and returns the folder of the set. */
export async function backUp({ engine, toolVersion }: Release, url: string, location: string): Promise<string> {
  const request = backupRequest(plainSettings(url, incidentContext), location, { toolVersion });
  const { result } = await finishRun((ctx) => engine.backup(request, ctx));
  return result.directory ?? assert.fail('The release wrote no set.');
}

/** Repairs an account, and checks how many messages the merge of its only stream has returned. */
export async function repair(
  { engine, toolVersion }: Release,
  url: string,
  location: string,
  lostMessages: number,
): Promise<void> {
  const request = {
    settings: plainSettings(url, incidentContext),
    safetyFolder: location,
    overrides: {},
    parallel: 1,
    toolVersion,
    readBackups: () => engine.readLocation!(location, incidentContext, {}),
    approve: () => Promise.resolve(),
  };
  const { result } = await finishRun((ctx) => engine.repair!(request, ctx));
  assert.equal(result.streams[0]?.merged?.returned, lostMessages);
}
