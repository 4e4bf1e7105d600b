import assert from 'node:assert/strict';
import { readUploadMarker, writeUploadMarker } from '../../../../src/engine/backupSet/location/s3/uploadMarker';
import { useTempDir } from '../../../support/disk/tempDir';

describe('an upload marker', () => {
  const temp = useTempDir();

  it('is read back with more objects than are serialized at once', async () => {
    const objects = new Map(Array.from({ length: 1050 }, (_, size) => [`config/${size}`, { size, version: 'etag' }]));
    await writeUploadMarker(temp(), { state: 'complete', objects });
    assert.deepEqual(await readUploadMarker(temp()), { state: 'complete', objects });
  });
});
