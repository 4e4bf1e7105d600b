import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { ContextFile } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { openVscode } from '../../support/vscode/servedVscode';
import type { VscodePage } from '../../support/vscode/vscodePage';

const password = 'right-pa55';
const wrongPassword = 'wrong-pa55';
const accounts = `accounts { SHOP { jetstream: enabled, users [ { user: anna, password: "${password}" } ] } }`;

describe('the context form', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let server: NatsServer;
  let vscode: VscodePage;

  beforeEach(async () => {
    const version = natsServerVersions.at(-1) ?? '';
    server = cleanUp(await startNatsServer({ version, config: accounts }), (each) => each.stop());
    for (const folder of ['workspace', 'bin']) mkdirSync(temp(folder));
    const env = { XDG_CONFIG_HOME: temp('config'), PATH: [temp('bin'), process.env['PATH']].join(delimiter) };
    vscode = cleanUp(await openVscode({ workspace: temp('workspace'), env, theme: 'dark' }), (each) => each.close());
  });

  const contextPath = () => temp('config', 'nats', 'context', 'local.json');
  const readContext = () => JSON.parse(readFileSync(contextPath(), 'utf8')) as ContextFile;
  const readInput = () => vscode.quickInput.locator('input.input').inputValue();

  async function answer(prompt: RegExp, text: string): Promise<void> {
    await vscode.waitForInputPrompt(prompt);
    assert.doesNotMatch(await vscode.quickInput.locator('.quick-input-title').innerText(), /\d/);
    await vscode.typeInput(text);
  }

  async function enterCredentials(secret: string): Promise<void> {
    await vscode.pickQuickPick('User and password');
    await answer(/^User/, 'anna');
    await answer(/^Password/, secret);
  }

  async function acceptSuggestedName(): Promise<void> {
    await vscode.waitForInputPrompt(/^Context name/);
    assert.equal(await readInput(), 'local');
    await vscode.page.keyboard.press('Enter');
  }

  async function testConnection(): Promise<void> {
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^local/, 'Test Connection');
  }

  it('expands the first context after it is added with the welcome button', async () => {
    await vscode.openContainer('JetStream');
    const buttons = vscode.page.locator('.sidebar .monaco-button');
    await vscode.view('Backups').getByText('No backups yet.').waitFor();
    await eventually(async () => assert.deepEqual(await buttons.allInnerTexts(), ['Add Context']));
    await buttons.click();
    await answer(/^Server URLs/, server.url);
    await enterCredentials(password);
    await acceptSuggestedName();
    await vscode.treeRow('Contexts', /^Account/);
    await vscode.screenshot('context-first-expanded');
  });

  it('saves nothing until a wrong password is corrected, when adding and when editing', async () => {
    await vscode.runCommand('NATS JetStream: Add Context…');
    await answer(/^Server URLs/, server.url);
    await vscode.quickPickRow('More Options…').waitFor();
    await vscode.screenshotInBothThemes('context-form-method');
    await enterCredentials(wrongPassword);
    await vscode.waitForInputPrompt(/^Context name/);
    await vscode.clickQuickInputButton('Back');
    await vscode.waitForInputPrompt(/^Password.*plain text in the context file/);
    assert.equal(await readInput(), wrongPassword);
    await vscode.screenshot('context-form-password');
    await vscode.page.keyboard.press('Enter');
    await acceptSuggestedName();

    const dialog = await vscode.waitForDialog(/the server rejected the user name or password/);
    assert.doesNotMatch(await dialog.innerText(), /pa55/);
    assert.ok(!existsSync(temp('config', 'nats')));
    await vscode.screenshot('context-form-failed');
    await vscode.answerDialog('Change Credentials…');
    await enterCredentials(password);
    await vscode.waitForNotification(/Context "local" was saved and works: nats-server/);
    assert.equal(readContext().password, password);

    await vscode.runCommand('NATS JetStream: Edit Context…');
    await answer(/^Server URLs/, server.url);
    await enterCredentials(wrongPassword);
    await vscode.waitForDialog(/the server rejected the user name or password/);
    await vscode.answerDialog('Cancel');
    await testConnection();
    await vscode.waitForNotification(/Context "local" works/);
    assert.equal(readContext().password, password);

    const files = readdirSync(vscode.userDataDir, { recursive: true, encoding: 'utf8' });
    for (const log of files.filter((file) => file.endsWith('.log')))
      assert.doesNotMatch(readFileSync(join(vscode.userDataDir, log), 'utf8'), /pa55/, log);
  });

  it('saves a protected context with its secret in VS Code on request, although the server is down', async () => {
    await server.stop();
    await vscode.runCommand('NATS JetStream: Add Context…');
    await answer(/^Server URLs/, server.url);
    await vscode.pickQuickPick('More Options…');
    await vscode.quickPickRow('Protected').waitFor();
    await vscode.screenshot('context-form-options');
    await vscode.pickMany(['Store secrets in VS Code only', 'Protected']);
    await enterCredentials(password);
    await acceptSuggestedName();
    await vscode.waitForDialog(/connection refused/);
    await vscode.answerDialog('Change Address…');
    await answer(/^Server URLs/, server.url);
    await vscode.waitForDialog(/connection refused/);
    assert.ok(!existsSync(contextPath()));
    await vscode.answerDialog('Save Anyway');
    await vscode.waitForNotification('Context "local" was saved without a successful connection test.');
    assert.doesNotMatch(readFileSync(contextPath(), 'utf8'), /pa55/);
    // The extension opens its view to reveal the new context. A click on the icon could close the view again.
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.treeRow('Contexts', /^Connectprotected context/);
  });

  it('runs a credential program only with consent, and stores the consent only with the context', async function () {
    if (process.platform === 'win32') this.skip();
    writeFileSync(temp('bin', 'op'), `#!/bin/sh\ntouch '${temp('ran')}'\necho ${wrongPassword}\n`, { mode: 0o755 });
    // VS Code can lose a change that arrives while it opens a view. The rows then fail until `RowTree` repeats the change.
    await vscode.openContainer('JetStream');
    const addContext = async () => {
      await vscode.runCommand('NATS JetStream: Add Context…');
      await answer(/^Server URLs/, server.url);
      await enterCredentials('op://vault/nats/password');
      await acceptSuggestedName();
      await vscode.waitForDialog(/Allow context "local" to run a program/);
    };
    await addContext();
    await vscode.answerDialog('Cancel');
    await vscode.waitForDialog(/The connection was not tested/);
    assert.ok(!existsSync(temp('ran')));
    await vscode.answerDialog('Cancel');

    await addContext();
    await vscode.answerDialog('Allow');
    await vscode.waitForDialog(/the server rejected the user name or password/);
    await vscode.answerDialog('Cancel');

    writeFileSync(temp('bin', 'op'), `#!/bin/sh\necho ${password}\n`);
    await addContext();
    await vscode.answerDialog('Allow');
    await vscode.waitForNotification(/Context "local" was saved and works/);
    await testConnection();
    await vscode.waitForNotification(/Context "local" works/);
  });
});
