import assert from 'node:assert/strict';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { anySetRow } from '../../support/vscode/trees/rowText';
import type { VscodePage } from '../../support/vscode/vscodePage';

describe('a disposable context whose port forwards to production', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  async function startServer(messages: number, config = ''): Promise<string> {
    const version = natsServerVersions.at(-1) ?? '';
    const { url } = cleanUp(await startNatsServer({ version, config }), (each) => each.stop());
    await withClient(url, async (nc, jsm) => {
      for (const name of ['EVENTS', 'ORDERS']) {
        await jsm.streams.add({ name });
        for (let id = 0; id < messages; id += 1) await nc.jetstream().publish(name, `${id}`);
      }
    });
    return new URL(url).host;
  }

  /** Backs up an unnamed local server, and opens the review of that backup while its port leads to production. */
  async function openReview(productionConfig: string, isEmpty = false): Promise<VscodePage> {
    const production = await startServer(500, productionConfig);
    if (isEmpty) for (const name of ['EVENTS', 'ORDERS']) await deleteStream(`nats://${production}`, name);
    const relay = cleanUp(await startRelay({ target: await startServer(55) }), (each) => each.cut());
    await createBackup(relay.url, 'local', temp('workspace', 'jetstream-backups'));
    relay.redirect(production);
    const settings = { [isEmpty ? 'jetstream.protectedContexts' : 'jetstream.disposableContexts']: ['local'] };
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url: relay.url } }, { settings }), (each) =>
      each.close(),
    );
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Backups', anySetRow, 'Restore Streams…');
    await vscode.review.waitFor(isEmpty ? '2 streams will be restored' : 'All streams already exist in local.');
    return vscode;
  }
  const readWarnings = ({ review }: VscodePage) => review.frame.locator('li.warning').allInnerTexts();

  it('has both names at the top of the review and in the confirmation', async () => {
    const names = /^The backup came from an unnamed server, but the target is the server or cluster prod\./;
    const vscode = await openReview('server_name: prod');
    await vscode.screenshot('forwarded-review');
    assert.match((await readWarnings(vscode)).join(), names);
    await vscode.review.choose('All streams', 'Replace existing streams');
    await vscode.review.press('Delete and Replace');
    await vscode.waitForInputPrompt(names);
    await vscode.screenshot('forwarded-confirmation');
    assert.match((await readWarnings(vscode))[0] ?? '', names);
  });

  it("has both names in a protected context's confirmation of a restore that deletes nothing", async () => {
    const vscode = await openReview('server_name: prod', true);
    await vscode.review.press('Restore');
    await vscode.waitForInputPrompt(/^The backup came from an unnamed server.* Context local is protected\./);
  });

  it('has the evidence of the messages in the review if neither server has a name', async () => {
    const vscode = await openReview('');
    await vscode.screenshot('forwarded-unnamed');
    assert.match((await readWarnings(vscode)).join(), /^This looks like another server: EVENTS and ORDERS already had/);
  });
});
