import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { toBackupError } from '../../../src/engine/errors';
import { createMissingError } from '../../../src/engine/storage/s3/downloadObject';
import { InvalidReplyError, ProxyError } from '../../../src/engine/storage/s3/diagnoseFailure';
import { StallError } from '../../../src/engine/storage/s3/httpTransport';
import { RunPatience } from '../../../src/engine/storage/s3/runPatience';
import { S3Bucket, type S3Call } from '../../../src/engine/storage/s3/s3Bucket';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';

const createReply = (statusCode: number, Code?: string) =>
  Object.assign(new Error('Injected.'), { Code, $response: { statusCode } });
const slowDown = createReply(503, 'SlowDown');
const proxyPage = createReply(503);
const refused = Object.assign(new Error('Refused.'), { code: 'ECONNREFUSED' });
const reset = Object.assign(new Error('Reset.'), { code: 'ECONNRESET' });
const silentProxy = new ProxyError({ recovery: 'reconnect', outage: 'suspected', text: 'Silent.' });

describe('a request to a bucket', () => {
  const temp = useTempDir();
  const originalEnv = process.env;
  let now: number;
  let endRun: AbortController;
  let call: S3Call;
  beforeEach(() => {
    const files = { AWS_CONFIG_FILE: temp('config'), AWS_SHARED_CREDENTIALS_FILE: temp('credentials') };
    process.env = { ...files, AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true' };
    now = 0;
    mock.timers.enable({ apis: ['setTimeout'] });
    mock.method(performance, 'now', () => now);
    // The attempts of these tests do not use the client, so nothing is sent.
    const settings = { endpoint: 'http://127.0.0.1:1', credentials: { accessKeyId: 'id', secretAccessKey: 'secret' } };
    const bucket = new S3Bucket('bucket', settings, () => assert.fail());
    endRun = new AbortController();
    const patience = new RunPatience(endRun.signal);
    call = { bucket, key: 'key', path: 's3://bucket/key', signal: neverAborted, patience };
  });
  afterEach(() => {
    process.env = originalEnv;
    mock.reset();
  });

  /** Runs a request on the mock clock. `failureAt` receives the milliseconds since the first attempt. */
  async function request(failureAt: (elapsedMs: number) => Error | undefined) {
    const times: number[] = [];
    const elapsedMs = () => now - (times[0] ?? now);
    const attempt = () => {
      times.push(now);
      const failure = failureAt(elapsedMs());
      return failure === undefined ? Promise.resolve(undefined) : Promise.reject(failure);
    };
    const ended = call.bucket.request(call, 'PutObject', attempt).catch(toBackupError);
    while ((await Promise.race([ended, turn('pending')])) === 'pending') {
      assert.ok(elapsedMs() < 60_000, 'the request does not end');
      now += 100;
      mock.timers.tick(100);
    }
    return { error: await ended, attempts: times.length, elapsedMs: elapsedMs() };
  }
  const succeed = () => request(() => undefined);
  const countAttempts = async (failure: Error) => (await request(() => failure)).attempts;
  const survives = async (failure: Error) =>
    (await request((elapsedMs) => (elapsedMs < 30_000 ? failure : undefined))).error === undefined;

  const outages = {
    'status 503': slowDown,
    "a proxy's error page": proxyPage,
    refusals: refused,
    resets: reset,
  };
  for (const [title, failure] of Object.entries(outages))
    it(`survives ${title} for 30 s, twice, if its run has reached the service`, async () => {
      await succeed();
      assert.deepEqual([await survives(failure), await survives(failure)], [true, true]);
    });

  it('survives an outage that the service reports in its first reply', async () => assert.ok(await survives(slowDown)));

  it('survives an outage after a reply that a file is missing', async () => {
    await request(() => createMissingError(call.path));
    assert.ok(await survives(refused));
  });

  it('fails soon after 30 s, and the next request of its run does not wait again', async () => {
    const { error, elapsedMs } = await request(() => slowDown);
    assert.equal(error?.code, 'storageUnavailable');
    assert.ok(elapsedMs >= 30_000 && elapsedMs < 34_000, String(elapsedMs));
    assert.equal(await countAttempts(slowDown), 7);
  });

  it('fails although the other requests of its run succeed', async () => {
    const { error } = await request(() => (call.patience?.recordSuccess(), slowDown));
    assert.equal(error?.code, 'storageUnavailable');
  });

  it('does not wait for an endpoint that may be wrong', async () => {
    assert.deepEqual([await countAttempts(refused), await countAttempts(proxyPage)], [2, 7]);
  });

  it('does not wait if only an earlier run has reached the service', async () => {
    await succeed();
    call.patience = new RunPatience(neverAborted);
    assert.equal(await countAttempts(refused), 7);
  });

  it('does not wait outside a run', async () => {
    call.patience = undefined;
    await succeed();
    assert.equal(await countAttempts(slowDown), 7);
  });

  it('fails without an attempt for 30 s after its run has timed out on a silent proxy', async () => {
    call.patience?.recordSilentProxy({ error: silentProxy, service: 'the-service' });
    const { attempts, error } = await succeed();
    assert.deepEqual([attempts, error?.message], [0, 'Could not write s3://bucket/key at the-service: Silent.']);
    now += 30_000;
    assert.equal((await succeed()).error, undefined);
  });

  it('gets no more attempts after a stall or an invalid reply', async () => {
    await succeed();
    assert.equal(await countAttempts(new StallError(true)), 3);
    assert.equal(await countAttempts(new InvalidReplyError('the reply is not an S3 object')), 7);
  });

  it('stops waiting when its run is canceled, even without a signal of its own', async () => {
    const { elapsedMs } = await request((ms) => (ms > 10_000 && endRun.abort(), slowDown));
    assert.ok(elapsedMs > 10_000 && elapsedMs < 14_000, String(elapsedMs));
  });
});
