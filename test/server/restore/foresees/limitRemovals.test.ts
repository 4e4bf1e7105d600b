import assert from 'node:assert/strict';
import { StorageType, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { JsonObject } from '../../../../src/engine/model';
import { eventually } from '../../../support/eventually';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../../support/streams/streamFolder';

const messageCount = 2000;
const subjectCount = 40;
const dayMs = 24 * 3_600_000;

eachServerTiered('limits on a restored stream', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);

  const createStream = (config: Partial<StreamConfig> = {}) =>
    withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'BIG', subjects: ['big.*'], storage: StorageType.File, ...config });
      const publish = (id: number) => nc.jetstream().publish(`big.${id % subjectCount}`, 'x'.repeat(id % 100));
      await Promise.all(Array.from({ length: messageCount }, (_, id) => publish(id)));
    });

  async function backUp(): Promise<string> {
    const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams: ['BIG'] }));
    return result.directory ?? '';
  }

  /**
   * Restores with `config` as an override. Returns the plan's warnings, the remaining message count and the reported
   * reason for removed messages.
   */
  async function restoreWithConfig(set: string, config: JsonObject) {
    const { plan, result } = await runRestore(restoreRequest(settings(), set, { overrides: { config } }));
    const [stream] = result.streams;
    assert.equal(stream?.outcome, 'restored', stream?.error?.message);
    assert.deepEqual([stream.compared, stream.differences], ['equal', []]);
    await deleteStream(server().url, 'BIG');
    const warnings = plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '';
    return { warnings, left: stream.actual?.messages ?? 0, because: stream.explained[0]?.because };
  }

  it('are reported with the number of messages they remove, individually and combined @quick', async () => {
    await createStream();
    const set = await backUp();
    await deleteStream(server().url, 'BIG');

    const perSubject = await restoreWithConfig(set, { max_msgs_per_subject: 5 });
    assert.equal(perSubject.left, 5 * subjectCount);
    assert.equal(perSubject.warnings, 'max_msgs_per_subject is 5: 1,800 of 2,000 messages will be removed.');
    assert.equal(perSubject.because, 'max_msgs_per_subject is 5');

    const bytes = await restoreWithConfig(set, { max_bytes: 50_000 });
    const [, maxRemoved] = /up to ([\d,]+) of 2,000 messages will be removed/.exec(bytes.warnings) ?? [];
    const slack = Number(maxRemoved?.replace(',', '')) - (messageCount - bytes.left);
    assert.ok(slack >= 0 && slack < 5, `${bytes.warnings} ${bytes.left} were left`);
    assert.equal(bytes.because, 'max_bytes is 50,000');

    const combinedLimitsResult = await restoreWithConfig(set, { max_bytes: 80_000, max_msgs_per_subject: 20 });
    assert.ok(combinedLimitsResult.left < 20 * subjectCount + 1 && combinedLimitsResult.left > 0);
    assert.match(combinedLimitsResult.because ?? '', /^max_/);
  });

  it('do not prevent a "restoredDiffers" error if more messages are missing than they would remove', async () => {
    await createStream();
    const fullSet = await backUp();
    await withClient(server().url, (_, jsm) => jsm.streams.purge('BIG', { keep: 1 }));
    const almostEmptySet = await backUp();
    await deleteStream(server().url, 'BIG');
    for (const config of [{ max_bytes: 150_000 }, { max_msgs_per_subject: 40 }]) {
      const createRestorePlan = async (set: string) =>
        (await finishRun((ctx) => planRestore(restoreRequest(settings(), set, { overrides: { config } }), ctx))).result;
      const plan = await createRestorePlan(fullSet);
      const [planned] = plan.streams;
      const sent = (await createRestorePlan(almostEmptySet)).streams[0]?.upload;
      assert.ok(planned?.upload !== undefined && sent !== undefined);
      // Simulate a server that lost all but one message of the first archive.
      const { archiveBytes } = sent.summary;
      const upload: PlannedUpload = { ...sent, summary: { ...planned.upload.summary, archiveBytes } };
      const lossyPlan = { ...plan, streams: [{ ...planned, upload }] };
      const { result } = await finishRun((ctx) => restore(restoreRequest(settings(), fullSet), lossyPlan, ctx));
      assert.equal(result.streams[0]?.actual?.messages, 1);
      assert.equal(result.streams[0].error?.code, 'restoredDiffers', JSON.stringify(config));
      await deleteStream(server().url, 'BIG');
    }
  });

  it('apply max_msgs_per_subject only to the messages that remain in the archive', async () => {
    await createStream({ max_msgs_per_subject: 3 });
    const set = await backUp();
    await deleteStream(server().url, 'BIG');
    const unchangedLimitResult = await restoreWithConfig(set, {});
    assert.deepEqual(unchangedLimitResult, { warnings: '', left: 3 * subjectCount, because: undefined });
    const lowerLimitResult = await restoreWithConfig(set, { max_msgs_per_subject: 2 });
    assert.equal(lowerLimitResult.warnings, 'max_msgs_per_subject is 2: 40 of 120 messages will be removed.');
    assert.equal(lowerLimitResult.left, 2 * subjectCount);
  });

  it('are reported with the number of messages older than max_age', async () => {
    const now = Date.now();
    const times = Array.from({ length: 300 }, (_, index) => now - (index < 100 ? 3 * dayMs : dayMs / 24));
    const config = { name: 'BIG', subjects: ['big.*'], max_age: 2 * dayMs * 1e6 };
    const format = hasArchiveV2(version) ? 'v2' : 'v1';
    const archive = { format, config, subjects: times.map((_, index) => `big.${index}`), times } as const;
    const set = await writeStreamFolder(folder('old'), archive);
    const { plan, result } = await runRestore(restoreRequest(settings(), set));
    const warning = plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '';
    assert.match(warning, /^max_age is 2 d: 100 of 300 messages will be removed immediately as expired\./);
    const [stream] = result.streams;
    assert.deepEqual([stream?.outcome, stream?.differences], ['restored', []]);
    // With a V2 archive, the server restores all messages and checks their age right after it replies.
    if (stream?.actual?.messages !== 300) assert.equal(stream?.explained[0]?.because, 'max_age is 2 d');
    await withClient(server().url, async (_, jsm) => {
      await eventually(async () => assert.equal((await jsm.streams.info('BIG')).state.messages, 200));
    });
    await deleteStream(server().url, 'BIG');
  });
});
