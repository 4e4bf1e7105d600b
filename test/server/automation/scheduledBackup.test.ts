import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ScheduledBackup, minRetryDelayMs, type BackupRequest } from '../../../src/engine';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a scheduled backup', () => {
  const folder = useTempDir();
  const { signal } = new AbortController();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
  });
  after(() => server.stop());

  const createScheduleInNewWindow = () =>
    new ScheduledBackup({ context: 'test', hours: 6, directory: folder('sets'), data: true }, folder('state'));
  const backUp = async (overrides: Partial<BackupRequest> = {}) =>
    (await runBackup(backupRequest(plainSettings(server.url), folder('sets'), overrides))).result;

  it('runs only once if several windows find that it is due', async () => {
    const reports = await Promise.all([1, 2, 3].map(() => createScheduleInNewWindow().runIfDue(backUp, signal)));
    assert.deepEqual(
      reports.flatMap((report) => report?.status ?? []),
      ['ok'],
    );
    assert.equal(readdirSync(folder('sets', 'test')).length, 1);
  });

  it('computes its due time from the latest complete set, even a manual one', async () => {
    const { directory = '' } = await backUp();
    await backUp({ streams: ['ORDERS'] });
    await backUp({ data: false });
    const { finished } = await readManifest(directory);
    const schedule = createScheduleInNewWindow();
    assert.equal((await schedule.getNextBackup()).due, Date.parse(finished) + 6 * 3_600_000);
    rmSync(join(directory, 'data'), { recursive: true });
    assert.equal((await schedule.getNextBackup()).due, 0);
  });

  it('is not immediately due again if its process crashes during the backup', async () => {
    let due = 0;
    await createScheduleInNewWindow().runIfDue(async () => {
      ({ due } = await createScheduleInNewWindow().getNextBackup());
      return await backUp();
    }, signal);
    assert.ok(due > Date.now());
  });

  it('is followed by a prune only if it succeeded @quick', async () => {
    const retention = { keepLast: 1 };
    const run = (name: string, create: typeof backUp) =>
      new ScheduledBackup({ ...createScheduleInNewWindow().schedule, retention }, folder(name)).runIfDue(
        create,
        signal,
        () => Promise.reject(new Error('pruned')),
      );
    assert.equal((await run('first', () => Promise.reject(new Error('failed'))))?.prune, undefined);
    const report = await run('second', backUp);
    assert.deepEqual([report?.status, report?.prune?.status], ['ok', 'failed']);
    assert.equal((await createScheduleInNewWindow().getNextBackup()).problem, undefined);
  });

  it('is delayed in all windows after an attempt fails', async () => {
    const runFailingBackup = () => backUp({ settings: plainSettings('nats://127.0.0.1:1') });
    const report = await createScheduleInNewWindow().runIfDue(runFailingBackup, signal);
    assert.equal(report?.status, 'failed');
    assert.equal(await createScheduleInNewWindow().runIfDue(backUp, signal), undefined);
    const { due, attempt } = await createScheduleInNewWindow().getNextBackup();
    assert.deepEqual(attempt, { ended: due - minRetryDelayMs, failures: 1, problem: report.summary });
  });
});
