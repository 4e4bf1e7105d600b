import assert from 'node:assert/strict';
import { existsSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { commands, ConfigurationTarget, LanguageModelTextPart, lm, tasks, window, workspace } from 'vscode';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';
import { dayMs, writeSet } from '../../unit/catalog/catalogSets';

const context = 'routine';
const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');

describe('a location with a deleted stream and an outbox that was recreated since its last backup', () => {
  const prompts = useScriptedPrompts();
  const cleanUp = useCleanUp();
  let withImport: string;
  let beforeReset: string;

  beforeEach(async () => {
    const stream = { first: 1, last: 10 };
    withImport = await writeSet(backups, Date.now() - 5 * dayMs, { IMPORT: stream, OUTBOX: stream }, { context });
    beforeReset = await writeSet(backups, Date.now() - 3 * dayMs, { OUTBOX: stream }, { context });
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(url, async (_, jsm) => {
      for (const name of ['ORDERS', 'OUTBOX']) await jsm.streams.add({ name });
    });
    writeContext(context, { url });
    await commands.executeCommand('jetstream.refresh', {});
  });
  afterEach(async () => {
    await workspace.getConfiguration('jetstream').update('schedules', undefined, ConfigurationTarget.Global);
    rmSync(join(backups, context), { recursive: true, force: true });
  });

  const rule = { keepLast: 1, keepDeletedDays: 1 };
  const listRemainingSets = () => [withImport, beforeReset].filter((set) => existsSync(set));

  it('keeps the last backup of the deleted stream if the user does not confirm its deletion', async () => {
    const command = prompts.run('pruneBackups', { source: withImport, path: withImport });
    await prompts.pick('Other…');
    await prompts.type(/^Enter the number/, 'last 1, deleted 1');
    await prompts.acceptSelection(/^Deselect the backups that you want to keep/);
    const dialog = await prompts.answerDialog(/Delete the last backups of deleted streams\?/);
    assert.match(dialog, /No backup will be left of these deleted streams: IMPORT\./);
    await command;
    assert.deepEqual(listRemainingSets(), [withImport, beforeReset]);
  });

  it('is pruned to one set by a schedule that expects the reset, which names the deleted stream', async () => {
    const options = { context, hours: 24, directory: backups, expectResets: ['OUTBOX'], retention: rule };
    await commands.executeCommand('jetstream.scheduleBackups', options);
    await prompts.notification(/deleted the last backup of these deleted streams: IMPORT\./);
    assert.deepEqual(listRemainingSets(), []);
  });

  it('is pruned to one set by tasks that expect the reset', async () => {
    const definitions = [
      { type: 'jetstream', label: 'routine backup', action: 'backup', context, expectResets: ['OUTBOX'] },
      { type: 'jetstream', label: 'routine prune', action: 'prune', context, ...rule, yes: true },
    ];
    cleanUp(workspace.getConfiguration('tasks'), async (settings) => {
      await settings.update('tasks', undefined);
      for (const terminal of window.terminals) terminal.dispose();
    });
    await workspace.getConfiguration('tasks').update('tasks', definitions);
    for (const { label } of definitions) {
      const task = await eventually(
        async () => (await tasks.fetchTasks()).find(({ name }) => name === label) ?? assert.fail(`${label} is missing`),
      );
      const codes: (number | undefined)[] = [];
      const listener = tasks.onDidEndTaskProcess(({ exitCode }) => codes.push(exitCode));
      await tasks.executeTask(task);
      await eventually(() => assert.ok(codes.length > 0 && tasks.taskExecutions.length === 0, `${label} is running`));
      listener.dispose();
      assert.deepEqual(codes, [0], label);
    }
    assert.deepEqual(listRemainingSets(), []);
  });

  it('shows the reset to the chat tool even if every backup before it is damaged', async () => {
    await commands.executeCommand('jetstream.backupAccount', { context, data: true });
    for (const set of [withImport, beforeReset]) truncateSync(join(set, 'data', 'OUTBOX', 'stream.tar.s2'), 1);
    await commands.executeCommand('jetstream.refresh', {});
    const { content } = await lm.invokeTool('jetstream_backups', {
      input: { context },
      toolInvocationToken: undefined,
    });
    assert.ok(content[0] instanceof LanguageModelTextPart);
    const sets = JSON.parse(content[0].value) as { path: string; damagedBeforeResetOf?: string[] }[];
    assert.deepEqual(
      sets.flatMap(({ path, damagedBeforeResetOf }) => (damagedBeforeResetOf ? [[path, damagedBeforeResetOf]] : [])),
      [[beforeReset, ['OUTBOX']]],
    );
  });
});
