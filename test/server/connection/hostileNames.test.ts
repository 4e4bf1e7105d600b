import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import type { RestorePlan } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { eachServerTiered } from '../../support/servers/eachServer';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';
import { buildSyntheticArchive, writeStreamFolder } from '../../support/streams/streamFolder';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';

/**
 * A name that, in the NATS protocol, ends the current command, injects a second one that deletes VICTIM, and starts a
 * third.
 */
const injectionName = 'B 0\r\n\r\nPUB $JS.API.STREAM.DELETE.VICTIM 0\r\n\r\nPUB c';

eachServerTiered('an invalid or malicious name', (server, version) => {
  const folder = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';
  const settings = () => plainSettings(server().url);
  const restoreSource = (source: string) => runRestore(restoreRequest(settings(), source));
  const verifySource = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx))).result;

  beforeEach(() =>
    withClient(server().url, async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      await jsm.streams.add({ name: 'VICTIM', subjects: ['victim'] });
    }),
  );

  const listStreamNames = () => withClient(server().url, async (_, jsm) => (await jsm.streams.names().next()).sort());

  function assertRejected({ streams: [planned] }: RestorePlan): void {
    assert.equal(planned?.action, 'refused');
    assert.match(planned.error?.message ?? '', /has the stream name .*, which is invalid because it contains/);
  }

  for (const name of [injectionName, 'A.B', 'A.*', 'A B', 'A\tB']) {
    it(`is rejected as a stream name: ${JSON.stringify(name)} @versions`, async () => {
      const source = await writeStreamFolder(folder('S'), { format, config: { name, subjects: ['s'] } });
      const { plan } = await restoreSource(source);
      assert.deepEqual(await listStreamNames(), ['VICTIM']);
      assertRejected(plan);
      assert.equal((await verifySource(source)).whole, false);
    });
  }

  it('is rejected if it appears only inside a standalone archive @quick @versions', async () => {
    const source = folder('stream_S.tgz');
    writeFileSync(
      source,
      await buildSyntheticArchive({ format: 'v1', config: { name: injectionName, subjects: ['s'] } }),
    );
    const { plan } = await restoreSource(source);
    assert.deepEqual(await listStreamNames(), ['VICTIM']);
    assert.equal(plan.streams[0]?.action, 'refused');
    assert.equal((await verifySource(source)).whole, false);
  });

  for (const field of ['name', 'durable_name'] as const) {
    it(`is rejected as the ${field} of a consumer that appears only in the manifest`, async () => {
      await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'S', subjects: ['s'] }));
      const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams: ['S'] }));
      await withClient(server().url, (_, jsm) => jsm.streams.delete('S'));
      const set = result.directory ?? '';
      const manifest = JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as { streams: [object] };
      const zeroSequences = { consumer: '0', stream: '0' };
      const position = { delivered: zeroSequences, ackFloor: zeroSequences, ackPending: 0, redelivered: 0 };
      const consumer = { name: 'C', config: { durable_name: 'C', ack_policy: 'explicit' }, position };
      if (field === 'name') consumer.name = injectionName;
      consumer.config.durable_name = injectionName;
      Object.assign(manifest.streams[0], { missingConsumers: [consumer] });
      writeFileSync(join(set, 'manifest.json'), JSON.stringify(manifest));
      const { plan } = await restoreSource(set);
      // The archive can be verified without the manifest, so the stream is still restored.
      assert.deepEqual(await listStreamNames(), ['S', 'VICTIM']);
      assert.match(plan.streams[0]?.warnings.map(textOfWarning)[0] ?? '', /manifest cannot be read/);
      const { whole, problems } = await verifySource(set);
      assert.equal(whole, false);
      assert.match(problems[0]?.message ?? '', /manifest\.json is damaged: streams\.0\.missingConsumers\.0\./);
    });
  }

  it('is rejected before a backup sends a request with it', async () => {
    const request = backupRequest(settings(), folder('backups'), { streams: [injectionName] });
    await assert.rejects(runBackup(request), { code: 'invalidOption', option: 'streams' });
    assert.deepEqual(await listStreamNames(), ['VICTIM']);
  });
});
