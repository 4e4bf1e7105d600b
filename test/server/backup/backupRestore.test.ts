import assert from 'node:assert/strict';
import { backup } from '../../../src/engine/jobs/backup/backup';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { eachServer } from '../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, restoreRequest } from '../../support/engine/engineRun';
import { deleteStream, createSampleStreams, readStream } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';

const streams = ['EVENTS', 'KV_settings', 'ORDERS'];

eachServer('backup and restore of an account', (server, version) => {
  const folder = useTempDir();
  before(() => createSampleStreams(server().url));

  it('restores every message and consumer unchanged @quick', async () => {
    const signal = new AbortController().signal;
    const before = await Promise.all(streams.map((stream) => readStream(server().url, stream)));
    const { result } = await finishRun(
      (ctx) => backup(backupRequest(plainSettings(server().url), folder()), ctx),
      signal,
    );
    assert.deepEqual(
      result.streams.map(({ name, outcome, verified, format, error }) => ({ name, outcome, verified, format, error })),
      streams.map((name) => ({
        name,
        outcome: 'backedUp',
        verified: true,
        format: hasArchiveV2(version) ? 'v2' : 'v1',
        error: undefined,
      })),
    );
    assert.ok(result.directory);
    for (const stream of streams) await deleteStream(server().url, stream);

    const request = restoreRequest(plainSettings(server().url), result.directory);
    const plan = (await finishRun((ctx) => planRestore(request, ctx), signal)).result;
    assert.deepEqual(
      plan.streams.map(({ name, action, exists }) => ({ name, action, exists })),
      streams.map((name) => ({ name, action: 'restore', exists: false })),
    );
    const restored = (await finishRun((ctx) => restore(request, plan, ctx), signal)).result;
    for (const stream of restored.streams) {
      assert.deepEqual(stream.differences, [], stream.name);
      assert.deepEqual(stream.actual, stream.expected);
      assert.equal(stream.outcome, 'restored');
    }
    const after = await Promise.all(streams.map((stream) => readStream(server().url, stream)));
    assert.deepEqual(after, before);
  });
});
