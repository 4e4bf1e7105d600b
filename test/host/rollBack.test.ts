import assert from 'node:assert/strict';
import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, window, workspace } from 'vscode';
import type { RestoreResult } from '../../src/extension/api';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createOrdersWithGarbage } from '../support/streams/ordersWithGarbage';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';
import { pressPageButton } from '../support/vscode/pages/pageButtons';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

const context = 'roll-back-host';
const stream = 'ORDERS';
const run = async (command: string, options: object) =>
  await commands.executeCommand<RestoreResult>(`jetstream.${command}`, options);

describe('Roll Back Stream', () => {
  const prompts = useScriptedPrompts();
  let server: NatsServer;
  const readSequences = async () => (await readStream(server.url, stream)).messages.map(({ seq }) => seq);
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext(context, { url: server.url });
    await run('refresh', {});
  });
  beforeEach(() => createOrdersWithGarbage(server.url));
  after(async () => {
    await commands.executeCommand('workbench.action.closeAllEditors');
    await server?.stop();
    const folder = realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '');
    rmSync(join(folder, 'jetstream-backups', context), { recursive: true, force: true });
  });

  it('returns a safety backup that restoreStream can filter differently @quick', async () => {
    const [rolledBack] = (await run('rollBackStream', { context, stream, until: '4', confirm: stream })).streams;
    assert.deepEqual(rolledBack?.filtered, { kept: 3, dropped: 11 });
    assert.deepEqual(await readSequences(), [1, 2, 4]);
    await deleteStream(server.url, stream);
    await run('restoreStream', { context, source: rolledBack?.replaced?.savedIn, until: '10', subjects: 'orders.us' });
    assert.deepEqual(await readSequences(), [1, 5, 7, 9]);
  });

  it('changes nothing if an option is invalid or more messages would be dropped than allowed', async () => {
    const options = { context, stream, until: '10', confirm: stream };
    for (const [option, value] of [
      ['until', undefined],
      ['until', 10],
      ['until', 'noon'],
      ['confirm', 'OTHER'],
      ['maxDropped', 0],
      ['subjects', '>'],
    ] as const)
      await assert.rejects(run('rollBackStream', { ...options, [option]: value }), { option });
    assert.equal(
      (await run('rollBackStream', { ...options, maxDropped: 4 })).streams[0]?.error?.code,
      'changedMeanwhile',
    );
    assert.equal((await readSequences()).length, 14);
  });

  it('offers to end the stream with its last message, so that an event store can append', async () => {
    await run('showMessages', { context, stream });
    await pressPageButton('Roll Back…');
    await prompts.pick('11');
    await prompts.answerDialog(/will have no message.*block an event store/, 'Use Next Sequence "backup"…');
    await prompts.answerDialog(/uses sequences 11 to \d+ again/, 'Roll Back');
    await prompts.type(/will lose 5 messages/, stream);
    await prompts.notification(/Rolled back ORDERS/);
    await withClient(server.url, (nc) => nc.jetstream().publish('orders.eu', '', { expect: { lastSequence: 10 } }));
  });

  it('starts from a message, and prompts again if another message arrives after the plan', async () => {
    await run('showMessages', { context, stream });
    await pressPageButton('Roll Back…');
    await prompts.pick('11');
    await prompts.answerDialog(/to sequence 10\?[^]*Keeps 9 messages and drops 5 messages/, 'Roll Back');
    await withClient(server.url, (nc) => nc.jetstream().publish('orders.eu', 'late'));
    await prompts.type(/will lose 5 messages/, stream);
    await prompts.answerDialog(/received more messages, so nothing was changed[^]*drops 6 messages/, 'Roll Back');
    assert.equal((await readSequences()).length, 15);
    await prompts.type(/will lose at least 6 messages/, stream);
    await prompts.notification(/Rolled back ORDERS: kept 9 messages and dropped 6 messages/, 'Restore Safety Backup…');
    await prompts.review(`Restore ORDERS into ${context}`);
    assert.equal((await readSequences()).at(-1), 10);
    await eventually(() => assert.equal(window.activeTextEditor?.document.getText().match(/^\d+/m)?.[0], '10'));
  });

  it('offers to restore keys instead of rolling back a bucket', async () => {
    await withClient(server.url, (nc) => nc.jetstream().views.kv('settings'));
    await run('backupStream', { context, streams: 'KV_settings' });
    await prompts.run('rollBackStream', { context, stream: 'KV_settings' });
    await prompts.notification(
      /KV_settings cannot be rolled back, because it is a KV bucket/,
      'Restore Keys or Objects…',
    );
    assert.ok((await prompts.readQuickPickItems(/Compare KV_settings with which backup/)).length > 0);
    prompts.escape();
  });
});
