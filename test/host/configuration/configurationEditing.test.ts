import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  commands,
  DiagnosticSeverity,
  extensions,
  languages,
  Uri,
  window,
  workspace,
  type CompletionList,
  type Hover,
  type MarkdownString,
  type TextDocument,
} from 'vscode';
import { uriSchemes } from '../../../src/extension/ids';
import { backupUri } from '../../../src/extension/services/documents/uris';
import { eventually } from '../../support/eventually';

const stream = {
  name: 'ORDERS',
  subjects: ['orders.>'],
  retention: 'limits',
  storage: 'file',
  max_bytes: 1_073_741_824,
  max_age: 86_400_000_000_000,
  consumer_limits: { inactive_threshold: 300_000_000_000 },
};
const consumer = { durable_name: 'NEW', ack_policy: 'explicit', backoff: [1_000_000_000, 5_000_000_000] };

describe('the editor for configuration files', () => {
  let folder: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'editing-'));
    await extensions.getExtension('jetstream-backup.jetstream-backup')?.activate();
  });
  after(async () => {
    await commands.executeCommand('workbench.action.closeAllEditors');
    rmSync(folder, { recursive: true, force: true });
  });

  const writeAndOpen = async (name: string, content: object): Promise<TextDocument> => {
    const file = join(folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${JSON.stringify(content, null, 2)}\n`);
    const document = await workspace.openTextDocument(file);
    await window.showTextDocument(document, { preview: false });
    return document;
  };
  const readDiagnostics = (document: TextDocument) =>
    languages.getDiagnostics(document.uri).map(({ range, message, severity, tags }) => {
      assert.equal(severity, DiagnosticSeverity.Warning);
      // No diagnostic has the deprecated tag, which would strike the text through.
      assert.deepEqual(tags ?? [], []);
      return `${document.getText(range)}: ${message}`;
    });
  /** Waits until a document has exactly the expected diagnostics. */
  const expectDiagnostics = async (document: TextDocument, expected: RegExp[]) => {
    await eventually(() => {
      const all = readDiagnostics(document);
      assert.equal(all.length, expected.length, all.join('\n') || 'no diagnostics');
      expected.forEach((pattern, index) => assert.match(all[index] ?? '', pattern));
    });
  };
  const readHoverTexts = async (document: TextDocument, text: string) => {
    const position = document.positionAt(document.getText().indexOf(text) + 1);
    const hovers = await commands.executeCommand<Hover[]>('vscode.executeHoverProvider', document.uri, position);
    return hovers.flatMap(({ contents }) =>
      contents.map((content) => (content as MarkdownString).value.replaceAll('&nbsp;', ' ')),
    );
  };

  it('underlines invalid values and unknown fields in a stream file', async () => {
    const document = await writeAndOpen('stream_WRONG.json', {
      ...stream,
      retention: 'forever',
      max_age: '24h',
      max_mesages: 5,
    });
    await expectDiagnostics(document, [
      /^"forever": Value is not accepted\. Valid values: "limits", "interest", "workqueue"\./,
      /^"24h": Incorrect type\. Expected "integer"\./,
      /^"max_mesages": 5: This field is unknown to nats-server 2\.15 and earlier\./,
    ]);
  });

  it('validates a consumer file against the consumer schema', async () => {
    const wrong = { ...consumer, ack_policy: 'some', subjects: ['a'] };
    const document = await writeAndOpen('stream_WRONG_consumer_NEW.json', wrong);
    await expectDiagnostics(document, [
      /^"some": Value is not accepted\. Valid values: "none", "all", "explicit", "flow_control"\./,
      /^"subjects": \[\s*"a"\s*\]: This field is unknown to nats-server 2\.15 and earlier\./,
    ]);
  });

  it('underlines only the mistakes of a file that is wrapped in "config"', async () => {
    await expectDiagnostics(await writeAndOpen('stream_WRAPPED.json', { config: { ...stream, max_mesages: 5 } }), [
      /^"max_mesages": 5: This field is unknown/,
    ]);
    const wrapped = { stream_name: 'WRAPPED', config: { ...consumer, ack_policy: 'some' } };
    await expectDiagnostics(await writeAndOpen('stream_WRAPPED_consumer_NEW.json', wrapped), [/^"some": Value is not/]);
  });

  it('underlines nothing in valid files, legacy envelopes or files of other tools', async () => {
    const documents = [
      await writeAndOpen('stream_ORDERS.json', stream),
      await writeAndOpen('stream_ORDERS_consumer_NEW.json', consumer),
      await writeAndOpen('stream_A%5Fconsumer_B.json', { ...stream, name: 'A_consumer_B' }),
      await writeAndOpen('old/stream_ORDERS.json', { type: 'stream', checksum: '', configuration: '' }),
      await writeAndOpen('other/stream_settings.json', { url: 'x', retention_days: 3, max_age: undefined, on: true }),
      await writeAndOpen('data/ORDERS/backup.json', { config: stream, state: {} }),
    ];
    // This file is validated last. When its warning appears, the earlier files have been validated too.
    await expectDiagnostics(await writeAndOpen('stream_LAST.json', { ...stream, storage: 'disk' }), [/^"disk"/]);
    for (const document of documents) assert.deepEqual(readDiagnostics(document), [], document.fileName);
  });

  it('shows durations, sizes and field descriptions on hover', async () => {
    const document = await writeAndOpen('stream_HOVER.json', stream);
    await eventually(async () => {
      const texts = await readHoverTexts(document, '86400000000000');
      assert.ok(texts.includes('**24 h**'), texts.join('\n'));
      assert.ok(
        texts.some((text) => /Maximum age of a message[^]*Unit: nanoseconds/.test(text)),
        texts.join('\n'),
      );
    });
    assert.match(
      (await readHoverTexts(document, '"max_bytes"')).join('\n'),
      /\*\*1\.0 GiB \\?\(1,073,741,824 bytes\\?\)\*\*/,
    );
    assert.match((await readHoverTexts(document, '300000000000')).join('\n'), /\*\*5 min\*\*/);
    const consumerDocument = await writeAndOpen('stream_HOVER_consumer_NEW.json', consumer);
    assert.match((await readHoverTexts(consumerDocument, '"backoff"')).join('\n'), /\*\*1 s, 5 s\*\*/);
    assert.match((await readHoverTexts(consumerDocument, '5000000000')).join('\n'), /\*\*5 s\*\*/);
  });

  it('shows hovers in a configuration document from a backup, regardless of the file name', async () => {
    const source = (await writeAndOpen('stream_INSIDE.json', stream)).fileName;
    const uri = backupUri({ source, stream: 'ORDERS' }, 'a backup', 'orders.json');
    const document = await workspace.openTextDocument(uri);
    assert.ok((await readHoverTexts(document, '86400000000000')).includes('**24 h**'));
  });

  it('allows comments, null and a trailing comma in a draft, but reports unknown fields', async () => {
    const uri = Uri.from({ scheme: uriSchemes.draft, path: '/JetStream drafts/Change.jsonc' });
    const text = '// A change.\n{\n  "max_age": 86400000000000,\n  "max_mesages": 5,\n  "placement": null,\n}\n';
    await workspace.fs.writeFile(uri, Buffer.from(text));
    const document = await workspace.openTextDocument(uri);
    await window.showTextDocument(document, { preview: false });
    await expectDiagnostics(document, [/^"max_mesages": 5: This field is unknown to nats-server 2\.15 and earlier\./]);
    assert.ok((await readHoverTexts(document, '86400000000000')).includes('**24 h**'));
  });

  it('suggests the values of an enumeration', async () => {
    const document = await writeAndOpen('stream_VALUES.json', stream);
    const position = document.positionAt(document.getText().indexOf('"limits"') + 1);
    await eventually(async () => {
      const { items } = await commands.executeCommand<CompletionList>(
        'vscode.executeCompletionItemProvider',
        Uri.file(document.fileName),
        position,
      );
      const labels = items.map(({ label }) => (typeof label === 'string' ? label : label.label));
      for (const value of ['"limits"', '"interest"', '"workqueue"']) assert.ok(labels.includes(value), labels.join());
    });
  });
});
