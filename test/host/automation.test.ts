import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { commands, ConfigurationTarget, Task, tasks, TaskScope, window, workspace } from 'vscode';
import { findNewestSet } from '../../src/engine';
import { useSuiteTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { natsServerPath, natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';

const context = 'automation-host';

describe('automation', () => {
  const folder = useSuiteTempDir();
  const setsFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups', context);
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    writeContext(context, { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
  });
  after(async () => {
    await server.stop();
    rmSync(setsFolder, { recursive: true, force: true });
  });

  describe('a backup schedule', () => {
    const schedule = async (options: object) =>
      await commands.executeCommand('jetstream.scheduleBackups', { context, ...options });
    const getConfiguration = () => workspace.getConfiguration('jetstream');
    after(() => schedule({ hours: 0 }));

    it('creates a backup set when one is due, and is stored in the user settings until it is removed', async () => {
      await schedule({ hours: 6, directory: folder() });
      assert.deepEqual(getConfiguration().inspect('schedules')?.globalValue, {
        [context]: { hours: 6, directory: folder(), data: true },
      });
      const set = await eventually(() => findNewestSet(folder(), context));
      assert.ok(existsSync(join(set, 'data', 'ORDERS')));
      await schedule({ hours: 0 });
      assert.equal(getConfiguration().inspect('schedules')?.globalValue, undefined);
    });

    it('is rejected if its interval or context is invalid, or if it is stored in workspace settings', async () => {
      await assert.rejects(schedule({ hours: 0.1 }), /"hours"/);
      await assert.rejects(schedule({ hours: 1, context: 'missing' }), /Context "missing" does not exist/);
      await assert.rejects(
        async () => getConfiguration().update('schedules', {}, ConfigurationTarget.Workspace),
        /User/,
      );
    });
  });

  describe('a task', () => {
    after(async () => {
      for (const terminal of window.terminals) terminal.dispose();
      await commands.executeCommand('workbench.action.closePanel');
    });

    async function runTaskForExitCode(action: string, options?: object): Promise<number | undefined> {
      const task = await eventually(async () => {
        const offered = await tasks.fetchTasks({ type: 'jetstream' });
        return offered.find(({ name }) => name === `${action} ${context}`) ?? assert.fail('the task is not offered');
      });
      const codes: (number | undefined)[] = [];
      const listener = tasks.onDidEndTaskProcess(({ exitCode }) => codes.push(exitCode));
      await tasks.executeTask(
        options
          ? new Task(
              { type: 'jetstream', action, context, ...options },
              TaskScope.Workspace,
              action,
              'jetstream',
              task.execution,
            )
          : task,
      );
      await eventually(() =>
        assert.ok(codes.length > 0 && tasks.taskExecutions.length === 0, 'the task has not ended'),
      );
      listener.dispose();
      return codes[0];
    }

    it('backs up and verifies an account', async () => {
      assert.equal(await runTaskForExitCode('verify'), 1);
      assert.equal(await runTaskForExitCode('backup'), 0);
      assert.equal(await runTaskForExitCode('verify'), 0);
    });

    it('runs a drill with the server in the user settings', async () => {
      const settings = workspace.getConfiguration('jetstream');
      const path = natsServerPath(server.version);
      await assert.rejects(async () => settings.update('drillServerPath', path, ConfigurationTarget.Workspace), /User/);
      await settings.update('drillServerPath', path, ConfigurationTarget.Global);
      try {
        assert.equal(await runTaskForExitCode('backup'), 0);
        assert.equal(await runTaskForExitCode('drill'), 0);
      } finally {
        await settings.update('drillServerPath', undefined, ConfigurationTarget.Global);
      }
    });

    it('reports drift without opening a diff', async () => {
      await commands.executeCommand('workbench.action.closeAllEditors');
      await commands.executeCommand('jetstream.backupConfiguration', { context });
      await withClient(server.url, (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: 5 }));
      assert.equal(await runTaskForExitCode('drift'), 5);
      assert.deepEqual(
        window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ label }) => label)),
        [],
      );
    });

    it('reports no drift for the consumers in excludeConsumers', async () => {
      await commands.executeCommand('jetstream.backupConfiguration', { context });
      await withClient(server.url, (_, jsm) =>
        jsm.consumers.add('ORDERS', { durable_name: 'pod-1', ack_policy: AckPolicy.Explicit }),
      );
      assert.equal(await runTaskForExitCode('drift'), 5);
      assert.equal(await runTaskForExitCode('drift', { excludeConsumers: ['pod-*'] }), 0);
    });

    it('is canceled by Ctrl-C', async () => {
      const relay = await startRelay({ target: `127.0.0.1:${server.port}` });
      try {
        writeContext(context, { url: relay.url });
        const before = readdirSync(setsFolder);
        const snapshotRequested = relay.dropRepliesAfter('STREAM.SNAPSHOT');
        const code = runTaskForExitCode('backup');
        await Promise.race([snapshotRequested, code]);
        for (const terminal of window.terminals) terminal.sendText('\x03', false);
        assert.equal(await code, 130);
        await eventually(() => assert.deepEqual(readdirSync(setsFolder), before));
      } finally {
        await relay.cut();
      }
    });
  });
});
