import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findBackups } from '../../../../src/engine/backupSet/read/findBackups';
import { removeFromStreams } from '../../../../src/engine/jobs/delete/removeFromStreams';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { readDecompressedTar } from '../../../support/disk/readDecompressedTar';
import { setKeys, testKey, useKeys } from '../../../support/encryption/testKeys';
import { finishRun } from '../../../support/engine/engineRun';
import {
  backUpStream,
  buildDeleteStreamRequest,
  planReplace,
  readPayloads,
  runReplace,
} from '../../../support/engine/replaceRun';
import { useTool } from '../../../support/engine/useTool';
import { startNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions, newestV1Version, newestVersion } from '../../../support/servers/tools';
import { withDamagedStream } from '../../../support/streams/damagedStream';
import { damageMessage } from '../../../support/streams/damageMessage';
import { withClient } from '../../../support/streams/sampleStreams';
import { tierSuffixFor } from '../../../support/tiers';

describe('replacing a stream that has a damaged record', () => {
  const cleanUp = useCleanUp();
  const { folder, run, runWithJson } = useTool();
  useKeys([], []);
  const countMessages = (url: string) =>
    withClient(url, async (_, jsm) => (await jsm.streams.info('ORDERS')).state.messages);

  /** Starts a server whose stream ORDERS has 150 messages, one of them with a wrong bit, and a good backup of the first 100. */
  async function startWithDamagedOrders(version: string): Promise<{ url: string; source: string }> {
    const server = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const { url } = server;
    const publish = (from: number, to: number) =>
      withClient(url, async (nc) => {
        for (let id = from; id <= to; id += 1) await nc.jetstream().publish('orders', `order ${id}.`);
      });
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await publish(1, 100);
    const source = await backUpStream(url, 'ORDERS', folder('backups'));
    await publish(101, 150);
    cleanUp(await damageMessage(server, 'ORDERS', 'order 50.'), (each) => each.stop());
    return { url, source };
  }

  const findArchive = (copy = '') => join(copy, readdirSync(copy).find((name) => name.includes('.s2')) ?? '');

  for (const version of natsServerVersions) {
    it(`names the failed step, keeps the snapshot, and continues only with --accept-damaged on nats-server ${version}${tierSuffixFor(version) || ' @quick'}`, async () => {
      const { url, source } = await startWithDamagedOrders(version);
      const args = ['restore', source, '--server', url, '--existing', 'replace', '--confirm', 'ORDERS', '--yes'];

      const refused = await runWithJson<RestoreResult>(1, ...args);
      const [kept] = refused.result.streams;
      assert.deepEqual(
        [kept?.error?.code, kept?.error?.option, kept?.replaced?.now, kept?.replaced?.steps.map(({ step }) => step)],
        ['confirmationRequired', 'acceptDamaged', 'asItWas', ['backUp']],
      );
      assert.match((await run(1, ...args)).out, /its safety backup failed.*--accept-damaged/);
      assert.equal(await countMessages(url), 150);

      const accepted = await runWithJson<RestoreResult>(0, ...args, '--accept-damaged', 'ORDERS');
      const replaced = accepted.result.streams[0]?.replaced;
      assert.deepEqual([replaced?.now, replaced?.savedIn], ['replaced', undefined]);
      assert.ok(accepted.details.some((line) => line.endsWith(replaced?.unverifiedCopy ?? '?')));
      assert.deepEqual((await readPayloads(url, 'ORDERS')).slice(49, 50), ['order 50.']);
      assert.equal(await countMessages(url), 100);
      for (const copy of [kept?.replaced?.unverifiedCopy, replaced?.unverifiedCopy])
        assert.ok(readDecompressedTar(findArchive(copy)).includes('order 150.'));
      const found: string[] = [];
      for await (const { path } of findBackups(folder('backups'))) found.push(path);
      assert.deepEqual(found, [source]);
    });
  }

  it(`continues with --accept-damaged if ${newestV1Version} still lists the messages of a truncated block`, async () => {
    const options = { version: newestV1Version, messages: 10_000, config: { duplicate_window: 100_000_000 } };
    await withDamagedStream(options, async ({ url, damage }) => {
      const source = await backUpStream(url, 'S', folder('backups'));
      await damage(2001, 'length');
      await withClient(url, (_, jsm) => jsm.streams.getMessage('S', { seq: 1 }));
      const args = ['restore', source, '--server', url, '--existing', 'replace', '--confirm', 'S', '--yes'];
      assert.match((await run(1, ...args)).out, /--accept-damaged/);
      await run(0, ...args, '--accept-damaged', 'S');
      assert.equal(await withClient(url, async (_, jsm) => (await jsm.streams.info('S')).state.messages), 10_000);
    });
  });

  it('takes a verified safety backup of an intact stream even if damage is accepted', async () => {
    const { url, source } = await startWithDamagedOrders(newestVersion);
    const replace = async () =>
      await runReplace(
        await planReplace(url, 'ORDERS', { source, safetyFolder: folder('safe') }, { acceptDamaged: ['ORDERS'] }),
      );
    await replace();
    const { replaced } = await replace();
    assert.deepEqual([replaced?.savedIn !== undefined, replaced?.unverifiedCopy], [true, undefined]);
  });

  it('prompts with the folder of the copy, which is encrypted like a safety backup', async () => {
    const { url, source } = await startWithDamagedOrders(newestVersion);
    setKeys([testKey], [testKey]);
    for (const isConfirmed of [false, true]) {
      const prompts: string[] = [];
      const confirmDamaged = (stream: string, copy: string) => {
        prompts.push(stream, copy);
        return Promise.resolve(isConfirmed);
      };
      const { replaced } = await runReplace(
        await planReplace(url, 'ORDERS', { source, safetyFolder: folder('safe') }, { confirmDamaged }),
      );
      assert.deepEqual(prompts, ['ORDERS', replaced?.unverifiedCopy]);
      assert.equal(await countMessages(url), isConfirmed ? 100 : 150);
      assert.match(readFileSync(findArchive(replaced?.unverifiedCopy), 'latin1'), /^age-encryption/);
    }
  });

  it('prompts only after the other streams of the replace have been opened', async () => {
    const { url, source } = await startWithDamagedOrders(newestVersion);
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'OTHER', subjects: ['other'] }));
    const folders = { source: await backUpStream(url, 'OTHER', folder('other')), safetyFolder: folder('safe') };
    await withClient(url, (nc) => nc.jetstream().publish('other', 'x'.repeat(500_000)));
    const confirmDamaged = async () => {
      const { state, config } = await withClient(url, (_, jsm) => jsm.streams.info('OTHER'));
      return state.messages === 0 && config.subjects.includes('other');
    };
    const options = { confirmDamaged, confirmedDeletions: ['ORDERS', 'OTHER'], parallel: 2 };
    const { request, plan } = await planReplace(url, 'ORDERS', { ...folders, source }, options);
    const other = (await planReplace(url, 'OTHER', folders)).plan;
    const both = {
      ...plan,
      streams: [...plan.streams, ...other.streams],
      backups: [...plan.backups, ...other.backups],
    };
    assert.equal((await runReplace({ request, plan: both })).outcome, 'restored');
    assert.equal(await countMessages(url), 100);
  });

  it('names the failed safety backup if the stream is to be deleted', async () => {
    const { url } = await startWithDamagedOrders(newestVersion);
    const request = buildDeleteStreamRequest(url, 'ORDERS', folder('safe'));
    const { result } = await finishRun((ctx) => removeFromStreams(request, ctx));
    assert.match(result.streams[0]?.error?.message ?? '', /its safety backup failed.*delete it without a backup/);
    assert.equal(await countMessages(url), 150);
  });
});
