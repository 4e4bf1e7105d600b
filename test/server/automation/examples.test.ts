import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { credsAuthenticator } from 'nats';
import { runOrThrow } from '../../support/cli/installTool';
import { readExample, readKubernetesSteps, readSystemdSteps, type ExampleStep } from '../../support/cli/readExamples';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';

describe('the deployment examples', () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const operator = createOperatorSetup();
  const { creds } = operator.createUser('backup');

  async function startServer() {
    const options = { version: natsServerVersions.at(-1) ?? '', config: operator.config };
    const { url } = cleanUp(await startNatsServer(options), (server) => server.stop());
    const authenticator = credsAuthenticator(Buffer.from(creds));
    const nc = cleanUp(await connectTestClient({ servers: url, authenticator }), (client) => client.close());
    return { url, js: nc.jetstream(), jsm: await nc.jetstreamManager() };
  }

  async function startServerWithOrder() {
    const server = await startServer();
    await server.jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
    await server.js.publish('orders', 'first');
    return server;
  }

  /** Runs the steps in order. Only the server's address and the mounted paths differ from the example. */
  async function runSteps(steps: ExampleStep[], url: string): Promise<void> {
    mkdirSync(folder('storage'), { recursive: true });
    writeFileSync(folder('user.creds'), creds);
    for (const { program, args, env, storage, credentialsFile } of steps) {
      assert.equal(program, 'jetstream-backup');
      assert.ok(args.includes(`--directory=${storage}`), `${args[0]} does not use the persistent folder`);
      const variables: NodeJS.ProcessEnv = { ...env, HOME: folder('home') };
      if (env['NATS_URL'] !== undefined) {
        assert.equal(env['NATS_CREDS'], credentialsFile);
        Object.assign(variables, { NATS_URL: url, NATS_CREDS: folder('user.creds') });
      }
      const localArgs = args.map((arg) => arg.replace(`=${storage}`, `=${folder('storage')}`));
      await runOrThrow(process.execPath, [join(repositoryRoot, 'dist', 'cli.js'), ...localArgs], folder(), variables);
    }
  }

  const backupExamples = {
    'the CronJob': () => readKubernetesSteps('backup-cronjob.yaml'),
    'the systemd service': () => readSystemdSteps('jetstream-backup.service'),
  };
  for (const [title, readSteps] of Object.entries(backupExamples)) {
    it(`restore the latest backup of ${title} to a new server with the restore Job`, async () => {
      const original = await startServerWithOrder();
      await runSteps(readSteps(), original.url);
      await original.js.publish('orders', 'second');
      await runSteps(readSteps(), original.url);
      const replacement = await startServer();
      await runSteps(readKubernetesSteps('restore-job.yaml'), replacement.url);
      assert.equal((await replacement.jsm.streams.getMessage('ORDERS', { seq: 2 })).string(), 'second');
    });

    it(`fail ${title} if a stream lost its messages`, async () => {
      const { url, jsm } = await startServerWithOrder();
      await runSteps(readSteps(), url);
      await jsm.streams.delete('ORDERS');
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
      await assert.rejects(runSteps(readSteps(), url), /cli\.js status [^]*ORDERS/);
    });
  }

  it('have units that systemd accepts', function () {
    const units = ['jetstream-backup.service', 'jetstream-backup.timer'];
    // systemd checks that the program exists.
    const program = `ExecStart=${process.execPath}`;
    for (const unit of units)
      writeFileSync(folder(unit), readExample(unit).replaceAll('ExecStart=jetstream-backup', program));
    const { error, status, stderr } = spawnSync('systemd-analyze', ['verify', ...units.map((unit) => folder(unit))], {
      encoding: 'utf8',
    });
    if (error !== undefined) this.skip();
    // An unknown key is only a warning. Warnings about the machine's other units do not count.
    assert.doesNotMatch(stderr, /jetstream-backup/);
    assert.equal(status, 0, stderr);
  });
});
