import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { finishRun, plainSettings, restoreRequest } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { withNatsServer } from '../support/servers/natsServer';
import { streamFolderOf } from '../support/servers/streamFolderOf';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
  readConsumer,
} from '../support/streams/consumerClients';
import { deleteStream } from '../support/streams/sampleStreams';
import { incidentContext, incidentsFolderName, type StoredLostServer, type StoredObservation } from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { appendMessages, backUp, restore } from './incidentSteps';

/** Writes the location that {@link StoredLostServer} describes. */
export async function writeLostServer({ release, folder }: FixtureRun, version: string): Promise<StoredLostServer> {
  const path = `${incidentsFolderName}/lost-server`;
  const location = join(folder, path);
  const { engine } = release;
  const cluster = await startCluster({ version, name: 'fixture' });
  try {
    await createNumberedStream(cluster.url, 'ORDERS', 5, { num_replicas: 3 });
    await createConsumer(cluster.url, 'ORDERS', 'billing', { num_replicas: 1 });
    await consume(cluster.url, 'ORDERS', 'billing', 3);
    const set = basename(await backUp(release, cluster.url, location));
    const server = (await readConsumer(cluster.url, 'ORDERS', 'billing')).cluster?.leader ?? '';
    const lost = cluster.servers.find((_, index) => server === `n${index + 1}`) ?? assert.fail(server);
    await lost.end();
    const settings = plainSettings(cluster.servers.find((each) => each !== lost)?.url ?? '', incidentContext);
    const { catalog } = await engine.readLocation!(location, incidentContext, {});
    const request = { settings, catalog, recordLocations: [location] };
    const report = await eventually(async () => {
      const { result } = await finishRun((ctx) => engine.assessRecovery!(request, ctx));
      assert.equal(result.streams[0]?.lostConsumers?.length, 1);
      return result;
    });
    const { steps } = await engine.followRunbook!(report, { context: incidentContext, locations: [location] });
    return { path, set, server, steps: steps.map(({ kind, number }) => ({ kind, number })), recordedAt: Date.now() };
  } finally {
    await cluster.stop();
  }
}

/** Writes the location of `FixtureRecord.loadedFiles`. */
export async function writeLoadedFiles({ release, folder }: FixtureRun, version: string): Promise<StoredObservation> {
  const path = `${incidentsFolderName}/loaded-files`;
  const location = join(folder, path);
  const { engine, toolVersion } = release;
  return await withNatsServer({ version }, async (first) => {
    await createNumberedStream(first.url, 'ORDERS', 3, { retention: 'workqueue' });
    await createConsumer(first.url, 'ORDERS', 'billing');
    const source = await backUp(release, first.url, location);
    await publishNumbered(first.url, 'ORDERS', 2);
    await consume(first.url, 'ORDERS', 'billing', 3);
    await first.end();
    writeFileSync(join(streamFolderOf(first.storeDirectory, 'ORDERS'), 'meta.sum'), 'wrong');
    const server = await first.restart();
    try {
      await assert.rejects(backUp(release, server.url, location));
      const settings = plainSettings(server.url, incidentContext);
      const request = {
        ...restoreRequest(settings, source, { streams: ['ORDERS'] }),
        safetyFolder: location,
        toolVersion,
      };
      const { result: plan } = await finishRun((ctx) => engine.planRestore!(request, ctx));
      await finishRun((ctx) => engine.restore!(request, plan, ctx));
      return { path, recordedAt: Date.now() };
    } finally {
      await server.stop();
    }
  });
}

/** Writes the location of `FixtureRecord.awaitedStream`. */
export async function writeAwaitedStream({ release, folder }: FixtureRun, version: string): Promise<StoredObservation> {
  const path = `${incidentsFolderName}/awaited-stream`;
  const location = join(folder, path);
  const { engine, toolVersion } = release;
  return await withNatsServer({ version }, async ({ url }) => {
    await appendMessages(url, 'ORDERS', 3);
    const source = await backUp(release, url, location);
    await deleteStream(url, 'ORDERS');
    const settings = plainSettings(url, incidentContext);
    const request = {
      ...restoreRequest(settings, source, { streams: ['ORDERS'] }),
      safetyFolder: location,
      toolVersion,
    };
    const { result: plan } = await finishRun((ctx) => engine.planRestore!(request, ctx));
    await appendMessages(url, 'ORDERS', 1);
    const { result } = await finishRun((ctx) => engine.restore!(request, plan, ctx));
    assert.equal(result.streams[0]?.error?.code, 'streamExists');
    return { path, recordedAt: Date.now() };
  });
}

/** Writes the location of `FixtureRecord.restoredSalvage`. */
export async function writeRestoredSalvage(
  { release, folder }: FixtureRun,
  version: string,
): Promise<StoredObservation> {
  const path = `${incidentsFolderName}/restored-salvage`;
  const backupFolder = join(folder, path);
  const { engine, toolVersion } = release;
  const salvaged = await withNatsServer({ version }, async (server) => {
    await createNumberedStream(server.url, 'ORDERS', 3, { retention: 'workqueue' });
    await createConsumer(server.url, 'ORDERS', 'billing');
    await backUp(release, server.url, backupFolder);
    await publishNumbered(server.url, 'ORDERS', 2);
    await consume(server.url, 'ORDERS', 'billing', 3);
    await server.end();
    const request = { source: server.storeDirectory, backupFolder, context: incidentContext, toolVersion };
    return (await finishRun((ctx) => engine.salvageStore!(request, ctx))).result.directory!;
  });
  return await withNatsServer({ version }, async ({ url }) => {
    await appendMessages(url, 'OTHER', 1);
    await backUp(release, url, backupFolder);
    await restore(release, url, backupFolder, salvaged);
    return { path, recordedAt: Date.now() };
  });
}
