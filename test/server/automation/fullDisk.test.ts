import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { flipBit } from '../../support/disk/flipBit';
import { shortages, withFillableDisk } from '../../support/disk/fullDisk';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

for (const shortage of shortages) {
  describe(`the command-line tool on ${shortage}`, () => {
    const tool = useTool();
    let server: NatsServer;
    let location: string;
    let sets: string[];
    beforeEach(async () => {
      server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
      tool.env['NATS_URL'] = server.url;
      await withClient(server.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'S', subjects: ['s'] });
        await nc.jetstream().publish('s', 'body');
      });
    });
    afterEach(() => server.stop());

    const run = async (exitCode: number, ...args: string[]) => {
      const { out, log } = await tool.run(exitCode, ...args, '--directory', location, '--name', 'prod');
      return out + log;
    };
    const prune = () => run(0, 'prune', '--keep-last', '1', '--yes');
    const backUp = () => run(0, 'backup', '--metrics-file', join(location, 'job.prom'));
    const removeCatalog = () => rmSync(join(location, 'prod', '.catalog'), { recursive: true });

    /** Defines a test that starts with three backups on a disk that is not yet full. */
    function itWithBackups(title: string, body: (fill: () => () => void) => Promise<void>): void {
      it(title, async function () {
        await withFillableDisk(this, shortage, tool.folder(), async ({ folder, fill }) => {
          location = join(folder, 'backups');
          for (let count = 0; count < 3; count += 1) await backUp();
          sets = listEntries().map((name) => join(location, 'prod', name));
          await body(fill);
        });
      });
    }

    const listEntries = () =>
      readdirSync(join(location, 'prod'))
        .filter((name) => name !== '.catalog')
        .sort();

    const tier = shortage === 'ext4 without a free inode' ? ' @quick' : '';
    itWithBackups(`prunes, so that the next backup fits${tier}`, async (fill) => {
      fill();
      await prune();
      assert.deepEqual(listEntries(), [basename(sets[2] ?? '')]);
      await backUp();
    });

    itWithBackups('keeps the last good backup in a prune of a location without a catalog', async (fill) => {
      removeCatalog();
      flipBit(sets[2] ?? '', 'S');
      fill();
      await prune();
      assert.deepEqual(sets.map(existsSync), [false, true, true]);
      await run(4, 'status');
      assert.ok(existsSync(join(location, 'prod', '.catalog', '.gitignore')));
    });

    itWithBackups('reports a failed backup until a later one succeeds', async (fill) => {
      const free = fill();
      await run(1, 'backup', '--metrics-file', join(location, 'job.prom'));
      assert.match(readFileSync(join(location, 'job.prom'), 'utf8'), /last_run_exit_code\{context="prod"\} 1\n/);
      assert.match(await run(3, 'status'), /did not succeed.*disk is full/);
      free();
      assert.match(await run(3, 'status'), /did not succeed.*disk is full/);
      await backUp();
      await run(0, 'status');
    });

    itWithBackups('reports the failed first run of a job', async (fill) => {
      removeCatalog();
      const free = fill();
      await run(1, 'backup', '--stream', 'S');
      assert.match(await run(3, 'status'), /disk is full/);
      free();
      // Without an inode, a job that has no record cannot leave a trace.
      await run(shortage.endsWith('inode') ? 0 : 3, 'status');
      await run(0, 'backup', '--stream', 'S');
      await run(0, 'status');
    });

    itWithBackups('verifies and restores', async (fill) => {
      fill();
      await tool.run(0, 'verify', sets[2] ?? '');
      await deleteStream(server.url, 'S');
      await run(0, 'restore', '--yes');
      assert.equal((await readStream(server.url, 'S')).messages.length, 1);
    });

    itWithBackups('warns that the damage that a verification finds was not recorded', async (fill) => {
      flipBit(sets[2] ?? '', 'S');
      fill();
      assert.match((await tool.run(4, 'verify', sets[2] ?? '')).log, /disk is full, so this finding was not recorded/);
    });
  });
}
