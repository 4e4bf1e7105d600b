import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, symlinkSync } from 'node:fs';
import { delimiter } from 'node:path';
import { useCleanUp } from '../../support/disk/cleanUp';
import { toolFile, useTool } from '../../support/engine/useTool';
import { readPage } from '../../support/manual';
import { scriptModule } from '../../support/scriptModule';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { runAdminProgram, startOnFreePorts, startStoreProcess } from '../../support/storage/storeProcess';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe("the manual's example of rclone in front of SFTP", () => {
  const { folder, env, run } = useTool();
  const cleanUp = useCleanUp();
  const [, section = ''] = readPage('docs/backups.md').split('## Other storage services');
  const [serve = '', backUp = ''] = [...section.matchAll(/^```sh\n([^]*?)^```/gm)].map(([, script]) => script);

  /** Runs a script whose last line starts a server, and returns the server's port. */
  const startServer = (scriptFor: (port: number) => string, readyText: string) =>
    startOnFreePorts(1, async ([port = 0]) => {
      const args = ['-ec', scriptFor(port).replace(/^rclone serve/m, 'exec $&')];
      const program = { program: '/bin/sh', args, env, folder: mkdtempSync(folder('server-')), readyText };
      cleanUp(await startStoreProcess(program, () => Promise.resolve()), (stop) => stop());
      return port;
    });

  for (const hasShell of [true, false]) {
    it(`keeps backups that verify, prune and repair, ${hasShell ? 'with a shell' : 'without a shell, through a hasher'}`, async () => {
      const { getRclone } = await scriptModule<{ getRclone: () => Promise<string> }>('tools/rclone.mjs');
      for (const name of ['bin', 'sftp']) mkdirSync(folder(name));
      symlinkSync(await getRclone(), folder('bin', 'rclone'));
      symlinkSync(toolFile, folder('bin', 'jetstream-backup'));
      Object.assign(env, {
        PATH: [folder('bin'), env['PATH']].join(delimiter),
        AWS_ACCESS_KEY_ID: randomBytes(8).toString('hex'),
        AWS_SECRET_ACCESS_KEY: randomBytes(16).toString('hex'),
        AWS_EC2_METADATA_DISABLED: 'true',
      });
      const shellOut = (script: string) => runAdminProgram('/bin/sh', ['-ec', script], env);
      const sftpPort = await startServer(
        (port) => `rclone serve sftp '${folder('sftp')}' --addr 127.0.0.1:${port} --user joe --pass hunter2`,
        'SFTP server listening',
      );
      const sftp = `sftp host=127.0.0.1 port=${sftpPort} user=joe pass=hunter2`;
      await shellOut(
        hasShell
          ? `rclone config create offsite ${sftp}`
          : `rclone config create plain ${sftp} shell_type=none; rclone config create offsite hasher remote=plain: auto_size=1P`,
      );
      const withPort = (script: string, port: number) => script.replace('127.0.0.1:8333', `127.0.0.1:${port}`);
      assert.ok(serve.includes('--addr 127.0.0.1:8333') && backUp.includes('--s3-endpoint http://127.0.0.1:8333'));
      const command = withPort(backUp, await startServer((port) => withPort(serve, port), 'Starting s3 server')).trim();
      const where = command.split(' ').slice(2);

      const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (server) => server.stop());
      writeContextFiles(folder(), { prod: { url } });
      const publish = (messageCount: number) =>
        withClient(url, async (nc) => {
          for (let count = 0; count < messageCount; count++)
            await nc.jetstream().publish('ORDERS', randomBytes(512 * 1024));
        });
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
      await shellOut(command);
      // This archive is uploaded in parts.
      await publish(20);
      await run(0, 'backup', ...where, '--incremental');
      await publish(1);
      await run(0, 'backup', ...where, '--incremental');
      await run(0, 'verify', 'latest', ...where);
      await run(0, 'prune', ...where, '--keep-last', '1', '--yes');
      const sets = readdirSync(folder('sftp', 'backups', 'nats', 'prod')).filter((name) => /^\d{4}-/.test(name));
      assert.equal(sets.length, 2, 'only the increment and its base are kept');
      const expected = await readStream(url, 'ORDERS');
      await deleteStream(url, 'ORDERS');
      await run(0, 'repair', ...where, '--yes');
      assert.deepEqual(await readStream(url, 'ORDERS'), expected);
    });
  }
});
