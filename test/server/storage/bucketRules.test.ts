import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import {
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectVersionsCommand,
  PutBucketLifecycleConfigurationCommand,
} from '@aws-sdk/client-s3';
import type { S3Settings } from '../../../src/engine/storage/s3Settings';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { useTempDir } from '../../support/disk/tempDir';
import { errorReply, useFaultyProxy } from '../../support/storage/faultyProxy';
import { startGarage } from '../../support/storage/garage';
import { readManualLifecycle, readManualPolicy } from '../../support/storage/manualExamples';
import { minioKmsKey, startMinio } from '../../support/storage/minio';
import { useObjectStore, type S3Server } from '../../support/storage/s3Server';
import { createPlainClient, type ObjectStore } from '../../support/storage/storeProcess';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { createSampleStreams } from '../../support/streams/sampleStreams';

const storage = () => storageOf('s3://any');
const large = randomBytes(17 * 1024 * 1024);
const quotaError = {
  code: 'storageDenied',
  message: /^(?!.*(permission|endpoint)).*the bucket's quota is exceeded/,
};

/** Gives each test a new bucket with the location `nats`, and runs the tests that apply to every server. */
function useBucket(s3: S3Server<ObjectStore & { createBucket(): Promise<string> }>) {
  const local = useTempDir();
  const bucket = {
    name: '',
    root: '',
    write: () => storage().write(`${bucket.root}/small`, 'text'),
    upload: () => storage().upload(local('large'), `${bucket.root}/large`),
    download: (name: string) => storage().download(`${bucket.root}/${name}`, local(`copy-${name}`)),
  };
  beforeEach(async () => {
    bucket.name = await s3.store.createBucket();
    bucket.root = `s3://${bucket.name}/nats`;
    writeFileSync(local('large'), large);
  });

  it("accepts the manual's lifecycle rule", async () => {
    const input = { Bucket: bucket.name, LifecycleConfiguration: readManualLifecycle() };
    await assert.doesNotReject(s3.client.send(new PutBucketLifecycleConfigurationCommand(input)));
  });

  it('aborts the unfinished uploads of a removed folder, and no others', async () => {
    const Bucket = bucket.name;
    for (const Key of ['nats/set/data/a b+%.s2', 'nats/set-2/a'])
      await s3.client.send(new CreateMultipartUploadCommand({ Bucket, Key }));
    await storage().removeFolder(`${bucket.root}/set`);
    const { Uploads = [] } = await s3.client.send(new ListMultipartUploadsCommand({ Bucket }));
    assert.deepEqual(
      Uploads.map(({ Key }) => Key),
      ['nats/set-2/a'],
    );
  });
  return bucket;
}

describe('a bucket on MinIO', () => {
  const s3 = useObjectStore(startMinio);
  const proxy = useFaultyProxy(s3);
  const bucket = useBucket(s3);

  it('names the quota that rejects a write', async () => {
    await s3.store.setQuota(bucket.name, 1);
    for (const write of [bucket.write, bucket.upload]) await assert.rejects(write, quotaError);
  });

  it('reports why parts may remain in a removed folder', async () => {
    assert.match((await storage().removeFolder(bucket.root)).remainingParts ?? '', /before MinIO was restarted/);
    const policy = JSON.stringify(readManualPolicy(bucket.name)).replace(',"s3:ListBucketMultipartUploads"', '');
    s3.useSettings({ credentials: await s3.store.createUser(JSON.parse(policy) as object) });
    assert.match((await storage().removeFolder(bucket.root)).remainingParts ?? '', /s3:ListBucketMultipartUploads/);
  });

  const encryptions: [S3Settings, string][] = [
    [{ serverSideEncryption: 'AES256' }, 'AES256'],
    [{ serverSideEncryption: 'aws:kms' }, 'aws:kms'],
    [{ kmsKeyId: minioKmsKey }, 'aws:kms'],
  ];
  for (const [settings, kind] of encryptions) {
    it(`stores and reads objects with ${JSON.stringify(settings)}, even if the last reply is lost`, async () => {
      s3.useSettings({ ...settings, endpoint: proxy().endpoint });
      let completions = 0;
      proxy().inject(({ method, query }) =>
        method === 'POST' && query.has('uploadId') && completions++ === 0 ? 'loseReply' : undefined,
      );
      await bucket.write();
      assert.deepEqual(await bucket.upload(), await bucket.download('large'));
      assert.equal((await bucket.download('small')).version, (await storage().stat(`${bucket.root}/small`))?.version);
      // Amazon S3 rejects the headers on a part.
      const parts = proxy().requests.filter(({ query }) => query.has('partNumber'));
      assert.ok(parts.every(({ headers }) => !('x-amz-server-side-encryption' in headers)));
      for (const Key of ['nats/small', 'nats/large']) {
        const { ServerSideEncryption } = await s3.client.send(new HeadObjectCommand({ Bucket: bucket.name, Key }));
        assert.equal(ServerSideEncryption, kind);
      }
    });
  }

  it('suggests encryption if a policy demands it, and then satisfies the policy', async () => {
    const policy = readManualPolicy(bucket.name);
    const Condition = { StringNotEquals: { 's3:x-amz-server-side-encryption': 'aws:kms' } };
    policy.Statement.push({ Effect: 'Deny', Action: 's3:PutObject', Resource: 'arn:aws:s3:::*', Condition });
    const credentials = await s3.store.createUser(policy);
    s3.useSettings({ credentials });
    for (const write of [bucket.write, bucket.upload])
      await assert.rejects(write, { code: 'storageDenied', message: /demands server-side encryption.*--s3-sse/ });
    s3.useSettings({ credentials, kmsKeyId: minioKmsKey });
    await bucket.write();
    await bucket.upload();
  });

  it('explains a KMS key that does not exist or may not be used', async () => {
    s3.useSettings({ endpoint: proxy().endpoint, kmsKeyId: 'typo' });
    await assert.rejects(bucket.write, { code: 'storageUnavailable', message: /the KMS key cannot be used/ });
    const denial = errorReply(403, 'AccessDenied');
    const message = 'User: arn:aws:iam::1:user/job is not authorized to perform: kms:GenerateDataKey on resource';
    proxy().inject(() => ({ ...denial, body: Buffer.from(String(denial.body).replace('Injected.', message)) }));
    await assert.rejects(bucket.write, { code: 'storageDenied', message: /kms:GenerateDataKey and kms:Decrypt/ });
  });
});

