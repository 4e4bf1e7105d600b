import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { createPlaceholderSubject } from '../../../src/engine/config/names/pausedSubject';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { readRestorePoints } from '../../support/engine/catalogRun';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpWithPauses } from '../../support/engine/backUpWithPauses';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

function readFolderFiles(folder: string): Record<string, string> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

eachServer('a stream that changes between the listing and its snapshot', (server) => {
  const folder = useTempDir();
  const request = () => backupRequest(plainSettings(server().url), folder('backups'));
  const removeStream = () => withClient(server().url, (_, jsm) => jsm.streams.delete('S'));
  const updateSubject = (subject: string) =>
    withClient(server().url, (_, jsm) => jsm.streams.update('S', { subjects: [subject] }));
  const createStream = (subject: string, consumer: string) =>
    withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'S', subjects: [subject] });
      await jsm.consumers.add('S', { durable_name: consumer, ack_policy: AckPolicy.Explicit });
      await nc.jetstream().publish(subject, 'body');
    });

  beforeEach(() => createStream('old', 'OLD'));
  afterEach(removeStream);

  const changes = {
    'recreated with a different configuration': () => removeStream().then(() => createStream('new', 'NEW')),
    'recreated with other consumers': () => removeStream().then(() => createStream('old', 'NEW')),
    updated: () => updateSubject('new'),
  };
  for (const [changeDescription, beforeSnapshot] of Object.entries(changes)) {
    it(`is saved with configuration files that match the snapshot if it was ${changeDescription}`, async () => {
      const { directory = '' } = (await backUpWithPauses(request(), { beforeSnapshot })).result;
      const baseline = (await runBackup(request())).result.directory ?? '';
      assert.deepEqual(readFolderFiles(join(directory, 'config')), readFolderFiles(join(baseline, 'config')));
      assert.deepEqual([...(await readRestorePoints(directory)).keys()], ['S']);
    });
  }

  it('is never saved with the placeholder subject that is set during a replace', async () => {
    const exportRequest = { settings: plainSettings(server().url), directory: folder('config'), removeGone: true };
    const exportFiles = () => finishRun((ctx) => backupConfiguration(exportRequest, ctx));
    await exportFiles();
    const exported = readFolderFiles(exportRequest.directory);

    const pausedLate = await backUpWithPauses(request(), {
      beforeSnapshot: () => updateSubject(createPlaceholderSubject()),
    });
    const pausedEarly = await runBackup({ ...request(), data: false });
    for (const { result } of [pausedLate, pausedEarly]) {
      assert.match(result.streams[0]?.error?.message ?? '', /does not have its real subjects/);
      assert.equal(result.directory, undefined);
    }
    assert.match((await exportFiles()).result.failed[0]?.error.message ?? '', /does not have its real subjects/);
    assert.deepEqual(readFolderFiles(exportRequest.directory), exported);
  });
});
