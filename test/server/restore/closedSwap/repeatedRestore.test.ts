import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import type { BackupResult } from '../../../../src/engine';
import { useFollowedStream } from '../../../support/application/useFollowedStream';
import { backlog, mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe(`a repeated restore of a sourced stream that was killed on a cluster of nats-server ${newestVersion}`, () => {
  const site = useFollowedStream(newestVersion, 3);
  const loseStreams = async () => {
    for (const name of await site.listStreams()) await deleteStream(site.url(), name);
  };
  beforeEach(() => site.create(RetentionPolicy.Limits));

  for (const [step, existing] of [
    ['in the middle of the upload', 'fail'],
    ['before the replication', 'skip'],
    ['before the opening', 'fail'],
  ] as const)
    it(`finishes with --existing ${existing} after a kill ${step}`, async () => {
      await loseStreams();
      const command = ['restore', '--existing', existing];
      await site.kill(command, step);
      await site.tool.run(0, ...command, ...site.target(), '--yes');
      assert.deepEqual(await site.listStreams(), ['ORDERS', 'ORDERS_ARCHIVE', 'ORDERS_MIRROR']);
      await site.assertContinued();
    });

  it('keeps an upload that has messages which the archive lacks', async () => {
    await loseStreams();
    await site.kill(['restore'], 'before the replication');
    const { out, log } = await site.run(1, 'restore', '--stream', 'ORDERS', '--until', '5');
    assert.match(out + log, /did not finish/);
    assert.equal((await site.readInfo()).state.messages, 30);
  });

  it('keeps the upload of a restore that is still running', async () => {
    await loseStreams();
    const { child, ended } = site.start(['restore'], (step) =>
      step === 'before the replication' ? compete() : undefined,
    );
    let competitor: Promise<{ out: string; log: string }> | undefined;
    let created: string | undefined;
    async function compete() {
      ({ created } = await site.readInfo());
      const second = site.tool.start('restore', '--stream', 'ORDERS', ...site.target(), '--yes');
      competitor = second.ended;
      const isWaiting = new Promise((resolve) =>
        second.child.stderr.on('data', (text: Buffer) => text.includes('Checking whether') && resolve(true)),
      );
      await Promise.race([isWaiting, competitor]);
    }
    await ended;
    const { out, log } = await competitor!;
    assert.match(out + log, /still in progress/);
    assert.deepEqual([child.exitCode, (await site.readInfo()).created], [0, created]);
  });
});

describe(`a merge after a killed plain restore of another backup on nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 1);

  it('is refused with steps that announce the discarded upload, and that restore the stream', async () => {
    await site.createBacklog({ retention: RetentionPolicy.Interest });
    const { result: older } = await site.tool.runWithJson<BackupResult>(0, 'backup', ...site.target());
    await withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.new', 'newer'));
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    await site.kill(['restore'], 'directly after the upload');

    const { out } = await site.run(1, ...mergeCommand, older.directory ?? '');
    assert.match(out, /To discard the upload of ORDERS, which leaves no stream, run:/);
    const [resolve = [], restore = []] = [...out.matchAll(/^ {2}jetstream-backup (.*)/gm)].map(([, line = '']) =>
      line.split(' '),
    );
    const { out: resolved } = await site.tool.run(0, ...resolve, '--yes');
    assert.deepEqual(await site.listStreams(), []);
    assert.ok(resolved.includes(restore.join(' ')), resolved);
    await site.tool.run(0, ...restore, '--yes');
    await site.assertOpen();
    assert.equal((await site.readInfo()).state.messages, backlog.length + 1);
  });
});

describe(`a plain restore after a killed merge on nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 1);

  it('neither discards nor skips the closed upload, which has a safety backup', async () => {
    await site.loseBacklog();
    await site.kill(mergeCommand, 'before the comparison');
    const { config } = await site.readInfo();
    const { out, log } = await site.run(1, 'restore', '--existing', 'skip');
    assert.match(out + log, /--resolve/);
    assert.deepEqual((await site.readInfo()).config, config);
  });
});
