import assert from 'node:assert/strict';
import { createClient } from '../../../src/engine/storage/s3/s3Bucket';
import type { S3Settings } from '../../../src/engine/storage/s3Settings';
import { useTempDir } from '../../support/disk/tempDir';

describe('createClient', () => {
  const temp = useTempDir();

  it('takes the endpoint from a variable only without saved keys', async () => {
    const previous = process.env;
    const endpoint = 'http://127.0.0.1:1';
    const files = { AWS_CONFIG_FILE: temp('config'), AWS_SHARED_CREDENTIALS_FILE: temp('credentials') };
    process.env = { ...files, AWS_ENDPOINT_URL: endpoint, AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true' };
    try {
      // Creating a client sends no request.
      const serviceOf = async (settings: S3Settings) => (await createClient(settings, () => assert.fail())).service;
      assert.equal(await serviceOf({}), endpoint);
      assert.equal(await serviceOf({ credentials: { accessKeyId: 'id', secretAccessKey: 'secret' } }), 'Amazon S3');
    } finally {
      process.env = previous;
    }
  });
});
