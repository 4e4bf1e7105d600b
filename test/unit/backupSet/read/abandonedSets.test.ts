import assert from 'node:assert/strict';
import { once } from 'node:events';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { removeAbandonedSet } from '../../../../src/engine/backupSet/read/abandonedSets';
import { claimFolder, isAbandoned } from '../../../../src/engine/disk/owner';
import { findAbandonedSets } from '../../../support/disk/findAbandonedSets';
import { useTempDir } from '../../../support/disk/tempDir';
import { startSampleSet, writeStreamData } from '../sampleSet';

const elevenMinutesAgo = () => new Date(Date.now() - 11 * 60_000);

describe('abandonedSets', () => {
  const temp = useTempDir();

  it('does not remove a partial set while the process that writes it is running', async () => {
    const set = await startSampleSet(temp(), ['A']);
    await writeStreamData(set, 'A');
    assert.deepEqual(await findAbandonedSets(temp()), []);
    await assert.rejects(removeAbandonedSet(set.path), { code: 'invalidOption' });
    assert.ok(existsSync(join(set.path, 'data', 'A', 'backup.json')));
    await set.discard();
  });

  it('finds and removes the partial set of a process that has exited', async () => {
    const set = await startSampleSet(temp(), ['A']);
    await writeStreamData(set, 'A');
    const exitedProcess = spawn(process.execPath, ['-e', ''], { stdio: 'ignore' });
    await once(exitedProcess, 'exit');
    const owner = JSON.parse(readFileSync(join(set.path, 'owner.json'), 'utf8')) as { pid: number };
    assert.equal(owner.pid, process.pid);
    writeFileSync(join(set.path, 'owner.json'), JSON.stringify({ ...owner, pid: exitedProcess.pid }));
    assert.deepEqual(await findAbandonedSets(temp()), [set.path]);
    await removeAbandonedSet(set.path);
    assert.ok(!existsSync(set.path));
    await set.discard();
  });

  it('treats a remote or unknown process as running while its heartbeat is recent', async () => {
    const set = await startSampleSet(temp(), ['A']);
    const ownerFile = join(set.path, 'owner.json');
    writeFileSync(ownerFile, JSON.stringify({ host: 'elsewhere', pid: 1 }));
    assert.equal(await isAbandoned(set.path), false);
    utimesSync(ownerFile, elevenMinutesAgo(), elevenMinutesAgo());
    assert.equal(await isAbandoned(set.path), true);
    writeFileSync(ownerFile, '{"ho');
    assert.equal(await isAbandoned(set.path), false);
    rmSync(ownerFile);
    assert.equal(await isAbandoned(set.path), false);
    utimesSync(set.path, elevenMinutesAgo(), elevenMinutesAgo());
    assert.equal(await isAbandoned(set.path), true);
    await set.discard();
  });

  it('keeps the heartbeat of a claimed folder up to date', async () => {
    const heartbeat = await claimFolder(temp(), 5);
    const ownerFile = temp('owner.json');
    utimesSync(ownerFile, elevenMinutesAgo(), elevenMinutesAgo());
    while (await isAbandoned(temp())) await new Promise(setImmediate);
    await heartbeat.stop();
    assert.ok(Date.now() - statSync(ownerFile).mtimeMs < 10 * 60_000);
  });

  it('does not remove anything that is not a partial set', async () => {
    mkdirSync(temp('mine'));
    utimesSync(temp('mine'), elevenMinutesAgo(), elevenMinutesAgo());
    await assert.rejects(removeAbandonedSet(temp('mine')), { code: 'invalidOption' });
    await assert.rejects(removeAbandonedSet(temp('gone')), { code: 'fileAccess' });
    const file = temp('2026-11-23T12-00-00Z.partial-01234567');
    writeFileSync(file, '');
    await assert.rejects(removeAbandonedSet(file), { code: 'invalidOption' });
    assert.ok(existsSync(file) && existsSync(temp('mine')));
  });
});
