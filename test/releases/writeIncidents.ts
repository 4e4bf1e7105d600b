import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { finishRun } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { withNatsServer } from '../support/servers/natsServer';
import { damageStoredText } from '../support/streams/damageMessage';
import { backlogs, createSplitQueue, startShortLeaderRelay } from '../support/streams/imitateShortLeader';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import {
  incidentContext,
  incidentsFolderName,
  type StoredAddedStart,
  type StoredLoss,
  type StoredRepair,
  type StoredRewind,
  type StoredSalvage,
  type StoredShortLeader,
} from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { appendMessages, backUp, createRewoundStream, repair, restore } from './incidentSteps';
import { readServerConfigurations } from './serverConfigurations';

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

/** Writes the history that {@link StoredRewind} describes. */
export async function writeRewind({ release, folder }: FixtureRun, version: string): Promise<StoredRewind> {
  const path = `${incidentsFolderName}/rewind`;
  const location = join(folder, path);
  return await withNatsServer({ version, domain: 'hub' }, async ({ url }) => {
    const backUpDomain = () => backUp(release, url, location, '$JS.hub.API');
    await appendMessages(url, 'ORDERS', 3);
    const earlier = await backUpDomain();
    await appendMessages(url, 'ORDERS', 2);
    await withClient(url, async (_, jsm) => {
      await jsm.streams.update('ORDERS', { max_msgs_per_subject: 100 });
      await jsm.streams.deleteMessage('ORDERS', 2, false);
    });
    const later = await backUpDomain();
    await deleteStream(url, 'ORDERS');
    await createRewoundStream(url, earlier);
    await repair(release, url, location, 2);
    return { path, sets: [basename(earlier), basename(later)], recordedAt: Date.now() };
  });
}

/** Writes the location that {@link StoredAddedStart} describes. Requires nats-server 2.15 or later. */
export async function writeAddedStart({ release, folder }: FixtureRun, version: string): Promise<StoredAddedStart> {
  const path = `${incidentsFolderName}/added-start`;
  const location = join(folder, path);
  const source = await withNatsServer({ version }, async ({ url }) => {
    await appendMessages(url, 'ORDERS', 3);
    await withClient(url, async (_, jsm) => {
      await jsm.streams.add({ name: 'COPY', sources: [{ name: 'ORDERS', opt_start_seq: 2 }] });
      await eventually(async () => assert.equal((await jsm.streams.info('COPY')).state.messages, 2));
    });
    return await backUp(release, url, location);
  });
  return await withNatsServer({ version }, async ({ url }) => {
    await restore(release, url, location, source);
    return { path, configurations: await readServerConfigurations(url) };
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

/** Writes the history that {@link StoredShortLeader} describes. */
export async function writeShortLeader({ release, folder }: FixtureRun, version: string): Promise<StoredShortLeader> {
  const path = `${incidentsFolderName}/short-leader`;
  const location = join(folder, path);
  const cluster = await startCluster({ version });
  try {
    await createSplitQueue(cluster.url, 'ORDERS', backlogs.reported);
    // Both backups use the relay, which changes only the smaller backlog, so that they have the same address.
    const relay = await startShortLeaderRelay(cluster.url);
    try {
      const earlier = await backUp(release, relay.url, location);
      await withClient(cluster.url, async (_, jsm) => {
        await jsm.streams.purge('ORDERS', { keep: backlogs.real });
        await eventually(async () =>
          assert.equal((await jsm.consumers.info('ORDERS', 'worker')).num_pending, backlogs.real),
        );
      });
      const later = await backUp(release, relay.url, location);
      assert.match(readFileSync(join(later, 'manifest.json'), 'utf8'), /"short_leader"/);
      return { path, sets: [basename(earlier), basename(later)], recordedAt: Date.now() };
    } finally {
      await relay.cut();
    }
  } finally {
    await cluster.stop();
  }
}
