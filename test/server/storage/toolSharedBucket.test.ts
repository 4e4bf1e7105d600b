import assert from 'node:assert/strict';
import { posix } from 'node:path';
import { StorageType } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { withNatsServer } from '../../support/servers/natsServer';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { readStream, withClient } from '../../support/streams/sampleStreams';

const prune = ['prune', '--keep-last', '1', '--yes'];

async function createStreams(url: string, names: string[]): Promise<void> {
  await withClient(url, (nc, jsm) =>
    inParallel(names, 8, async (name) => {
      const subject = Buffer.from(name).toString('hex');
      await jsm.streams.add({ name, subjects: [subject], storage: StorageType.File });
      await nc.jetstream().publish(subject, name);
    }),
  );
}

describe('the command-line tool with an unusual bucket', () => {
  const { s3, version, url, run, succeed, intactSets } = useS3Tool();
  const backUp = async (...[location, options]: [string, Parameters<typeof run>[2]?]) =>
    (await succeed<BackupResult>(location, ['backup'], options)).directory ?? '';
  before(() => createStreams(url(), ['ORDERS']));

  it('keeps the sets of machines that back up in the same second apart', async () => {
    const location = await s3.newLocation();
    const sets: string[] = [];
    const seconds = () => new Set(sets.map((set) => posix.basename(set).split('Z')[0])).size;
    while (seconds() === sets.length) sets.push(...(await Promise.all([1, 2, 3].map(() => backUp(location)))));
    assert.deepEqual(await intactSets(location), sets.sort());
    await succeed(location, ['status']);
    await succeed(location, prune);
    assert.equal((await intactSets(location)).length, 1);
  });

  it("leaves another machine's upload alone during a prune", async () => {
    const location = await s3.newLocation();
    const older = await backUp(location);
    const newer = await backUp(location, {
      hook: async ({ method, key }) =>
        void (method === 'PUT' && key.endsWith('/manifest.json') && (await succeed(location, prune))),
    });
    assert.deepEqual(await intactSets(location), [older, newer].sort());
  });

  it('backs up with credentials that cannot delete, and prunes nothing with them', async () => {
    const location = await s3.newLocation();
    const options = { credentials: s3.credentialsWithoutDelete };
    const sets = [await backUp(location, options), await backUp(location, options)].sort();
    const { code, out } = await run(location, prune, options);
    assert.notEqual(code, 0);
    assert.match(out, /s3:DeleteObject/);
    await backUp(location, { ...options, dateShiftMs: 25 * 3_600_000 });
    assert.deepEqual((await intactSets(location)).slice(0, 2), sets);
    for (const command of ['verify', 'status']) await succeed(location, [command], options);
  });

  const awkwardNames = [
    'a+b',
    '100%',
    '%2F',
    'Größe_日本🙂',
    'a&b=c;d',
    '#1?',
    '<x"\'',
    'CON',
    'Case',
    'case',
    '~$@,!()[]{}^`|:',
  ];
  const manyNames = Array.from({ length: 350 }, (_, index) => `S${index}`);
  for (const [title, names] of [
    ['awkward stream names', awkwardNames],
    ['more than 1,000 objects', manyNames],
  ] as const) {
    it(`backs up, restores and prunes a set with ${title}`, async () => {
      const location = `${await s3.newLocation()}/a b+%é`;
      await withNatsServer({ version }, async (origin) => {
        await createStreams(origin.url, names);
        const first = await backUp(location, { url: origin.url });
        if (names === manyNames) assert.ok((await s3.keys(first)).length > 1000);
        await withNatsServer({ version }, async (target) => {
          await succeed(location, ['restore', '--yes'], { url: target.url });
          for (const name of names)
            assert.deepEqual(await readStream(target.url, name), await readStream(origin.url, name));
        });
        const second = await backUp(location, { url: origin.url });
        await succeed(location, prune);
        assert.deepEqual([await s3.keys(first), await intactSets(location)], [[], [second]]);
      });
    });
  }
});
