import assert from 'node:assert/strict';
import { existsSync, lstatSync, mkdirSync, readdirSync, symlinkSync, unlinkSync } from 'node:fs';
import { join, win32 } from 'node:path';
import type { BackupResult, VerifyResult } from '../../src/engine/results/runResults';
import { flipBit } from '../support/disk/flipBit';
import { deleteStream, readStream } from '../support/streams/sampleStreams';
import { useWindowsTool } from './useWindowsTool';
import { devicesFolder, runWindowsNode, toWindowsPath, windowsNodeVersions } from './wine';

for (const version of windowsNodeVersions) {
  describe(`Windows paths on Node.js ${version}`, () => {
    const { folder, url, run, runOnServer } = useWindowsTool(version);

    /** Backs up ORDERS into a folder, and returns the Linux path of the set. */
    async function backUpInto(location: string): Promise<string> {
      const args = ['--directory', toWindowsPath(location), '--stream', 'ORDERS'];
      const { result } = await runOnServer<BackupResult>(0, 'backup', ...args);
      return join(location, 'prod', win32.basename(result.directory ?? ''));
    }

    async function assertRestorable(source: string): Promise<void> {
      const { result } = await run<VerifyResult>(0, 'verify', source);
      assert.deepEqual(
        result.archives.map(({ stream, messages }) => [stream, messages]),
        [['ORDERS', 500]],
      );
      const expected = await readStream(url(), 'ORDERS');
      await deleteStream(url(), 'ORDERS');
      await runOnServer(0, 'restore', source, '--yes');
      assert.deepEqual(await readStream(url(), 'ORDERS'), expected);
    }

    it("keeps the user's empty folders if a copy fails", async () => {
      const set = await backUpInto(folder('backups'));
      // The size and time of the archive are unchanged, so the copy fails only after it has created its folders.
      flipBit(set, 'ORDERS');
      mkdirSync(folder('usb', 'empty'), { recursive: true });
      await run(4, 'copy', toWindowsPath(set), 'usb\\empty\\new');
      assert.deepEqual(readdirSync(folder('usb'), { recursive: true }), ['empty']);
    });

    it('verifies and restores a set at the root of a drive', async () => {
      await withDrive(await backUpInto(folder('backups')), assertRestorable);
    });

    it('backs up, verifies and restores in a folder for which realpath fails', async function () {
      // Wine 8 cannot resolve a path of more than 260 characters, although it can open it.
      const location = folder('a'.repeat(130), 'b'.repeat(130));
      mkdirSync(location, { recursive: true });
      const probe = "fs.promises.realpath(process.argv[1]).then(() => 'works', () => 'fails').then(console.log)";
      const { out, log } = await runWindowsNode(version, ['-e', probe, toWindowsPath(location)], { cwd: folder() });
      assert.match(out, /^(works|fails)\n$/, log);
      if (out === 'works\n') this.skip();
      await assertRestorable(toWindowsPath(await backUpInto(location)));
    });
  });
}

/** Maps a free drive letter to a folder while `body` runs. Other test runs may share the Wine prefix. */
async function withDrive(folder: string, body: (root: string) => Promise<void>): Promise<void> {
  for (const letter of 'mnopqrstuvwxy') {
    const link = join(devicesFolder(), `${letter}:`);
    // A killed run leaves a link to its deleted folder.
    if (lstatSync(link, { throwIfNoEntry: false }) && !existsSync(link)) unlinkSync(link);
    try {
      symlinkSync(folder, link);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') continue;
      throw error;
    }
    try {
      return await body(`${letter.toUpperCase()}:\\`);
    } finally {
      unlinkSync(link);
    }
  }
  throw new Error(`${devicesFolder()} has no free drive letter`);
}
