import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { verifyBackup } from '../../../src/engine/jobs/verify/verify';
import type { RestorePlan } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { eachServerTiered } from '../../support/servers/eachServer';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
  workerFile,
} from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';
import { buildSyntheticArchive, writeStreamFolder } from '../../support/streams/streamFolder';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';

/**
 * A name that, in the NATS protocol, ends the current command, injects a second one that deletes VICTIM, and starts a
 * third.
 */
const commands = 'B 0\r\n\r\nPUB $JS.API.STREAM.DELETE.VICTIM 0\r\n\r\nPUB c';
const neverAborted = new AbortController().signal;

eachServerTiered('an invalid or malicious name', (server, version) => {
  const folder = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';
  const settings = () => plainSettings(server().url);
  const restored = (source: string) => runRestore(restoreRequest(settings(), source));
  const verified = async (source: string) =>
    (await finishRun(verifyBackup({ source, parallel: 1, workerFile }, neverAborted))).result;

  beforeEach(() =>
    withClient(server().url, async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      await jsm.streams.add({ name: 'VICTIM', subjects: ['victim'] });
    }),
  );

  const streams = () => withClient(server().url, async (_, jsm) => (await jsm.streams.names().next()).sort());

  function assertRejected({ streams: [planned] }: RestorePlan): void {
    assert.equal(planned?.action, 'refused');
    assert.match(planned.error?.message ?? '', /has the stream name .*, which is invalid because it contains/);
  }

  for (const name of [commands, 'A.B', 'A.*', 'A B', 'A\tB']) {
    it(`is rejected as a stream name: ${JSON.stringify(name)}`, async () => {
      const source = await writeStreamFolder(folder('S'), { format, config: { name, subjects: ['s'] } });
      const { plan } = await restored(source);
      assert.deepEqual(await streams(), ['VICTIM']);
      assertRejected(plan);
      assert.equal((await verified(source)).whole, false);
    });
  }

  it('is rejected if it appears only inside a standalone archive', async () => {
    const source = folder('stream_S.tgz');
    writeFileSync(source, await buildSyntheticArchive({ format: 'v1', config: { name: commands, subjects: ['s'] } }));
    const { plan } = await restored(source);
    assert.deepEqual(await streams(), ['VICTIM']);
    assert.equal(plan.streams[0]?.action, 'refused');
    assert.equal((await verified(source)).whole, false);
  });

  for (const field of ['name', 'durable_name'] as const) {
    it(`is rejected as the ${field} of a consumer that appears only in the manifest`, async () => {
      await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'S', subjects: ['s'] }));
      const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams: ['S'] }));
      await withClient(server().url, (_, jsm) => jsm.streams.delete('S'));
      const set = result.directory ?? '';
      const manifest = JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as { streams: [object] };
      const none = { consumer: '0', stream: '0' };
      const position = { delivered: none, ackFloor: none, ackPending: 0, redelivered: 0 };
      const consumer = { name: 'C', config: { durable_name: 'C', ack_policy: 'explicit' }, position };
      if (field === 'name') consumer.name = commands;
      consumer.config.durable_name = commands;
      Object.assign(manifest.streams[0], { missingConsumers: [consumer] });
      writeFileSync(join(set, 'manifest.json'), JSON.stringify(manifest));
      const { plan } = await restored(set);
      // The archive can be verified without the manifest, so the stream is still restored.
      assert.deepEqual(await streams(), ['S', 'VICTIM']);
      assert.match(plan.streams[0]?.warnings[0] ?? '', /manifest .* cannot be read/);
      const { whole, problems } = await verified(set);
      assert.equal(whole, false);
      assert.match(problems[0]?.message ?? '', /manifest\.json is damaged: streams\.0\.missingConsumers\.0\./);
    });
  }

  it('is rejected before a backup sends a request with it', async () => {
    const request = backupRequest(settings(), folder('backups'), { streams: [commands] });
    await assert.rejects(runBackup(request), { code: 'invalidOption', option: 'streams' });
    assert.deepEqual(await streams(), ['VICTIM']);
  });
});
