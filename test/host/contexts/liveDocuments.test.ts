import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commands, Position, Uri, window, workspace, type TextDocument } from 'vscode';
import { formatConfiguration } from '../../../src/engine/config/text/canonicalJson';
import { liveUri } from '../../../src/extension/services/documents/uris';
import { eventually } from '../../support/eventually';
import { writeContext } from '../../support/vscode/hostContext';
import { assertNoSecret, recognizableCredentials } from '../../support/servers/leaks';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { natsServerVersions } from '../../support/servers/tools';

const version = natsServerVersions.at(-1) ?? '';
const context = 'live-host';

describe('a live document', () => {
  let server: NatsServer;
  let folder: string;
  before(async () => {
    server = await startNatsServer({ version });
    await createSampleStreams(server.url);
    writeContext(context, { url: server.url });
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'live-')));
    await commands.executeCommand('jetstream.refresh', {});
  });
  beforeEach(() => setDescription('as it was'));
  afterEach(() => commands.executeCommand('workbench.action.closeAllEditors'));
  after(async () => {
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const setDescription = (description: string) =>
    withClient(server.url, async (_, jsm) => {
      const { config } = await jsm.streams.info('EVENTS');
      await jsm.streams.update('EVENTS', { ...config, description });
    });
  const expectDescription = (document: TextDocument, description: string) =>
    eventually(() => assert.match(document.getText(), new RegExp(`"description": ?"${description}"`)));

  it("shows the server's configuration in the canonical file format", async () => {
    const document = await workspace.openTextDocument(liveUri({ context, stream: 'EVENTS' }));
    const text = document.getText();
    assert.match(text, /^\{\n {2}"name": "EVENTS",\n {2}"description": "as it was",\n {2}"subjects": \[/);
    assert.doesNotMatch(text, /_nats\./);
    assert.equal(formatConfiguration('stream', JSON.parse(text) as { name: string }), text);
    assert.equal(document.languageId, 'json');
  });

  it('shows a read error without revealing a secret that was pasted into the context', async () => {
    for (const key of recognizableCredentials) {
      writeContext('live-pasted', { url: server.url, nkey: key.value, user_seed: key.value });
      await commands.executeCommand('jetstream.refresh', {});
      const document = await workspace.openTextDocument(liveUri({ context: 'live-pasted', stream: key.kind }));
      // Show the document. VS Code may report the context change late, which aborts a read, and only a visible document
      // is read again.
      await window.showTextDocument(document);
      await eventually(() =>
        assert.match(document.getText(), /cannot be read\.\n\/\/ .*"nkey" contains a key instead of a file path/),
      );
      assertNoSecret(document.getText(), key, 'a live document');
    }
  });

  it('is opened by a command only if the stream or consumer exists', async () => {
    await commands.executeCommand('jetstream.showConfiguration', { context, stream: 'EVENTS' });
    assert.match(window.activeTextEditor?.document.getText() ?? '', /^\{\n {2}"name": "EVENTS"/);
    const missing = { context, stream: 'EVENTS', consumer: 'NOBODY' };
    await assert.rejects(async () => commands.executeCommand('jetstream.showInformation', missing), /has no consumer/);
    const unknown = { context, stream: 'NOTHING' };
    await assert.rejects(
      async () => commands.executeCommand('jetstream.showInformation', unknown),
      /the stream does not exist/,
    );
  });

  it('shows human-readable stream details and keeps them up to date', async () => {
    await commands.executeCommand('jetstream.showInformation', { context, stream: 'EVENTS' });
    const { document } = window.activeTextEditor ?? assert.fail('no editor');
    assert.equal(document.languageId, 'jetstream-result');
    assert.match(document.getText(), /^Information for Stream EVENTS\n[^]*Description: as it was\n[^]*Messages: \d/);
    await setDescription('in words');
    await eventually(() => assert.match(document.getText(), /Description: in words/));
  });

  it('cannot be edited', async () => {
    const document = await workspace.openTextDocument(liveUri({ context, stream: 'EVENTS' }));
    const editor = await window.showTextDocument(document);
    const before = document.getText();
    await commands.executeCommand('type', { text: 'x' });
    await editor.edit((edit) => edit.insert(new Position(0, 0), 'x')).then(undefined, () => false);
    assert.equal(document.getText(), before);
  });

  it('updates automatically while visible, and on refresh while hidden', async () => {
    const hidden = await workspace.openTextDocument(liveUri({ context, stream: 'EVENTS' }, 'hidden'));
    const shown = await workspace.openTextDocument(liveUri({ context, stream: 'EVENTS' }, 'shown'));
    await window.showTextDocument(shown);
    await setDescription('by another program');
    await expectDescription(shown, 'by another program');
    await expectDescription(hidden, 'as it was');
    await commands.executeCommand('jetstream.refresh', { context, stream: 'EVENTS' });
    await expectDescription(hidden, 'by another program');
    await setDescription('while it was hidden');
    await window.showTextDocument(hidden);
    await expectDescription(hidden, 'while it was hidden');
  });

  it('matches the formatting of its reference file, even after that file changes', async () => {
    const first = await workspace.openTextDocument(liveUri({ context, stream: 'EVENTS' }));
    await commands.executeCommand('jetstream.refresh', {});
    await expectDescription(first, 'as it was');
    const path = join(folder, 'stream_EVENTS.json');
    const tabIndentedText = JSON.stringify(JSON.parse(first.getText()), undefined, '\t');
    writeFileSync(path, tabIndentedText);
    const uri = liveUri({ context, stream: 'EVENTS', form: Uri.file(path) });
    assert.equal(uri.path, '/live in live-host/stream_EVENTS.json');
    const document = await workspace.openTextDocument(uri);
    assert.equal(document.getText(), tabIndentedText);
    const line = JSON.stringify(JSON.parse(tabIndentedText));
    writeFileSync(path, line.replace('as it was', 'as the file says'));
    await eventually(() => assert.equal(document.getText(), line));
    const file = await window.showTextDocument(Uri.file(path));
    await eventually(() => assert.equal(file.document.getText(), line.replace('as it was', 'as the file says')));
    // The live document also follows the formatting of unsaved edits in the reference file.
    await file.edit((edit) => edit.insert(new Position(0, 1), '  '));
    await eventually(() => assert.equal(document.getText(), line.replace('{', '{  ')));
    await commands.executeCommand('workbench.action.files.revert');
  });

  it('reports that its stream does not exist, except in a diff, until the stream is created', async () => {
    const missing = await workspace.openTextDocument(liveUri({ context, stream: 'LATER' }));
    const consumer = await workspace.openTextDocument(liveUri({ context, stream: 'LATER', consumer: 'NEW' }));
    const form = Uri.file(join(folder, 'stream_LATER.json'));
    const diffSide = await workspace.openTextDocument(liveUri({ context, stream: 'LATER', form }));
    const assertMissing = () =>
      assert.deepEqual(
        [missing, consumer, diffSide].map((document) => document.getText()),
        [
          '// Stream LATER no longer exists in context live-host.\n',
          '// Consumer NEW of stream LATER no longer exists in context live-host.\n',
          '',
        ],
      );
    assertMissing();
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.add({ name: 'LATER', subjects: ['later'] });
      await jsm.consumers.add('LATER', { durable_name: 'NEW' });
    });
    await commands.executeCommand('jetstream.refresh', {});
    await eventually(() => assert.match(missing.getText(), /"name": "LATER"/));
    await eventually(() => assert.match(consumer.getText(), /"durable_name": "NEW"/));
    await deleteStream(server.url, 'LATER');
    await commands.executeCommand('jetstream.refresh', { context });
    await eventually(assertMissing);
  });

  it('is read from the new server if its context changes during a read', async () => {
    const unresponsiveServer = createServer().listen(0, '127.0.0.1');
    await once(unresponsiveServer, 'listening');
    try {
      writeContext('moves', { url: `nats://127.0.0.1:${(unresponsiveServer.address() as AddressInfo).port}` });
      const opened = workspace.openTextDocument(liveUri({ context: 'moves', stream: 'EVENTS' }));
      await once(unresponsiveServer, 'connection');
      writeContext('moves', { url: server.url });
      assert.match((await opened).getText(), /"name": "EVENTS"/);
    } finally {
      unresponsiveServer.close();
    }
  });

  it('shows a read error if its context does not exist', async () => {
    const unknownContextDocument = await workspace.openTextDocument(liveUri({ context: 'nowhere', stream: 'EVENTS' }));
    assert.match(unknownContextDocument.getText(), /cannot be read\.\n\/\/ .*nowhere/);
  });

  it('recovers after the server restarts, even if a context change closed its connection', async () => {
    const other = await startNatsServer({ version });
    writeContext('comes-and-goes', { url: other.url });
    const document = await workspace.openTextDocument(liveUri({ context: 'comes-and-goes', stream: 'EVENTS' }));
    await window.showTextDocument(document);
    assert.match(document.getText(), /no longer exists/);
    await other.stop();
    await eventually(() => assert.match(document.getText(), /^\/\/ The configuration of stream EVENTS/));
    writeContext('comes-and-goes', { url: other.url, description: 'changed' });
    await eventually(() => assert.match(document.getText(), /connection refused/));
    const restarted = await startNatsServer({ version, port: other.port });
    try {
      await withClient(restarted.url, (_, jsm) => jsm.streams.add({ name: 'EVENTS', subjects: ['events'] }));
      await eventually(() => assert.match(document.getText(), /"name": "EVENTS"/));
    } finally {
      await restarted.stop();
    }
  });
});
