import assert from 'node:assert/strict';
import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CancellationTokenSource, commands, window, workspace } from 'vscode';
import type { RemoveResult } from '../../src/extension/api';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';

const context = 'messages-host';
const stream = 'LOG';
const run = async <T>(command: string, options?: object) =>
  await commands.executeCommand<T>(`jetstream.${command}`, options);

describe('the message and deletion commands @quick', () => {
  const backups = join(realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? ''), 'jetstream-backups');
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext(context, { url: server.url });
    await run('refresh', {});
  });
  beforeEach(() =>
    withClient(server.url, async (nc, jsm) => {
      await jsm.streams.delete(stream).catch(() => undefined);
      await jsm.streams.add({ name: stream, subjects: ['log.*'] });
      await jsm.consumers.add(stream, { durable_name: 'READER' });
      for (let seq = 1; seq <= 6; seq++) await nc.jetstream().publish(`log.${seq % 2}`, `body ${seq}`);
    }),
  );
  after(async () => {
    await commands.executeCommand('workbench.action.closeAllEditors');
    await server?.stop();
    rmSync(join(backups, context), { recursive: true, force: true });
  });

  const readStreamState = () => withClient(server.url, async (_, jsm) => (await jsm.streams.info(stream)).state);
  const expectSequences = async (sequences: number[], command: string, options?: object) => {
    await run(command, options);
    const readShownSequences = () => window.activeTextEditor?.document.getText().match(/^\d+/gm) ?? [];
    await eventually(() => assert.deepEqual(readShownSequences().map(Number), sequences));
  };
  const remove = async (command: string, options: object) => {
    const [result] = (await run<RemoveResult>(command, { context, confirm: stream, ...options })).streams;
    assert.equal(result?.outcome, 'removed', result?.error?.message);
    return result;
  };
  const assertMessagePaging = async (origin: object) => {
    const options = { ...origin, stream, limit: 2 };
    await expectSequences([6, 5], 'showMessages', options);
    await expectSequences([4, 3], 'showOlderMessages');
    await expectSequences([6, 5], 'showNewerMessages');
    await expectSequences([3, 1], 'showMessages', { ...options, subject: '*.1', from: '1' });
    await expectSequences([5, 3], 'showNewestMessages');
    await expectSequences([], 'showMessages', { ...options, since: '2999-01-01T00:00:00Z' });
    await expectSequences([6, 5], 'showOlderMessages');
  };

  it('page through the messages of a live stream, and of its safety backup after the stream is deleted @full', async () => {
    await assertMessagePaging({ context });
    const { savedIn: source } = await remove('deleteStream', { streams: stream });
    await assert.rejects(readStreamState(), /not found/);
    const cancel = new CancellationTokenSource();
    cancel.cancel();
    await assert.rejects(run('showMessages', { source, stream, token: cancel.token }), { code: 'cancelled' });
    await assertMessagePaging({ source });
  });

  it('put the cursor on the requested message, which is the last one of its page', async () => {
    await expectSequences([6, 5, 4, 3, 2], 'showMessages', { context, stream, from: '2' });
    const editor = window.activeTextEditor ?? assert.fail('no editor');
    await eventually(() => assert.match(editor.document.lineAt(editor.selection.active).text, /^2 /));
  });

  it('delete a single message, the messages of a subject, and a consumer', async () => {
    assert.equal((await remove('deleteMessage', { stream, seq: '4', backup: false })).savedIn, undefined);
    assert.equal((await remove('purgeStream', { streams: [stream], subject: 'log.1', backup: false })).messages, 3);
    await expectSequences([6, 2], 'showMessages', { context, stream });
    await remove('deleteConsumer', { stream, consumer: 'READER', confirm: 'READER', backup: false });
    assert.equal((await readStreamState()).consumer_count, 0);
  });

  it('delete nothing if an option is invalid or a name is not confirmed', async () => {
    const before = await readStreamState();
    const one = { stream, confirm: stream };
    const all = { streams: stream, confirm: stream };
    const invalidCalls: [verb: string, option: string, options: object][] = [
      ['showMessages', 'context', { stream, source: backups }],
      ['showMessages', 'source', { stream, context: undefined, source: 'relative' }],
      ['showMessages', 'subject', { stream, subject: 'log..1' }],
      ['showMessages', 'from', { stream, from: String(2n ** 64n) }],
      ['showMessages', 'since', { stream, since: 'day 1' }],
      ['showMessages', 'since', { stream, from: '1', since: '2026-01-01T00:00:00Z' }],
      ['showMessages', 'limit', { stream, limit: 0 }],
      ['showInformation', 'stream', {}],
      ['showConfiguration', 'streams', { streams: stream }],
      ['deleteStream', 'confirm', { ...all, streams: [stream, 'OTHER'] }],
      ['deleteStream', 'subject', { ...all, subject: 'log.1' }],
      ['deleteStream', 'backup', { ...all, backup: 'no' }],
      ['purgeStream', 'confirm', { streams: stream }],
      ['purgeStream', 'subject', { ...all, subject: '' }],
      ['purgeStream', 'subject', { ...all, subject: 'log.>.1' }],
      ['deleteConsumer', 'confirm', { ...one, consumer: 'READER' }],
      ['deleteMessage', 'confirm', { stream, seq: '1' }],
      ['deleteMessage', 'seq', { ...one, seq: 1 }],
    ];
    for (const [command, option, options] of invalidCalls)
      await assert.rejects(run(command, { context, ...options }), { option });
    assert.deepEqual(await readStreamState(), before);
  });
});
