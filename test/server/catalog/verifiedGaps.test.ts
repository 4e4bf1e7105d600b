import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { headers } from 'nats';
import type { BackupListing, VerifyResult } from '../../../src/engine';
import type { ManifestStream } from '../../../src/engine/backupSet/manifest/manifest';
import { readManifest, writeManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { CatalogReader } from '../../../src/engine/catalog/catalogReader';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { readDecompressedTar } from '../../support/disk/readDecompressedTar';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun } from '../../support/engine/engineRun';
import { useLocationTool } from '../../support/engine/locationTool';
import { parseTarFiles, serializeTarFile } from '../../support/mutation/mutateTar';
import { startNatsServer, withNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { encodeS2, tarEnd } from '../../unit/archive/makeArchive';
import { verify } from '../../unit/archive/verify';

describe('a backup in which only a later check finds a skipped block', () => {
  const folder = useTempDir();
  let server: NatsServer;
  let older: string;
  let newer: string;
  const { start, run, runForResult } = useLocationTool(folder, () => server.url);
  const backUp = async () => (await runForResult<{ directory: string }>(0, 'backup')).directory;
  const listConditions = async () =>
    (await runForResult<BackupListing>(0, 'list')).sets.map(({ condition }) => condition);

  beforeEach(async () => {
    server = await startNatsServer({ version: newestV1Version });
    await withClient(server.url, async (nc, jsm) => {
      // With this limit, the server uses blocks of 32 kB.
      await jsm.streams.add({ name: 'S', subjects: ['s'], max_bytes: 120_000 });
      for (let count = 0; count < 100; count += 1) await nc.jetstream().publish('s', 'x'.repeat(1000));
    });
    older = await backUp();
    newer = await backUp();
    await removeSecondBlock(newer);
  });
  afterEach(() => server.stop());

  it('does not replace the older backup in a prune @quick', async () => {
    await run(3, 'verify', newer);
    await run(0, 'prune', '--keep-last', '1', '--yes');
    assert.ok(existsSync(older));
  });

  it('is reported by status until a complete backup follows', async () => {
    await run(0, 'status');
    await run(3, 'verify', newer);
    const { out, log } = await run(3, 'status');
    assert.match(out + log, /S: .*missing \d+ messages with sequences from \d+ to \d+/);
    assert.deepEqual(await listConditions(), ['good', 'incomplete']);
    await backUp();
    await run(0, 'status');
  });

  it('is passed over by a default restore', async () => {
    await run(3, 'verify', newer);
    await deleteStream(server.url, 'S');
    const { out, log } = await start('restore', '--yes').ended;
    assert.ok((out + log).includes(basename(newer)), out + log);
    assert.equal((await readStream(server.url, 'S')).messages.length, 100);
  });

  it('is remembered after the plan of a restore found the gap', async () => {
    await deleteStream(server.url, 'S');
    await start('restore', newer, '--dry-run').ended;
    assert.deepEqual(await listConditions(), ['good', 'incomplete']);
  });

  it('stays incomplete in a copy', async () => {
    await run(3, 'verify', newer);
    await run(0, 'copy', newer, folder('offsite'));
    const catalog = await new CatalogReader().read([folder('offsite')], 'prod');
    assert.deepEqual(
      catalog.histories.get('S')?.points.map(({ isComplete }) => isComplete),
      [false],
    );
  });

  it('stays incomplete after the set is renamed', async () => {
    await run(3, 'verify', join(newer, 'data', 'S'));
    renameSync(newer, folder('backups', 'prod', 'before-migration'));
    assert.deepEqual(await listConditions(), ['good', 'incomplete']);
  });

  it('is incomplete for a reader that has cached the set, even if the location is not writable', async () => {
    rmSync(folder('backups', 'prod', '.catalog'), { recursive: true });
    writeFileSync(folder('backups', 'prod', '.catalog'), 'not a folder');
    const reader = new CatalogReader();
    const findLatest = async () => (await reader.read([folder('backups')], 'prod')).histories.get('S')?.latest;
    assert.equal((await findLatest())?.set.directory, newer);
    const request = { source: newer, parallel: 1, verifications: reader.verifications };
    await finishRun<VerifyResult>((ctx) => verifyBackup(request, ctx));
    assert.equal((await findLatest())?.set.directory, older);
  });
});

describe('a backup in which only a later check finds an unrestorable message', () => {
  const folder = useTempDir();
  let url: string;
  const { run, runForResult } = useLocationTool(folder, () => url);

  it('is incomplete after a verification', async () => {
    // Servers before 2.11 accept any Nats-TTL value, and later servers keep it.
    await withNatsServer({ version: '2.9.10' }, async (server) => {
      ({ url } = server);
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'S', subjects: ['s'] });
        const invalid = headers();
        invalid.set('Nats-TTL', 'soon');
        await nc.jetstream().publish('s', 'body', { headers: invalid });
      });
      await run(0, 'backup');
    });
    const { directory } = await withNatsServer({ version: newestVersion }, async (server) => {
      ({ url } = server);
      await run(0, 'restore', '--yes');
      return await runForResult<{ directory: string }>(3, 'backup');
    });
    const manifest = readFileSync(join(directory, 'manifest.json'), 'utf8');
    writeFileSync(join(directory, 'manifest.json'), manifest.replace('"notRestorable"', '"unknown"'));
    const readCondition = async () => (await runForResult<BackupListing>(0, 'list')).sets.at(-1)?.condition;
    assert.equal(await readCondition(), 'good');
    await run(3, 'verify', directory);
    assert.equal(await readCondition(), 'incomplete');
  });
});

/** Turns a set into one that a release without the check for skipped blocks could have written. */
async function removeSecondBlock(set: string): Promise<void> {
  const path = `data/S/${readdirSync(join(set, 'data', 'S')).find((name) => name.endsWith('.s2'))}`;
  const kept = parseTarFiles(readDecompressedTar(join(set, path))).filter((file) => !file.path.endsWith('/2.blk'));
  const archive = encodeS2(Buffer.concat([...kept.flatMap(serializeTarFile), tarEnd]));
  writeFileSync(join(set, path), archive);
  const { messages, bytes, archiveBytes, uncompressedBytes } = await verify(archive, { stream: 'S' });
  const manifest = await readManifest(set);
  const file = { path, size: archive.length, sha256: createHash('sha256').update(archive).digest('hex') };
  const update = (stream: ManifestStream) => ({ ...stream, messages, bytes, archiveBytes, uncompressedBytes });
  rmSync(join(set, 'manifest.json'));
  await writeManifest(set, {
    ...manifest,
    streams: manifest.streams.map(update),
    files: manifest.files.map((each) => (each.path === path ? file : each)),
  });
}
