import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, mkdirSync, openSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { credsAuthenticator, RetentionPolicy, StorageType } from 'nats';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { swapSteps } from '../../support/application/useSwapSite';
import {
  readExample,
  readJobSpec,
  readKubernetesJob,
  readSystemdJob,
  toSeconds,
  type ExampleJob,
} from '../../support/cli/readExamples';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { testKey } from '../../support/encryption/testKeys';
import { toolFile } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { readPage } from '../../support/manual';
import { extractQuotedSubjects, permissionsSectionOf } from '../../support/servers/documentedRoles';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { createOperatorSetup } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerPath, natsServerVersions } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';

describe('the deployment examples', () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const operator = createOperatorSetup();
  const { creds } = operator.createUser('backup');

  const script = readExample('backup-job.sh');
  const exampleLocation = 's3://acme-backups/nats';
  /** The real bucket of a test. Without one, a folder stands in for the bucket of the examples. */
  let bucket: { location: string; variables: Record<string, string> } | undefined;

  beforeEach(function () {
    // Other systems lack the program `timeout`.
    if (process.platform !== 'linux') this.skip();
    bucket = undefined;
    for (const name of ['storage', 'volume', 'bin', 'accounts', 'cluster']) mkdirSync(folder(name));
    symlinkSync(toolFile, folder('bin', 'jetstream-backup'));
    for (const name of ['user.creds', 'restore.creds']) writeFileSync(folder(name), creds);
    writeFileSync(folder('system.creds'), operator.createSystemUser().creds);
    writeFileSync(folder('cluster', 'recipients.txt'), testKey.recipient);
    writeFileSync(folder('key.txt'), testKey.identity);
    writeFileSync(folder('backup-job.sh'), script, { mode: 0o755 });
  });

  async function startServer(version = natsServerVersions.at(-1) ?? '') {
    const options = { version, config: operator.config };
    const server = cleanUp(await startNatsServer(options), (started) => started.stop());
    const { url } = server;
    const authenticator = credsAuthenticator(Buffer.from(creds));
    const nc = cleanUp(await connectTestClient({ servers: url, authenticator }), (client) => client.close());
    return { url, log: () => server.log(), js: nc.jetstream(), jsm: await nc.jetstreamManager() };
  }

  async function startServerWithOrder(version?: string) {
    const server = await startServer(version);
    await server.jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
    await server.js.publish('orders', 'first');
    return server;
  }

  /** Starts an example's command. Only the addresses and the mounted paths differ from the example. */
  function startJob({ command, env, storage, hasBucketVariables, secrets, scriptFile }: ExampleJob, url: string) {
    assert.ok(command.includes(`--directory=${exampleLocation}`), 'The job does not use the bucket.');
    for (const [path] of [...command, ...Object.values(env)].join(' ').matchAll(/\/etc\/\S+/g))
      assert.ok(
        secrets.some((each) => path.startsWith(each)),
        `The job lacks ${path}`,
      );
    writeFileSync(folder('accounts', 'orders.json'), JSON.stringify({ url, creds: folder('user.creds') }));
    writeFileSync(folder('cluster', 'system.json'), JSON.stringify({ url, creds: folder('system.creds') }));
    const toLocalPath = (word: string) =>
      word
        .replace(/\/etc\/jetstream-(backup|drill)|^\/var\/(tmp|cache)/, folder())
        .replace(`=${storage}`, `=${folder('volume')}`)
        .replace(exampleLocation, bucket?.location ?? folder('storage'));
    const variables = {
      ...Object.fromEntries(
        Object.entries(env).map(([name, value]) => [name, name === 'NATS_URL' ? url : toLocalPath(value)]),
      ),
      ...(hasBucketVariables && bucket?.variables),
      HOME: folder('home'),
      XDG_CONFIG_HOME: folder('home'),
      PATH: [folder('bin'), dirname(process.execPath), '/usr/bin', '/bin'].join(delimiter),
    };
    const [program = '', ...args] = command.map((word) =>
      word === scriptFile ? folder('backup-job.sh') : toLocalPath(word),
    );
    const child = spawn(program, args, { cwd: folder(), env: variables });
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { child, ended: ended.then(([out, log]) => ({ code: child.exitCode, output: out + log })) };
  }

  async function runJob(exitCode: number, job: ExampleJob, url: string): Promise<string> {
    const { code, output } = await startJob(job, url).ended;
    assert.equal(code, exitCode, output);
    return output;
  }

  const listSets = () => readdirSync(folder('storage', 'orders')).filter(isSetFolderName);

  const backUpByHand = (job: ExampleJob, url: string) =>
    runJob(
      0,
      {
        ...job,
        command: [
          'jetstream-backup',
          'backup',
          ...job.command.filter((word) => /^--(context|directory|recipients-file)=/.test(word)),
        ],
      },
      url,
    );

  /** Writes two sets more than the job's `--keep-last`, and returns the name of one that its rule does not keep. */
  async function createPrunableSet(job: ExampleJob, url: string): Promise<string> {
    const kept = Number(/--keep-last=(\d+)/.exec(script)?.[1]);
    for (let count = 0; count < kept + 2; count++) await backUpByHand(job, url);
    // If midnight falls after the first set, the rule keeps that one instead of the second.
    const [first = '', second = ''] = listSets().sort();
    return first.slice(0, 10) === second.slice(0, 10) ? first : second;
  }

  /** Makes the backup wait indefinitely for its credentials. */
  function blockCredentials(): void {
    rmSync(folder('user.creds'));
    execFileSync('mkfifo', [folder('user.creds')]);
  }

  const backupExamples = {
    'the CronJob': () => readKubernetesJob('backup-cronjob.yaml'),
    'the systemd service': () => readSystemdJob('jetstream-backup.service'),
  };
  for (const [title, readJob] of Object.entries(backupExamples)) {
    it(`restore the latest backup of ${title} to a new server with the restore Job`, async () => {
      const original = await startServerWithOrder();
      await runJob(0, readJob(), original.url);
      await original.js.publish('orders', 'second');
      await runJob(0, readJob(), original.url);
      const replacement = await startServer();
      await runJob(0, readKubernetesJob('restore-job.yaml'), replacement.url);
      assert.equal((await replacement.jsm.streams.getMessage('ORDERS', { seq: 2 })).string(), 'second');
    });

    it(`fail ${title} if a stream lost its messages`, async () => {
      const { url, jsm } = await startServerWithOrder();
      await runJob(0, readJob(), url);
      await jsm.streams.delete('ORDERS');
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
      assert.match(await runJob(7, readJob(), url), /ORDERS[^]*status exited with 7/);
    });

    it(`fail ${title} after an incomplete backup, but prune and check the status first`, async () => {
      // Before 2.15, the messages of a work queue in memory cannot be saved.
      const { url, js, jsm } = await startServerWithOrder(natsServerVersions[0]);
      const prunable = await createPrunableSet(readJob(), url);
      await jsm.streams.add({ name: 'CACHE', storage: StorageType.Memory, retention: RetentionPolicy.Workqueue });
      await js.publish('CACHE', 'value');
      assert.match(await runJob(3, readJob(), url), /backup exited with 3[^]*status exited with \d/);
      assert.ok(!listSets().includes(prunable));
    });

    it(`cancel a hung backup of ${title}, and still prune and check the status`, async () => {
      const { url } = await startServerWithOrder();
      const prunable = await createPrunableSet(readJob(), url);
      writeFileSync(folder('backup-job.sh'), script.replace(/^step \w+ backup/m, 'step 3s backup'));
      blockCredentials();
      const output = await runJob(124, readJob(), url);
      assert.match(output, /backup was canceled, because it did not finish within 3s/);
      assert.match(output, /^orders: The backups /m);
      assert.ok(!listSets().includes(prunable));
    });

    it(`end ${title} before its next run, but not before the time limits of its steps`, () => {
      const grace = toSeconds(/timeout -k (\w+)/.exec(script)?.[1] ?? '');
      const limits = [...script.matchAll(/^step (\w+) /gm)].map(([, limit = '']) => toSeconds(limit) + grace);
      const { secondsPerAttempt } = readJob();
      assert.equal(limits.length, 3);
      assert.ok(secondsPerAttempt > limits.reduce((sum, limit) => sum + limit));
      assert.ok(secondsPerAttempt < toSeconds('12h'));
    });
  }

  describe('with a bucket and the backup user of the manual', () => {
    const s3 = useS3Server();
    const drillExamples = {
      'the CronJob': () => readKubernetesJob('drill-cronjob.yaml'),
      'the systemd service': () => readSystemdJob('jetstream-drill.service'),
    };

    beforeEach(async () => {
      const names = readPage('docs/automation.md').match(/\bAWS_\w+(?==)/g) ?? assert.fail('bucket.env is not shown');
      const variables = Object.fromEntries(names.map((name) => [name, s3.env[name] ?? assert.fail(name)]));
      bucket = { location: await s3.newLocation(), variables };
      const [, publish = ''] = permissionsSectionOf('Example: a backup user').split('publish:');
      writeFileSync(
        folder('user.creds'),
        operator.createUser('backup', { allow: extractQuotedSubjects(publish) }).creds,
      );
      // The drill downloads nothing if it finds the version of the backup.
      symlinkSync(natsServerPath(natsServerVersions.at(-1) ?? ''), folder('bin', 'nats-server'));
    });

    for (const title of ['the CronJob', 'the systemd service'] as const) {
      it(`write an increment with ${title}, drill it, and merge it after a wipe`, async () => {
        const { url, log, js, jsm } = await startServerWithOrder();
        // An increment that is most of its stream would become a full backup.
        for (let count = 0; count < 20; count++) await js.publish('orders', 'earlier');
        await runJob(0, backupExamples[title](), url);
        await js.publish('orders', 'in the increment');
        await runJob(0, backupExamples[title](), url);
        assert.doesNotMatch(log(), /Violation/);
        const keys = await s3.keys(bucket?.location ?? '');
        assert.equal(keys.filter((key) => key.endsWith('/increment.arc.s2.age')).length, 1, keys.join('\n'));

        assert.match(await runJob(0, drillExamples[title](), url), /drill passed .*22 messages compared/);

        await jsm.streams.delete('ORDERS');
        await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
        await js.publish('orders', 'after the wipe');
        await runJob(0, readKubernetesJob('restore-job.yaml'), url);
        const messages = await Promise.all([22, 23].map((seq) => jsm.streams.getMessage('ORDERS', { seq })));
        assert.deepEqual(
          messages.map((message) => message.string()),
          ['in the increment', 'after the wipe'],
        );
        assert.equal(readdirSync(folder('volume', 'orders')).filter(isSetFolderName).length, 1);
        await runJob(0, backupExamples[title](), url);
      });
    }
  });

  it('give each command of the script only its own flags, with their separate values', async () => {
    const { url } = await startServerWithOrder();
    const job = readSystemdJob('jetstream-backup.service');
    const command = [...job.command, '--exclude', 'TMP_*', '--exclude-account', 'test', '--quiet'];
    await runJob(0, { ...job, command }, url);
  });

  it('keep a backup that was taken by hand earlier on the same day', async () => {
    const job = readSystemdJob('jetstream-backup.service');
    const { url } = await startServerWithOrder();
    await backUpByHand(job, url);
    await runJob(0, job, url);
    assert.equal(listSets().length, 2);
  });

  for (const name of ['backup-cronjob.yaml', 'drill-cronjob.yaml', 'restore-job.yaml']) {
    it(`have the fields that restricted Pod Security requires in ${name}`, () => {
      const { securityContext: pod, containers } = readJobSpec(name).template.spec;
      assert.deepEqual([pod.runAsNonRoot, pod.seccompProfile], [true, { type: 'RuntimeDefault' }]);
      for (const { securityContext } of containers)
        assert.deepEqual(securityContext, { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } });
    });
  }

  for (const step of ['before the deletion', 'before the upload', 'before the fence is deleted'] as const) {
    it(`finish every merge in the next pod if the restore Job is killed ${step}`, async () => {
      const streams = ['INVOICES', 'ORDERS', 'PAYMENTS'];
      const { url, js, jsm } = await startServer();
      const createStreams = async (payload: string) => {
        for (const name of streams) await jsm.streams.add({ name }).then(() => js.publish(name, payload));
      };
      const relay = await startRelay({
        target: new URL(url).host,
        hold: (bytes) => {
          if (pod?.child.killed !== false || !swapSteps[step].test(bytes.toString('latin1'))) return undefined;
          pod.child.kill('SIGKILL');
          return new Promise(() => undefined);
        },
      });
      cleanUp(relay, () => relay.cut());
      let pod: ReturnType<typeof startJob> | undefined = undefined;
      await createStreams('old');
      await runJob(0, readKubernetesJob('backup-cronjob.yaml'), relay.url);
      for (const name of streams) await jsm.streams.delete(name);
      await createStreams('new');
      const job = readKubernetesJob('restore-job.yaml');
      // Each pod has its own home folder and host name, so the second one has to watch the first one's heartbeat.
      writeFileSync(folder('hostname.cjs'), "require('node:os').hostname = () => 'first-pod';");
      const env = { ...job.env, NODE_OPTIONS: '--require ./hostname.cjs', XDG_CACHE_HOME: folder('first-pod') };
      pod = startJob({ ...job, env }, relay.url);
      const { code, output } = await pod.ended;
      assert.equal(code, null, output);
      relay.dropConnections();
      await runJob(0, job, relay.url);
      assert.deepEqual(await jsm.streams.names().next(), streams);
      for (const name of streams) {
        const messages = await Promise.all([1, 2].map((seq) => jsm.streams.getMessage(name, { seq })));
        assert.deepEqual(
          messages.map((message) => message.string()),
          ['old', 'new'],
        );
        assert.equal((await js.publish(name)).seq, 3);
      }
      await runJob(0, readKubernetesJob('backup-cronjob.yaml'), relay.url);
    });
  }

  it('start another pod of the restore Job only after a cancellation or a kill', () => {
    const { backoffLimit, podFailurePolicy } = readJobSpec('restore-job.yaml');
    const { onExitCodes } = podFailurePolicy?.rules.find(({ action }) => action === 'FailJob') ?? {};
    assert.ok(backoffLimit > 0);
    assert.deepEqual(onExitCodes, { operator: 'NotIn', values: [130, 137, 143] });
  });

  it('fail with the exit code of a backup that saved nothing, and keep the last good set', async () => {
    const job = readSystemdJob('jetstream-backup.service');
    const { url } = await startServerWithOrder();
    await runJob(0, job, url);
    const sets = listSets();
    writeFileSync(folder('user.creds'), createOperatorSetup().createUser('stranger').creds);
    assert.match(await runJob(1, job, url), /backup exited with 1[^]*status exited with 3/);
    assert.deepEqual(listSets(), sets);
  });

  it('cancel the backup and start no further step if only the shell receives SIGTERM, as in a pod', async () => {
    const { url } = await startServerWithOrder();
    blockCredentials();
    const { child, ended } = startJob(readKubernetesJob('backup-cronjob.yaml'), url);
    // The open fails until the backup has opened the other end.
    const writer = await eventually(() => openSync(folder('user.creds'), constants.O_WRONLY | constants.O_NONBLOCK));
    child.kill('SIGTERM');
    const { code, output } = await ended.finally(() => closeSync(writer));
    assert.equal(code, 130, output);
    assert.match(output, /canceled/);
    assert.doesNotMatch(output, /prune|status/);
  });

  it('have units that systemd accepts', function () {
    const units = ['jetstream-backup', 'jetstream-drill'].flatMap((name) => [`${name}.service`, `${name}.timer`]);
    // systemd checks that the program exists.
    for (const unit of units)
      writeFileSync(folder(unit), readExample(unit).replace(/^ExecStart=\S+/m, `ExecStart=${process.execPath}`));
    const { error, status, stderr } = spawnSync('systemd-analyze', ['verify', ...units.map((unit) => folder(unit))], {
      encoding: 'utf8',
    });
    if (error !== undefined) this.skip();
    // An unknown key is only a warning. Warnings about the machine's other units do not count.
    assert.doesNotMatch(stderr, /jetstream-/);
    assert.equal(status, 0, stderr);
  });
});
