import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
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
import { withNatsServer } from '../../support/servers/natsServer';
import { errorReply, useFaultyProxy } from '../../support/storage/faultyProxy';
import { startGarage } from '../../support/storage/garage';
import { readManualLifecycle, readManualPolicy } from '../../support/storage/manualExamples';
import { minioKmsKey, startMinio } from '../../support/storage/minio';
import { useObjectStore, type S3Server } from '../../support/storage/s3Server';
import { createPlainClient, type ObjectStore } from '../../support/storage/storeProcess';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { createSampleStreams, readStream } from '../../support/streams/sampleStreams';

const storage = () => storageOf('s3://any');
const large = randomBytes(17 * 1024 * 1024);
const quotaError = {
  code: 'storageDenied',
  message: /^(?!.*(permission|endpoint)).*the bucket's quota is exceeded/,
};

/** Gives each test a new bucket with the location `nats`, and runs the tests that apply to every server. */
function useBucket(s3: S3Server<ObjectStore & { createBucket(): Promise<string> }>) {
  const local = useTempDir();
  const proxy = useFaultyProxy(s3);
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

  it('removes many files with one request, or one by one if the service rejects batches', async () => {
    s3.useSettings({ endpoint: proxy().endpoint });
    for (const [fault, methods] of [
      [undefined, ['POST']],
      [errorReply(501, 'NotImplemented'), ['POST', 'DELETE', 'DELETE']],
    ] as const) {
      const names = ['<a&b>', '"c\''];
      for (const name of names) await s3.put(`${bucket.root}/${name}`, name);
      proxy().inject(({ query }) => (query.has('delete') ? fault : undefined));
      await storage().removeAll(bucket.root, names);
      assert.deepEqual([proxy().requests.map(({ method }) => method), await s3.keys(bucket.root)], [methods, []]);
    }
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

  it('fails to remove a batch in which one key is denied, and names that key', async () => {
    const names = ['a', 'held', 'z'];
    for (const name of names) await s3.put(`${bucket.root}/${name}`, name);
    const policy = readManualPolicy(bucket.name);
    policy.Statement.push({ Effect: 'Deny', Action: 's3:DeleteObject', Resource: `arn:aws:s3:::*/nats/held` });
    s3.useSettings({ credentials: await s3.store.createUser(policy) });
    const expected = { code: 'storageDenied', message: /nats\/held at .*s3:DeleteObject/ };
    await assert.rejects(storage().removeAll(bucket.root, names), expected);
    assert.deepEqual(await s3.keys(bucket.root), ['held']);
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

/** Tests the tool with a bucket that `fill` puts over its quota. */
function itWorksOverQuota(
  tool: ReturnType<typeof useS3Tool>,
  create: () => Promise<string>,
  fill: (bucket: string) => Promise<void>,
): void {
  it('names the quota that fails a backup, and prunes the bucket completely', async () => {
    const bucket = await create();
    const location = `s3://${bucket}/nats`;
    for (let run = 0; run < 3; run++) await tool.succeed(location, ['backup']);
    const newest = (await tool.intactSets(location))[2] ?? assert.fail();
    await fill(bucket);
    const { code, out } = await tool.run(location, ['backup'], { isLogged: true });
    assert.equal(code, 1, out);
    assert.match(out, /the bucket's quota is exceeded/);
    assert.doesNotMatch(out, /permission|endpoint/);
    await tool.succeed(location, ['prune', '--keep-last', '1', '--yes']);
    const others = (await tool.s3.keys(location)).filter((key) => !`${location}/${key}`.startsWith(`${newest}/`));
    assert.deepEqual(
      [others.filter((key) => !key.includes('/.catalog/')), await tool.intactSets(location)],
      [[], [newest]],
    );
  });
}

describe('the tool on Garage', () => {
  const s3 = useObjectStore(startGarage);
  const tool = useS3Tool(s3);
  before(() => createSampleStreams(tool.url()));
  itWorksOverQuota(
    tool,
    () => s3.store.createBucket(),
    (bucket) => s3.store.setQuota(bucket, { bytes: 1 }),
  );
});

describe('the tool on MinIO', () => {
  const s3 = useObjectStore(startMinio);
  const tool = useS3Tool(s3);
  before(() => createSampleStreams(tool.url()));
  itWorksOverQuota(
    tool,
    () => s3.store.createBucket({ isVersioned: true }),
    (bucket) => s3.store.setQuota(bucket, 1),
  );

  it('logs that the parts of a killed upload may remain after a cleanup', async () => {
    const location = await s3.newLocation();
    await tool.run(location, ['backup'], {
      hook: ({ key }, child) => (key.endsWith('/manifest.json') ? (child.kill('SIGKILL'), 'reset') : undefined),
    });
    const { code, log } = await tool.run(location, ['backup'], { dateShiftMs: 25 * 3_600_000, isLogged: true });
    assert.equal(code, 0, log);
    assert.match(log, /Removed the objects of .* left behind\. The parts of an upload .* may remain/);
  });

  it('verifies and restores a packed backup, and leaves no temporary files', async () => {
    const location = await s3.newLocation();
    const { directory } = await tool.succeed<{ directory: string }>(tool.folder('unpacked'), ['backup']);
    const packed = execFileSync('tar', ['czf', '-', '-C', dirname(directory), basename(directory)]);
    await s3.put(`${location}/whole.tgz`, packed);
    await s3.put(`${location}/cut.tgz`, packed.subarray(0, packed.length / 2));
    await withNatsServer({ version: tool.version }, async ({ url }) => {
      for (const [command, name, status] of [
        ['verify', 'cut', 'damaged'],
        ['restore', 'cut', 'failed'],
        ['verify', 'whole', 'ok'],
        ['restore', 'whole', 'ok'],
      ] as const) {
        const args = [command, `${location}/${name}.tgz`, ...(command === 'restore' ? ['--yes'] : [])];
        const { out, home } = await tool.run(location, args, { url, isLogged: name === 'cut' });
        assert.equal((JSON.parse(out) as { status: string }).status, status, out);
        if (name === 'cut') assert.ok(out.includes(`${location}/cut.tgz is truncated`), out);
        // A restore keeps the folder of its lock in .cache.
        assert.deepEqual(
          readdirSync(home).filter((each) => each !== '.cache'),
          [],
        );
      }
      assert.deepEqual(await readStream(url, 'ORDERS'), await readStream(tool.url(), 'ORDERS'));
    });
  });

  it("backs up with SSE-KMS and prunes under the manual's policy, but cannot erase a version", async () => {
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
