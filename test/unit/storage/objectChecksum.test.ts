import assert from 'node:assert/strict';
import { InvalidReplyError } from '../../../src/engine/storage/s3/diagnoseFailure';
import { ChecksumCheck, md5MetadataName } from '../../../src/engine/storage/s3/objectChecksum';

describe('the expected MD5 of an object', () => {
  it('is its ETag, unless it is encrypted with SSE-KMS', () => {
    const md5 = 'a'.repeat(32);
    assert.equal(ChecksumCheck.expectedOf({ ETag: `"${md5}"`, ServerSideEncryption: 'AES256' }), md5);
    assert.equal(ChecksumCheck.expectedOf({ ETag: `"${md5}"`, ServerSideEncryption: 'aws:kms' }), undefined);
  });
});

describe('an object that differs twice in the same way from its checksum', () => {
  const reply = { Metadata: { [md5MetadataName]: 'a'.repeat(32) } };
  async function readTwice(usesTls: boolean) {
    const check = new ChecksumCheck(() => Promise.resolve(usesTls));
    await assert.rejects(check.assertIntact(reply, 'b'.repeat(32)), InvalidReplyError);
    await check.assertIntact(reply, 'b'.repeat(32));
  }

  it('is delivered over TLS, so that the manifest reveals the damage', () => assert.doesNotReject(readTwice(true)));

  it('is a failure of the network without TLS', () => assert.rejects(readTwice(false), InvalidReplyError));
});