describe('a bucket on Garage', () => {
  const s3 = useObjectStore(startGarage);
  const bucket = useBucket(s3);

  for (const quota of [{ bytes: 1 }, { objects: 0 }]) {
    it(`names the quota ${JSON.stringify(quota)} that rejects a write`, async () => {
      await s3.store.setQuota(bucket.name, quota);
      for (const write of [bucket.write, bucket.upload]) await assert.rejects(write, quotaError);
    });
  }

  it('reports no remaining parts in a removed folder', async () => {
    assert.deepEqual(await storage().removeFolder(bucket.root), {});
  });

  it('fails a write whose server-side encryption was ignored', async () => {
    s3.useSettings({ serverSideEncryption: 'AES256' });
    await assert.rejects(bucket.write, { code: 'storageUnavailable', message: /without confirming the server-side/ });
  });
});

describe("the tool with the manual's policy on MinIO", () => {
  const s3 = useObjectStore(startMinio);
  const tool = useS3Tool(s3);
  before(() => createSampleStreams(tool.url()));

  it('backs up with SSE-KMS and prunes, but cannot erase a version', async () => {
    const Bucket = await s3.store.createBucket({ isVersioned: true });
    const location = `s3://${Bucket}/nats`;
    const credentials = await s3.store.createUser(readManualPolicy(Bucket));
    for (let run = 0; run < 2; run++)
      await tool.succeed(location, ['backup', '--s3-sse-kms-key-id', minioKmsKey], { credentials });
    const sets = await tool.intactSets(location);
    await tool.succeed(location, ['prune', '--keep-last', '1', '--yes'], { credentials });
    assert.deepEqual([sets.length, (await tool.intactSets(location)).length], [2, 1]);

    const listVersions = async () => (await s3.client.send(new ListObjectVersionsCommand({ Bucket }))).Versions ?? [];
    const versions = await listVersions();
    const { Key, VersionId } = versions.find((each) => each.Key?.endsWith('.s2')) ?? assert.fail();
    const head = await s3.client.send(new HeadObjectCommand({ Bucket, Key, VersionId }));
    assert.equal(head.SSEKMSKeyId, `arn:aws:kms:${minioKmsKey}`);
    const job = createPlainClient(s3.endpoint, credentials);
    await assert.rejects(job.send(new DeleteObjectCommand({ Bucket, Key, VersionId })), { name: 'AccessDenied' });
    await job.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects: [{ Key, VersionId }] } }));
    job.destroy();
    assert.deepEqual(await listVersions(), versions);
  });

  for (const flags of ['--s3-sse aes', '--s3-sse AES256 --s3-sse-kms-key-id key']) {
    it(`rejects ${flags} before any request`, async () => {
      const { code, out, requests } = await tool.run(await s3.newLocation(), ['backup', ...flags.split(' ')]);
      assert.deepEqual([code, requests.length], [2, 0]);
      assert.match(out, /aws:kms/);
    });
  }
});
