import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { findUnlistedFiles } from '../../../../src/engine/backupSet/check/checkListing';
import { findBackups } from '../../../../src/engine/backupSet/read/findBackups';
import type { Manifest } from '../../../../src/engine/backupSet/manifest/manifest';
import { readManifest, writeManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { useTempDir } from '../../../support/disk/tempDir';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';
import { buildManifestContent } from '../sampleSet';

const names = Array.from({ length: 10_000 }, (_, index) => `STREAM_${index}_of_a_large_account`);

/** Returns a real hash, so that the parser cannot reuse a string that it has already seen. */
const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');

/**
 * Builds a manifest of 10,000 streams with two consumers each. A few streams have a consumer that the server omitted.
 */
function buildLargeManifest(): Manifest {
  const { streams, ...rest } = buildManifestContent(names);
  const filesOf = (name: string) => [
    `config/stream_${name}.json`,
    `config/stream_${name}_consumer_NEW.json`,
    `config/stream_${name}_consumer_DISPATCH.json`,
    `data/${name}/backup.json`,
    `data/${name}/stream.tar.s2`,
  ];
  return {
    ...rest,
    streams: streams.map((stream, index) => ({
      ...stream,
      folder: stream.name,
      missingConsumers: index % 100 === 0 ? [missingConsumer] : [],
    })),
    files: names.flatMap(filesOf).map((path) => ({ path, size: 600, sha256: sha256(path) })),
  };
}

const missingConsumer: Manifest['streams'][number]['missingConsumers'][number] = {
  name: 'LEFT_OUT',
  config: { durable_name: 'LEFT_OUT', max_bytes: 9223372036854775807n },
  position: {
    delivered: { consumer: 9007199254740993n, stream: 18446744073709551615n },
    ackFloor: { consumer: 1n, stream: 2n },
    ackPending: 3,
    redelivered: 0,
  },
};

describe('the manifest of 10,000 streams @full', () => {
  const temp = useTempDir();
  const manifest = buildLargeManifest();

  it('round-trips without blocking the event loop for more than 50 ms', async () => {
    let round = 0;
    await assertNonBlocking('writing', () => {
      const folder = temp(String((round += 1)));
      mkdirSync(folder);
      return writeManifest(folder, manifest);
    });
    assert.deepEqual(await assertNonBlocking('reading', () => readManifest(temp('1'))), manifest);
  });

  it('is found and summarized without blocking the event loop', async () => {
    await writeManifest(temp(), manifest);
    const found = await assertNonBlocking('finding', () => takeFirst(findBackups(temp())));
    assert.equal(found?.kind === 'set' && found.summary.verified, names.length);
  });

  it('is checked for unlisted files without blocking the event loop', async () => {
    assert.deepEqual(await assertNonBlocking('finding unlisted files', () => findUnlistedFiles(manifest)), []);
  });
});

describe('an artificially large manifest @full', () => {
  const temp = useTempDir();

  it('is inspected without blocking the event loop, whether it is valid or not', async () => {
    const { streams, ...rest } = buildManifestContent(['S']);
    const head = { kind: 'jetstream-backup-set', version: 1, ...rest, streams: [{ ...streams[0], folder: 'S' }] };
    const formatFileEntry = (id: number) => `{"path":"config/${id}","size":1,"sha256":"${'0'.repeat(64)}"}`;
    const files = Array.from({ length: 300_000 }, (_, id) => formatFileEntry(id)).join();
    writeFileSync(temp('manifest.json'), `${JSON.stringify(head).slice(0, -1)},"files":[${files}]}`);
    assert.equal((await assertNonBlocking('finding 300,000 files', () => takeFirst(findBackups(temp()))))?.kind, 'set');
    writeFileSync(temp('manifest.json'), '['.repeat(95_000_000));
    assert.equal(
      (await assertNonBlocking('finding a manifest that contains only brackets', () => takeFirst(findBackups(temp()))))
        ?.kind,
      'damaged',
    );
  });
});

async function takeFirst<T>(values: AsyncIterable<T>): Promise<T | undefined> {
  for await (const value of values) return value;
  return undefined;
}
