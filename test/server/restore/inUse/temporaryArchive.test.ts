import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { readFileIdentity } from '../../../../src/engine/disk/archiveFile';
import { continueSequences } from '../../../../src/engine/jobs/restore/replace/continueSequences';
import { discardRestorePlan } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';
import { backUpStream, planReplace, readPayloads, runReplace } from '../../../support/engine/replaceRun';
import { eachServer } from '../../../support/servers/eachServer';
import { withClient } from '../../../support/streams/sampleStreams';

eachServer('the temporary archive of a replace', (server) => {
  const folder = useTempDir();
  const publish = (stream: string, count: number, bytes: number) =>
    withClient(server().url, async (nc) => {
      for (let sent = 0; sent < count; sent++) await nc.jetstream().publish(stream, randomBytes(bytes));
    });

  /** Plans the replace of a stream with 11 messages. The backup has 10, in two chunks. */
  async function planWithTemporaryArchive(stream: string) {
    const { url } = server();
    await withClient(url, (_, jsm) => jsm.streams.add({ name: stream }));
    await publish(stream, 10, 120_000);
    const folders = { source: await backUpStream(url, stream, folder()), safetyFolder: folder() };
    await publish(stream, 1, 1);
    const replace = await planReplace(url, stream, folders);
    const [planned] = replace.plan.streams;
    assert.ok(planned?.upload?.rewritten);
    return { replace, planned, upload: planned.upload, path: planned.upload.rewritten.path };
  }

  it('is not written again for a later last sequence', async () => {
    const { replace, planned, upload } = await planWithTemporaryArchive('KEPT');
    const { result } = await finishRun((ctx) => continueSequences(replace.plan, planned, 20n, ctx));
    await discardRestorePlan(replace.plan);
    assert.deepEqual([result.expected.lastSeq, result.upload?.identity], ['20', upload.identity]);
  });

  it('gets a last sequence that needs more bytes than the planned one', async () => {
    const { replace } = await planWithTemporaryArchive('LONGER');
    await publish('LONGER', 116, 1);
    const { compared, actual } = await runReplace(replace);
    assert.deepEqual([compared, actual?.messages, actual?.lastSeq], ['equal', 10, '127']);
  });

  it('causes a rollback if a bit flips without a change of the modification time', async () => {
    const { replace, upload, path } = await planWithTemporaryArchive('FLIPPED');
    const payloads = await readPayloads(server().url, 'FLIPPED');
    const bytes = readFileSync(path);
    bytes[bytes.length - 50_000]! ^= 1;
    writeFileSync(path, bytes);
    upload.identity = await readFileIdentity(path);
    const { outcome, replaced } = await runReplace(replace);
    assert.deepEqual([outcome, replaced?.now], ['failed', 'putBack']);
    assert.deepEqual(await readPayloads(server().url, 'FLIPPED'), payloads);
  });
});
