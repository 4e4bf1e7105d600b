import assert from 'node:assert/strict';
import { StorageType, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startHubAndLeaf } from '../../../support/servers/hubAndLeaf';
import { startNatsServer, withNatsServer } from '../../../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

const v2Versions = natsServerVersions.filter(hasArchiveV2);
const v1Versions = natsServerVersions.filter((version) => !hasArchiveV2(version));

async function createSourcingStream(url: string, config: Partial<StreamConfig>): Promise<void> {
  await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ALL', storage: StorageType.File, ...config }));
}

async function publish(url: string, first: number, last: number): Promise<void> {
  await withClient(url, async (nc) => {
    for (let id = first; id <= last; id += 1) await nc.request('orders', `${id}`);
  });
}

/**
 * Waits until stream ALL has message `last`, the origin's final message, then asserts that ALL has each message exactly
 * once.
 */
async function assertEachMessageOnce(url: string, last: number): Promise<void> {
  const found = await eventually(async () => {
    const bodies = (await readStream(url, 'ALL')).messages.map(({ body }) => Number(Buffer.from(body, 'base64')));
    assert.ok(bodies.includes(last), `${bodies.join()} lacks ${last}`);
    return bodies;
  });
  const expected = Array.from({ length: last }, (_, index) => index + 1);
  assert.deepEqual(found, expected);
}

describe('a restored stream that sources another domain', () => {
  const folder = useTempDir();

  for (const version of v2Versions) {
    it(`gets a warning that explains how to avoid duplicates on nats-server ${version}`, async () => {
      const hubAndLeaf = await startHubAndLeaf(version, version);
      const hub = hubAndLeaf.settings;
      try {
        const url = `nats://${hub.servers[0]}`;
        const origin = JSON.stringify({ name: 'ORDERS', subjects: ['orders'], storage: 'file' });
        await withClient(url, (nc) => nc.request(`${hub.apiPrefix}.STREAM.CREATE.ORDERS`, origin));
        const external = { api: hub.apiPrefix, deliver: '' };
        await createSourcingStream(url, { sources: [{ name: 'ORDERS', external }] });
        await publish(url, 1, 5);
        await assertEachMessageOnce(url, 5);
        const { result } = await runBackup(backupRequest(plainSettings(url), folder('backups')));
        await deleteStream(url, 'ALL');
        const { plan } = await runRestore(restoreRequest(plainSettings(url), result.directory ?? ''));
        const advice = /restore ALL first, then set opt_start_seq 6 on its source ORDERS, and only then restore ORDERS/;
        assert.match(plan.streams[0]?.warnings.map(textOfWarning).join() ?? '', advice);
      } finally {
        await hubAndLeaf.stop();
      }
    });
  }
});

describe('a restored sourcing stream whose server was upgraded before the backup', () => {
  const folder = useTempDir();

  for (const [version, target] of v1Versions.flatMap((each) => v2Versions.map((to) => [each, to] as const))) {
    it(`contains no duplicate messages after an upgrade from nats-server ${version} to ${target}`, async () => {
      const storeDirectory = folder(`store-${version}`);
      await withNatsServer({ version, storeDirectory }, async ({ url }) => {
        await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
        await createSourcingStream(url, { sources: [{ name: 'ORDERS' }] });
        await publish(url, 1, 5);
        await assertEachMessageOnce(url, 5);
      });
      const server = await startNatsServer({ version: target, storeDirectory });
      try {
        const { url } = server;
        const settings = plainSettings(url);
        const set = (await runBackup(backupRequest(settings, folder('backups')))).result.directory ?? '';
        for (const name of ['ALL', 'ORDERS']) await deleteStream(url, name);
        await runRestore(restoreRequest(settings, set));
        await publish(url, 6, 8);
        await assertEachMessageOnce(url, 8);
      } finally {
        await server.stop();
      }
    });
  }
});
