import assert from 'node:assert/strict';
import { appendFileSync, cpSync, existsSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { detectSetChanges } from '../../../../src/engine/backupSet/check/detectSetChanges';
import { withReadLock } from '../../../../src/engine/backupSet/location/locationOf';
import { findBackups } from '../../../../src/engine/backupSet/read/findBackups';
import { removeSet } from '../../../../src/engine/backupSet/write/removeSet';
import { createSet } from '../../../../src/engine/backupSet/write/writeSet';
import { copySet } from '../../../../src/engine/jobs/sets/copySet/copySet';
import { assertSetNotInUse, assessSetDeletion } from '../../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { resolveRenameTarget } from '../../../../src/engine/jobs/sets/findSetNameProblem';
import { planPruning } from '../../../../src/engine/jobs/sets/prune/planPruning';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';
import { buildManifestContent, startSampleSet, writeStreamData } from '../../backupSet/sampleSet';

const neverAborted = new AbortController().signal;

describe('backup set management', () => {
  const temp = useTempDir();

  /** Creates a set for the context `local`. */
  async function createTestSet(started: string, ...streams: string[]): Promise<string> {
    const startedAt = new Date(started);
    const set = await createSet({ backupFolder: temp('backups'), context: 'local', startedAt, streams });
    for (const stream of streams) {
      await set.writeConfiguration(stream, { name: stream }, []);
      await writeStreamData(set, stream);
    }
    return await set.finish({ ...buildManifestContent(streams), started: startedAt.toISOString() });
  }

  /** Maps the path of every file below a folder to its content. */
  function readFilesIn(folder: string): Map<string, string> {
    const paths = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
    const found = paths.map(({ parentPath, name }) => join(parentPath, name)).sort();
    return new Map(found.map((path) => [path.slice(folder.length), readFileSync(path, 'base64')]));
  }

  const copy = async (source: string, target: string, signal = neverAborted) =>
    (await finishRun((ctx) => copySet({ source, target }, ctx), signal)).result;

  it('removes a temporary set, but not a folder without a manifest', async () => {
    const set = await createTestSet('2026-11-23T12:00:00Z', 'A');
    await assert.rejects(removeSet(dirname(set)), /not a backup set/);
    assert.ok(existsSync(set));
    await removeSet(set);
    assert.ok(!existsSync(set));
  });

  it('copies a set with all its files, unchanged, and never overwrites a copy', async () => {
    const set = await createTestSet('2026-11-23T12:00:00Z', 'A', 'B');
    writeFileSync(join(set, 'notes.txt'), 'before the upgrade');
    const target = temp('elsewhere');
    const { directory, files } = await copy(set, target);
    assert.equal(directory, join(target, 'local', basename(set)));
    assert.deepEqual(readFilesIn(directory), readFilesIn(set));
    assert.equal(files, readFilesIn(set).size);
    const { problems, unverified: unverifiedFiles } = await detectSetChanges(directory);
    assert.deepEqual([problems, [...unverifiedFiles]], [[], []]);
    assert.deepEqual(readdirSync(dirname(directory)), [basename(set)]);
    await assert.rejects(copy(set, target), { message: /already exists and was not replaced/ });
    assert.deepEqual(readFilesIn(directory), readFilesIn(set));
  });

  it('leaves nothing behind if a copy is canceled, the set is damaged or the target is inside a set', async () => {
    const set = await createTestSet('2026-11-23T12:00:00Z', 'A');
    const target = temp('elsewhere');
    await assert.rejects(copy(set, target, AbortSignal.abort()), { code: 'cancelled' });
    await assert.rejects(copy(set, join(set, 'data')), { code: 'invalidOption', option: 'target' });
    const archive = join(set, 'data', 'A', 'stream.tar.s2');
    const bytes = readFileSync(archive);
    // The file is small and keeps its size, so only its SHA-256 reveals the damage.
    writeFileSync(
      archive,
      bytes.map((byte) => byte ^ 1),
    );
    await assert.rejects(copy(set, target), { code: 'archiveMismatch' });
    appendFileSync(archive, 'x');
    await assert.rejects(copy(set, target), {
      message: /bytes long, but the manifest lists .* not copied because it is damaged/,
    });
    assert.ok(!existsSync(target));
  });

  it('rejects changes to a set that is being read and to a folder that is not a set', async () => {
    const set = await createTestSet('2026-11-23T12:00:00Z', 'A');
    await withReadLock(join(set, 'data', 'A'), async () => {
      await assert.rejects(assertSetNotInUse(set), { code: 'fileAccess', message: /is being read/ });
      const found = [];
      for await (const each of findBackups(temp('backups'))) found.push(each.path);
      assert.deepEqual(found, [set]);
    });
    await assertSetNotInUse(set);
    assert.deepEqual(readdirSync(dirname(set)), [basename(set)]);
    const partialSet = await startSampleSet(temp('backups'), ['A']);
    for (const path of [partialSet.path, dirname(set), join(set, 'data')]) {
      await assert.rejects(assertSetNotInUse(path), { code: 'notABackup' }, path);
    }
    await partialSet.discard();
  });

  it('rejects renaming a set to a name that is not portable, is in use or is reserved', async () => {
    const set = await createTestSet('2026-11-23T12:00:00Z', 'A');
    const other = await createTestSet('2026-11-24T12:00:00Z', 'A');
    const rejected = ['', ' ', '..', 'a/b', 'a:b', 'con', '.hidden', 'x'.repeat(300), 'config', 'UNDO', 'data'];
    const reservedPatternNames = ['2026-01-01T00-00-00Z', `${basename(set)}.partial-00000000`, 'a.read-00000000'];
    for (const name of [...rejected, 'overwritten', ...reservedPatternNames, basename(other), basename(set)]) {
      await assert.rejects(resolveRenameTarget(set, name), { code: 'invalidOption', option: 'name' }, name);
    }
    const renamedPath = await resolveRenameTarget(set, 'before migration');
    assert.equal(renamedPath, join(dirname(set), 'before migration'));
    renameSync(set, renamedPath);
    assert.equal(await resolveRenameTarget(renamedPath, basename(set)), set);
  });

  it('reports the streams for which a set is the last verified backup', async () => {
    const old = await createTestSet('2026-11-22T12:00:00Z', 'A', 'OLD');
    const middle = await createTestSet('2026-11-23T12:00:00Z', 'A', 'B');
    const last = await createTestSet('2026-11-24T12:00:00Z', 'A', 'B');
    const findStreamsLosingBackup = async (...sets: string[]) =>
      (await assessSetDeletion(sets, [temp('backups')])).map((set) => set.lastOf);
    assert.deepEqual(await findStreamsLosingBackup(old), [['OLD']]);
    assert.deepEqual(await findStreamsLosingBackup(middle), [[]]);
    assert.deepEqual(await findStreamsLosingBackup(middle, last), [[], ['B']]);
    // The damaged set no longer counts as a backup of B.
    appendFileSync(join(last, 'data', 'B', 'stream.tar.s2'), 'x');
    assert.deepEqual(await findStreamsLosingBackup(middle), [['B']]);
  });

  it('plans pruning from the current state of the files, separately for each folder', async () => {
    const days = ['20', '21', '22'];
    const sets = [];
    for (const day of days) sets.push(await createTestSet(`2026-11-${day}T12:00:00Z`, 'A'));
    const [first = '', second = '', third = ''] = sets;
    await startSampleSet(temp('backups'), ['A']);
    // Neither a partial set nor a backup from the NATS CLI counts as a set.
    cpSync(join(third, 'data', 'A'), temp('backups', 'by-cli'), { recursive: true });
    const copied = temp('elsewhere', 'local', basename(first));
    cpSync(first, copied, { recursive: true, preserveTimestamps: true });
    const plannedRemovals = async (folders: string[]) => {
      const plan = await planPruning({ folders, rule: { keepLast: 1 } });
      assert.equal(new Set(plan.map(({ directory }) => directory)).size, plan.length);
      return plan.flatMap(({ directory, action }) => (action === 'remove' ? directory : []));
    };
    assert.deepEqual(await plannedRemovals([temp('backups'), temp('elsewhere')]), [second, first]);
    appendFileSync(join(third, 'data', 'A', 'stream.tar.s2'), 'x');
    assert.deepEqual(await plannedRemovals([temp('backups')]), [first]);
  });
});
