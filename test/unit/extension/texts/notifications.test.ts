import assert from 'node:assert/strict';
import type { Finding } from '../../../../src/engine';
import { summarizeJudgement } from '../../../../src/extension/ui/describeFindings';
import { arrangeDetails, condenseError, shortenNotification } from '../../../../src/extension/ui/shortenNotification';

describe('a notification', () => {
  it('keeps two sentences, whatever punctuation their names and numbers have', () => {
    const kept = 'Saved "a. b. c" of orders.> in 2.5 s. billing continues!';
    assert.equal(shortenNotification(`${kept} A third one. A fourth one.`), kept);
    assert.equal(shortenNotification(kept), kept);
  });

  it('keeps its second sentence if the first one is very long', () => {
    assert.equal(shortenNotification(`${'a'.repeat(1000)}. Try again.`), `${'a'.repeat(400)}… Try again.`);
  });

  it('keeps the thing, the cause and the next step of a long error', () => {
    assert.equal(
      condenseError('Could not read A. The disk is full. Nothing was changed. Free some space.'),
      'Could not read A (the disk is full). Free some space.',
    );
    assert.equal(condenseError('A failed. It is paused. Wait. Or not.', 'Wait.'), 'A failed (it is paused). Wait.');
    assert.equal(condenseError('A failed. Try again.'), 'A failed. Try again.');
  });

  it('states the advice of several failures once', () => {
    assert.equal(condenseError('A exists. Move it. B exists. Move it.'), 'A exists. Move it.');
  });

  it('shows only the end of a path', () => {
    const shortened = {
      'Copied /home/ann/backups/shop/set to /mnt/nas/copies/shop.': 'Copied …/shop/set to …/copies/shop.',
      "ENOENT: open '/var/lib/nats/key.txt'": "ENOENT: open '…/nats/key.txt'",
      'See C:\\Users\\ann\\shop\\set (or \\\\nas\\share\\shop\\set).': 'See …\\shop\\set (or …\\shop\\set).',
      's3://bucket/team/nats/shop/set is damaged.': 's3://bucket/…/shop/set is damaged.',
    };
    for (const [text, expected] of Object.entries(shortened)) assert.equal(shortenNotification(text), expected);
  });

  it('does not change URLs, relative paths, subjects or quoted names', () => {
    const text =
      'https://example.com/a/b/c, s3://bucket/prefix, data/A/B/stream.s2, a./b/c/d and "/app/db/user" at 5 MiB/s.';
    assert.equal(shortenNotification(text), text);
  });

  it('has details with every sentence and the full paths, and refers to the log if they do not fit', () => {
    assert.deepEqual(arrangeDetails('It failed. See /a/b/c/d. Try again.'), {
      title: 'It failed.',
      detail: 'See /a/b/c/d.\n\nTry again.',
    });
    assert.match(arrangeDetails('A stream failed. '.repeat(200)).detail, /…\n\nSee the log for the full message\.$/);
  });
});

describe('the headline of a result', () => {
  const summarize = (...findings: Finding[]) =>
    summarizeJudgement({ status: 'incomplete', findings }, 'Deleted A.', 'It has a backup.');
  const failures = Array.from({ length: 200 }, (_, id): Finding => ({
    severity: 'error',
    text: `S${id} failed. Try again.`,
  }));

  it('states what was done if there is no problem', () => {
    assert.equal(summarize({ severity: 'note', text: 'A note.' }).headline, 'Deleted A. It has a backup.');
  });

  it('names the most severe problem and counts the others, which the full text lists', () => {
    const { headline, text } = summarize({ severity: 'warning', text: 'A caveat.' }, ...failures, ...failures);
    assert.equal(headline, 'Deleted A. S0 failed (and 200 more problems).');
    assert.match(text, /^Deleted A\. It has a backup\. S0 failed\..* S199 failed\. Try again\. A caveat\.$/);
  });

  it('names a failed stream whose error does not', () => {
    const finding: Finding = { severity: 'error', kind: 'failed', stream: 'B', text: 'No reply came.' };
    assert.equal(summarize(finding).headline, 'Deleted A. B: No reply came.');
  });

  it('opens with lost data, however many other problems there are', () => {
    const loss: Finding = { severity: 'urgent', kind: 'loss', context: 'shop', text: 'B lost data. Restore it' };
    assert.equal(
      summarize(...failures, { severity: 'urgent', text: 'Restart the server.' }, loss).headline,
      'In shop: B lost data (and 201 more problems). Restore it.',
    );
    assert.equal(summarize({ ...loss, context: undefined, text: 'B lost data.' }).headline, 'B lost data. Deleted A.');
  });
});
