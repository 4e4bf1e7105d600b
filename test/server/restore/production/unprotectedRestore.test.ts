import assert from 'node:assert/strict';
import type { RestoreResult } from '../../../../src/engine';
import { mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { newestV1Version } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const users = buildDeniedUserConfig('no_update', '$JS.API.STREAM.UPDATE.*');

describe(`the protection of restored streams from a crash on a cluster of nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 3, users);
  const names = ['AUDIT', 'ORDERS'];

  it('causes exit code 3 with one warning only if it is denied', async () => {
    await withClient(site.url(), (_, jsm) => Promise.all(names.map((name) => jsm.streams.add({ name }))));
    await site.tool.run(0, 'backup', ...site.target());
    const prepareRestore = async (user: string) => {
      for (const name of names) await deleteStream(site.url(), name);
      return ['restore', '--server', site.url().replace('//', `//${user}:secret@`), ...site.location(), '--yes'];
    };

    const { out, log } = await site.tool.run(3, ...(await prepareRestore('no_update')));
    assert.deepEqual((out + log).match(/Wait two minutes before you publish to [^,]*/g), [
      'Wait two minutes before you publish to AUDIT and ORDERS',
    ]);

    const allowed = await site.tool.runWithJson<RestoreResult>(0, ...(await prepareRestore('admin')));
    assert.doesNotMatch(JSON.stringify(allowed), /crash/i);
  });
});

describe('the protection of a verified upload from a crash on a cluster of nats-server 2.11.17', () => {
  const site = useSwapSite('2.11.17', 3, buildDeniedUserConfig('no_create', '$JS.API.STREAM.CREATE.*'));

  for (const [command, directory] of [
    ['restore --resolve finish', 'sets'],
    ['restore --resolve finish', 'elsewhere'],
    ['repair', 'sets'],
  ] as const)
    it(`causes exit code 3 if it is denied to ${command} ${directory === 'sets' ? 'with' : 'without'} the record`, async () => {
      await site.loseBacklog();
      await site.kill(mergeCommand, 'before the opening');
      const url = site.url().replace('//', '//no_create:secret@');
      const target = ['--server', url, '--name', 'test', '--directory', site.tool.folder(directory), '--yes'];

      const { out } = await site.tool.run(3, ...command.split(' '), ...target);
      assert.match(out, /Wait two minutes before you publish to ORDERS/);
    });
});
