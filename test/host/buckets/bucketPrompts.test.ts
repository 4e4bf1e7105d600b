import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { commands, TabInputTextDiff, window, workspace } from 'vscode';
import type { EntryTarget } from '../../../src/extension/ids';
import { useBucketServer } from '../../support/buckets/useBucketServer';
import { eventually } from '../../support/eventually';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'bucket-prompts';
const [keys, objects] = [
  { kind: 'kv', name: 'config' },
  { kind: 'object', name: 'files' },
] as const;
const rowOf = (entry: EntryTarget) => ({ entries: [entry] });
const activeDocument = () => window.activeTextEditor?.document ?? assert.fail('no text editor is active');
const expectText = (text: RegExp) => eventually(() => assert.match(activeDocument().getText(), text));

describe('the prompts and documents of keys and objects', () => {
  const prompts = useScriptedPrompts();
  const { url, cli, backUp } = useBucketServer(context);
  const setContexts = (setting: string, value?: string[]) =>
    workspace.getConfiguration('jetstream').update(setting, value, true);
  afterEach(async () => {
    for (const setting of ['protectedContexts', 'readOnlyContexts']) await setContexts(setting);
  });

  /** Backs up the key `mode` with the value `good`, and then overwrites it with `bad`. */
  async function overwriteKey() {
    await cli().putKeys({ mode: 'good' });
    const entry = { bucket: keys, name: 'mode', context, source: await backUp() };
    await cli().putKeys({ mode: 'bad' });
    return entry;
  }

  it('restore a selection from two buckets, and undo the overwrite', async () => {
    await cli().putKeys({ same: 'x' });
    await cli().putObject('report', 'figures');
    const key = await overwriteKey();
    await cli().run('object', 'del', 'files', 'report', '--force');
    await prompts.run('openEntry', rowOf({ bucket: keys, name: 'mode', context }));
    await expectText(/^bad$/);

    const rows = [key, { ...key, name: 'same' }, { ...key, bucket: objects, name: 'report' }].map(rowOf);
    const command = prompts.run('restoreEntry', ...rows);
    const plan = await prompts.answerDialog(/^Restore 1 key and 1 object into bucket-prompts\?/, 'Overwrite');
    assert.match(
      plan,
      /Overwrite 1 key:\n• "mode"\n.*Now: revision 3.*\n.*Restored from: revision 2.*Skip 1 key.*Recreate 1 object/s,
    );
    await command;
    assert.deepEqual([await cli().getKey('mode'), String(await cli().getObject('report'))], ['good', 'figures']);
    await expectText(/^good$/);

    await prompts.notification(/^Restored 1 key and 1 object.*saved in jetstream-backups/, 'Undo Overwrites…');
    await prompts.answerDialog(/^Restore "mode"/, 'Overwrite');
    await prompts.notification(/^Restored "mode"/);
    assert.equal(await cli().getKey('mode'), 'bad');
  });

  it('restore a live key to a revision that only the server has', async () => {
    await cli().run('kv', 'edit', 'config', '--history=2');
    await cli().putKeys({ mode: 'stale' });
    await backUp();
    for (const mode of ['good', 'bad']) await cli().putKeys({ mode });
    const command = prompts.run('restoreEntry', rowOf({ bucket: keys, name: 'mode', context }));
    const labels = (await prompts.itemsIncluding('Show History')).map(({ label }) => label);
    assert.deepEqual(labels, ['Revision 2', 'Revision 1', 'Show History']);
    await prompts.pick('Revision 2');
    assert.match(await prompts.answerDialog(/^Restore "mode"/, 'Overwrite'), /from its history on the server/);
    await command;
    assert.equal(await cli().getKey('mode'), 'good');
  });

  it('restore a deleted live object from its backup', async () => {
    await cli().putObject('report', 'figures');
    await backUp();
    await cli().run('object', 'del', 'files', 'report', '--force');
    const command = prompts.run('restoreEntry', rowOf({ bucket: objects, name: 'report', context }));
    await prompts.pick((await prompts.itemsIncluding('Show History'))[0]?.label ?? '');
    await prompts.answerDialog(/^Restore "report"/, 'Restore');
    await command;
    assert.equal(String(await cli().getObject('report')), 'figures');
  });

  it('report a live key that has no earlier value', async () => {
    await cli().putKeys({ mode: 'only' });
    await prompts.run('restoreEntry', rowOf({ bucket: keys, name: 'mode', context }));
    await prompts.notification(/^Neither the server nor a backup has an earlier value of "mode"/);
  });

  async function pickBackup(source: string): Promise<void> {
    const items = await prompts.itemsIncluding('Choose a Folder…');
    await prompts.pick(items.find(({ detail }) => detail?.endsWith(basename(source)))?.label ?? '');
  }

  it('restore several live keys from one backup', async () => {
    await cli().putKeys({ a: '1', b: '1' });
    const source = await backUp();
    await commands.executeCommand('jetstream.refresh', {});
    await cli().putKeys({ a: '2', b: '2' });
    const command = prompts.run('restoreEntry', ...['a', 'b'].map((name) => rowOf({ bucket: keys, name, context })));
    await pickBackup(source);
    await prompts.answerDialog(/^Restore 2 keys/, 'Overwrite');
    await command;
    assert.deepEqual([await cli().getKey('a'), await cli().getKey('b')], ['1', '1']);
  });

  it('restore only the chosen differences of a live bucket', async () => {
    await cli().putKeys({ a: '1', b: '1', same: '1' });
    const source = await backUp();
    await commands.executeCommand('jetstream.refresh', {});
    await cli().putKeys({ a: '2', b: '2', added: '2' });
    const command = prompts.run('restoreEntry', { context, stream: 'KV_config' });
    await prompts.pick('Deleted or changed keys…');
    await pickBackup(source);
    assert.deepEqual(
      (await prompts.itemsIncluding('a')).map(({ label }) => label),
      ['a', 'b'],
    );
    await prompts.pick('a');
    await prompts.answerDialog(/^Restore "a"/, 'Overwrite');
    await command;
    assert.deepEqual([await cli().getKey('a'), await cli().getKey('b')], ['1', '2']);
  });

  it('keep a value that is written while the plan is shown', async () => {
    const command = prompts.run('restoreEntry', rowOf(await overwriteKey()));
    await prompts.waitFor('dialog', /^Restore "mode"/);
    await cli().putKeys({ mode: 'newer' });
    await prompts.answerDialog(/^Restore "mode"/, 'Overwrite');
    await command;
    await prompts.notification(/^Could not restore "mode"\. .*changed/);
    assert.equal(await cli().getKey('mode'), 'newer');
  });

  it('keep a value that is written while its diff is shown', async () => {
    await prompts.run('compareEntry', rowOf(await overwriteKey()));
    const { original, modified } = await eventually(() => {
      const input = window.tabGroups.activeTabGroup.activeTab?.input;
      return input instanceof TabInputTextDiff ? input : assert.fail('no diff is active');
    });
    const texts = await Promise.all(
      [original, modified].map(async (uri) => (await workspace.openTextDocument(uri)).getText()),
    );
    assert.deepEqual(texts, ['bad', 'good']);
    await cli().putKeys({ mode: 'newer' });
    await commands.executeCommand('jetstream.restoreEntry', modified);
    await prompts.notification(/^Could not restore "mode"\. .*changed/);
    assert.equal(await cli().getKey('mode'), 'newer');
  });

  it('never write to a read-only context, and require the name of a protected one', async () => {
    const row = rowOf(await overwriteKey());
    await setContexts('readOnlyContexts', [context]);
    await prompts.run('restoreEntry', row);
    await prompts.notification(/read-only/);
    await setContexts('readOnlyContexts');
    await setContexts('protectedContexts', [context]);
    const command = prompts.run('restoreEntry', row);
    await prompts.answerDialog(/^Restore "mode"/, 'Overwrite');
    await prompts.typeInvalid(/is protected/, 'yes', /Type bucket-prompts/);
    assert.equal(await cli().getKey('mode'), 'bad');
    await prompts.type(/is protected/, context);
    await command;
    assert.equal(await cli().getKey('mode'), 'good');
  });

  it('reject a selection with two revisions of a key', async () => {
    const older = await overwriteKey();
    await prompts.run('restoreEntry', rowOf(older), rowOf({ ...older, source: await backUp() }));
    await prompts.notification(/^Several revisions of "mode" are selected/);
  });

  it('show binary and large objects with a note, whatever their name', async () => {
    const contents = {
      '../../logo.png': [
        Buffer.from([0x89, 0x50, 0xff]),
        /^# The content is binary.*bytes: 3\n# SHA-256=.*0000 {2}89 50 ff/s,
      ],
      long: [Buffer.alloc(70_000), /^# .*Only the first 64(\.0)? KiB are shown.*bytes: 70000\n/s],
      large: [Buffer.alloc(5_000_000, 'a'), /^# The content is too large.*bytes: 5000000\n# SHA-256=/s],
      huge: [Buffer.alloc(17_000_000, 'a'), /^# The content is too large.*bytes: 17000000\n# SHA-256=/s],
    } as const;
    for (const [name, [content]] of Object.entries(contents)) await cli().putObject(name, content);
    const source = await backUp();
    for (const [name, [, text]] of Object.entries(contents)) {
      await prompts.run('openEntry', rowOf({ bucket: objects, name, source }));
      await expectText(text);
      assert.match(activeDocument().uri.path, /^\/backup\/OBJ_files\/[^/]+ \(backup\)$/);
    }
  });

  it('report a difference that the diff editor hides', async () => {
    await cli().putObject('notes', 'a\r\nb');
    const row = rowOf({ bucket: objects, name: 'notes', context, source: await backUp() });
    await prompts.run('compareEntry', row);
    await prompts.notification(/^"notes" has the same content/);
    await cli().putObject('notes', 'a\nb');
    await prompts.run('compareEntry', row);
    await prompts.notification(/^"notes" differs only in whitespace, line endings/);
  });

  it('open a key from the Command Palette, with JSON highlighting', async () => {
    await cli().putKeys({ flags: '{"beta":true}' });
    // A second context ensures that the command prompts for one.
    writeContext(`${context}-other`, { url: url() });
    await commands.executeCommand('jetstream.refresh', {});
    const command = prompts.run('getEntry');
    await prompts.pick('On a server');
    await prompts.pick(context);
    await prompts.pick('KV_config');
    await prompts.pick('flags');
    await command;
    await expectText(/^\{"beta":true\}$/);
    await eventually(() => assert.equal(activeDocument().languageId, 'json'));
  });
});
