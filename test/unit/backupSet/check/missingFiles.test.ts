import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { detectSetChanges } from '../../../../src/engine/backupSet/check/detectSetChanges';
import type { Manifest } from '../../../../src/engine/backupSet/manifest/manifest';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('a manifest that lists thousands of missing files @full', () => {
  const temp = useTempDir();

  /** Creates a set of the streams A, B and C, whose manifest starts with 5,000 missing consumer files of A. */
  async function createSet(): Promise<string> {
    const streams = ['A', 'B', 'C'];
    const writer = await startSampleSet(temp(), streams);
    for (const stream of streams) await writeStreamData(writer, stream);
    const set = await writer.finish(buildManifestContent(streams));
    const manifest = JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as Manifest;
    const missing = Array.from({ length: 5000 }, (_, index) => ({
      path: `config/stream_A_consumer_${index}.json`,
      size: 1,
      sha256: '0'.repeat(64),
    }));
    writeFileSync(join(set, 'manifest.json'), JSON.stringify({ ...manifest, files: [...missing, ...manifest.files] }));
    return set;
  }

  it('is reported with the first 1,000 files and the total', async () => {
    const { problems } = await detectSetChanges(await createSet());
    assert.equal(problems.length, 1001);
    assert.ok(problems.some(({ problem }) => /^5,000 files that .* lists do not exist/.test(problem.message)));
  });

  it('still marks a stream whose only missing file is listed last', async () => {
    const set = await createSet();
    rmSync(join(set, 'data', 'C', 'backup.json'));
    assert.deepEqual([...(await detectSetChanges(set)).byStream.keys()], ['A', 'C']);
  });
});
