import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { commands, workspace } from 'vscode';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

describe('the prompts of a backup', () => {
  const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  const streamsByContext = { east: ['A'], west: ['A', 'B'] };
  const prompts = useScriptedPrompts();
  const temp = useTempDir();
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

  it('take one backup for a double click', async () => {
    await Promise.all([1, 2].map(() => prompts.run('backupAccount', { context: 'west' })));
    assert.equal(readdirSync(join(backups, 'west')).filter((name) => /^\d/.test(name)).length, 1);
  });

  it('take a second backup for a later click while the first one is running', async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'A' }));
    const afterDoubleClickMs = 600;
    let second: Promise<void> | undefined;
    const secondSnapshot = Promise.withResolvers<void>();
    const hold = (bytes: Buffer) => {
      if (!bytes.includes('STREAM.SNAPSHOT')) return undefined;
      if (second !== undefined) return void secondSnapshot.resolve();
      second = delay(afterDoubleClickMs).then(() => prompts.run('backupAccount', { context: 'east' }));
      // The second command ends without a snapshot if it is mistaken for a double click.
      return Promise.race([secondSnapshot.promise, second]);
    };
    const relay = cleanUp(await startRelay({ target: new URL(server.url).host, hold }), (each) => each.cut());
    // The previous test's backup of west can be less than a double click ago.
    writeContext('east', { url: relay.url });
    await commands.executeCommand('jetstream.refresh', {});
    await prompts.run('backupAccount', { context: 'east' });
    await second;
    assert.equal(readdirSync(join(backups, 'east')).filter((name) => /^\d/.test(name)).length, 2);
  });

  it('offer a folder that was added as a location, but not a backup that was added', async () => {
    const add = async (path: string, confirmation: RegExp) => {
      const command = prompts.run('addBackupLocation');
      await prompts.pick('Folder…');
      await prompts.chooseFolder(path);
      await prompts.notification(confirmation);
      await command;
    };
    const location = temp('nas');
    const set = temp('single');
    mkdirSync(location);
    try {
      await add(location, /^Added nas as a backup location/);
      const backup = prompts.run('backupAccount', { context: 'east' });
      await prompts.pick(location);
      await backup;
      const name = readdirSync(join(location, 'east')).find((each) => /^\d/.test(each)) ?? assert.fail('no backup');

      cpSync(join(location, 'east', name), set, { recursive: true });
      await add(set, /^Added single to the Backups view\. It cannot receive backups/);
      const next = prompts.run('backupAccount', { context: 'east' });
      const labels = (await prompts.itemsIncluding(location)).map(({ label }) => label);
      assert.deepEqual(labels, ['Local backup folder', location]);
      prompts.escape();
      await next;
    } finally {
      for (const path of [location, set]) await prompts.run('closeBackupFolder', { path });
    }
  });

  it('back up the streams that the user selects from the chosen context', async () => {
    const command = prompts.run('backupStream');
    await prompts.pick('west');
    await prompts.pick('B');
    await prompts.notification(/Backed up and verified .* Written to jetstream-backups.west/);
    await command;
  });
});
