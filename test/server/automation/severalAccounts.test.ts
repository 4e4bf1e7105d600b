import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { credsAuthenticator } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { toolFile } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';

describe("the manual's example for several accounts in one location", () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const manual = readFileSync(join(repositoryRoot, 'docs', 'reference', 'schedules.md'), 'utf8');
  const section = /^### Several accounts[^]*?^##/m.exec(manual)?.[0] ?? '';
  const [contextFile = '', backupScript = '', restoreCommand = ''] = [...section.matchAll(/```\w+\n([^]*?)```/g)].map(
    ([, code = '']) => code,
  );
  const toLocalPaths = (code: string) =>
    code.replaceAll('/etc/jetstream-backup', folder()).replaceAll('/mnt/backups', folder('backups'));

  async function runScript(exitCode: number, script: string): Promise<void> {
    const PATH = [folder('bin'), dirname(process.execPath), '/usr/bin', '/bin'].join(delimiter);
    const child = spawn('/bin/sh', ['-c', toLocalPaths(script)], { cwd: folder(), env: { PATH, HOME: folder() } });
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    assert.equal(child.exitCode, exitCode, out + log);
  }

  /** Starts a server with two accounts. Each has a stream EVENTS with one message, which is the account's name. */
  async function startAccounts() {
    const operator = createOperatorSetup();
    const { config, user } = operator.addAccount();
    const users = { billing: operator.createUser('backup'), orders: user };
    const options = { version: natsServerVersions.at(-1) ?? '', config };
    const { url } = cleanUp(await startNatsServer(options), (server) => server.stop());
    const setUp = async (name: keyof typeof users) => {
      writeFileSync(folder(`${name}.creds`), users[name].creds);
      const context = contextFile.replace('orders', name).replace('nats://nats.example.com:4222', url);
      writeFileSync(folder('accounts', `${name}.json`), toLocalPaths(context));
      const authenticator = credsAuthenticator(Buffer.from(users[name].creds));
      const nc = cleanUp(await connectTestClient({ servers: url, authenticator }), (client) => client.close());
      const { streams } = await nc.jetstreamManager();
      await streams.add({ name: 'EVENTS' });
      await nc.jetstream().publish('EVENTS', name);
      return streams;
    };
    return { billing: await setUp('billing'), orders: await setUp('orders') };
  }

  beforeEach(function () {
    // Other systems lack the program `timeout`.
    if (process.platform !== 'linux') this.skip();
    for (const name of ['bin', 'accounts']) mkdirSync(folder(name));
    symlinkSync(toolFile, folder('bin', 'jetstream-backup'));
    symlinkSync(join(repositoryRoot, 'docs', 'examples', 'backup-job.sh'), folder('bin', 'backup-job.sh'));
  });

  it('keeps streams of the same name apart, and restores one account', async () => {
    const { billing, orders } = await startAccounts();
    await runScript(0, backupScript);
    await runScript(0, backupScript);
    assert.deepEqual(readdirSync(folder('backups')).sort(), ['billing', 'orders']);
    for (const streams of [billing, orders]) await streams.delete('EVENTS');
    await runScript(0, restoreCommand);
    assert.equal((await orders.getMessage('EVENTS', { seq: 1 })).string(), 'orders');
    assert.deepEqual(await billing.names().next(), []);
  });

  it('fails if the first account fails, and still backs up the second', async () => {
    await startAccounts();
    writeFileSync(folder('billing.creds'), '');
    await runScript(1, backupScript);
    await runScript(0, 'jetstream-backup verify --directory=/mnt/backups --name=orders');
  });
});
