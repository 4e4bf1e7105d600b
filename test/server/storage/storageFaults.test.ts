import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { CreateMultipartUploadCommand } from '@aws-sdk/client-s3';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { testLocation } from '../../../src/engine/jobs/sets/testLocation';
import { parseS3Address } from '../../../src/engine/storage/address';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { useTempDir } from '../../support/disk/tempDir';
import { errorReply, namedFaults, useFaultyProxy, type Fault, type Reply } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';

const mebibyte = 1024 * 1024;
const large = randomBytes(17 * mebibyte);
const storage = () => storageOf('s3://any');
const editBody = (edit: (text: string) => string) => (reply: Reply) => ({
  ...reply,
  body: Buffer.from(edit(String(reply.body))),
});

describe('S3 storage behind a faulty proxy', () => {
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  const local = useTempDir();
  let root = '';
  const useShortTimeout = () => s3.useSettings({ endpoint: proxy().endpoint, stallTimeoutMs: 1000 });
  beforeEach(async () => {
    root = await s3.newLocation();
    s3.useSettings({ endpoint: proxy().endpoint });
    writeFileSync(local('large'), large);
  });

  for (const fault of namedFaults) {
    it(`survives the fault "${fault}" at the first attempt of every request`, async () => {
      if (fault.startsWith('stall')) useShortTimeout();
      const seen = new Set<string>();
      proxy().inject(({ method, key, query }) => {
        const id = `${method} ${key} ${String(query)}`;
        // A page with status 200 is a valid reply to DELETE, which has its own test.
        return seen.has(id) || (fault === 'htmlPage' && method === 'DELETE') ? undefined : (seen.add(id), fault);
      });
      const text = 'text '.repeat(1000);
      const sha256 = sha256Of(large);
      await storage().write(`${root}/small`, text);
      const uploaded = await storage().upload(local('large'), `${root}/large`);
      assert.ok((await s3.get(`${root}/large`)).equals(large));
      assert.equal(String(await storage().read(`${root}/small`, text.length)), text);
      await assert.rejects(storage().read(`${root}/missing`, 1), { code: 'fileAccess' });
      const { files } = await storage().list(root);
      assert.deepEqual(
        files.map(({ name, size }) => [name, size]),
        [
          ['large', large.length],
          ['small', text.length],
        ],
      );
      assert.deepEqual(uploaded, { size: large.length, sha256, version: files[0]?.version });
      assert.equal((await storage().download(`${root}/small`, local('small'))).sha256, sha256Of(Buffer.from(text)));
      // An object in parts has no MD5. The caller compares its SHA-256 with the manifest.
      const isDetectable = fault !== 'corruptReply';
      assert.equal((await storage().download(`${root}/large`, local('copy'))).sha256 === sha256, isDetectable);
      await storage().removeFolder(root);
      assert.deepEqual(await s3.keys(root), []);
    });
  }

  const brokenListings: Record<string, Fault> = {
    'is cut off': 'cutReply',
    'ends after a whole entry': editBody((text) => text.slice(0, text.indexOf('</Contents>') + 11)),
    'is empty': editBody(() => ''),
    'is an HTML page': 'htmlPage',
    'lacks an entry': editBody((text) => text.replace(/<Contents>.*?<\/Contents>/s, '')),
    'lacks the continuation token': editBody((text) => text.replace('<IsTruncated>false', '<IsTruncated>true')),
    'repeats its continuation token': editBody((text) =>
      text.replace('false</IsTruncated>', 'true</IsTruncated><NextContinuationToken>a</NextContinuationToken>'),
    ),
    'is a 404 page': { status: 404, headers: {}, body: Buffer.from('<html>Not found</html>') },
  };
  for (const [title, fault] of Object.entries(brokenListings)) {
    it(`fails if a listing ${title}`, async () => {
      for (const name of ['a', 'b']) await s3.put(`${root}/${name}`, name);
      proxy().inject(() => fault);
      await assert.rejects(storage().list(root), {
        code: 'storageUnavailable',
        message: new RegExp(`^Could not list ${root} at http`),
      });
    });
  }

  it('does not accept a listing in which one character of a name was changed', async () => {
    await s3.put(`${root}/manifest.json`, '{}');
    proxy().inject(({ number }) =>
      number === 1 ? editBody((text) => text.replace('manifest', 'manifesu')) : undefined,
    );
    assert.equal((await storage().list(root)).files[0]?.name, 'manifest.json');
  });

  it('finds an object behind a page that is empty but has a continuation token', async () => {
    await s3.put(`${root}/file`, 'text');
    const { bucket, key } = parseS3Address(root);
    const stored = await storage().stat(`${root}/file`);
    const entry = `<Key>${key}/file</Key><Size>4</Size><ETag>${stored?.version}</ETag><LastModified>${new Date(stored?.modified ?? 0).toISOString()}</LastModified>`;
    const first = '<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>';
    const second = `<IsTruncated>false</IsTruncated><Contents>${entry}</Contents>`;
    proxy().inject(({ query }) => {
      const fields = query.get('continuation-token') === 'next' ? second : first;
      const body = Buffer.from(`<ListBucketResult><Name>${bucket}</Name>${fields}</ListBucketResult>`);
      return { status: 200, headers: {}, body };
    });
    assert.deepEqual(await storage().stat(`${root}/file`), stored ?? assert.fail());
  });

  it('takes the time of a listing from the service, and ignores folder placeholders', async () => {
    const { bucket, key } = parseS3Address(root);
    const placeholder = `<Contents><Key>${key}/</Key><Size>0</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>`;
    proxy().inject(() => editBody((text) => text.replace(`${bucket}</Name>`, `$&${placeholder}`)));
    proxy().dateShiftMs = 48 * 3_600_000;
    const { files, time } = await storage().list(root);
    assert.deepEqual(files, []);
    assert.ok(time > Date.now() + 47 * 3_600_000);
  });

  it('reports a store failure if every read is corrupted in the same way', async () => {
    await storage().write(`${root}/file`, 'intact');
    proxy().inject(() => editBody(() => 'broken'));
    await assert.rejects(storage().read(`${root}/file`, 100), { code: 'storageUnavailable', message: /checksum/ });
  });

  it("reads another tool's object whose ETag only looks like an MD5", async () => {
    await s3.put(`${root}/file`, 'text');
    proxy().inject(() => (reply) => ({ ...reply, headers: { ...reply.headers, etag: `"${'0'.repeat(32)}"` } }));
    assert.equal(String(await storage().read(`${root}/file`, 100)), 'text');
  });

  it('resumes an interrupted download of the same object', async () => {
    await s3.put(`${root}/file`, large);
    proxy().inject(({ number }) => (number <= 9 ? 'truncateReply' : undefined));
    const { sha256, version } = await storage().download(`${root}/file`, local('copy'));
    assert.equal(sha256, sha256Of(large));
    const { range = '', 'if-match': etag } = proxy().requests.at(-1)?.headers ?? {};
    assert.ok(Number(/^bytes=(\d+)-$/.exec(range)?.[1]) > large.length / 2, range);
    assert.equal(etag, `"${version}"`);
  });

  it('starts a download again if the object was replaced after an interruption', async () => {
    const replacement = randomBytes(large.length);
    await storage().upload(local('large'), `${root}/file`);
    proxy().inject(async ({ number }) =>
      number === 1 ? 'truncateReply' : number === 2 ? void (await s3.put(`${root}/file`, replacement)) : undefined,
    );
    assert.equal((await storage().download(`${root}/file`, local('copy'))).sha256, sha256Of(replacement));
  });

  it('leaves no file behind if a download keeps failing', async () => {
    await s3.put(`${root}/file`, large);
    proxy().inject(({ number }) => (number === 1 ? 'truncateReply' : 'reset'));
    await assert.rejects(storage().download(`${root}/file`, local('copy')), { code: 'storageUnavailable' });
    assert.deepEqual(readdirSync(local()), ['large']);
  });

  it('aborts an upload in parts that fails or is canceled', async () => {
    proxy().inject(({ query }) => (query.get('partNumber') === '2' ? 'corruptRequest' : undefined));
    await assert.rejects(storage().upload(local('large'), `${root}/a`), {
      code: 'storageUnavailable',
      message: /corrupted in transit/,
    });
    const abort = new AbortController();
    proxy().inject(({ query }) => (query.has('partNumber') ? (abort.abort(), 'stall') : undefined));
    await assert.rejects(storage().upload(local('large'), `${root}/b`, { signal: abort.signal }), {
      code: 'cancelled',
    });
    assert.deepEqual([await s3.keys(root), await s3.unfinishedUploads(root)], [[], []]);
  });

  it('fails and stores nothing if the upload ID is changed in transit', async () => {
    const changeId = (body: Buffer) =>
      Buffer.from(String(body).replace(/(?<=<UploadId>)./, (c) => (c === '0' ? '1' : '0')));
    proxy().inject(({ query }) =>
      query.has('uploads') ? (reply) => ({ ...reply, body: changeId(reply.body) }) : undefined,
    );
    await assert.rejects(storage().upload(local('large'), `${root}/file`), { code: 'storageUnavailable' });
    assert.deepEqual(await s3.keys(root), []);
  });

  it('does not take an older object for an upload that the service has discarded', async () => {
    await s3.put(`${root}/file`, Buffer.alloc(large.length));
    proxy().inject(({ method, query }) =>
      method === 'POST' && query.has('uploadId') ? errorReply(404, 'NoSuchUpload') : undefined,
    );
    await assert.rejects(storage().upload(local('large'), `${root}/file`), { code: 'storageUnavailable' });
  });

  it('starts an upload again if its ID was changed in transit', async () => {
    const changeId = editBody((text) => text.replace(/<UploadId>\w/, '<UploadId>z'));
    proxy().inject(({ number }) => (number === 1 ? changeId : undefined));
    const { sha256 } = await storage().upload(local('large'), `${root}/file`);
    assert.deepEqual([sha256, sha256Of(await s3.get(`${root}/file`))], [sha256Of(large), sha256Of(large)]);
    assert.equal(proxy().requests.filter(({ method, query }) => method === 'POST' && query.has('uploads')).length, 2);
  });

  it('aborts the unfinished uploads of a removed folder, and no others', async () => {
    const { bucket, key } = parseS3Address(root);
    for (const name of ['set/data/a b+%.s2', 'set-2/a']) {
      await s3.client.send(new CreateMultipartUploadCommand({ Bucket: bucket, Key: `${key}/${name}` }));
    }
    await storage().removeFolder(`${root}/set`);
    assert.deepEqual(await s3.unfinishedUploads(root), [`${key}/set-2/a`]);
  });

  it('lists the unfinished uploads by prefix if those of the bucket need several pages or are denied', async () => {
    const { bucket, key } = parseS3Address(root);
    const truncated = editBody(
      () => '<ListMultipartUploadsResult><IsTruncated>true</IsTruncated></ListMultipartUploadsResult>',
    );
    for (const fault of [truncated, 'denied'] as const) {
      await s3.client.send(new CreateMultipartUploadCommand({ Bucket: bucket, Key: `${key}/set/a` }));
      proxy().inject(({ query }) => (query.has('uploads') && !query.has('prefix') ? fault : undefined));
      assert.deepEqual(await storage().removeFolder(`${root}/set`), {});
      assert.deepEqual(await s3.unfinishedUploads(root), []);
    }
  });

  it('does not take a page with status 200 for a deletion', async () => {
    await s3.put(`${root}/file`, 'text');
    proxy().inject(({ method }) => (method === 'DELETE' ? 'htmlPage' : undefined));
    await assert.rejects(storage().remove(`${root}/file`), { code: 'storageUnavailable', message: /still exists/ });
  });

  it('follows a redirect to the region of the bucket, and remembers it', async () => {
    const redirect = errorReply(301, 'PermanentRedirect', { 'x-amz-bucket-region': 'eu-west-3' });
    const isElsewhere = (authorization = '') => !authorization.includes('/eu-west-3/');
    s3.useSettings({ endpoint: proxy().endpoint, region: 'us-west-1' });
    proxy().inject(({ headers }) => (isElsewhere(headers.authorization) ? redirect : undefined));
    for (const name of ['a', 'b']) await storage().write(`${root}/${name}`, name);
    assert.deepEqual(
      proxy().requests.map(({ headers }) => isElsewhere(headers.authorization)),
      [true, false, false],
    );
  });

  it('reports a missing bucket as a store failure', async () => {
    const path = 's3://missing-bucket/a';
    const calls = [
      storage().list(path),
      storage().stat(path),
      storage().read(path, 1),
      storage().download(path, local('a')),
      storage().removeFolder(path),
      testLocation(path),
    ];
    await Promise.all(
      calls.map((call) => assert.rejects(call, { code: 'storageUnavailable', message: /the bucket does not exist/ })),
    );
  });

  it('refuses to remove a whole bucket', async () => {
    await s3.put(`${root}/file`, 'text');
    await assert.rejects(storage().removeFolder(`s3://${parseS3Address(root).bucket}`), { code: 'invalidOption' });
    assert.deepEqual(await s3.keys(root), ['file']);
  });

  it('reports in the connection test that credentials cannot delete or write', async () => {
    s3.useSettings({ credentials: s3.credentialsWithoutDelete });
    const { deleteError, ...abilities } = await testLocation(root);
    assert.deepEqual(abilities, { canWrite: true, canDelete: false });
    assert.match(deleteError?.message ?? '', /s3:DeleteObject/);
    s3.useSettings({ endpoint: proxy().endpoint });
    proxy().inject(({ method }) => (method === 'PUT' ? 'denied' : undefined));
    assert.match((await testLocation(root)).writeError?.message ?? '', /s3:PutObject/);
  });
});
