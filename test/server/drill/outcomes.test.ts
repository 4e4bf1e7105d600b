import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { AckPolicy } from 'nats';
import { inspectSource } from '../../../src/engine/backupSet/read/inspectSource';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { updateDrillFailures } from '../../../src/engine/catalog/logs/drillLog';
import { formatDrillReport } from '../../../src/engine/jobs/drill/formatDrillReport';
import { assessDrill } from '../../../src/engine/jobs/drill/assessDrill';
import { checkStatus } from '../../../src/engine/jobs/unattended/status/checkStatus';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { useTempDir } from '../../support/disk/tempDir';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { runPrune } from '../../support/engine/catalogRun';
import { backUpAll, makeUnrestorable, runDrill, streamOf } from '../../support/engine/drillRun';
import { finishRun } from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsCliPath, natsServerPath, natsServerVersions } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';
import { withClient } from '../../support/streams/sampleStreams';

const oldest = natsServerVersions[0] ?? '';
const newest = natsServerVersions.at(-1) ?? '';
const { signal } = new AbortController();

describe('the outcome of a drill', () => {
  const folder = useTempDir();
  let server: NatsServer;
  const latestOf = (location = folder()) => ({ location, context: 'test' });
  const findLatestSet = async (stream: string, location = folder()) =>
    (await readCatalog(location, 'test')).histories.get(stream)?.latest?.set.directory;

  beforeEach(async () => {
    server = await startNatsServer({ version: newest });
    await withClient(server.url, async (nc, jsm) => {
      for (const name of ['ORDERS', 'OTHER']) {
        await jsm.streams.add({ name });
        for (let index = 0; index < 20; index++) await nc.jetstream().publish(name, `secret content ${index}`);
      }
    });
  });
  afterEach(() => server.stop());

  /** Returns a set that restores, and a newer one that verifies but in which ORDERS does not restore. */
  async function createGoodAndBadSet(location = folder()): Promise<[string, string]> {
    const good = await backUpAll(server.url, location);
    const bad = await backUpAll(server.url, location);
    await makeUnrestorable(bad, 'ORDERS');
    return [good, bad];
  }

  it('marks only the restore point that verifies but does not restore, and prune keeps the older set @quick', async () => {
    const [good, bad] = await createGoodAndBadSet();
    const { result: verified } = await finishRun((ctx) => verifyBackup({ source: bad, parallel: 1 }, ctx), signal);
    assert.equal(verified.whole, true);
    const result = await runDrill(latestOf(), newest);
    assert.deepEqual(
      result.streams.map(({ name, outcome }) => `${name} ${outcome}`),
      ['ORDERS failed', 'OTHER passed'],
    );
    assert.equal(assessDrill(result).status, 'damaged');
    assert.deepEqual([await findLatestSet('ORDERS'), await findLatestSet('OTHER')], [good, bad]);
    const { status, details } = await checkStatus(latestOf());
    assert.equal(status, 'damaged');
    assert.match(details.join('\n'), /Last drill, .*The drill failed[^]*ORDERS: .* failed a drill\. .*transform/);
    assert.deepEqual(
      (await runPrune(folder(), { keepLast: 1 })).map(({ action }) => action),
      ['keep', 'keep'],
    );
  });

  it('clears a mark only when a drill passes on the version that wrote the backup', async () => {
    const [good, bad] = await createGoodAndBadSet();
    await runDrill(bad, newest);
    const renamed = join(dirname(bad), 'before-upgrade');
    renameSync(bad, renamed);
    await finishRun((ctx) => verifyBackup({ source: renamed, parallel: 1 }, ctx), signal);
    assert.equal(await findLatestSet('ORDERS'), good);
    // The oldest server does not receive the invalid field.
    assert.equal(assessDrill(await runDrill(renamed, oldest)).status, 'ok');
    assert.equal(await findLatestSet('ORDERS'), good);
    const set = (await readCatalog(folder(), 'test')).input.sets.find(({ directory }) => directory === renamed);
    await updateDrillFailures(set ?? assert.fail(), [], new Map([['OTHER', 'It did not restore.']]));
    assert.equal(await findLatestSet('OTHER'), good);
    await runDrill(renamed, newest);
    assert.deepEqual([await findLatestSet('ORDERS'), await findLatestSet('OTHER')], [good, renamed]);
  });

  it('only reports a failure on another server version', async () => {
    // nats-server 2.9 rejects a consumer whose filter matches no subject of its stream.
    await withClient(server.url, (_, jsm) =>
      jsm.consumers.add('ORDERS', {
        durable_name: 'idle',
        ack_policy: AckPolicy.Explicit,
        filter_subject: 'elsewhere',
      }),
    );
    const set = await backUpAll(server.url, folder());
    const result = await runDrill(set, oldest, { serverVersion: oldest });
    assert.equal(streamOf(result, 'ORDERS').outcome, 'incompatible');
    assert.equal(assessDrill(result).status, 'incompatible');
    assert.equal(await findLatestSet('ORDERS'), set);
    assert.equal((await checkStatus(latestOf())).status, 'ok');
  });

  it('reports a substitute server version', async () => {
    const { notes, backups } = await runDrill(await backUpAll(server.url, folder()), oldest);
    assert.deepEqual(notes, [
      `The drill uses nats-server ${oldest} as a substitute for ${newest}, which wrote the backup.`,
    ]);
    assert.deepEqual([backups[0]?.backupVersion, backups[0]?.server.version], [newest, oldest]);
  });

  const machineFailures = {
    'does not start': ['echo "nats-server: cannot bind" >&2; exit 1', /did not start: .*cannot bind/],
    'cannot write its files': [`ulimit -f 8; trap '' XFSZ; exec "$server" "$@"`, /file too large/],
  } as const;
  for (const [failure, [script, message]] of Object.entries(machineFailures)) {
    it(`does not blame the backup if the server ${failure}`, async function () {
      if (process.platform === 'win32') this.skip();
      await withClient(server.url, (nc) => nc.jetstream().publish('ORDERS', Buffer.alloc(500_000, 'x')));
      const set = await backUpAll(server.url, folder());
      const lines = [`server='${natsServerPath(newest)}'`, '[ "$1" = --version ] && exec "$server" "$@"', script];
      writeFileSync(folder('nats-server'), ['#!/bin/sh', ...lines].join('\n'), { mode: 0o700 });
      const { outcome, error } = streamOf(
        await runDrill(set, newest, { serverBinary: folder('nats-server') }),
        'ORDERS',
      );
      assert.match(error?.message ?? '', message);
      assert.equal(outcome, 'inconclusive');
      assert.equal(await findLatestSet('ORDERS'), set);
    });
  }

  it('fails for a damaged archive on any server version', async () => {
    const set = await backUpAll(server.url, folder());
    const { archivePath = '' } = (await inspectSource(set)).streams.find(({ name }) => name === 'ORDERS') ?? {};
    const bytes = readFileSync(archivePath);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(archivePath, bytes);
    const result = await runDrill(set, oldest);
    assert.deepEqual([streamOf(result, 'ORDERS').outcome, streamOf(result, 'OTHER').outcome], ['failed', 'passed']);
  });

  it('is incomplete if a named stream has no backup', async () => {
    const result = await runDrill(await backUpAll(server.url, folder()), newest, { streams: ['ORD*', 'ABSENT'] });
    assert.deepEqual(
      result.streams.map(({ name, outcome }) => `${name} ${outcome}`),
      ['ABSENT skipped', 'ORDERS passed'],
    );
    assert.equal(assessDrill(result).status, 'incomplete');
  });

  it('passes for a packed backup of the NATS CLI', async () => {
    const env = { HOME: folder(), XDG_CONFIG_HOME: folder() };
    execFileSync(natsCliPath(), ['--server', server.url, 'stream', 'backup', 'ORDERS', folder('cli')], {
      env,
      stdio: 'pipe',
    });
    execFileSync('tar', ['-czf', folder('cli.tgz'), '-C', folder(), 'cli']);
    const result = await runDrill(folder('cli.tgz'), newest);
    assert.deepEqual([streamOf(result, 'ORDERS').outcome, streamOf(result, 'ORDERS').comparedMessages], ['passed', 20]);
  });

  it('is reported as Markdown in which names are only text', async () => {
    await withClient(server.url, (nc) =>
      nc.request('$JS.API.STREAM.CREATE.<b|[x](y)', '{"name":"<b|[x](y)","subjects":["x"]}'),
    );
    const report = formatDrillReport(await runDrill((await createGoodAndBadSet())[1], newest));
    assert.match(report, /^\| \\<b\\\|\\\[x\\\]\(y\) \| passed \|/m);
    assert.match(report, /^\| OTHER \| passed \| [^|]+ \| 20 of 20 \| 1 to 20 \| 0 of 0 \| {2}\| accepted \|$/m);
    assert.match(report, /## Problems\n\n- ORDERS: .*transform/);
    assert.doesNotMatch(report, /secret content/);
  });

  describe('of an encrypted set in object storage', () => {
    const s3 = useS3Server();
    useKeys([testKey], [testKey]);

    it('is recorded in the bucket', async () => {
      const location = await s3.newLocation();
      const [good] = await createGoodAndBadSet(location);
      const result = await runDrill(latestOf(location), newest);
      assert.deepEqual(
        [streamOf(result, 'ORDERS').outcome, streamOf(result, 'OTHER').comparedMessages],
        ['failed', 20],
      );
      assert.equal(await findLatestSet('ORDERS', location), good);
      const second = await runDrill(latestOf(location), newest);
      assert.deepEqual([assessDrill(second).status, second.backups.length], ['ok', 2]);
    });

    it('is inconclusive without the private key', async () => {
      const location = await s3.newLocation();
      const set = await backUpAll(server.url, location);
      setKeys([testKey], []);
      const { outcome, error } = streamOf(await runDrill(set, newest), 'ORDERS');
      assert.deepEqual([outcome, error?.code], ['inconclusive', 'keyRequired']);
      assert.equal(await findLatestSet('ORDERS', location), set);
    });
  });
});
