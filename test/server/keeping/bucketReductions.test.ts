import assert from 'node:assert/strict';
import type { BackupListing } from '../../../src/engine';
import { assertNoDamageReported, atEachStep, killAt, type Hook } from '../../support/storage/faultAtEachStep';
import { errorReply } from '../../support/storage/faultyProxy';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const prune = ['prune', '--keep-last', '1', '--yes'];
const nextDay = { dateShiftMs: 25 * 3_600_000 };

describe('the reduction of a chain in a bucket', () => {
  const { s3, url, run, succeed, intactSets, snapshot } = useS3Tool();
  let location: string;
  let reset: () => Promise<void>;
  let original: string[];
  const publish = (count: number) =>
    withClient(url(), async (nc) => {
      for (const subject of ['BIG', 'KEPT', 'OLD'])
        await Promise.all(Array.from({ length: count }, () => nc.jetstream().publish(subject, crypto.randomUUID())));
    });

  before(async () => {
    location = await s3.newLocation();
    for (const name of ['BIG', 'KEPT', 'OLD']) await withClient(url(), (_, jsm) => jsm.streams.add({ name }));
    for (const count of [50, 1]) await publish(count).then(() => succeed(location, ['backup', '--incremental']));
    await deleteStream(url(), 'OLD');
    await succeed(location, ['backup'], { isLogged: true });
    reset = await snapshot(location);
    original = await intactSets(location);
  });
  beforeEach(() => reset());

  /** Asserts that the last copy can be read with its whole chain, and returns the streams of each set. */
  async function assertLastCopy(): Promise<number[]> {
    assert.equal((await intactSets(location)).at(-1), original.at(-1));
    const { sets, restorePoints = [] } = await succeed<BackupListing>(location, ['list', '--stream', '*']);
    const copy = restorePoints.find(
      ({ stream, condition, contents }) => stream === 'OLD' && condition === 'good' && contents?.messages === 51,
    );
    await succeed(location, ['verify', copy?.directory ?? assert.fail(JSON.stringify(restorePoints))]);
    return sets.map(({ directory }) => restorePoints.filter((point) => point.directory === directory).length).sort();
  }

  it('keeps the last copy wherever it is killed, and a later prune finishes it', async function () {
    this.timeout(1_200_000);
    await atEachStep(killAt, async (hook) => {
      await reset();
      assertNoDamageReported(await run(location, prune, { hook }));
      await assertLastCopy();
      await succeed(location, prune, nextDay);
      assert.deepEqual(await assertLastCopy(), [1, 1, 2]);
    });
  });

  it('keeps the originals if the quota rejects the reduced sets', async () => {
    const hook: Hook = ({ method, key }) =>
      method === 'PUT' && key.includes('Z-0') ? errorReply(403, 'QuotaExceeded') : undefined;
    const { code, out } = await run(location, prune, { hook, isLogged: true });
    assert.deepEqual([code, await intactSets(location)], [0, original], out);
    assert.match(out, /could not be reduced.*quota/);
  });

  it('keeps the last copy if two prunes overlap, and a later prune leaves one chain', async () => {
    for (let round = 0; round < 3; round++) {
      await reset();
      for (const result of await Promise.all([0, 1].map(() => run(location, prune, { isLogged: true }))))
        assertNoDamageReported(result);
      await assertLastCopy();
      await succeed(location, prune, nextDay);
      assert.deepEqual(await assertLastCopy(), [1, 1, 2]);
    }
  });
});
