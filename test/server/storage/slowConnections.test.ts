import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { useFaultyProxy } from '../../support/storage/faultyProxy';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore } from '../../support/storage/s3Server';
import { startSlowUplink } from '../../support/storage/slowUplink';

const mebibyte = 1024 * 1024;
/** Every timeout is a multiple of the stall timeout, so the tests shorten it and raise the rates by this factor. */
const speedUp = 30;
const stallTimeoutMs = 15_000 / speedUp;
const bytesPerSecondOf = (kilobits: number) => kilobits * 125 * speedUp;
const storage = () => storageOf('s3://any');

describe('S3 storage on a slow connection', () => {
  const s3 = useObjectStore(startMinio);
  const proxy = useFaultyProxy(s3);
  const local = useTempDir();
  const cleanUp = useCleanUp();
  let root = '';
  beforeEach(async () => void (root = await s3.newLocation()));

  async function useUplink(kilobits: number) {
    const uplink = await startSlowUplink(s3.endpoint, bytesPerSecondOf(kilobits));
    cleanUp(uplink, () => Promise.resolve(uplink.stop()));
    s3.useSettings({ endpoint: uplink.endpoint, stallTimeoutMs });
    return uplink;
  }

  async function upload(name: string, size: number): Promise<void> {
    const content = randomBytes(size);
    writeFileSync(local(name), content);
    await storage().upload(local(name), `${root}/${name}`);
    assert.ok((await s3.get(`${root}/${name}`)).equals(content));
  }

  for (const [kilobits, files, size] of [
    [8000, 1, 48 * mebibyte],
    [1000, 1, 32 * mebibyte],
    [256, 16, mebibyte / 4],
    [100, 1, 2 * mebibyte],
  ] as const) {
    it(`uploads ${files} × ${size} bytes at ${kilobits} kbit/s, and sends nothing twice`, async () => {
      const uplink = await useUplink(kilobits);
      await Promise.all(Array.from({ length: files }, (_, index) => upload(`file-${index}`, size)));
      assert.ok(uplink.sentBytes < 1.02 * files * size, `${uplink.sentBytes} bytes were sent`);
    });
  }

  it('uploads after a fast connection has dropped to 256 kbit/s', async () => {
    const uplink = await useUplink(1_000_000);
    await upload('first', 16 * mebibyte);
    uplink.bytesPerSecond = bytesPerSecondOf(256);
    await upload('second', 12 * mebibyte);
  });

  it('waits for a service that silently joins the parts for three minutes', async () => {
    s3.useSettings({ endpoint: proxy().endpoint, stallTimeoutMs });
    const isCompletion = ({ method, query }: { method: string; query: URLSearchParams }) =>
      method === 'POST' && query.has('uploadId');
    proxy().inject((request) => (isCompletion(request) ? delay(180_000 / speedUp, undefined) : undefined));
    await upload('file', 9 * mebibyte);
    assert.equal(proxy().requests.filter(isCompletion).length, 1);
  });

  it('fails after three attempts if the service never replies', async () => {
    s3.useSettings({ endpoint: proxy().endpoint, stallTimeoutMs });
    proxy().inject(() => 'stall');
    await assert.rejects(upload('file', mebibyte / 4), { code: 'storageUnavailable', message: /stopped responding/ });
    assert.equal(proxy().requests.length, 3);
  });
});
