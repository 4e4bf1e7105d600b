import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { commandTable } from '../../../src/cli/commandTable';
import { runOrThrow } from '../../support/cli/installTool';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { useStoreSite } from '../../support/salvage/storeSite';
import { startNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { natsServerPath, natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { createSampleStreams, readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the manual of the command-line tool', () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const { writeStore } = useStoreSite(natsServerVersions.at(-1) ?? '');
  const startServer = async () =>
    cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (server) => server.stop());

  const manual = readFileSync(join(repositoryRoot, 'docs', 'command-line.md'), 'utf8');
  const commandLines = [...manual.matchAll(/^ *((?:\w+=\S+ )*jetstream-backup .*)/gm)].map(([, line = '']) => line);

  it('shows every command', () => {
    const missing = Object.keys(commandTable).filter(
      (name) => !commandLines.some((line) => line.includes(`jetstream-backup ${name} `)),
    );
    assert.deepEqual(missing, []);
  });

  it('restores an account to a new server if its command lines are run in order', async () => {
    const prod = await startServer();
    const target = await startServer();
    await createSampleStreams(prod.url);
    await withClient(prod.url, async (nc) => {
      const { views } = nc.jetstream();
      await (await views.kv('CONFIG')).put('db.url', 'postgres://db');
      await (await views.os('FILES')).putBlob({ name: 'logo.png' }, Buffer.from('logo'));
    });
    writeContextFiles(folder(), { prod: { url: prod.url }, 'new-cluster': { url: target.url } });
    writeFileSync(folder('backup.creds'), createOperatorSetup().createUser('backup').creds);
    cpSync(await writeStore(createSampleStreams), folder('mnt', 'volume'), { recursive: true });
    mkdirSync(folder('bin'));
    symlinkSync(join(repositoryRoot, 'dist', 'cli.js'), folder('bin', 'jetstream-backup'));
    symlinkSync(natsServerPath(prod.version), folder('bin', 'nats-server'));
    const env = { PATH: [folder('bin'), dirname(process.execPath)].join(delimiter), XDG_CONFIG_HOME: folder() };
    const findSet = () => readdirSync(folder('mnt', 'backups', 'prod')).find((name) => name.endsWith('Z')) ?? '';
    for (const line of commandLines) {
      const localLine = line
        .replaceAll('nats://nats.example.com:4222', prod.url)
        .replaceAll(' /mnt/', ' mnt/')
        .replace(/\d{4}-[\dT-]+Z/, findSet);
      await runOrThrow('/bin/sh', ['-c', localLine], folder(), env);
    }
    assert.deepEqual(await readStream(target.url, 'ORDERS'), await readStream(prod.url, 'ORDERS'));
  });
});
