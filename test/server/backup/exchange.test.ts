import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eachServer } from '../../support/servers/eachServer';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import {
  deleteStream,
  createSampleStreams,
  readStream,
  type RestorableStreamState,
} from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

const streams = ['EVENTS', 'KV_settings', 'ORDERS'];

eachServer('backup compatibility with the NATS CLI @quick', (server) => {
  const folder = useTempDir();
  let original: RestorableStreamState[];

  const settings = () => plainSettings(server().url);
  const cli = (...args: string[]) => runNatsCliOrThrow(['--server', server().url, 'backup', ...args]);
  const readAllStreams = () => Promise.all(streams.map((stream) => readStream(server().url, stream)));
  const deleteAllStreams = () => Promise.all(streams.map((stream) => deleteStream(server().url, stream)));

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
    original = await readAllStreams();
  });

  afterEach(async () => {
    assert.deepEqual(await readAllStreams(), original);
  });

  it('lets the NATS CLI restore individual streams from a backup set @full', async () => {
    const set = await backUp();
    await deleteAllStreams();
    for (const stream of streams) await cli('restore', 'stream', join(set, 'data', stream));
  });

  it('lets the NATS CLI restore an entire backup set', async () => {
    const set = await backUp();
    await deleteAllStreams();
    await cli('restore', 'account', join(set, 'data'));
  });

  it('restores stream backups created by the NATS CLI @full', async () => {
    for (const stream of streams) await cli('stream', stream, folder(stream));
    await deleteAllStreams();
    for (const stream of streams) await restoreWithEngine(folder(stream), 1);
  });

  it('restores an account backup created by the NATS CLI', async () => {
    await cli('account', '--force', folder('account'));
    await deleteAllStreams();
    await restoreWithEngine(folder('account'), streams.length);
  });
});
