import assert from 'node:assert/strict';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import type { BackupResult, RestoreResult } from '../../../src/extension/api';
import { commandNames, commandSpecs } from '../../../src/extension/commandSpecs';
import { commandId, type RowCommandName, type ApiCommandName } from '../../../src/extension/ids';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { deleteStream, createSampleStreams, readStream } from '../../support/streams/sampleStreams';
import { natsServerVersions } from '../../support/servers/tools';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const settings = () => workspace.getConfiguration('jetstream');

/** The minimal options that each writing command needs to reach the permission check. */
const optionsByWriteCommand: Partial<Record<ApiCommandName, object>> = {
  restoreStream: { source: join('jetstream-backups', 'none') },
  repair: {},
  restoreEntries: { source: join('jetstream-backups', 'none'), stream: 'KV_config', entries: 'key' },
  cleanUpRestore: { streams: 'ORDERS', confirm: 'ORDERS' },
  deleteStream: { streams: 'ORDERS', confirm: 'ORDERS' },
  rollBackStream: { stream: 'ORDERS', until: '1', confirm: 'ORDERS' },
  restoreConsumers: { stream: 'ORDERS', consumers: 'NEW', until: '1' },
  purgeStream: { streams: 'ORDERS', confirm: 'ORDERS' },
  deleteConsumer: { stream: 'ORDERS', consumer: 'NEW', confirm: 'NEW' },
  deleteMessage: { stream: 'ORDERS', seq: '1', confirm: 'ORDERS' },
  restoreConfiguration: { source: join('jetstream-backups', 'none') },
  changeStreams: { streams: 'ORDERS', change: { max_msgs: 1 } },
  copyStream: { from: 'archive', streams: 'ORDERS' },
  promoteMirror: { stream: 'ORDERS' },
  removePeer: { stream: 'ORDERS', peer: 'n1', confirm: 'n1' },
  scaleReplicas: { stream: 'ORDERS', replicas: 1 },
  stepDown: { stream: 'ORDERS' },
};

/**
 * Row and document commands that write to a server. They call the same services as the API commands, so the same
 * permission check applies.
 */
const documentCommands: RowCommandName[] = [
  'applyComparison',
  'applyPlan',
  'applyPlanAndMerge',
  'applyPlanCreations',
  'applyToOtherContext',
  'planChange',
  'undoPlan',
  'restoreEntry',
  'restoreLostStreams',
  'resolveOperation',
];

describe('protected contexts', () => {
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
    writeContext('prod-eu', { url: server.url });
    writeContext('archive', { url: server.url });
    await settings().update('protectedContexts', ['prod*'], true);
    await settings().update('readOnlyContexts', ['ARCHIVE'], true);
  });
  after(async () => {
    await settings().update('protectedContexts', undefined, true);
    await settings().update('readOnlyContexts', undefined, true);
    await server.stop();
  });

  it('are enforced for all commands, because every registered command is classified by its effect @quick', async () => {
    const registeredIds = (await commands.getCommands(true)).filter((id) => /^jetstream\.[a-zA-Z]+$/.test(id)).sort();
    assert.deepEqual(registeredIds, commandNames.map(commandId).sort());
    const writes = commandNames.filter((name) => ['writes', 'destroys'].includes(commandSpecs[name].effect));
    assert.deepEqual(
      writes.sort(),
      [...Object.keys(optionsByWriteCommand), ...documentCommands].sort(),
      'a command that writes is not covered by this suite',
    );
  });

  for (const [command, options] of Object.entries(optionsByWriteCommand)) {
    const call = ({ context, ...more }: { context: string; confirmContext?: string }) => {
      const contextOption = command === 'copyStream' ? { to: context } : { context };
      return Promise.resolve(
        commands.executeCommand(`jetstream.${command}`, { ...options, ...contextOption, ...more }),
      );
    };
    const hasCode = (code: string) => (error: Error & { code?: string }) => (
      assert.equal(error.code, code, error.message),
      true
    );

    it(`reject ${command} unless the context name is confirmed, and always reject it if the context is read-only @quick`, async () => {
      await assert.rejects(call({ context: 'prod-eu' }), { code: 'confirmationRequired', option: 'confirmContext' });
      await assert.rejects(call({ context: 'prod-eu', confirmContext: 'prod' }), hasCode('confirmationRequired'));
      await assert.rejects(call({ context: 'archive', confirmContext: 'archive' }), hasCode('readOnlyContext'));
    });
  }

  it('accept writes if their name is confirmed', async () => {
    const backup = (context: string) =>
      commands.executeCommand<BackupResult>('jetstream.backupStream', { context, streams: 'ORDERS' });
    const { directory: source } = await backup('prod-eu');
    await deleteStream(server.url, 'ORDERS');
    const restore = { context: 'prod-eu', source, confirmContext: 'prod-eu' };
    const { streams } = await commands.executeCommand<RestoreResult>('jetstream.restoreStream', restore);
    assert.deepEqual(
      streams.map(({ outcome, compared }) => ({ outcome, compared })),
      [{ outcome: 'restored', compared: 'equal' }],
    );
    assert.equal((await backup('archive')).streams[0]?.outcome, 'backedUp', 'a read-only context can be backed up');
  });

  it('allow a dry run without confirmation', async () => {
    const change = { streams: 'ORDERS', change: { max_msgs: 5000 }, dryRun: true };
    for (const context of ['prod-eu', 'archive']) {
      const { plan } = await commands.executeCommand<{ plan: { action: string }[] }>('jetstream.changeStreams', {
        ...change,
        context,
      });
      assert.deepEqual(
        plan.map(({ action }) => action),
        ['update'],
      );
    }
  });

  describe('in an interactive restore', () => {
    const prompts = useScriptedPrompts();

    it('require the context name to be typed before a stream is written @quick', async () => {
      await prompts.run('backupStream', { context: 'prod-eu', stream: 'ORDERS' });
      await prompts.notification(/Backed up and verified 1 stream/);
      const original = await readStream(server.url, 'ORDERS');
      await deleteStream(server.url, 'ORDERS');

      const running = prompts.run('restoreStream', { context: 'prod-eu' });
      const [newest] = await prompts.itemsIncluding('Choose a Folder…');
      await prompts.pick(newest?.label ?? '');
      await (await prompts.review('Restore ORDERS into prod-eu')).press('Restore');
      const confirmation = /prod-eu is protected\. Type its name to confirm/;
      await prompts.typeInvalid(confirmation, 'prod', /Type prod-eu to confirm/);
      await assert.rejects(readStream(server.url, 'ORDERS'), /stream not found/);

      await prompts.type(confirmation, 'prod-eu');
      await prompts.notification(/The restored state was read back and matches the backup/);
      await running;
      assert.deepEqual(await readStream(server.url, 'ORDERS'), original);
    });

    it('are rejected before any prompt if they are read-only', async () => {
      await prompts.run('restoreStream', { context: 'archive' });
      await prompts.notification(/"archive" is read-only, so changes are not allowed/);
    });
  });
});
