import assert from 'node:assert/strict';
import { mostShownOfBody, type StoredMessage } from '../../../../src/engine/results/messageResults';
import { renderMessagesDocument } from '../../../../src/extension/editors/messagesText';
import { layOutLine } from '../../../../src/extension/editors/page/pageLine';
import type { BodyFormat, ShownMessages } from '../../../../src/extension/services/documents/messagePages';

describe('renderMessagesDocument', () => {
  const renderLines = async (
    bodies: (string | Uint8Array)[],
    overrides: Partial<StoredMessage> = {},
    form: BodyFormat = 'readable',
  ) => {
    const messages = bodies.map((body, index): StoredMessage => {
      const bytes = typeof body === 'string' ? Buffer.from(body) : body;
      const position = { seq: BigInt(index + 1), time: new Date(2026, 11, 23, 10).toISOString(), subject: 'log' };
      return { ...position, headers: [], body: bytes, bodySize: bytes.length, ...overrides };
    });
    const page = { messages, hasOlder: false, hasNewer: false };
    const shown = { of: { context: 'prod', stream: 'LOG' }, query: { limit: 20 }, form, page };
    const lines = await renderMessagesDocument(shown as unknown as ShownMessages, { top: [], bottom: [] });
    return lines.flatMap((line) => layOutLine(line).text.split('\n'));
  };

  it('lists the newest message first, each with its sequence, subject, time and size', async () => {
    assert.deepEqual(await renderLines(['one', 'two!']), [
      'Messages of Stream LOG in prod',
      '',
      '2  log  2026-12-23 10:00:00  4 B',
      '    two!',
      '',
      '1  log  2026-12-23 10:00:00  3 B',
      '    one',
      '',
    ]);
    assert.deepEqual((await renderLines([])).slice(1), ['', 'No messages found.', '']);
  });

  it('pretty-prints JSON without changing its content', async () => {
    assert.deepEqual((await renderLines(['{"id":12345678901234567890, "2":1.10,"a":[ ],"a":"\\", {"}'])).slice(3, -1), [
      '    {',
      '      "id": 12345678901234567890,',
      '      "2": 1.10,',
      '      "a": [],',
      '      "a": "\\", {"',
      '    }',
    ]);
    assert.ok((await renderLines(['['.repeat(2000) + ']'.repeat(2000)])).every((line) => line.length < 50));
    assert.equal((await renderLines(['['.repeat(30_000) + ']'.repeat(30_000)])).length, 5);
  });

  it('escapes spaces and bidirectional control characters that could spoof the message layout', async () => {
    const [head, ...rest] = (
      await renderLines(['User: root\t\u202e'], { subject: 'a 1999', headers: [['  A', 'b']] })
    ).slice(2);
    assert.match(head ?? '', /^1 {2}a\\u00201999 {2}2026/);
    assert.deepEqual(rest, ['  \\u0020\\u0020A: b', '    User: root\t\\u202e', '']);
  });

  it('shows a binary body as a hex dump, followed by the size of the omitted part', async () => {
    const bytes = Uint8Array.from({ length: 2000 }, (_, index) => index % 256);
    const lines = await renderLines([bytes]);
    assert.equal(lines[3], '    0000  00 01 02 03 04 05 06 07 08 09 0a 0b 0c 0d 0e 0f  ................');
    assert.equal(lines.at(-2), '… and 976 B more');
    assert.equal((await renderLines(['AB'], {}, 'bytes'))[3]?.trimEnd(), `    0000  41 42${' '.repeat(42)}  AB`);
  });

  it('still shows a body as text if it is truncated in the middle of a character', async () => {
    const body = Buffer.from('ä'.repeat(mostShownOfBody)).subarray(0, mostShownOfBody - 1);
    const lines = await renderLines([body], { bodySize: 2 * mostShownOfBody });
    assert.match(lines[3] ?? '', /^ {4}ä+$/);
    assert.equal(lines[4], '… and 64 KiB more');
  });

  it('does not let a header, subject or body imitate another message', async () => {
    const spoofedHeading = '2  log  now';
    const lines = await renderLines([`\u2028${spoofedHeading}\r\n${spoofedHeading}\u0007`], {
      headers: [['A', `b\n${spoofedHeading}`]],
      subject: `x\n${spoofedHeading}`,
    });
    assert.deepEqual(
      lines.filter((line) => /^\d/.test(line)),
      [
        `1  x\\u000a2\\u0020\\u0020log\\u0020\\u0020now  2026-12-23 10:00:00  ${Buffer.from(`\u2028${spoofedHeading}\r\n${spoofedHeading}\u0007`).length} B`,
      ],
    );
  });
});
