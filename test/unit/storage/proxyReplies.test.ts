import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { CreateMultipartUploadCommand, DeleteObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { readObject } from '../../../src/engine/storage/s3/downloadObject';
import { S3Bucket } from '../../../src/engine/storage/s3/s3Bucket';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { createCertificate } from '../../support/servers/network/certificates';
import { listenOnLoopback, startHttpProxy, type Listener } from '../../support/servers/network/httpProxy';

describe('a success through a proxy that is labeled as HTML', () => {
  const home = useTempDir();
  const cleanUp = useCleanUp();
  const track = <T extends Listener>(listener: T) => cleanUp(listener, (each) => each.stop());
  const originalEnv = process.env;
  afterEach(() => void (process.env = originalEnv));
  const authority = createCertificate('authority');
  const certificate = createCertificate('s3', { issuer: authority, names: ['127.0.0.1'] });
  const page = '<html>Blocked</html>';

  async function replyWith(status: number, headers: Record<string, string>, body = '') {
    const mock = createServer(certificate, (request, response) =>
      request
        .resume()
        .on('end', () => response.writeHead(status, { 'content-type': 'text/html', ...headers }).end(body)),
    );
    const proxy = track(await startHttpProxy());
    const blocked = track(await listenOnLoopback(createTcpServer()));
    proxy.routes.set(blocked.address, track(await listenOnLoopback(mock)).address);
    await blocked.stop();
    writeFileSync(home('ca.pem'), authority.cert);
    process.env = {
      HOME: home(),
      AWS_CONFIG_FILE: home('config'),
      AWS_SHARED_CREDENTIALS_FILE: home('credentials'),
      AWS_CA_BUNDLE: home('ca.pem'),
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
      HTTPS_PROXY: `http://${proxy.address}`,
    };
    const credentials = { accessKeyId: 'id', secretAccessKey: 's3cr3t-k3y' };
    const bucket = new S3Bucket('bucket', { endpoint: `https://${blocked.address}`, credentials }, () => assert.fail());
    const call = { bucket, key: 'file', path: 's3://bucket/file', signal: neverAborted };
    const input = { Bucket: 'bucket', Key: 'file' };
    return {
      read: () => readObject(call, 100),
      upload: () =>
        bucket.request(call, 'PutObject', (client) => client.send(new PutObjectCommand({ ...input, Body: 'x' }))),
      startUpload: () =>
        bucket.request(call, 'PutObject', (client) => client.send(new CreateMultipartUploadCommand(input))),
      remove: () => bucket.request(call, 'DeleteObject', (client) => client.send(new DeleteObjectCommand(input))),
    };
  }

  it('accepts an upload with an ETag', async () => {
    assert.equal((await (await replyWith(200, { etag: '"1"' })).upload()).ETag, '"1"');
  });

  for (const [status, headers] of [
    [204, {}],
    [200, { 'content-length': '0' }],
  ] as const) {
    it(`accepts a deletion with status ${status} and no body`, async () => {
      await (await replyWith(status, headers)).remove();
    });
  }

  it('accepts the start of a multipart upload from Google Cloud Storage', async () => {
    const result = '<InitiateMultipartUploadResult><UploadId>7</UploadId></InitiateMultipartUploadResult>';
    const operations = await replyWith(200, { 'x-guploader-uploadid': 'A' }, result);
    assert.equal((await operations.startUpload()).UploadId, '7');
  });

  it('reads an object that is a web page', async () => {
    const etag = `"${createHash('md5').update(page).digest('hex')}"`;
    assert.equal(String(await (await replyWith(200, { etag }, page)).read()), page);
  });

  const staticPage = { etag: '"5f3e-14"', 'content-length': `${page.length}` };
  for (const [title, operation, headers, body] of [
    ["a block page with a web server's ETag as the reply to an upload", 'upload', staticPage, page],
    ["a block page with a web server's ETag as the reply to a deletion", 'remove', staticPage, page],
    ['a block page as the reply to an upload', 'upload', {}, page],
    ["a block page with a web server's ETag as an object", 'read', staticPage, page],
    ['an empty block page as an object', 'read', { 'content-length': '0' }, ''],
  ] as const) {
    it(`rejects ${title}`, async () => {
      const operations = await replyWith(200, headers, body);
      await assert.rejects(operations[operation](), { message: /did not connect to the service \(status 200\)/ });
    });
  }
});
