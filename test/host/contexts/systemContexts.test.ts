import assert from 'node:assert/strict';
import { commands, workspace } from 'vscode';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const config = `
  server_name: n1
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }] }
    SYS { users: [{ user: sys, password: sys }] }
  }
  system_account: SYS
  no_auth_user: app`;

describe('system contexts', () => {
  const prompts = useScriptedPrompts();
  const servers: NatsServer[] = [];
  const settings = () => workspace.getConfiguration('jetstream');
  before(async () => {
    for (const name of ['pairing-prod', 'pairing-staging']) {
      const server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config });
      servers.push(server);
      writeContext(name, { url: server.url });
      writeContext(`${name}-sys`, { url: server.url, user: 'sys', password: 'sys' });
    }
    await commands.executeCommand('jetstream.refresh', {});
  });
  after(async () => {
    await settings().update('systemContexts', undefined, true);
    for (const server of servers) await server.stop();
  });

  const context = 'pairing-prod';

  it('are not requested by the commands that need a cluster, if the server is standalone', async () => {
    for (const command of ['stepDown', 'removePeer', 'scaleReplicas']) {
      const done = prompts.run(command, { context });
      await prompts.notification(/^pairing-prod is a standalone server, so /);
      await done;
    }
  });

  it('are listed first if they have the servers of the context', async () => {
    const running = prompts.run('chooseSystemContext', { context: 'pairing-staging' });
    assert.equal((await prompts.readActiveItem(/Which context/))?.label, 'pairing-staging-sys');
    prompts.escape();
    await running;
  });

  it('are saved only if they connect to the same servers as the context they are paired with', async () => {
    const rejected = prompts.run('chooseSystemContext', { context });
    await prompts.pick('pairing-staging-sys');
    await prompts.notification(/"pairing-staging-sys" does not reach the same servers as context "pairing-prod"/);
    await rejected;
    assert.equal(settings().get(`systemContexts.${context}`), undefined);

    const accepted = prompts.run('chooseSystemContext', { context });
    await prompts.pick('pairing-prod-sys');
    await accepted;
    assert.equal(settings().get(`systemContexts.${context}`), 'pairing-prod-sys');
  });

  it('are rejected by removePeer and stepDown if they connect to different servers than the context', async () => {
    const options = { context, systemContext: 'pairing-staging-sys' };
    const rejection = { code: 'invalidOption', option: 'systemContext', message: /does not reach the same servers/ };
    const removal = { ...options, peer: 'n1', confirm: 'n1', force: true };
    await assert.rejects(async () => await commands.executeCommand('jetstream.removePeer', removal), rejection);
    await assert.rejects(async () => await commands.executeCommand('jetstream.stepDown', options), rejection);
  });
});
