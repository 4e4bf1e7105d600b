import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { pressPageButton } from '../../support/vscode/pages/pageButtons';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

describe('the prompts of a mirror promotion', () => {
  const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  const prompts = useScriptedPrompts();
  const cleanUp = useCleanUp();
  afterEach(() => rmSync(join(backups, 'failback'), { recursive: true, force: true }));

  it('promote a mirror whose origin was deleted, then guide the user through the failback', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions[1] ?? '' }), (each) => each.stop());
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'LOST', subjects: ['lost.>'] });
      await jsm.streams.add({ name: 'MIRROR', mirror: { name: 'LOST' } });
      for (const id of [1, 2, 3]) await nc.jetstream().publish(`lost.${id}`, `message ${id}`);
      await eventually(async () => assert.equal((await jsm.streams.info('MIRROR')).state.messages, 3));
    });
    const { messages } = await readStream(url, 'LOST');
    await deleteStream(url, 'LOST');
    for (const name of ['failback', 'failback-other']) writeContext(name, { url });
    await commands.executeCommand('jetstream.refresh', {});

    const command = prompts.run('promoteMirror');
    await prompts.pick('failback');
    const promotion = 'Promote MIRROR to a regular stream with the subjects of LOST.';
    await prompts.pick(promotion);
    await prompts.pick(`1. ${promotion}`);
    await prompts.type(/The subjects of LOST, separated by commas\. They were inferred from its messages/, 'lost.>');
    await prompts.type(/MIRROR will permanently stop mirroring/, 'MIRROR');
    await command;
    await prompts.notification(
      /MIRROR in failback is no longer a mirror and now listens on lost\.>/,
      'Show Failback Steps',
    );

    await prompts.pick('1. Remove the subjects from MIRROR.');
    await pressPageButton('Apply (1)');
    await prompts.notification(/Fail back from MIRROR to LOST: step 1 of \d is done/, 'Next Step…');
    await prompts.pick('2. Copy MIRROR as LOST.');
    await (await prompts.review('Copy MIRROR into failback')).press('Copy');
    await prompts.notification(/Fail back from MIRROR to LOST: step 2 of \d is done/, 'Next Step…');
    await prompts.pick('3. Make MIRROR a mirror of LOST again.');
    const review = await prompts.review('Copy LOST into failback');
    assert.match(
      review.row('LOST').notes[0]?.text ?? '',
      /Replace is selected because this step needs the name MIRROR/,
    );
    await review.press('Delete and Replace');
    await prompts.type(/MIRROR will be deleted and replaced/, 'MIRROR');
    await prompts.notification(/Restored MIRROR into failback/);

    await withClient(url, async (nc, jsm) => {
      await nc.jetstream().publish('lost.4');
      await eventually(async () => assert.equal((await jsm.streams.info('MIRROR')).state.messages, 4));
    });
    assert.deepEqual((await readStream(url, 'LOST')).messages.slice(0, 3), messages);
  });
});
