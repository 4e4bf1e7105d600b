import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { commands } from 'vscode';
import { ContextStore } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { writeContext } from '../../support/vscode/hostContext';

describe('jetstream.removeContext @quick', () => {
  const cleanUp = useCleanUp();
  const remove = async (options: object) => await commands.executeCommand('jetstream.removeContext', options);

  it('deletes the context file only if "confirm" repeats the name', async () => {
    const name = 'to-remove';
    const path = new ContextStore().path(name);
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    writeContext(name, { url: server.url });
    await assert.rejects(remove({ name }), { code: 'confirmationRequired', option: 'confirm' });
    await assert.rejects(remove({ name, confirm: 'other' }), { code: 'confirmationRequired', option: 'confirm' });
    assert.ok(existsSync(path));
    await remove({ name, confirm: name });
    assert.ok(!existsSync(path));
  });
});
