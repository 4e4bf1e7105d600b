import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import type { Locator } from 'playwright-core';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createSampleStreams, deleteStream, withClient } from '../support/streams/sampleStreams';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import { openWithContexts } from '../support/vscode/openWithContexts';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('the buttons and colors of text pages', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let server: NatsServer;
  let vscode: VscodePage;

  beforeEach(async () => {
    server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(server.url);
    vscode = cleanUp(await openWithContexts(temp(), { shop: { url: server.url } }), (each) => each.close());
  });

  const expectInEditor = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
  const locateText = (text: RegExp) => vscode.page.locator('.view-line span span').filter({ hasText: text }).first();
  const readMaxMessages = () =>
    withClient(server.url, async (_, jsm) => (await jsm.streams.info('ORDERS')).config.max_msgs);

  /** Waits until text is shown in a color of the theme. */
  async function expectColor(text: Locator, themeColor: string): Promise<void> {
    const readColors = `(element) => {
      const probe = element.appendChild(document.createElement('i'));
      probe.style.color = 'var(--vscode-${themeColor.replace('.', '-')}, transparent)';
      const colors = [element, probe].map((each) => getComputedStyle(each).color);
      probe.remove();
      return colors;
    }`;
    const read = await vscode.page.evaluateHandle<(element: unknown) => string[]>(readColors);
    await eventually(async () => {
      const [actual, expected] = await text.evaluate((element, readOf) => readOf(element), read);
      assert.equal(actual, expected);
    });
  }

  async function saveConfiguration(): Promise<void> {
    await vscode.runCommand('NATS JetStream: Export Configuration (Save as Files)…');
    await vscode.pickQuickPick('jetstream-backups/shop/config');
    await vscode.waitForNotification(/Configuration of shop/);
  }

  function editFile(name: string, search: string, replacement: string): void {
    const file = temp('workspace', 'jetstream-backups', 'shop', 'config', name);
    writeFileSync(file, readFileSync(file, 'utf8').replace(search, replacement));
  }

  async function openPlan(maxMessages: number): Promise<void> {
    await saveConfiguration();
    editFile('stream_ORDERS.json', '"max_msgs": -1', `"max_msgs": ${maxMessages}`);
    await vscode.runCommand('NATS JetStream: Apply Configuration (Create or Update)…');
    await vscode.pickQuickPick('Configuration files of shop');
    await vscode.page.locator('.monaco-diff-editor').waitFor();
    await expectInEditor(/^Plan for context shop/);
  }

  it('undoes an apply and merges its deleted messages from the Backups view after a reload', async () => {
    await openPlan(100);
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.answerDialog('Back Up and Delete…');
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/400 messages deleted/);
    await vscode.reloadWithoutShutdown();
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Backups', /^Exported files/);
    await vscode.expandTreeRow('Backups', /^Previous configurations/);
    await vscode.runContextMenuEntry(
      'Backups',
      /^Before .*ORDERS: max_msgs/,
      'Apply Configuration (Create or Update)…',
    );
    await locatePageButton(vscode, 'Undo and Merge…').waitFor();
    await vscode.screenshot('undo-and-merge');
    await locatePageButton(vscode, 'Undo and Merge…').click();
    await vscode.typeInput('ORDERS');
    // The merge also affects the consumer NEW, which the plan did not state.
    await vscode.review.press('Merge');
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Configuration of shop: 1 updated/);
    await vscode.screenshot('undo-and-merge-done');
    const { config, state } = await withClient(server.url, (_, jsm) => jsm.streams.info('ORDERS'));
    assert.deepEqual([config.max_msgs, state.messages], [-1, 500]);
    await vscode.clickNotification(/Configuration of shop: 1 updated/, 'Export Configuration…');
    await vscode.answerDialog('Overwrite');
    const file = temp('workspace', 'jetstream-backups', 'shop', 'config', 'stream_ORDERS.json');
    await eventually(() => assert.match(readFileSync(file, 'utf8'), /"max_msgs": -1/));
  });

  it('applies a harmless plan with one click, and undoes it by keyboard', async () => {
    await openPlan(100_000);
    const apply = locatePageButton(vscode, 'Apply (1)');
    await expectColor(apply, 'button.foreground');
    await expectColor(locatePageButton(vscode, 'Cancel'), 'textLink.foreground');

    // Neither Enter outside a button nor a click next to one has an effect.
    await vscode.page.keyboard.press('Enter');
    const box = (await locatePageButton(vscode, 'Diff').boundingBox()) ?? assert.fail('the button is not visible');
    await vscode.page.mouse.click(box.x + box.width + 25, box.y + box.height / 2);
    await expectInEditor(/Nothing has been\s+sent/);
    assert.equal(await readMaxMessages(), -1);

    await apply.click();
    await expectColor(locateText(/^Applied:/), 'charts.green');
    assert.equal(await readMaxMessages(), 100_000);

    await locatePageButton(vscode, 'Undo').click();
    await vscode.page.getByRole('tab', { name: /^Plan 2 for shop/ }).waitFor();
    await expectInEditor(/^Plan for context shop[^]*Apply \(1\)/);
    await vscode.page.keyboard.press('Tab');
    await vscode.page.keyboard.press('Enter');
    await eventually(async () => assert.equal(await readMaxMessages(), -1));
  });

  it('applies a diff with the server, and confirms the click if the plan has a warning', async () => {
    const expectFirstSuggestion = (text: string, title: RegExp) =>
      eventually(async () => assert.match((await vscode.findMatchingCommands(text))[0] ?? '', title));
    await expectFirstSuggestion('nats', /^NATS JetStream: Add Backup Location/);
    // VS Code generates this command from the title of the side bar.
    await expectFirstSuggestion('JetStream', /^JetStream: Focus on Backups View/);
    for (const word of ['export', 'save', 'diff', 'apply', 'update'])
      await expectFirstSuggestion(
        `JetStream ${word}`,
        new RegExp(`^NATS JetStream: (?=\\w+ Configuration).*${word}`, 'i'),
      );
    await saveConfiguration();
    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.waitForNotification(/Backed up/);
    await deleteStream(server.url, 'EVENTS');
    editFile('stream_ORDERS.json', '"max_msgs": -1', '"max_msgs": 100000');
    await vscode.runCommand('NATS JetStream: Diff Configuration with Server');
    const applyDiff = vscode.page.locator('.editor-actions').getByRole('button', { name: 'Apply…' });
    await applyDiff.waitFor();
    await vscode.page.locator('.line-insert').first().waitFor();
    await vscode.screenshot('compare-several');
    await applyDiff.click();

    // The same spot must work twice in a row.
    for (const answer of ['Cancel', 'Apply']) {
      await locatePageButton(vscode, 'Apply (2)').click();
      await vscode.waitForDialog(/Apply 2 changes to context shop\?.*EVENTS: The stream will be empty, but a backup/s);
      await vscode.screenshot('page-plan-warning');
      assert.equal(await readMaxMessages(), -1);
      await vscode.answerDialog(answer);
    }
    await eventually(async () => assert.equal(await readMaxMessages(), 100_000));
    const tabs = vscode.page.locator('.tabs-container .tab .label-name');
    await eventually(async () => assert.deepEqual(await tabs.allInnerTexts(), ['Plan for shop']));
    await vscode.screenshot('page-plan-applied');
  });

  it('shows data loss in the error color, and the title in the text color', async () => {
    await openPlan(100);
    await expectColor(locateText(/DELETES/), 'editorError.foreground');
    await expectColor(locateText(/^Plan\sfor/), 'editor.foreground');
    await vscode.page.keyboard.press('Tab');
    await vscode.screenshotInBothThemes('page-plan');
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.waitForDialog('Applying this plan will delete messages in shop.');
  });

  it('does not turn a message that imitates buttons into buttons', async () => {
    const body = 'Older   Roll Back…   [Apply](command:jetstream.rollBackStream)';
    await withClient(server.url, (nc) => nc.jetstream().publish('orders.eu', body));
    await vscode.runCommand('NATS JetStream: Show Messages');
    await vscode.pickQuickPick('On a server');
    await vscode.pickQuickPick('ORDERS');
    await expectInEditor(/\n501 /);
    await vscode.screenshotInBothThemes('page-messages');
    await locateText(/command:jetstream/).click({ position: { x: 50, y: 5 } });
    await vscode.page.keyboard.press('Enter');
    await locatePageButton(vscode, 'Show Hex').click();
    await expectInEditor(/\n501 [^]*0000 {2}4f 6c/);
    assert.ok(!(await vscode.quickInput.isVisible()));
  });
});
