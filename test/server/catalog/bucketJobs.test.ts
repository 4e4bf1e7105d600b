import assert from 'node:assert/strict';
import { withJobMetrics } from '../../../src/engine/jobs/unattended/status/metrics';
import { readFileSync } from 'node:fs';
import {
  checkStatus,
  listBackups,
  minRetryDelayMs,
  runBackupJob,
  ScheduledBackup,
  verifyBackup,
} from '../../../src/engine';
import { markRemoteRun } from '../../../src/engine/catalog/jobs/remoteRunMarker';
import { writeUploadMarker } from '../../../src/engine/backupSet/location/s3/uploadMarker';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { createKeyring, setKeyring } from '../../support/encryption/testKeys';
import { useTempDir } from '../../support/disk/tempDir';
import { deletedSetDirectories, runPrune } from '../../support/engine/catalogRun';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  runBackup,
  runtime,
} from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { refuseDeletes, useFaultyProxy } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';
import { withClient } from '../../support/streams/sampleStreams';
import { writeSet } from '../../unit/catalog/catalogSets';

const { signal } = new AbortController();
const scope = { data: true, consumers: true };
const hourMs = 3_600_000;

describe('jobs and schedules in a bucket', () => {
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  const temp = useTempDir();
  let server: NatsServer;
  let location: string;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
  });
  after(() => server.stop());
  afterEach(() => setKeyring(undefined));
  beforeEach(async () => {
    location = await s3.newLocation();
    s3.useSettings({ endpoint: proxy().endpoint });
    proxy().inject(refuseDeletes);
  });

  /** Runs a backup job, and returns its status followed by its warnings. */
  async function runJob(): Promise<string[]> {
    const settings = plainSettings(server.url);
    const { parallel, checkMessages, keepPartial, toolVersion } = backupRequest(settings, location);
    const request = { ...scope, parallel, checkMessages, keepPartial, toolVersion, backupFolder: location };
    const warnings: string[] = [];
    const outcome = await runBackupJob(
      { ...request, context: 'test', resolveSettings: () => Promise.resolve(settings) },
      createContext(
        signal,
        (event) => void (event.kind === 'message' && event.level === 'warning' && warnings.push(event.text)),
      ),
    );
    const { status } = await withJobMetrics(outcome, temp('job.prom'), [{ context: 'test', job: outcome.job }], signal);
    return [status, ...warnings];
  }
  const backUp = async () => (await runBackup(backupRequest(plainSettings(server.url), location))).result;
  const readGauge = (name: string) =>
    Number(new RegExp(`^jetstream_backup_${name}\\S* (.*)`, 'm').exec(readFileSync(temp('job.prom'), 'utf8'))?.[1]);
  const check = () => checkStatus({ location, context: 'test' });
  const checkAfter = (minutes: number) => {
    proxy().dateShiftMs = minutes * 60_000;
    return check();
  };
  const startRun = (intervalMs?: number) => markRemoteRun(`${location}/test`, 'test', scope, intervalMs);

  it('neither warns nor accumulates records with credentials that cannot delete', async () => {
    assert.deepEqual(await runJob(), ['ok']);
    const keys = await s3.keys(`${location}/test/.catalog`);
    assert.deepEqual([await runJob(), await s3.keys(`${location}/test/.catalog`)], [['ok'], keys]);
    assert.equal((await checkAfter(11)).status, 'ok');
  });

  it('lists and checks with read-only access', async () => {
    await runJob();
    proxy().inject(({ method }) => (method === 'GET' || method === 'HEAD' ? undefined : 'denied'));
    assert.equal((await check()).status, 'ok');
    assert.equal((await listBackups(location, 'test', undefined, signal)).sets[0]?.condition, 'good');
  });

  it("reports a run as killed after ten minutes of silence by the store's clock, until the next run succeeds", async () => {
    await runJob();
    await startRun(hourMs);
    assert.equal((await checkAfter(9)).status, 'ok');
    const { status, details } = await checkAfter(11);
    assert.deepEqual([status, /was killed/.test(details.join())], ['incomplete', true]);
    assert.deepEqual([await runJob(), (await checkAfter(11)).status], [['ok'], 'ok']);
  });

  it('reports a killed run although later runs keep the marker fresh', async () => {
    await runJob();
    await startRun(hourMs);
    // Make the first run's heartbeat look old to the second run.
    const modified = `<LastModified>${new Date(Date.now() - 11 * 60_000).toISOString()}`;
    proxy().inject(() => (reply) => ({
      ...reply,
      body: Buffer.from(String(reply.body).replace(/<LastModified>[^<]*/, modified)),
    }));
    await startRun(hourMs);
    proxy().inject();
    await startRun(hourMs);
    assert.match((await check()).details.join(), /was killed/);
  });

  it('refreshes the marker while a run is in progress', async () => {
    const end = await startRun(10);
    await new Promise<void>((resolve) => proxy().inject(({ method }) => void (method === 'PUT' && resolve())));
    await end();
    const outcome = await checkAfter(11);
    assert.deepEqual('result' in outcome && outcome.result.failedRuns, []);
  });

  for (const fault of ['denied', 'reset'] as const) {
    it(`writes the metrics with the last success if every request fails: ${fault}`, async function () {
      this.timeout(0);
      await runJob();
      const lastSuccess = readGauge('last_success_timestamp_seconds');
      proxy().inject(() => fault);
      assert.equal((await runJob())[0], 'failed');
      assert.ok(lastSuccess > 0);
      assert.deepEqual(['last_run_exit_code', 'last_success_timestamp_seconds'].map(readGauge), [1, lastSuccess]);
    });
  }

  it('prunes the last plain backup only after an encrypted one is verified with the private key', async () => {
    const { identity, recipient } = await generateKey(runtime.threads);
    const useIdentities = (...identities: string[]) =>
      setKeyring({
        ...createKeyring(),
        recipients: () => Promise.resolve([recipient]),
        identities: () => Promise.resolve(identities),
      });
    const verifyAndPrune = async (source: string) => {
      await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx), signal);
      return deletedSetDirectories(await runPrune(location, { keepLast: 1 }));
    };
    proxy().inject();
    const { directory: plain } = await backUp();
    useIdentities();
    const { directory: encrypted = '' } = await backUp();
    assert.deepEqual(await verifyAndPrune(encrypted), []);
    // The verification must also replace a lost upload record.
    await s3.delete(`${encrypted}/.upload.json`);
    useIdentities(identity);
    assert.deepEqual(await verifyAndPrune(encrypted), [plain]);
  });

  describe('a schedule', () => {
    const openWindow = () =>
      new ScheduledBackup({ context: 'test', hours: 6, directory: location, data: true }, temp('state'));
    const mustNotBackUp = () => assert.fail('The backup was started.');

    it('runs once for all windows, which then do not poll the bucket', async () => {
      const reports = await Promise.all([1, 2, 3].map(() => openWindow().runIfDue(backUp, signal)));
      assert.deepEqual(
        reports.flatMap((report) => report?.status ?? []),
        ['ok'],
      );
      proxy().inject();
      assert.ok((await openWindow().getNextBackup()).due > Date.now() + 5 * hourMs);
      assert.deepEqual(proxy().requests, []);
    });

    it('finds the backup of another machine before it runs', async () => {
      assert.equal((await openWindow().getNextBackup()).due, 0);
      await writeSet(location, Date.now(), { A: { first: 1, last: 5 } });
      assert.equal(await openWindow().runIfDue(mustNotBackUp, signal), undefined);
    });

    it('keeps its due time while the bucket cannot be read', async () => {
      await openWindow().runIfDue(backUp, signal);
      const next = await openWindow().getNextBackup();
      proxy().inject(() => 'denied');
      assert.equal(await openWindow().runIfDue(mustNotBackUp, signal), undefined);
      assert.deepEqual(await openWindow().getNextBackup(), next);
    });

    it('records the failure and backs off if the bucket cannot be read when a backup is due', async () => {
      proxy().inject(() => 'denied');
      const started = Date.now();
      const report = await openWindow().runIfDue(mustNotBackUp, signal);
      const { due, problem } = await openWindow().getNextBackup();
      assert.match(report?.summary ?? '', /denied/i);
      assert.deepEqual([problem, due >= started + minRetryDelayMs], [report?.summary, true]);
    });

    it('removes the abandoned upload of an earlier run', async () => {
      const abandoned = `${location}/test/2026-01-01T00-00-00Z-123456789`;
      await writeUploadMarker(abandoned, { state: 'incomplete', objects: new Map() });
      proxy().inject();
      proxy().dateShiftMs = 25 * hourMs;
      await openWindow().runIfDue(backUp, signal);
      assert.deepEqual(await s3.keys(abandoned), []);
    });

    it('keeps one record of its failures in the bucket', async () => {
      for (const window of ['one', 'two']) {
        const schedule = new ScheduledBackup(openWindow().schedule, temp(window));
        await schedule.runIfDue(() => Promise.reject(new Error(`No server for ${window}.`)), signal);
      }
      assert.equal((await s3.keys(location)).length, 1);
      assert.match((await check()).details.join(), /No server for two/);
    });
  });
});
