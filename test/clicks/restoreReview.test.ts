import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { generateKey } from '../../src/engine/jobs/safety/keys';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup, runtime } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createSampleStreams, deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import { anySetRow } from '../support/vscode/trees/rowText';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import type { VscodeOptions } from '../support/vscode/servedVscode';

describe('the restore review screen', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let url: string;

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop()));
  });

  const backUp = () => runBackup(backupRequest(plainSettings(url, 'shop'), temp('workspace', 'jetstream-backups')));

  /** Opens VS Code, and the review of the latest backup with two clicks. */
  async function openReview(options: Pick<VscodeOptions, 'theme' | 'settings'> = {}) {
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }, options), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Backups', anySetRow, 'Restore Streams…');
    return vscode;
  }

  it('restores a missing stream from its latest backup with three clicks', async () => {
    await createSampleStreams(url);
    await backUp();
    await withClient(url, (nc) => nc.jetstream().publish('events.late', 'after the backup'));
    const orders = await readStream(url, 'ORDERS');
    const events = await readStream(url, 'EVENTS');
    await deleteStream(url, 'ORDERS');

    const contexts = { shop: { url }, other: { url } };
    const vscode = cleanUp(await openWithContexts(temp(), contexts), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.clickRowButton('Backups', /:\d+ streams?/, 'Restore Streams…');
    await vscode.pickQuickPick('shop');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored ORDERS into shop/);
    assert.deepEqual([await readStream(url, 'ORDERS'), await readStream(url, 'EVENTS')], [orders, events]);
  });

  it('selects the plain replace if the user types "Replace" in a list of actions', async () => {
    await createSampleStreams(url);
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'UNUSED' }));
    await backUp();
    const vscode = await openReview();
    for (const row of ['UNUSED', 'All streams']) {
      const list = vscode.review.row(row).locator('.action select');
      await list.pressSequentially('Replace');
      await eventually(async () => assert.equal(await list.inputValue(), 'replace'));
    }
    await vscode.screenshot('review-typed-replace');
  });

  it('warns about skipped empty streams, and replaces them without a typed name', async () => {
    await createSampleStreams(url);
    await backUp();
    const orders = await readStream(url, 'ORDERS');
    await withClient(url, async (nc, jsm) => {
      const { subjects } = (await jsm.streams.info('ORDERS')).config;
      await jsm.streams.delete('ORDERS');
      await jsm.streams.add({ name: 'ORDERS', subjects, max_msgs: 500 });
      await jsm.consumers.add('ORDERS', { durable_name: 'AUDIT', ack_policy: AckPolicy.Explicit });
      await nc.jetstream().publish('events.late', 'after the backup');
    });
    const events = await readStream(url, 'EVENTS');
    const vscode = await openReview();
    const { review } = vscode;
    await review.waitFor(/Skipping ORDERS leaves out/);
    await vscode.screenshot('review-empty-skipped');

    await review.choose('All streams', 'Replace empty streams');
    await review.waitFor(/max_msgs: 500.*will be deleted: AUDIT/s);
    await vscode.screenshot('review-empty');
    await review.press('Delete and Replace');
    await vscode.waitForNotification(/Restored ORDERS into shop.*matches the backup/);
    assert.deepEqual([await readStream(url, 'ORDERS'), await readStream(url, 'EVENTS')], [orders, events]);
  });

  it('shows an error at its field, and restores a filtered copy by keyboard', async () => {
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'] });
      for (const region of ['eu', 'us', 'eu', 'eu']) await nc.jetstream().publish(`orders.${region}`);
    });
    await backUp();
    const vscode = await openReview();
    const { review, page } = vscode;
    const tabTo = async (label: string) => {
      await page.keyboard.press('Tab');
      await review.frame.getByLabel(label, { exact: true }).and(review.frame.locator(':focus')).waitFor();
    };
    await review.waitFor(/ORDERS already exists in shop/);
    // A pending comparison is a link, and thus a tab stop.
    await review.waitFor('Same configuration');
    await vscode.screenshot('review-existing');

    await review.frame.getByLabel('Action for ORDERS').press('ArrowDown');
    await review.field('ORDERS', 'Name').waitFor();
    await tabTo('Details of ORDERS');
    await tabTo('Name');
    await page.keyboard.type('EU');
    await eventually(async () =>
      assert.equal(await review.field('ORDERS', 'Subjects to listen on').inputValue(), 'EU.orders.*'),
    );
    await tabTo('Subjects to listen on');
    await tabTo('Point in time');
    await page.keyboard.type('3x');
    await review.frame
      .getByRole('alert')
      .getByText(/Enter a sequence number, or a time/)
      .waitFor();
    assert.equal(await review.button('Restore').count(), 0);
    await vscode.screenshotInBothThemes('review-invalid');
    await page.keyboard.press('Backspace');
    await tabTo('Subjects to restore');
    await page.keyboard.type('orders.eu');
    await review.waitFor(/2 kept, 2 dropped/);
    await vscode.screenshot('review-filtered');
    await review.button('Restore').waitFor();
    await page.keyboard.press('ControlOrMeta+Enter');

    await vscode.waitForNotification(/Restored EU into shop: 2 messages/);
    const [first, , third] = (await readStream(url, 'ORDERS')).messages;
    assert.deepEqual((await readStream(url, 'EU')).messages, [first, third]);
  });

  it('finds the streams that differ, opens a diff by keyboard, and plans the streams that it counts', async () => {
    await createSampleStreams(url);
    await withClient(url, async (_, jsm) => {
      for (let index = 1; index <= 8; index += 1) await jsm.streams.add({ name: `SHOP_${index}` });
    });
    await backUp();
    await withClient(url, async (_, jsm) => {
      await jsm.streams.update('EVENTS', { max_msgs: 900, description: 'Changed' });
      await jsm.consumers.delete('ORDERS', 'DISPATCH');
      await jsm.consumers.add('SHOP_2', { durable_name: 'AUDIT', ack_policy: AckPolicy.Explicit });
    });
    const vscode = await openReview();
    const { review, page } = vscode;
    await review.row('KV_settings').getByText('Same configuration').waitFor();
    await vscode.screenshotInBothThemes('review-differences');
    await review.choose('All streams', 'Update configurations only');
    await review.waitFor(/changes to 2 streams.*nothing to update in 9 streams/);
    await review.frame.getByLabel('Only with configuration differences (3)').press('Space');
    await review.waitFor(/1–3 of 3.*2 fields differ.*1 consumer missing.*1 extra consumer/);

    await review.frame.getByLabel('Action for EVENTS').press('Tab');
    await review.button('2 fields differ (diff of EVENTS)').and(review.frame.locator(':focus')).waitFor();
    await vscode.screenshot('review-differences-filtered');
    await page.keyboard.press('Enter');
    await page.getByRole('tab', { name: /^stream_EVENTS\.json \(live in shop\)/ }).waitFor();
    await page.locator('.monaco-diff-editor').getByText('"Changed"').waitFor();
    await vscode.screenshot('review-differences-diff');
    await page.getByRole('tab', { name: /^Restore into/ }).click();
    await review.press('Preview Changes');
    await locatePageButton(vscode, 'Apply (2)').waitFor();
    await vscode.screenshot('review-differences-plan');
  });

  it('does not show a consumer that an update keeps as deleted', async () => {
    await createSampleStreams(url);
    await backUp();
    await withClient(url, async (_, jsm) => {
      await jsm.streams.update('EVENTS', { description: 'Changed' });
      await jsm.consumers.add('EVENTS', { durable_name: 'AUDIT', ack_policy: AckPolicy.Explicit });
    });
    const vscode = await openReview();
    await vscode.review.press('1 field and 1 consumer differ (diff of EVENTS)');
    await vscode.waitForNotification('Consumers only on the server, which an update keeps: AUDIT.');
    // Several differences would open in a multi-diff editor, which has another title.
    await vscode.page.getByRole('tab', { name: /^stream_EVENTS\.json \(live in shop\)/ }).waitFor();
    await vscode.screenshot('review-kept-consumer');
  });

  it('prompts for the key of the safety backup before the typed name, and keeps the choices', async () => {
    await createSampleStreams(url);
    await backUp();
    const { identity, recipient } = await generateKey(runtime.threads);
    const vscode = await openReview({ settings: { 'jetstream.encryptionRecipients': [recipient] } });
    await vscode.review.replace('ORDERS', 'Replace', /after a safety backup/);
    await vscode.quickInput.getByPlaceholder(/^The safety backup will be encrypted/).waitFor();
    await vscode.screenshot('review-safety-key');
    await vscode.page.keyboard.press('Escape');
    await vscode.review.press('Delete and Replace');
    await vscode.pickQuickPick('Paste the key');
    await vscode.waitForInputPrompt(/^Private key/);
    await vscode.typeInput(identity);
    await vscode.waitForInputPrompt(/ORDERS will be deleted and replaced/);
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Restored ORDERS into shop/);
  });

  it('compares again after the user has applied its diff', async () => {
    await createSampleStreams(url);
    await backUp();
    await withClient(url, (_, jsm) => jsm.streams.update('EVENTS', { description: 'Changed' }));
    const vscode = await openReview();
    const { review, page } = vscode;
    await review.choose('All streams', 'Update configurations only');
    await review.waitFor(/changes to EVENTS/);
    await vscode.screenshot('review-before-apply');
    await review.press('1 field differs (diff of EVENTS)');
    await page.locator('.editor-actions').getByText('Apply…').click();
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.waitForNotification(/1 updated/);
    await page.getByRole('tab', { name: /^Restore into/ }).click();
    await review.waitFor('There is nothing to update in 3 streams.');
    await vscode.screenshot('review-after-apply');
  });

  it('shows names that contain HTML or invisible characters as text', async () => {
    const markup = '<img_src=x&amp;onerror="alert(1)"';
    const reversed = 'A\u202eB';
    await withClient(url, async (_, jsm) => {
      await jsm.streams.add({ name: markup, subjects: ['<b>bold</b>'] });
      await jsm.streams.add({ name: reversed, subjects: ['reversed'] });
    });
    await backUp();
    await withClient(url, async (_, jsm) => {
      await jsm.streams.delete(reversed);
      await jsm.streams.update(markup, { subjects: ['other'] });
    });
    const vscode = await openReview();
    const { review } = vscode;
    await review.choose(markup, 'Restore under a new name');
    await review.waitFor(/2 streams will be restored/);
    assert.equal(await review.field(markup, 'Subjects to listen on').inputValue(), `${markup}_restored.<b>bold</b>`);
    await review.row('A\\u202eB').waitFor();
    assert.equal(await review.frame.locator('img, b').count(), 0);
    await assert.rejects(
      review.frame.locator('main').evaluate((main: object) => Object.assign(main, { innerHTML: '<b>' })),
      /TrustedHTML/,
    );
    await vscode.screenshot('review-names');

    await review.press('Restore');
    await vscode.waitForNotification(/Restored 2 streams into shop/);
    const names = await withClient(url, (_, jsm) => jsm.streams.names().next());
    assert.deepEqual(names.toSorted(), [markup, `${markup}_restored`, reversed]);
  });

  it('pages and searches 1,000 streams, and restores only the chosen one', async () => {
    const names = Array.from({ length: 1000 }, (_, index) => `S${String(index).padStart(3, '0')}`);
    await withClient(url, async (_, jsm) => {
      for (const name of names) await jsm.streams.add({ name });
    });
    await backUp();
    await withClient(url, async (_, jsm) => {
      for (const name of names) await jsm.streams.delete(name);
    });
    const vscode = await openReview();
    const { review } = vscode;
    await review.waitFor(/1–50 of 1,000.*1,000 streams will be restored/);
    await review.press('Next');
    await review.row('S050').waitFor();
    await vscode.screenshot('review-many');
    await review.choose('All streams', 'Skip all streams');
    await review.frame.getByLabel('Find a stream').fill('s777');
    await review.choose('S777', 'Restore');
    await review.waitFor(/S777 will be restored.*999 streams will be skipped/);
    await review.press('Restore');
    await vscode.waitForNotification(/Restored S777 into shop/);
    assert.deepEqual(await withClient(url, (_, jsm) => jsm.streams.names().next()), ['S777']);
  });

  for (const theme of ['dark', 'light', 'highContrast'] as const) {
    it(`shows the costs of a replace without horizontal scrolling in the ${theme} theme`, async () => {
      await createSampleStreams(url);
      await withClient(url, (_, jsm) =>
        jsm.consumers.add('EVENTS', { durable_name: 'AUDIT', ack_policy: AckPolicy.All }),
      );
      await backUp();
      await withClient(url, async (nc) => {
        await nc.jetstream().publish('events.late', 'after the backup');
        await (await (await nc.jetstream().consumers.get('EVENTS', 'AUDIT')).next())?.ackAck();
      });
      await deleteStream(url, 'ORDERS');
      const vscode = await openReview({ theme });
      const { review } = vscode;
      await review.choose('EVENTS', 'Replace');
      await review.button('Delete and Replace').waitFor();
      const costs = await review.row('EVENTS').locator('.cost').allInnerTexts();
      assert.deepEqual(
        costs.map((text) => text.trim()),
        ['Up to 1', '1 rewound'],
      );
      for (const width of [1280, 1000, 720]) {
        if (width === 1000) await review.toggleDetails('ORDERS');
        await vscode.page.setViewportSize({ width, height: 800 });
        await eventually(async () => {
          const { clientWidth, scrollWidth } = await review.frame.locator('main').evaluate((main: Widths) => ({
            clientWidth: main.clientWidth,
            scrollWidth: main.scrollWidth,
          }));
          assert.ok(clientWidth < width - 300 && scrollWidth <= clientWidth, `${scrollWidth} of ${clientWidth}`);
        });
        await vscode.screenshot(`review-${theme}-${width}`);
      }
    });
  }
});

/** The part of a DOM element that is used here. The Node typings do not declare it. */
interface Widths {
  clientWidth: number;
  scrollWidth: number;
}
