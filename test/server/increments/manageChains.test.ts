import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  assessSetDeletion,
  copySet,
  copyStandaloneSet,
  listBackups,
  readLocation,
  selectDefaultRestorePoints,
} from '../../../src/engine';
import { createSet } from '../../../src/engine/backupSet/write/writeSet';
import { assertSetDeletable } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';
import { flipBit } from '../../support/disk/flipBit';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { deletedSetDirectories, readRestorePoints, runPrune } from '../../support/engine/catalogRun';
import { finishRun } from '../../support/engine/engineRun';
import { useChain } from '../../support/engine/useChain';
import { eachServerTiered } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { deleteStream } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

eachServerTiered('a chain of increments', (server, version) => {
  const { folder, request, create, publish, backUp, addIncrement, observe, plan, replaceFrom, verify } = useChain(
    () => server().url,
  );
  useKeys([], []);
  const prune = async (keepLast: number) => deletedSetDirectories(await runPrune(folder('sets'), { keepLast }));
  const readLatest = async () => (await readRestorePoints(folder('sets'))).get('LOG')?.directory;
  const copy = async (source: string, run = copySet) =>
    (await finishRun((ctx) => run({ source, target: folder('copies') }, ctx))).result;
  const startNewChain = async () => {
    await publish(3 * (await observe()).messages.size);
    const { set, stream } = await backUp();
    assert.equal(stream.increment, undefined);
    return set;
  };

  it('is kept by prune until a full backup replaces it @quick', async () => {
    const chain = [(await backUp()).set, await addIncrement(), await addIncrement()];
    const [, , base] = await runPrune(folder('sets'), { keepLast: 1 });
    assert.match(base?.why ?? '', /^The increment of LOG in \S+ needs it/);
    await startNewChain();
    assert.deepEqual(await prune(1), chain.sort());
  });

  it('does not need the increments of an unchanged stream', async () => {
    await backUp();
    const empty = [(await backUp()).set, (await backUp()).set];
    const set = await addIncrement();
    const state = await observe();
    assert.deepEqual(await prune(1), empty.sort());
    assert.deepEqual(await replaceFrom(set), state);
  });

  it('stays restorable for every stream of a set that is kept for one of them @quick', async () => {
    await create('OTHER');
    await publish(100, 'other.a');
    await backUp();
    await publish(300, 'other.a');
    const middle = await addIncrement();
    const state = await observe();
    await startNewChain();
    assert.deepEqual(await prune(1), []);
    assert.deepEqual(await replaceFrom(middle), state);
  });

  it('stays restorable if the user does not confirm the removal of an increment @quick', async () => {
    const base = (await backUp()).set;
    const increment = await addIncrement();
    await startNewChain();
    const sets = await runPrune(folder('sets'), { keepLast: 1 }, { isConfirmed: (set) => set === base });
    assert.deepEqual([deletedSetDirectories(sets), (await verify(increment)).whole], [[], true]);
  });

  it('is not pruned while a backup is running @quick', async () => {
    const { set } = await backUp();
    await backUp({ incremental: false });
    const running = await createSet({
      backupFolder: folder('sets'),
      context: 'test',
      startedAt: new Date(),
      streams: [],
    });
    assert.deepEqual(await prune(1), []);
    await running.discard();
    assert.deepEqual(await prune(1), [set]);
  });

  it('does not replace an older backup if its base has silent damage @quick', async () => {
    const { set: older } = await backUp({ incremental: false });
    const { set: base } = await backUp();
    await addIncrement();
    flipBit(base, 'LOG');
    assert.deepEqual([await prune(1), await readLatest()], [[], older]);
  });

  it('is good again after its damaged base was repaired and verified', async () => {
    const base = (await backUp()).set;
    const increment = await addIncrement();
    flipBit(base, 'LOG');
    await deleteStream(server().url, 'LOG');
    const [planned] = (await plan(increment)).streams;
    assert.ok(planned?.error?.message.includes(base), planned?.error?.message);
    assert.equal(await readLatest(), undefined);
    flipBit(base, 'LOG');
    assert.equal((await verify(increment)).whole, true);
    assert.equal(await readLatest(), increment);
  });

  it('is never restored in part if an ancestor or the manifest is missing', async () => {
    await backUp();
    const first = await addIncrement();
    const second = await addIncrement();
    await deleteStream(server().url, 'LOG');
    const readError = async (source: string) =>
      await plan(source).then(({ streams }) => streams[0]?.error?.message ?? '', String);
    rmSync(join(first, 'manifest.json'));
    assert.match(await readError(second), /is an increment, and the backup set that it needs, \S+, is missing/);
    assert.equal((await verify(second)).whole, false);
    assert.match(await readError(join(first, 'data', 'LOG')), /is an increment, which has only the newest messages/);
    assert.match(await readError(join(first, 'data', 'LOG', 'increment.arc.s2')), /not a backup folder/);
  });

  it('is kept if a stream that allows message TTLs was purged afterward @quick', async function () {
    if (minorVersionOf(version) < 11) this.skip();
    await request('STREAM.UPDATE.LOG', { ...(await observe()).config, allow_msg_ttl: true });
    await backUp();
    await addIncrement();
    await request('STREAM.PURGE.LOG');
    await backUp();
    assert.deepEqual(await prune(1), []);
  });

  it('is not pruned while the manifest of a later set is from a newer release @quick', async () => {
    const { set: base } = await backUp();
    const increment = await addIncrement();
    const manifest = join(increment, 'manifest.json');
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace('"version": 3', '"version": 99'));
    await startNewChain();
    assert.deepEqual(await prune(1), []);
    await assert.rejects(assertSetDeletable(base), /its manifest cannot be read/);
  });

  it('is verified through a symbolic link to its last set', async () => {
    await backUp();
    symlinkSync(await addIncrement(), folder('latest'));
    assert.equal((await verify(folder('latest'))).whole, true);
  });

  it('is exported only once into the same location', async () => {
    await backUp();
    const set = await addIncrement();
    const { directory } = await copy(set, copyStandaloneSet);
    await assert.rejects(copy(set, copyStandaloneSet), /already exists/);
    const again = await copy(set, (request, signal) =>
      copyStandaloneSet({ ...request, acceptsExistingCopy: true }, signal),
    );
    assert.deepEqual([again.directory, again.wasAlreadyCopied], [directory, true]);
  });

  it('is not copied onto its standalone copy', async () => {
    const { set } = await backUp();
    await copy(set, copyStandaloneSet);
    const plainCopy = copy(set, (request, signal) => copySet({ ...request, acceptsExistingCopy: true }, signal));
    await assert.rejects(plainCopy, /already exists, as a standalone copy/);
  });

  it('rejects the deletion of an ancestor without its dependents @quick', async () => {
    const base = (await backUp()).set;
    const increment = await addIncrement();
    const reason = { message: new RegExp(`cannot be deleted. The increments in ${basename(increment)} need it`) };
    await assert.rejects(assertSetDeletable(base), reason);
    await assert.rejects(assessSetDeletion([base], []), reason);
    assert.equal((await assessSetDeletion([base, increment], [])).length, 2);
    await assertSetDeletable(increment);
  });

  it('survives the renaming of its sets', async () => {
    const { set } = await backUp();
    renameSync(set, join(dirname(set), 'before upgrade'));
    const first = await addIncrement();
    const state = await observe();
    renameSync(first, join(dirname(set), 'friday'));
    assert.equal(await readLatest(), join(dirname(set), 'friday'));
    assert.deepEqual(await replaceFrom(join(dirname(set), 'friday')), state);
  });

  it('is copied with the ancestors that the target lacks', async () => {
    const base = (await backUp()).set;
    const first = await addIncrement();
    assert.deepEqual((await copy(first)).ancestors, [folder('copies', 'test', basename(base))]);
    const { directory, ancestors } = await copy(await addIncrement());
    const state = await observe();
    rmSync(folder('sets'), { recursive: true });
    assert.deepEqual([ancestors, await replaceFrom(directory)], [undefined, state]);
  });

  it('is not copied onto a base that failed its verification, until that copy is removed', async () => {
    await backUp();
    const { directory, ancestors: [baseCopy = ''] = [] } = await copy(await addIncrement());
    flipBit(baseCopy, 'LOG');
    assert.equal((await verify(directory)).whole, false);
    const latest = await addIncrement();
    const state = await observe();
    await assert.rejects(copy(latest), { code: 'archiveMismatch', message: /Remove that folder, then copy again/ });
    rmSync(baseCopy, { recursive: true });
    assert.deepEqual(await replaceFrom((await copy(latest)).directory), state);
  });

  it('names its missing base in the listing and in a restore without a source', async () => {
    const { set: base } = await backUp();
    const increment = await addIncrement();
    const list = async () => (await listBackups(folder('sets'), 'test', undefined, neverAborted)).sets;
    assert.deepEqual(
      (await list()).map(({ isNeeded }) => isNeeded),
      [true, undefined],
    );
    rmSync(base, { recursive: true });
    assert.deepEqual(
      (await list()).map(({ directory, missingAncestor }) => [directory, missingAncestor]),
      [[increment, basename(base)]],
    );
    const { unavailable } = await selectDefaultRestorePoints(await readLocation(folder('sets'), 'test', {}), {});
    assert.match(unavailable.get('LOG')?.message ?? '', new RegExp(`${basename(base)}, is missing.*Put that set back`));
  });

  it('has a base that the NATS CLI restores, and increments that it does not', async () => {
    const { set } = await backUp();
    const state = await observe();
    const increment = await addIncrement();
    await deleteStream(server().url, 'LOG');
    const restoreWithCli = (source: string) =>
      runNatsCliOrThrow(['-s', server().url, 'account', 'restore', join(source, 'data')]);
    await assert.rejects(restoreWithCli(increment));
    await restoreWithCli(set);
    assert.deepEqual((await observe()).messages, state.messages);
  });

  it('is continued with only a public key, and exported for the NATS CLI with the private key', async () => {
    await create('SMALL');
    setKeys([testKey], []);
    await backUp();
    const set = await addIncrement();
    const state = await observe();
    assert.deepEqual(readdirSync(join(set, 'data', 'LOG')), ['increment.arc.s2.age', 'increment.json']);
    assert.equal((await verify(set)).whole, true);
    await assert.rejects(copy(set, copyStandaloneSet), { code: 'keyRequired' });
    assert.equal(existsSync(folder('copies')), false);
    setKeys([testKey], [testKey]);
    assert.deepEqual(await replaceFrom(set), state);
    const { directory } = await copy(set, copyStandaloneSet);
    setKeys([], []);
    assert.deepEqual(
      (await verify(directory)).archives.map(({ problems, notDecrypted }) => [problems, notDecrypted]),
      [
        [[], undefined],
        [[], undefined],
      ],
    );
    await deleteStream(server().url, 'LOG');
    await runNatsCliOrThrow(['-s', server().url, 'stream', 'restore', join(directory, 'data', 'LOG')]);
    assert.deepEqual((await observe()).messages, state.messages);
  });
});
