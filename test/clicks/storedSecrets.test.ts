import { mkdirSync } from 'node:fs';
import { connect } from 'nats';
import { generateKey } from '../../src/engine/jobs/safety/keys';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { runtime } from '../support/engine/engineRun';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { openVscode } from '../support/vscode/servedVscode';

describe('the secrets in VS Code', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('include the password and the private key after a reload', async () => {
    const password = 'right-pa55';
    const config = `accounts { SHOP { jetstream: enabled, users [ { user: anna, password: "${password}" } ] } }`;
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config }), (each) =>
      each.stop(),
    );
    const client = cleanUp(await connect({ servers: url, user: 'anna', pass: password }), (each) => each.close());
    await (await client.jetstreamManager()).streams.add({ name: 'ORDERS' });
    await client.jetstream().publish('ORDERS');
    const { identity, recipient } = await generateKey(runtime.threads);
    mkdirSync(temp('workspace'));
    const settings = { 'jetstream.encryptionRecipients': [recipient] };
    const vscode = cleanUp(await openVscode({ workspace: temp('workspace'), settings }), (each) => each.close());
    await vscode.persistSecrets();
    const answer = async (prompt: RegExp, text: string) => {
      await vscode.waitForInputPrompt(prompt);
      await vscode.typeInput(text);
    };

    await vscode.waitForStoredSecret(async () => {
      await vscode.runCommand('NATS JetStream: Add Context…');
      await answer(/^Server URLs/, url);
      await vscode.pickQuickPick('More Options…');
      await vscode.pickMany(['Store secrets in VS Code only']);
      await vscode.pickQuickPick('User and password');
      await answer(/^User/, 'anna');
      await answer(/^Password/, password);
      await answer(/^Context name/, 'shop');
      await vscode.waitForNotification(/Context "shop" was saved and works/);
    });
    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.waitForNotification(/The backup is encrypted/);
    await vscode.waitForStoredSecret(async () => {
      await vscode.runCommand('NATS JetStream: Add Private Key…');
      await vscode.pickQuickPick('Paste the key');
      await answer(/^Private key/, identity);
    });

    await vscode.open();
    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.waitForNotification(/Backed up and verified/);
    await vscode.runCommand('NATS JetStream: Verify Backup…');
    await vscode.pickNewestBackup();
    await vscode.waitForNotification(/is intact: 1 stream, 1 message/);
    await vscode.screenshot('secrets-after-reload');
  });
});
