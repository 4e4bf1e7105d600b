import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { commands } from 'vscode';
import type { ApiCommandName, OptionsOf, ResultOf } from '../../../src/extension/ids';
import { useBucketServer } from '../../support/buckets/useBucketServer';
import { useTempDir } from '../../support/disk/tempDir';

const context = 'bucket-api';
const keys = { stream: 'KV_config' };
const objects = { stream: 'OBJ_files' };

/** Runs a command and checks that its result is plain JSON. */
async function run<V extends ApiCommandName>(command: V, options: OptionsOf<V>): Promise<ResultOf<V>> {
  const result = await commands.executeCommand<ResultOf<V>>(`jetstream.${command}`, options);
  assert.deepEqual(JSON.parse(JSON.stringify(result)), result);
  return result;
}

describe('the bucket commands with options', () => {
  const { cli, backUp } = useBucketServer(context);
  const temp = useTempDir();

  it('restore an overwritten key only at the expected revision, and save the value that they overwrite @quick', async () => {
    await cli().putKeys({ mode: 'good' });
    const source = await backUp();
    await cli().putKeys({ mode: 'bad' });
    const restore = (more: object) => run('restoreEntries', { context, source, ...keys, entries: 'mode', ...more });

    const dryRun = await restore({ dryRun: true });
    assert.deepEqual([dryRun.plan[0]?.action, dryRun.entries], ['overwrite', []]);
    const stale = await restore({ entries: [{ name: 'mode', expectedRevision: '1' }] });
    assert.equal(stale.entries[0]?.error?.code, 'changedMeanwhile');
    assert.equal(await cli().getKey('mode'), 'bad');

    const { entries, savedIn = '' } = await restore({ entries: [{ name: 'mode', expectedRevision: '2' }] });
    assert.deepEqual(entries, [{ name: 'mode', outcome: 'restored', revision: '3', overwritten: '2' }]);
    assert.equal(await cli().getKey('mode'), 'good');
    assert.equal((await run('getEntry', { source: savedIn, ...keys, name: 'mode' })).text, 'bad');
  });

  it('list, compare and trace keys on the server and in backups', async () => {
    await cli().putKeys({ a: '1', b: '1', c: '1' });
    const source = await backUp();
    await cli().putKeys({ a: '2', d: '1' });
    await cli().run('kv', 'del', 'config', 'b', '--force');
    const newer = await backUp();

    const { entries: firstPage, next = '' } = await run('listEntries', { context, ...keys, limit: 3 });
    const { entries: lastPage } = await run('listEntries', { context, ...keys, after: next });
    const states = [...firstPage, ...lastPage].map(({ name, state }) => `${name} ${state}`);
    assert.deepEqual(states, ['a present', 'b deleted', 'c present', 'd present']);
    assert.equal((await run('listEntries', { source, ...keys, filter: 'B' })).entries[0]?.revision, '2');

    const { differences } = await run('compareBucket', { context, source, ...keys });
    assert.deepEqual(
      differences.map(({ name, change }) => `${name} ${change}`),
      ['a changed', 'b deleted', 'd added'],
    );
    const { revisions } = await run('getEntryHistory', { context, ...keys, name: 'a' });
    assert.deepEqual(
      revisions.map(({ revision, sources }) => [revision, ...sources]),
      [
        ['4', newer],
        ['1', source],
      ],
    );
  });

  it('return a binary object without text, and replace a file only on request', async () => {
    const content = randomBytes(300_000);
    await cli().putObject('logo', content);
    const entry = { source: await backUp(), ...objects, name: 'logo' };
    const { base64, text } = await run('getEntry', entry);
    assert.deepEqual([base64, text], [content.toString('base64'), undefined]);

    const target = temp('logo');
    writeFileSync(target, 'mine');
    await assert.rejects(run('getEntry', { ...entry, target }), { code: 'confirmationRequired', option: 'overwrite' });
    assert.equal(readFileSync(target, 'utf8'), 'mine');
    await run('getEntry', { ...entry, target, overwrite: true });
    assert.ok(readFileSync(target).equals(content));
  });

  it('name the option that is invalid', async () => {
    const pair = { context, source: temp(), ...keys };
    const calls: [ApiCommandName, object, string][] = [
      ['listEntries', { context, stream: 'config' }, 'stream'],
      ['listEntries', keys, 'context'],
      ['listEntries', pair, 'context'],
      ['listEntries', { context, ...keys, limit: 0 }, 'limit'],
      ['getEntry', { context, ...keys, name: 'a', revision: 1 }, 'revision'],
      ['compareBucket', { context, ...keys }, 'source'],
      ['restoreEntries', pair, 'entries'],
      ['restoreEntries', { ...pair, entries: [] }, 'entries'],
      ['restoreEntries', { ...pair, entries: [{ name: 'a', expected: '1' }] }, 'expected'],
    ];
    for (const [command, options, option] of calls)
      await assert.rejects(run(command, options), { code: 'invalidOption', option }, `${command} ${option}`);
  });
});
