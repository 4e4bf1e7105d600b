import assert from 'node:assert/strict';
import { symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { commands, LanguageModelTextPart, lm, window, workspace } from 'vscode';
import { useSuiteTempDir } from '../support/disk/tempDir';
import { startRelay } from '../support/servers/network/relay';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createSampleStreams, withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';

const context = 'agents-host';

describe('language model tools', () => {
  const outsideFolder = useSuiteTempDir();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
    writeContext(context, { url: server.url.replace('//', '//joe:s3cret@') });
    await commands.executeCommand('jetstream.refresh', {});
  });
  after(() => server.stop());

  async function invokeTool<T>(tool: string, input: object): Promise<T> {
    const { content } = await lm.invokeTool(`jetstream_${tool}`, { input, toolInvocationToken: undefined });
    const [part] = content;
    assert.ok(part instanceof LanguageModelTextPart);
    assert.doesNotMatch(part.value, /s3cret/);
    return JSON.parse(part.value) as T;
  }

  it('return data without changing the server or opening an editor', async () => {
    await eventually(async () => {
      const contexts = await invokeTool<{ name: string }[]>('contexts', {});
      assert.ok(contexts.some(({ name }) => name === context));
    });
    const backup = await commands.executeCommand<{ directory: string }>('jetstream.backupStream', {
      context,
      streams: 'ORDERS',
    });
    const source = backup.directory;
    const found = await invokeTool<{ path: string; state: string }[]>('backups', { context });
    assert.deepEqual(
      found.filter(({ path }) => path === source).map(({ state }) => state),
      ['verified'],
    );
    assert.equal((await invokeTool<{ whole: boolean }>('verify', { source })).whole, true);
    await withClient(server.url, (_, jsm) => jsm.streams.update('ORDERS', { description: 'token=abc' }));
    const { plan } = await invokeTool<{ plan: { action: string }[] }>('plan', { context, source, dryRun: false });
    assert.deepEqual(
      plan.map(({ action }) => action),
      ['update'],
    );
    await commands.executeCommand('workbench.action.closeAllEditors');
    const { same, notSame } = await invokeTool<{ same: number; notSame: unknown[] }>('compare', { context, source });
    assert.deepEqual([same, notSame.length], [2, 1]);
    assert.deepEqual(
      window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ label }) => label)),
      [],
    );
    const report = await invokeTool<{ healthy: number; notHealthy: unknown[] }>('recovery', { context });
    assert.ok(report.healthy + report.notHealthy.length >= 3);
  });

  it('mark the backup that repairs a lost stream until the loss is accepted', async () => {
    const options = { context, streams: ['EVENTS'] };
    const backUp = () => commands.executeCommand<{ directory: string }>('jetstream.backupStream', options);
    const listRepairs = async () =>
      (await invokeTool<{ path: string; repairs?: string[] }[]>('backups', { context })).flatMap(({ path, repairs }) =>
        repairs === undefined ? [] : { path, repairs },
      );
    await backUp();
    const { directory } = await backUp();
    await withClient(server.url, (_, jsm) => jsm.streams.purge('EVENTS'));
    await backUp();
    assert.deepEqual(await listRepairs(), [{ path: directory, repairs: ['EVENTS'] }]);
    await commands.executeCommand('jetstream.acceptReset', options);
    assert.deepEqual(await listRepairs(), []);
  });

  it('reject paths outside the open folders, including through a symbolic link @quick', async () => {
    const link = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'agents-link');
    symlinkSync(outsideFolder(), link, 'junction');
    try {
      for (const source of [outsideFolder(), link, '..']) {
        await assert.rejects(invokeTool('compare', { context, source }), /is not in the workspace/);
      }
    } finally {
      unlinkSync(link);
    }
  });

  it('do not connect to a protected context, even as the system context of another context', async () => {
    const link = await startRelay({ target: `127.0.0.1:${server.port}` });
    const settings = workspace.getConfiguration('jetstream');
    const protectedContext = 'agents-locked';
    writeContext(protectedContext, { url: link.url });
    try {
      await settings.update('protectedContexts', [protectedContext], true);
      await settings.update('systemContexts', { [context]: protectedContext }, true);
      const rejection = /agents-locked does not connect automatically/;
      for (const tool of ['compare', 'plan', 'recovery']) {
        await assert.rejects(invokeTool(tool, { context: protectedContext, source: '.' }), rejection);
      }
      await assert.rejects(invokeTool('recovery', { context }), rejection);
      assert.equal(link.sent + link.received, 0);
    } finally {
      await settings.update('protectedContexts', undefined, true);
      await settings.update('systemContexts', undefined, true);
      await link.cut();
    }
  });

  it('include the path in the error if the source is invalid', async () => {
    await assert.rejects(invokeTool('verify', { source: '/nothing/here' }), /nothing/);
  });
});
