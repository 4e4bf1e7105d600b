import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eachServer } from '../../support/servers/eachServer';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { natsCliOk } from '../../support/servers/natsCli';
import { deleteStream, createSampleStreams, readStream, type ReadStream } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

const streams = ['EVENTS', 'KV_settings', 'ORDERS'];

eachServer('backup compatibility with the NATS CLI', (server) => {
  const folder = useTempDir();
  let original: ReadStream[];

  const settings = () => plainSettings(server().url);
  const cli = (...args: string[]) => natsCliOk(['--server', server().url, 'backup', ...args]);
  const readAll = () => Promise.all(streams.map((stream) => readStream(server().url, stream)));
  const deleteAll = () => Promise.all(streams.map((stream) => deleteStream(server().url, stream)));

  async function backUp(): Promise<string> {
    const { result } = await runBackup(backupRequest(settings(), folder('backups')));
    const { directory } = result;
    assert.deepEqual(
      result.streams.filter((stream) => stream.outcome !== 'backedUp'),
      [],
    );
    assert.ok(directory);
    return directory;
  }

  async function restoreWithEngine(source: string, count: number): Promise<void> {
    const { result } = await runRestore(restoreRequest(settings(), source));
    assert.equal(result.streams.length, count);
    for (const stream of result.streams) {
      assert.deepEqual(stream.differences, [], stream.name);
      assert.equal(stream.outcome, 'restored');
    }
  }

  before(async () => {
    await createSampleStreams(server().url);
    original = await readAll();
  });

  afterEach(async () => {
    assert.deepEqual(await readAll(), original);
  });

  it('lets the NATS CLI restore individual streams from a backup set', async () => {
    const set = await backUp();
    await deleteAll();
    for (const stream of streams) await cli('restore', 'stream', join(set, 'data', stream));
  });

  it('lets the NATS CLI restore an entire backup set', async () => {
    const set = await backUp();
    await deleteAll();
    await cli('restore', 'account', join(set, 'data'));
  });

  it('restores stream backups created by the NATS CLI', async () => {
    for (const stream of streams) await cli('stream', stream, folder(stream));
    await deleteAll();
    for (const stream of streams) await restoreWithEngine(folder(stream), 1);
  });

  it('restores an account backup created by the NATS CLI', async () => {
    await cli('account', '--force', folder('account'));
    await deleteAll();
    await restoreWithEngine(folder('account'), streams.length);
  });
});
