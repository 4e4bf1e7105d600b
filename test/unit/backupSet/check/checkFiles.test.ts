import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkFiles } from '../../../../src/engine/backupSet/check/checkFiles';
import { readManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('checkFiles', () => {
  const temp = useTempDir();

  async function createTestSet(): Promise<string> {
    const set = await startSampleSet(temp(), ['A', 'B']);
    await set.writeConfiguration('A', { name: 'A' }, []);
    await set.writeConfiguration('B', { name: 'B' }, []);
    await writeStreamData(set, 'A');
    await writeStreamData(set, 'B');
    return await set.finish(buildManifestContent(['A', 'B']));
  }

  it('finds no problems in an unmodified set', async () => {
    const path = await createTestSet();
    assert.deepEqual(await checkFiles(path, await readManifest(path)), []);
  });

  it('reports each file that is missing or modified', async () => {
    const path = await createTestSet();
    const manifest = await readManifest(path);
    const flipped = join(path, 'data', 'A', 'stream.tar.s2');
    const bytes = readFileSync(flipped);
    bytes[3]! ^= 1;
    writeFileSync(flipped, bytes);
    rmSync(join(path, 'config', 'stream_A.json'));
    writeFileSync(join(path, 'config', 'stream_B.json'), '');
    const problems = await checkFiles(path, manifest);
    assert.deepEqual(
      problems.map(({ path: file, problem }) => [file, problem.code]),
      [
        ['config/stream_A.json', 'fileAccess'],
        ['config/stream_B.json', 'archiveTruncated'],
        ['data/A/stream.tar.s2', 'archiveMismatch'],
      ],
    );
    const filteredProblems = await checkFiles(path, manifest, { only: (file) => file.path.startsWith('data/B/') });
    assert.deepEqual(filteredProblems, []);
  });

  it('fails with the code cancelled if the signal is aborted', async () => {
    const path = await createTestSet();
    const abort = new AbortController();
    abort.abort();
    const check = checkFiles(path, await readManifest(path), { signal: abort.signal });
    await assert.rejects(check, { code: 'cancelled' });
  });
});
