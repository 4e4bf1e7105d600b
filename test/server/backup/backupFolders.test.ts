import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StorageType, type NatsConnection } from 'nats';
import { readChunks } from '../../../src/engine/disk/archiveFile';
import { writeBackupJson } from '../../../src/engine/backupSet/read/backupJson';
import { inspectSource } from '../../../src/engine/backupSet/read/inspectSource';
import { openArchiveFile } from '../../../src/engine/backupSet/write/openArchiveFile';
import type { BackupSetWriter } from '../../../src/engine/backupSet/write/writeSet';
import { formatConfiguration } from '../../../src/engine/config/text/canonicalJson';
import type { ConsumerConfig, StreamConfig } from '../../../src/engine/model';
import { parseJson } from '../../../src/engine/util/json/losslessJson';
import { eachServerTiered } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { connectTestClient } from '../../support/servers/testClient';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';
import { buildManifestContent, startSampleSet } from '../../unit/backupSet/sampleSet';

eachServerTiered('backup folders @quick', (server, version) => {
  const temp = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';
  let nc: NatsConnection;

  const cli = async (...args: string[]) => await runNatsCliOrThrow(['--server', server().url, ...args]);

  const requestApi = async (subject: string, body = '') =>
    parseJson((await nc.request(`$JS.API.${subject}`, body, { timeout: 5000 })).string()) as { config: StreamConfig };

  const readCanonicalStreamConfig = async (stream: string) =>
    formatConfiguration('stream', (await requestApi(`STREAM.INFO.${stream}`)).config);

  async function addStream(name: string, overrides: object = {}): Promise<void> {
    const jsm = await nc.jetstreamManager();
    const { config } = await jsm.streams.add({ name, subjects: [`${name}.>`], ...overrides });
    assert.equal(config.name, name);
    await nc.jetstream().publish(`${name}.x`, 'body');
  }

  async function deleteAllStreams(): Promise<void> {
    const jsm = await nc.jetstreamManager();
    for await (const { config } of jsm.streams.list()) await jsm.streams.delete(config.name);
  }

  /** Adds a stream backup written by the NATS CLI to a backup set, as a backup run would. */
  async function addToSet(set: BackupSetWriter, stream: string, from: string): Promise<void> {
    const [found] = (await inspectSource(from)).streams;
    const folder = await set.createStreamFolder(stream);
    set.addDataFile(stream, writeBackupJson(folder, readFileSync(join(from, 'backup.json'), 'utf8')));
    const archive = await openArchiveFile(folder);
    for await (const chunk of readChunks(found?.archivePath ?? '')) archive.write(chunk);
    set.addDataFile(stream, await archive.finish(format));
  }

  before(async () => {
    nc = await connectTestClient({ servers: server().url });
  });

  after(async () => await nc.close());

  afterEach(deleteAllStreams);

  it('reads a stream folder written by the NATS CLI', async () => {
    await addStream('ORDERS', { max_bytes: 5_000_000_000 });
    await cli('backup', 'stream', 'ORDERS', temp('folder'), '--no-progress');
    const { kind, streams } = await inspectSource(temp('folder'));
    assert.equal(kind, 'streamFolder');
    assert.equal(streams.length, 1);
    const [stream] = streams;
    assert.equal(stream?.problem, undefined);
    assert.equal(stream?.name, 'ORDERS');
    assert.equal(stream.config?.max_bytes, 5_000_000_000);
    assert.equal(stream.state?.['messages'], 1);
    assert.equal(stream.archivePath, temp('folder', format === 'v2' ? 'stream.arc.s2' : 'stream.tar.s2'));
  });

  it('reads an account folder, reporting the empty folder of a memory stream on V1 servers', async () => {
    await addStream('FILE');
    await addStream('MEMORY', { storage: StorageType.Memory });
    await cli('backup', 'account', temp('folder'), '--force');
    const { kind, streams } = await inspectSource(temp('folder'));
    assert.equal(kind, 'accountFolder');
    assert.deepEqual(
      streams.map(({ name, problem }) => [name, problem?.code]),
      [
        ['FILE', undefined],
        ['MEMORY', format === 'v2' ? undefined : 'notABackup'],
      ],
    );
  });

  it('writes a data folder that the NATS CLI can restore, even with unusual stream names', async () => {
    const names = ['ORDERS', 'orders', 'a:b', 'CON', 'A_consumer_B', 'x'.repeat(200)];
    const set = await startSampleSet(temp('backups'), names);
    const before = new Map<string, string>();
    for (const [index, name] of names.entries()) {
      await addStream(name, { subjects: [`s${index}.>`, `${name}.x`] });
      before.set(name, await readCanonicalStreamConfig(name));
      await cli('backup', 'stream', name, temp(`cli${index}`), '--no-progress');
      await addToSet(set, name, temp(`cli${index}`));
    }
    const path = await set.finish(buildManifestContent(names));
    await deleteAllStreams();
    await cli('backup', 'restore', 'account', join(path, 'data'));
    for (const name of names) assert.equal(await readCanonicalStreamConfig(name), before.get(name));
    assert.equal(readdirSync(join(path, 'data')).length, names.length);
    assert.ok(existsSync(join(path, 'data', 'a%3Ab', format === 'v2' ? 'stream.arc.s2' : 'stream.tar.s2')));
  });

  it('writes configuration that round-trips through the NATS CLI byte for byte', async () => {
    await addStream('ORDERS', { max_age: 86_400_000_000_000, max_bytes: 5_000_000_000, description: 'a <b> & ü' });
    // Create the original consumer with the NATS CLI too, because the CLI adds its own `pause_until`.
    await cli('consumer', 'add', 'ORDERS', 'NEW', '--pull', '--filter', 'ORDERS.x', '--defaults');
    const readCanonicalConsumerConfig = async () => {
      const { config } = (await requestApi('CONSUMER.INFO.ORDERS.NEW')) as unknown as { config: ConsumerConfig };
      return formatConfiguration('consumer', config);
    };
    const stream = await readCanonicalStreamConfig('ORDERS');
    const consumer = await readCanonicalConsumerConfig();
    assert.equal(stream, await readCanonicalStreamConfig('ORDERS'));
    assert.ok(!stream.includes('_nats.') && !consumer.includes('_nats.'));
    writeFileSync(temp('stream.json'), stream);
    writeFileSync(temp('consumer.json'), consumer);
    await deleteAllStreams();
    await cli('stream', 'add', 'ORDERS', '--config', temp('stream.json'));
    await cli('consumer', 'add', 'ORDERS', 'NEW', '--config', temp('consumer.json'));
    assert.equal(await readCanonicalStreamConfig('ORDERS'), stream);
    assert.equal(await readCanonicalConsumerConfig(), consumer);
  });
});
