import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { canMount, withFullDisk } from '../../../support/disk/fullDisk';
import { gap, saved, useMirrorSite } from '../../../support/engine/useMirrorSite';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestVersion } from '../../../support/servers/tools';

describe(`the later messages of a mirror on nats-server ${newestVersion}`, () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestVersion })));
  after(() => server.stop());
  const site = useMirrorSite(() => server.url);

  async function repairTwice(temporaryFolder: string, ...args: string[]): Promise<string[]> {
    const { tool } = site;
    tool.env['TMPDIR'] = temporaryFolder;
    assert.match(await site.repair(3, ...args), /TMPDIR/);
    assert.deepEqual(await site.payloads().catch(() => []), []);
    tool.env['TMPDIR'] = tool.folder('tmp');
    await site.repair();
    return await site.payloads();
  }

  it('return in a second repair if TMPDIR was missing in the first @quick', async () => {
    await site.createGap();
    await site.remove();
    // With this option, only the mirror needs a temporary file.
    assert.deepEqual(await repairTwice(site.tool.folder('absent'), '--next-sequence', 'backup'), [...saved, ...gap]);
  });

  for (const [state, lose] of [
    ['missing', () => site.remove()],
    ['purged', () => site.purge()],
  ] as const)
    it(`return to a ${state} stream in a second repair if TMPDIR had no room for them in the first`, async function () {
      if (!canMount()) this.skip();
      await site.createGap();
      const large = Array.from({ length: 8 }, () => randomBytes(200_000).toString('hex'));
      await site.awaitMirror(await site.publish(large));
      await lose();
      await withFullDisk(site.tool.folder('small'), 1, async (small) => {
        assert.deepEqual(await repairTwice(small), [...saved, ...gap, ...large]);
      });
    });

  it('are counted by a plain restore, and return with its printed merge @quick', async () => {
    await site.createGap();
    await site.remove();
    const count = /Mirror COPY has 50 messages from after the backup/;
    assert.match(await site.run(0, 'restore', '--dry-run'), count);
    const output = await site.run(0, 'restore');
    assert.match(output, count);
    assert.deepEqual(await site.payloads(), saved);
    await site.runPrintedMerge(output);
    assert.deepEqual(await site.payloads(), [...saved, ...gap]);
  });
});
