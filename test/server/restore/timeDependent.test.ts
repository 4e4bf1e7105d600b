import assert from 'node:assert/strict';
import { AckPolicy, headers, RetentionPolicy, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const cases: { name: string; config?: Partial<StreamConfig>; extraHeaders?: Record<string, string> }[] = [
  { name: 'PLAIN' },
  { name: 'ROLLUP', extraHeaders: { 'Nats-Schedule-Rollup': 'sub' } },
  { name: 'UNREAD', config: { retention: RetentionPolicy.Interest } },
];

eachServer('message schedules that became due after the backup', (server, version) => {
  const temp = useTempDir();

  it('are announced by the plan, and do not fail the restore when they fire', async function () {
    if (!isServerVersionAtLeast(version, 14)) this.skip();
    const settings = plainSettings(server().url);
    const set = await withClient(server().url, async (nc, jsm) => {
      for (const { name, config } of cases) {
        await jsm.streams.add({ name, subjects: [`${name}.*`], allow_msg_schedules: true, ...config } as StreamConfig);
        await jsm.consumers.add(name, {
          durable_name: 'C',
          ack_policy: AckPolicy.Explicit,
          filter_subject: `${name}.at`,
        });
        for (let index = 0; index < 5; index++) await nc.jetstream().publish(`${name}.target`);
      }
      const due = `@at ${new Date(Date.now() + 8000).toISOString()}`;
      for (const { name, extraHeaders } of cases) {
        const schedule = headers();
        const values = { 'Nats-Schedule': due, 'Nats-Schedule-Target': `${name}.target`, ...extraHeaders };
        for (const [key, value] of Object.entries(values)) schedule.set(key, value);
        await nc.jetstream().publish(`${name}.at`, 'due', { headers: schedule });
      }
      const { directory = '' } = (await runBackup(backupRequest(settings, temp('sets')))).result;
      await eventually(async () => assert.equal((await jsm.streams.info('PLAIN')).state.last_seq, 7));
      return directory;
    });
    for (const { name } of cases) await deleteStream(server().url, name);

    const { plan, result } = await runRestore(restoreRequest(settings, set));
    for (const { warnings } of plan.streams)
      assert.match(warnings.map(textOfWarning).join(), /past due fires right after the restore/);
    assert.deepEqual(
      result.streams.map(({ outcome, expected, differences }) => [outcome, expected.lastSeq, differences]),
      cases.map(() => ['restored', '6', []]),
    );
  });
});
