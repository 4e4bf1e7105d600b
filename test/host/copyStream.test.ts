import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import type { BackupResult, RestoreResult } from '../../src/extension/api';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { deleteStream, createSampleStreams, readStream, withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';

const oldest = natsServerVersions[0] ?? '';
const newest = natsServerVersions.at(-1) ?? '';

describe('commands that use two contexts', () => {
  let from: NatsServer;
  let to: NatsServer;
  before(async () => {
    [from, to] = [await startNatsServer({ version: oldest }), await startNatsServer({ version: newest })];
    await createSampleStreams(from.url);
    writeContext('old', { url: from.url });
    writeContext('new', { url: to.url });
  });
  after(async () => {
    await from.stop();
    await to.stop();
  });

  const copy = (options: object) => commands.executeCommand<RestoreResult>('jetstream.copyStream', options);
  const listSets = (context: string) => {
    const folder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups', context);
    return existsSync(folder) ? readdirSync(folder) : [];
  };

  it('copy streams without leaving a backup @quick', async () => {
    const before = listSets('old');
    const { streams } = await copy({ from: 'old', to: 'new', streams: ['EVENTS', 'ORDERS'] });
    assert.deepEqual(
      streams.map(({ name, outcome, compared, error }) => [name, outcome, compared, error?.message]),
      ['EVENTS', 'ORDERS'].map((name) => [name, 'restored', 'equal', undefined]),
    );
    for (const name of ['ORDERS', 'EVENTS']) {
      assert.deepEqual(await readStream(to.url, name), await readStream(from.url, name));
    }
    assert.deepEqual(listSets('old'), before);
  });

  it('report each stream that cannot be copied', async () => {
    const { streams } = await copy({ from: 'old', to: 'new', streams: ['ORDERS', 'NOT_THERE'] });
    assert.deepEqual(
      streams.map(({ name, outcome, error }) => [name, outcome, error?.code]),
      [
        ['ORDERS', 'failed', 'streamExists'],
        ['NOT_THERE', 'failed', 'streamNotFound'],
      ],
    );
    const { streams: renamed } = await copy({ from: 'old', to: 'new', streams: 'KV_settings', renameTo: 'SETTINGS' });
    assert.deepEqual(
      renamed.map(({ restoredAs, outcome }) => [restoredAs, outcome]),
      [['SETTINGS', 'restored']],
    );
  });

  it('replace only an empty stream with replace-empty', async () => {
    await withClient(to.url, (_, jsm) => jsm.streams.add({ name: 'EMPTY' }));
    const options = { from: 'old', to: 'new', streams: 'EVENTS', renameTo: 'EMPTY', config: { subjects: ['empty'] } };
    const copyOnce = async () => (await copy({ ...options, existing: 'replace-empty' })).streams[0];
    const replaced = await copyOnce();
    assert.deepEqual([replaced?.outcome, replaced?.replaced?.wasEmpty], ['restored', true], replaced?.error?.message);
    assert.equal((await copyOnce())?.error?.code, 'streamNotEmpty');
  });

  it('continue a copy at the sequence in nextSequence', async () => {
    const options = { from: 'old', to: 'new', streams: 'EVENTS', renameTo: 'LATER', config: { subjects: ['later'] } };
    await assert.rejects(
      async () => copy({ ...options, nextSequence: 'next' }),
      /"nextSequence" must be auto, backup or a sequence/,
    );
    await copy({ ...options, nextSequence: '90001' });
    assert.equal((await withClient(to.url, (nc) => nc.jetstream().publish('later'))).seq, 90_001);
  });

  it('copy a stream within one context under a new name', async () => {
    const renaming = { renameTo: 'AGAIN', config: { subjects: ['again'] } };
    const { streams } = await copy({ from: 'old', to: 'old', streams: 'EVENTS', ...renaming });
    assert.deepEqual(
      streams.map(({ restoredAs, compared }) => [restoredAs, compared]),
      [['AGAIN', 'equal']],
    );
    assert.deepEqual(await readStream(from.url, 'AGAIN'), await readStream(from.url, 'EVENTS'));
  });

  it("promote a mirror whose origin was deleted, either in place or as a copy with the origin's name", async () => {
    for (const [context, server, inPlaceOutcome] of [
      ['old', from, 'restored'],
      ['new', to, 'updated'],
    ] as const) {
      await withClient(server.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'LOST', subjects: ['lost.>'] });
        await jsm.streams.add({ name: 'MIRROR', mirror: { name: 'LOST' } });
        for (const id of [1, 2, 3]) await nc.jetstream().publish(`lost.${id}`, `message ${id}`);
        await eventually(async () => assert.equal((await jsm.streams.info('MIRROR')).state.messages, 3));
      });
      const { messages } = await readStream(server.url, 'LOST');
      const promote = async (options: object) => {
        const request = { context, stream: 'MIRROR', ...options };
        const { streams } = await commands.executeCommand<RestoreResult>('jetstream.promoteMirror', request);
        return streams.map(({ restoredAs, outcome, error }) => [restoredAs, outcome, error?.message]);
      };
      await assert.rejects(promote({}), /LOST is not lost, so its mirror MIRROR does not need to be promoted/);
      await deleteStream(server.url, 'LOST');
      assert.deepEqual(await promote({}), [['LOST', 'restored', undefined]]);
      assert.deepEqual((await readStream(server.url, 'LOST')).messages, messages);

      await deleteStream(server.url, 'LOST');
      await assert.rejects(promote({ as: 'MIRROR' }), /Specify MIRROR in the option "confirm"/);
      const inPlace = { as: 'MIRROR', subjects: ['lost.*'], confirm: 'MIRROR' };
      assert.deepEqual(await promote(inPlace), [['MIRROR', inPlaceOutcome, undefined]]);
      assert.deepEqual((await readStream(server.url, 'MIRROR')).messages, messages);
      const { stream, seq } = await withClient(server.url, (nc) => nc.jetstream().publish('lost.4'));
      assert.deepEqual([stream, seq], ['MIRROR', 4]);
      await deleteStream(server.url, 'MIRROR');
    }
  });

  it('back up several contexts in one operation even if one is unreachable', async () => {
    writeContext('unreachable', { url: 'nats://127.0.0.1:1' });
    const result = await commands.executeCommand<BackupResult>('jetstream.backupAccount', {
      context: ['old', 'unreachable', 'new'],
      data: true,
    });
    const { accounts = [], streams } = result;
    assert.deepEqual(
      accounts.map(({ context, directory, error }) => [context, directory !== undefined, error?.code]),
      [
        ['old', true, undefined],
        ['unreachable', false, 'connectionRefused'],
        ['new', true, undefined],
      ],
    );
    assert.ok(streams.length >= 7 && streams.every(({ outcome }) => outcome === 'backedUp'));
    assert.deepEqual([...new Set(streams.map(({ context }) => context))], ['old', 'new']);
  });
});
