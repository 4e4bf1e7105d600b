import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import { useCleanUp } from '../../support/disk/cleanUp';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

describe('the prompts of a backup', () => {
  const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  const streamsByContext = { east: ['A'], west: ['A', 'B'] };
  const prompts = useScriptedPrompts();
  const cleanUp = useCleanUp();

  beforeEach(async () => {
    for (const [context, streams] of Object.entries(streamsByContext)) {
      const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) =>
        each.stop(),
      );
      for (const name of streams) await withClient(url, (_, jsm) => jsm.streams.add({ name }));
      writeContext(context, { url });
    }
    await commands.executeCommand('jetstream.refresh', {});
  });
  afterEach(() => {
    for (const context of Object.keys(streamsByContext))
      rmSync(join(backups, context), { recursive: true, force: true });
  });

  it('back up the accounts of several contexts in one run', async () => {
    const command = prompts.run('backupAccount');
    await prompts.pick('Several contexts…');
    await prompts.pick('east', 'west');
    await prompts.notification(/Backed up and verified 3 streams/);
    await command;
  });

  it('back up the streams that the user selects from the chosen context', async () => {
    const command = prompts.run('backupStream');
    await prompts.pick('west');
    await prompts.pick('B');
    await prompts.notification(/Backed up and verified .* Written to jetstream-backups.west/);
    await command;
  });
});
