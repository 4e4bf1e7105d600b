import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, ConfigurationTarget, tasks, window, workspace } from 'vscode';
import { newestSetOf } from '../../src/engine';
import { useSuiteTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/relay';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';

const context = 'automation-host';

describe('automation', () => {
  const folder = useSuiteTempDir();
  const sets = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups', context);
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    writeContext(context, { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
  });
  after(async () => {
    await server.stop();
    rmSync(sets, { recursive: true, force: true });
  });

  describe('a backup schedule', () => {
    const schedule = async (options: object) =>
      await commands.executeCommand('jetstream.scheduleBackups', { context, ...options });
    const setting = () => workspace.getConfiguration('jetstream');
    after(() => schedule({ hours: 0 }));

    it('creates the set that is due and stays in the user settings until it is removed', async () => {
      await schedule({ hours: 6, directory: folder() });
      assert.deepEqual(setting().inspect('schedules')?.globalValue, {
        [context]: { hours: 6, directory: folder(), data: true },
      });
      const set = await eventually(() => newestSetOf(folder(), context));
      assert.ok(existsSync(join(set, 'data', 'ORDERS')));
      await schedule({ hours: 0 });
      assert.equal(setting().inspect('schedules')?.globalValue, undefined);
    });

    it('is rejected if its interval or context is invalid, or if it is stored in workspace settings', async () => {
      await assert.rejects(schedule({ hours: 0.1 }), /"hours"/);
      await assert.rejects(schedule({ hours: 1, context: 'missing' }), /Context "missing" does not exist/);
      await assert.rejects(async () => setting().update('schedules', {}, ConfigurationTarget.Workspace), /User/);
    });
  });

  describe('a task', () => {
    after(async () => {
      for (const terminal of window.terminals) terminal.dispose();
      await commands.executeCommand('workbench.action.closePanel');
    });

    async function exitCodeOf(action: string): Promise<number | undefined> {
      const task = await eventually(async () => {
        const offered = await tasks.fetchTasks({ type: 'jetstream' });
        return offered.find(({ name }) => name === `${action} ${context}`) ?? assert.fail('the task is not offered');
      });
      const codes: (number | undefined)[] = [];
      const listener = tasks.onDidEndTaskProcess(({ exitCode }) => codes.push(exitCode));
      await tasks.executeTask(task);
      await eventually(() =>
        assert.ok(codes.length > 0 && tasks.taskExecutions.length === 0, 'the task has not ended'),
      );
      listener.dispose();
      return codes[0];
    }

    it('backs up and verifies an account', async () => {
      assert.equal(await exitCodeOf('verify'), 1);
      assert.equal(await exitCodeOf('backup'), 0);
      assert.equal(await exitCodeOf('verify'), 0);
    });

    it('reports drift without opening a diff', async () => {
      await commands.executeCommand('workbench.action.closeAllEditors');
      await commands.executeCommand('jetstream.backupConfiguration', { context });
      await withClient(server.url, (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: 5 }));
      assert.equal(await exitCodeOf('drift'), 5);
      assert.deepEqual(
        window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ label }) => label)),
        [],
      );
    });

    it('is canceled by Ctrl-C', async () => {
      const link = await startRelay({ target: `127.0.0.1:${server.port}` });
      try {
        writeContext(context, { url: link.url });
        const before = readdirSync(sets);
        const snapshotRequested = link.dropRepliesAfter('STREAM.SNAPSHOT');
        const code = exitCodeOf('backup');
        await Promise.race([snapshotRequested, code]);
        for (const terminal of window.terminals) terminal.sendText('\x03', false);
        assert.equal(await code, 130);
        await eventually(() => assert.deepEqual(readdirSync(sets), before));
      } finally {
        await link.cut();
      }
    });
  });
});
