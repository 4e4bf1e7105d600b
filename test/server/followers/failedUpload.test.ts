import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { BackupError, readLocation, repair } from '../../../src/engine';
import { drainConsumer } from '../../support/application/checkAftermath';
import { createFollowers, readFollower } from '../../support/application/followers';
import { assertReceived } from '../../support/application/ledger';
import { backlog, history, mergeCommand, useSwapSite } from '../../support/application/useSwapSite';
import { createContext, plainSettings } from '../../support/engine/engineRun';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe(`the rollback of a repair whose upload could be read on nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 1);
  const publish = (payload: string) => withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.new', payload));
  const drain = () => drainConsumer(site.url(), 'ORDERS', 'worker');
  const rollbacks = {
    'a failure': async () => {
      const purge = () => withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS'));
      const repair = site.startHeld(['repair'], (step) => (step === 'directly after the upload' ? purge() : undefined));
      assert.match((await repair.ended).out, /rolled back to/);
    },
    'a kill': async () => {
      await site.kill(['repair'], 'before the comparison');
      await site.run(0, 'restore', '--resolve', 'roll-back', '--stream', 'ORDERS');
    },
  };

  for (const retention of [RetentionPolicy.Limits, RetentionPolicy.Workqueue])
    for (const [cause, rollBack] of Object.entries(rollbacks))
      it(`continues after the upload and stays repairable after ${cause}, with ${retention} retention${cause === 'a failure' && retention === RetentionPolicy.Limits ? ' @quick' : ''}`, async () => {
        await site.createBacklog({ retention }, { deliver_policy: DeliverPolicy.All });
        await site.tool.run(0, 'backup', ...site.target());
        await withClient(site.url(), (_, jsm) => jsm.streams.delete('ORDERS'));
        await site.declare({ retention }, { deliver_policy: DeliverPolicy.All });
        await publish('before');
        await rollBack();

        // The upload had the 30 sequences of the backup, and one for the new message.
        assert.equal((await publish('after')).seq, 32);
        assert.deepEqual(await drain(), ['before', 'after']);
        await site.tool.run(7, 'status', ...site.location());
        await site.run(0, 'repair');
        const received = (await drain()).filter((payload) => backlog.includes(payload));
        assertReceived('worker', received, { payloads: backlog });
      });

  it('continues after the upload when a killed merge that appends is finished', async () => {
    await site.createBacklog();
    await site.tool.run(0, 'backup', ...site.target());
    await withClient(site.url(), (_, jsm) => jsm.streams.delete('ORDERS'));
    await site.declare();
    await publish('set aside');
    const { out } = await site.run(0, 'restore', '--existing', 'replace', '--verbose');
    await site.kill([...mergeCommand, /was backed up to (\S+)/.exec(out)![1]!], 'before the comparison');
    await site.run(0, 'restore', '--resolve', 'finish', '--stream', 'ORDERS');

    // The killed upload had appended the message as sequence 31, so it now has 32.
    assert.equal((await publish('after')).seq, 33);
    assert.deepEqual(await drain(), [...backlog, 'set aside', 'after']);
  });
});

function useFailingUpload(version: string, replicas: number, command: string, exitCode: number) {
  const site = useSwapSite(version, replicas);
  const publish = (payload: string) => withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.new', payload));
  const remove = (name: string) => withClient(site.url(), (_, jsm) => jsm.streams.delete(name));

  /** Deletes the upload and its repetition before they are opened, as some applications do. */
  async function fail(beforeDeletion?: () => Promise<unknown>): Promise<string> {
    let deletions = 0;
    const run = site.startHeld([command], async (step) => {
      if (step !== 'directly after the upload') return;
      await beforeDeletion?.();
      await remove('ORDERS');
      if ((deletions += 1) === 1) run.reached.delete(step);
    });
    const { code, out, log } = await run.ended;
    assert.equal(code, exitCode, out + log);
    return out;
  }

  async function assertRepetitionReaches(followers: readonly string[]): Promise<void> {
    await site.run(0, command);
    await publish('after');
    for (const name of followers)
      assert.deepEqual(await readFollower(site.url(), name, 'after'), [...history, ...backlog, 'after']);
  }

  return { site, publish, remove, fail, assertRepetitionReaches };
}

describe(`a failed restore of a missing, sourced origin on a cluster of nats-server ${newestVersion}`, () => {
  const { site, remove, fail, assertRepetitionReaches } = useFailingUpload(newestVersion, 3, 'restore', 1);
  let mirror: string;
  beforeEach(async () => {
    await site.createBacklog();
    await site.tool.run(0, 'backup', ...site.target());
    await remove('ORDERS');
    await site.declare();
    [mirror] = await createFollowers(site.url(), 'ORDERS');
    await remove('ORDERS');
  });

  it('keeps the origin closed until the restore is repeated', async () => {
    const out = await fail(() => readFollower(site.url(), mirror, backlog.at(-1)!));

    await assert.rejects(site.declare(), /overlap/);
    assert.match(out, /stays closed until you repeat/);
    assert.match(
      (await site.run(3, 'restore', '--resolve', 'finish')).out,
      /stays closed until it is restored[^]*repair .*ORDERS/,
    );
    await assert.rejects(site.declare(), /overlap/);
    await assertRepetitionReaches([mirror]);
  });

  it('can be rolled back, so that an application can create the origin', async () => {
    await fail();
    await assert.rejects(site.declare(), /overlap/);

    await site.run(0, 'restore', '--resolve', 'roll-back');

    await site.declare();
    assert.equal((await site.readInfo()).state.messages, 0);
  });
});

describe(`a failed repair of an origin without a safety backup on nats-server ${newestV1Version}`, () => {
  const { site, publish, remove, fail, assertRepetitionReaches } = useFailingUpload(newestV1Version, 1, 'repair', 3);

  for (const state of ['unused', 'missing'])
    it(`keeps an origin that was ${state} closed once its followers have read the upload`, async () => {
      await site.createBacklog();
      await site.tool.run(0, 'backup', ...site.target());
      await remove('ORDERS');
      await site.declare();
      const followers = await createFollowers(site.url(), 'ORDERS');
      if (state === 'missing') await remove('ORDERS');

      const out = await fail(() => readFollower(site.url(), followers[0], backlog.at(-1)!));

      await assert.rejects(site.declare(), /overlap/);
      await assert.rejects(publish('skipped'));
      assert.match(out, /stays closed[^]*--resolve finish/);
      await assertRepetitionReaches(followers);
    });

  it('keeps an origin closed for a sourcing stream if no record can be written', async () => {
    await site.createBacklog();
    await site.tool.run(0, 'backup', ...site.target());
    const [mirror, archive] = await createFollowers(site.url(), 'ORDERS');
    for (const name of [mirror, 'ORDERS']) await remove(name);
    const records = join(site.tool.folder('sets'), '.operations');
    writeFileSync(records, '');

    assert.match(await fail(), /stays closed until you repeat/);

    await assert.rejects(site.declare(), /overlap/);
    rmSync(records);
    await assertRepetitionReaches([archive]);
  });

  it('keeps an origin closed while another machine repairs it', async () => {
    await site.createBacklog();
    await site.tool.run(0, 'backup', ...site.target());
    const followers = await createFollowers(site.url(), 'ORDERS');
    await remove('ORDERS');
    await fail();

    const elsewhere = ['--server', site.url(), '--name', 'test', '--directory', site.tool.folder('elsewhere')];
    const { out } = await site.tool.run(3, 'repair', ...elsewhere, '--yes');

    assert.match(out, /stays closed until it is restored/);
    assert.doesNotMatch(out, /Nothing was changed/);
    await assert.rejects(site.declare(), /overlap/);
    await assertRepetitionReaches(followers);
    assert.deepEqual((await site.listStreams()).sort(), [...followers, 'ORDERS'].sort());
  });

  it('reports the closed origin if the user declines to finish another operation', async () => {
    await site.createBacklog();
    const other = 'ORDERS_EU';
    const createOther = (payload: string) =>
      withClient(site.url(), async (nc, jsm) => {
        await jsm.streams.add({ name: other, subjects: ['eu'] });
        await nc.jetstream().publish('eu', payload);
      });
    await createOther('lost');
    await site.tool.run(0, 'backup', ...site.target());
    await createFollowers(site.url(), 'ORDERS');
    await remove('ORDERS');
    await site.declare();
    await fail();
    const location = site.tool.folder('sets');
    rmSync(join(location, '.operations'), { recursive: true });
    await remove(other);
    await createOther('new');
    await site.kill(['repair', '--stream', other, '--confirm', other], 'before the deletion');
    const prompts: string[][] = [];

    const { unfinished = [] } = await repair(
      {
        settings: plainSettings(site.target()[1]!, 'test'),
        overrides: {},
        parallel: 1,
        safetyFolder: location,
        toolVersion: 'test',
        readBackups: () => readLocation(location, 'test', {}),
        approve: ({ streams }) =>
          prompts.push(streams) === 1 ? Promise.resolve() : Promise.reject(new BackupError('cancelled', 'Declined.')),
      },
      createContext(),
    );

    assert.deepEqual(prompts, [['ORDERS'], [other]]);
    assert.match(unfinished[0]?.text ?? '', /ORDERS stays closed until it is restored/);
  });

  it('leaves the lost followers for the next repair', async () => {
    await site.createBacklog();
    const followers = await createFollowers(site.url(), 'ORDERS');
    for (const name of followers) await readFollower(site.url(), name, backlog.at(-1)!);
    await site.tool.run(0, 'backup', ...site.target());
    for (const name of [...followers, 'ORDERS']) await remove(name);
    await site.declare();

    const out = await fail();

    assert.deepEqual(await site.listStreams(), ['ORDERS']);
    assert.match(out, /left for the next repair/);
    await assertRepetitionReaches(followers);
  });
});
