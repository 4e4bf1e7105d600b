import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import { readPayloads } from '../support/engine/replaceRun';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { consume, createConsumer, createNumberedStream } from '../support/streams/consumerClients';
import { writeContext } from '../support/vscode/hostContext';
import { runCommand } from '../support/vscode/remoteLocation';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

const context = 'undone';
const payloads = ['message 1', 'message 2', 'message 3'];

describe('Undo in the notification of a deletion', () => {
  const prompts = useScriptedPrompts();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    for (const name of ['AUDIT', 'EVENTS', 'JOBS', 'ORDERS']) await createNumberedStream(server.url, name, 3);
    writeContext(context, { url: server.url });
    await runCommand('refresh', {});
  });
  after(async () => {
    await commands.executeCommand('workbench.action.closeAllEditors');
    await server?.stop();
    const folder = workspace.workspaceFolders?.[0]?.uri.fsPath ?? '';
    rmSync(join(folder, 'jetstream-backups', context), { recursive: true, force: true });
  });

  async function confirmAndUndo(deletion: Promise<void>, ...names: string[]): Promise<void> {
    await prompts.pick('Back up first, then delete');
    for (const name of names) await prompts.type(new RegExp(`Type ${name} to confirm`), name);
    await deletion;
    await prompts.notification(/^Deleted/, 'Undo…');
  }

  it('restores several streams in one review', async () => {
    const streams = ['AUDIT', 'EVENTS'];
    await confirmAndUndo(prompts.run('deleteStream', ...streams.map((stream) => ({ context, stream }))), ...streams);
    await (await prompts.review(`Restore 2 streams into ${context}`)).press('Restore');
    await prompts.notification(/^Restored 2 streams/);
    for (const stream of streams) assert.deepEqual(await readPayloads(server.url, stream), payloads);
  });

  it('is also available in the backup picker, which leaves out the safety backups of other streams', async () => {
    const streams = ['LEFT', 'RIGHT'];
    for (const stream of streams) await createNumberedStream(server.url, stream, 3);
    const deletion = prompts.run('deleteStream', ...streams.map((stream) => ({ context, stream })));
    await prompts.readQuickPickItems(/^Back up LEFT\b.*RIGHT in undone first/);
    await prompts.pick('Back up first, then delete');
    for (const stream of streams) await prompts.type(new RegExp(`Type ${stream} to confirm`), stream);
    await deletion;
    const restore = prompts.run('restoreStream', { context, stream: 'LEFT' });
    const items = await prompts.readQuickPickItems(/^Restore LEFT from which backup/);
    prompts.dismissAll();
    await restore;
    assert.deepEqual(
      items.flatMap(({ description }) => description?.match(/LEFT|RIGHT/) ?? []),
      ['LEFT'],
    );
  });

  it('restores a consumer at its position', async () => {
    await createConsumer(server.url, 'JOBS', 'worker');
    await consume(server.url, 'JOBS', 'worker', 2);
    await confirmAndUndo(prompts.run('deleteConsumer', { context, stream: 'JOBS', consumer: 'worker' }), 'worker');
    await prompts.answerDialog(/worker: is missing/, 'Restore');
    await prompts.notification(/^worker continues at sequence 3/);
    assert.deepEqual(await consume(server.url, 'JOBS', 'worker', 1), [3]);
  });

  it('brings back a message between two others', async () => {
    await prompts.run('showMessages', { context, stream: 'ORDERS' });
    const deletion = prompts.run('deleteMessage');
    await prompts.pick('2');
    await confirmAndUndo(deletion, 'ORDERS');
    await (await prompts.review(`Restore ORDERS into ${context}`)).press('Merge');
    await prompts.type(/ORDERS/, 'ORDERS');
    await prompts.notification(/^Merged ORDERS/);
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), payloads);
  });
});
