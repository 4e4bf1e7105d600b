import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createUndoFolder } from '../../../src/engine/backupSet/configuration/saveConfigurations';
import { removeSet } from '../../../src/engine/backupSet/write/removeSet';
import { removeHiddenFolder } from '../../../src/engine/disk/gitIgnore';
import { createTemporaryFolder } from '../../../src/engine/disk/temporary/temporaryFolder';
import { backup } from '../../../src/engine/jobs/backup/backup';
import { exportTgz } from '../../../src/engine/jobs/restore/extract/exportTgz';
import { copySet } from '../../../src/engine/jobs/sets/copySet/copySet';
import { createSampleSet } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { writeFiles } from '../../support/disk/writeFiles';
import { backupRequest, finishRun, plainSettings } from '../../support/engine/engineRun';
import { withFault } from '../../support/faults/withFault';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';

describe('message data in a Git repository', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: temp(), env: { PATH: process.env['PATH'] }, encoding: 'utf8' });
  const listVisible = () => git('-C', 'repo', 'ls-files', '--others', '--exclude-standard');
  beforeEach(() => git('init', '--quiet', 'repo'));

  /** Returns the files that Git would stage while a run is paused after writing its first file. */
  async function listVisibleDuring(run: () => Promise<unknown>): Promise<string | undefined> {
    let visible: string | undefined;
    const effect = () => Promise.resolve(void (visible = listVisible()));
    await withFault({ calls: ['fsyncSync'], place: temp('repo'), nth: 1, effect }, run);
    return visible;
  }

  it('is hidden throughout a backup @quick', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    const request = backupRequest(plainSettings(url), temp('repo'));
    const seen = new Set<string>();
    await finishRun(
      (ctx) => backup(request, ctx),
      undefined,
      () => seen.add(listVisible()),
    );
    assert.deepEqual([...seen], ['']);
  });

  it('is hidden during and after the copy of a set that has no .gitignore', async () => {
    const source = await createSampleSet(temp('outside'), ['A']);
    rmSync(join(source, '.gitignore'));
    const copy = () => finishRun((ctx) => copySet({ source, target: temp('repo') }, ctx));
    assert.deepEqual([await listVisibleDuring(copy), listVisible()], ['', '']);
  });

  it('stays hidden as a partial set if the removal of a set fails', async () => {
    const set = await createSampleSet(temp('repo'), ['A']);
    await withFault({ calls: ['rm'], place: dirname(set), nth: 1, effect: { fail: 'EIO' } }, () => removeSet(set));
    assert.deepEqual(
      [existsSync(set), readdirSync(dirname(set)).some((name) => name.includes('.partial-')), listVisible()],
      [false, true, ''],
    );
  });

  it('stays hidden if the removal of a temporary folder fails', async () => {
    const { path, remove } = cleanUp(await createTemporaryFolder('drill', 'test'), (each) => each.remove());
    writeFiles(path, { data: 'messages' });
    await withFault({ calls: ['rm'], place: join(path, 'data'), nth: 1, effect: { fail: 'EIO' } }, remove);
    assert.ok(existsSync(join(path, '.gitignore')));
  });

  it('is hidden in a .tgz export only if the export creates the folder', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    const { result } = await finishRun((ctx) => backup(backupRequest(plainSettings(url), temp('outside')), ctx));
    const request = { source: result.directory ?? '', streams: ['ORDERS'], parallel: 1 };
    for (const target of [temp('repo', 'new', 'files'), temp('repo')])
      await finishRun((ctx) => exportTgz({ ...request, target }, ctx));
    assert.equal(listVisible(), 'stream_ORDERS.tgz\n');
  });

  it('is kept if a link to its set is removed', async () => {
    const set = await createSampleSet(temp('repo'), ['A']);
    symlinkSync(set, temp('link'), 'junction');
    await removeHiddenFolder(temp('link'));
    assert.deepEqual([existsSync(temp('link')), existsSync(join(set, 'data', 'A'))], [false, true]);
  });

  it("is hidden in an existing folder for saved values, without hiding the user's files", async () => {
    writeFiles(temp('repo'), { 'overwritten/notes.md': 'Notes' });
    writeFiles(await createUndoFolder(temp('repo', 'overwritten'), 'saved'), { 'stream.arc.s2': 'messages' });
    assert.equal(listVisible(), 'overwritten/notes.md\n');
  });
});
