import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { readPayloads } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

const context = 'scratch';
const streams = ['EVENTS', 'ORDERS'];

describe('a restore into a disposable context', () => {
  const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  const prompts = useScriptedPrompts();
  const cleanUp = useCleanUp();
  let url = '';

  const listIn = async (setting: string) => {
    await workspace.getConfiguration('jetstream').update(setting, [context], true);
    cleanUp(setting, async () => await workspace.getConfiguration('jetstream').update(setting, undefined, true));
  };
  const publish = (stream: string, address = url) => withClient(address, (nc) => nc.jetstream().publish(stream, 'x'));
  const startServer = async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    for (const name of streams) {
      await withClient(server.url, (_, jsm) => jsm.streams.add({ name }));
      await publish(name, server.url);
    }
    return server.url;
  };
  const backUp = async (address = url, name = context) => {
    cleanUp(join(backups, name), (folder) => Promise.resolve(rmSync(folder, { recursive: true, force: true })));
    const source = await createBackup(address, name, backups);
    await commands.executeCommand('jetstream.refresh', {});
    return source;
  };
  beforeEach(async () => {
    url = await startServer();
    writeContext(context, { url });
    await listIn('disposableContexts');
  });

  it('shows a new plan if a skipped stream changes while the name is typed', async () => {
    const source = await backUp();
    await publish('ORDERS');
    const command = prompts.run('restoreStream', { source, path: source });
    const review = await prompts.review('Restore ORDERS into scratch');
    await review.press('Delete and Replace');
    await prompts.typeInvalid(/^ORDERS will be deleted/, context, /Type ORDERS/);
    await publish('EVENTS');
    await prompts.type(/^ORDERS will be deleted/, 'ORDERS');
    await eventually(() => assert.match(review.read().notes[0]?.text ?? '', /EVENTS can no longer be skipped/));
    assert.equal((await readPayloads(url, 'ORDERS')).length, 2);
    await review.press('Delete and Replace');
    await prompts.type(/^EVENTS and ORDERS will be deleted/, context);
    await command;
    for (const name of streams) assert.equal((await readPayloads(url, name)).length, 1);
  });

  it("starts with Skip and needs only the context's name if that is protected", async () => {
    await listIn('protectedContexts');
    const command = prompts.run('restoreStream', { source: await backUp(), context });
    const review = await prompts.review('Restore 2 streams into scratch');
    assert.match((await review.settled()).status.text, /Choose an action/);
    review.choose('ORDERS', 'Replace');
    await review.settled();
    await publish('ORDERS');
    await review.press('Delete and Replace');
    await prompts.type(/new ones arrived in ORDERS.*deleted and replaced.*scratch is protected/, context);
    await command;
    assert.equal((await readPayloads(url, 'ORDERS')).length, 1);
  });

  for (const [origin, name] of Object.entries({ server: context, context: 'colleague' })) {
    it(`starts with Skip if the backup is from another ${origin}`, async () => {
      const command = prompts.run('restoreStream', { source: await backUp(await startServer(), name), context });
      const review = await prompts.review('Restore 2 streams into scratch');
      assert.match((await review.settled()).status.text, /Choose an action/);
      review.dispose();
      await command;
    });
  }

  it('defaults to the latest backup that has messages', async () => {
    const recreate = async () => {
      for (const name of streams) await deleteStream(url, name);
      for (const name of streams) await withClient(url, (_, jsm) => jsm.streams.add({ name }));
    };
    await backUp();
    await recreate();
    await publish('EVENTS');
    const expected = await backUp();
    await recreate();
    await backUp();
    const command = prompts.run('restoreStream', { context });
    assert.equal((await prompts.readActiveItem(/from which backup/))?.detail, expected);
    prompts.escape();
    await command;
  });
});
