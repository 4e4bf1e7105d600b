import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { acceptResets } from '../../../src/engine/catalog/acceptResets';
import { CatalogReader, readCatalog } from '../../../src/engine/catalog/catalogReader';
import { recordObservations } from '../../../src/engine/catalog/recordObservations';
import { applyLiveState } from '../../../src/engine/catalog/liveState';
import type { ArchiveSummary } from '../../../src/engine/model';
import { encodeArchiveSample, encodeSample } from '../../../src/engine/catalog/streamSample';
import { VerificationLog } from '../../../src/engine/catalog/verificationLog';
import { useTempDir } from '../../support/disk/tempDir';
import { readBackups } from '../../support/engine/catalogRun';
import { stateOf, writeSet, type FakeStream, type SetOptions } from './catalogSets';

const full = { first: 1, last: 500 };
const empty = { first: 0, last: 0, messages: 0 };
const november = (day: number) => Date.UTC(2026, 10, day);

describe('the catalog', () => {
  const temp = useTempDir();
  const add = (day: number, stream: FakeStream, options?: SetOptions) =>
    writeSet(temp(), november(day), { A: stream }, options);
  const backupOf = async (stream = 'A') => (await readBackups(temp())).get(stream);
  const observe = (day: number, stream: FakeStream | undefined, isConfirmed: boolean) =>
    recordObservations([temp()], 'test', [
      { stream: 'A', time: november(day), isConfirmed, ...(stream && { sample: encodeSample({}, stateOf(stream)) }) },
    ]);
  const accept = async () => await acceptResets(await readCatalog(temp(), 'test'), new Map([['A', undefined]]));

  it('selects the newest verified and intact restore point of each stream of the context', async () => {
    const first = await writeSet(temp(), november(1), { A: full, B: full, C: full });
    const second = await writeSet(temp(), november(2), { A: full, B: full });
    const third = await add(3, full);
    await writeSet(temp(), november(4), { B: full }, { verified: false });
    await writeSet(temp(), november(5), { C: full }, { context: 'other' });
    await writeSet(temp(), november(6), { C: full }, { data: false });
    await writeSet(temp(), november(7), { C: { ...full, isPartial: true } });
    const directories = async () => [...(await readBackups(temp()))].sort().map(([, { directory }]) => directory);
    assert.deepEqual(await directories(), [third, second, first]);
    truncateSync(join(third, 'data', 'A', 'stream.tar.s2'), 5);
    assert.deepEqual(await directories(), [second, second, first]);
  });

  it('is empty if the folder does not exist', async () => {
    assert.equal((await readBackups(temp('nowhere'))).size, 0);
  });

  it('ignores a set that is dated in the future', async () => {
    const past = await add(1, full);
    await writeSet(temp(), '2099-01-01T00:00:00Z', { A: full });
    assert.equal((await backupOf())?.directory, past);
    assert.equal((await readCatalog(temp(), 'test')).lastAccountBackup('messages')?.directory, past);
  });

  it('prefers a set with consumers to a newer one that has the same messages without them', async () => {
    const withConsumers = await add(1, full);
    await add(2, full, { consumers: false });
    assert.equal((await backupOf())?.directory, withConsumers);
    const withMore = await add(3, { first: 1, last: 600 }, { consumers: false });
    assert.equal((await backupOf())?.directory, withMore);
  });

  it('reports a safety backup only if it is the only copy of a stream', async () => {
    const safety = await add(2, empty, { safety: 'replace' });
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.safety], [safety, 'replace']);
    const regular = await add(1, full);
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset], [regular, undefined]);
  });

  it('reports which sequence the last timestamp belongs to if messages arrived during the snapshot', async () => {
    await add(1, { ...full, state: { last_seq: 498 } });
    assert.deepEqual([(await backupOf())?.lastSeq, (await backupOf())?.lastTimeSeq], ['500', '498']);
  });

  for (const isOldFormat of [false, true]) {
    it(`keeps a reset open across later backups${isOldFormat ? ' of an older release' : ''}`, async () => {
      const before = await add(1, full, { isOldFormat });
      const regrown = { first: 1, last: 900, created: november(2) };
      await add(2, regrown, { isOldFormat });
      const latest = await add(3, regrown, { isOldFormat });
      const { directory, reset } = (await backupOf()) ?? {};
      assert.deepEqual(
        [directory, reset?.latest?.directory, reset?.seenAt],
        [before, latest, '2026-11-02T00:00:00.000Z'],
      );
    });
  }

  it('closes a reset once a backup has the lost messages again', async () => {
    await add(1, full);
    await add(2, empty);
    const restored = await add(3, { first: 1, last: 510 });
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset], [restored, undefined]);
  });

  it('keeps the reset of a rewound stream open when new messages reuse its sequences', async () => {
    const good = await add(1, full);
    await add(2, { first: 1, last: 100 });
    const live = { messages: 600, firstSeq: '1', lastSeq: '600', firstTime: stateOf(full).first_ts };
    assert.equal(applyLiveState(await backupOf(), live)?.reset?.count, 1);
    await add(3, { first: 1, last: 600 });
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset?.count], [good, 1]);
    await observe(4, undefined, true);
    await observe(4, full, false);
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset], [good, undefined]);
  });

  it('does not report a rewind after restoring an archive that extends past its announced state', async () => {
    const busy = { ...full, state: { last_seq: 480 } };
    await add(1, busy);
    const archive = { messages: 500, lastSeq: 500n } as ArchiveSummary;
    const sample = encodeArchiveSample({}, stateOf(busy), archive);
    await recordObservations([temp()], 'test', [{ stream: 'A', time: november(2), sample, isConfirmed: false }]);
    assert.equal((await backupOf())?.reset, undefined);
  });

  it('counts a replace once if two locations have recorded it', async () => {
    const locations = [temp('one'), temp('two')];
    for (const location of locations) await writeSet(location, november(1), { A: full });
    const states = [full, undefined, { first: 1, last: 9, created: november(1) }];
    const observations = states.map((state) => {
      return {
        stream: 'A',
        time: november(2),
        isConfirmed: !state,
        ...(state && { sample: encodeSample({}, stateOf(state)) }),
      };
    });
    await recordObservations(locations, 'test', observations);
    for (const folder of [temp(), ...locations]) {
      const { reset, baseline } = (await readBackups(folder)).get('A') ?? {};
      assert.deepEqual([reset, baseline?.lastSeq], [undefined, '9']);
    }
  });

  it('returns to the restored backup, not to a newer empty one, after a restore', async () => {
    const good = await add(1, full);
    await add(2, empty);
    await observe(3, full, false);
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset], [good, undefined]);
    await add(4, empty);
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset?.count], [good, 1]);
  });

  it('closes an accepted reset and still reports the next one', async () => {
    await add(1, full);
    const after = await add(2, { first: 1, last: 9, created: november(2) });
    await accept();
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset], [after, undefined]);
    await add(3, empty);
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset?.count], [after, 1]);
  });

  it('does not report a confirmed purge as a reset', async () => {
    await add(1, full);
    await observe(2, full, false);
    await observe(2, { first: 501, last: 500 }, true);
    await add(3, { first: 501, last: 505 });
    assert.equal((await backupOf())?.reset, undefined);
  });

  it('keeps an earlier reset open after a confirmed deletion', async () => {
    const good = await add(1, full);
    await observe(2, empty, false);
    await observe(2, undefined, true);
    await add(3, empty);
    assert.deepEqual([(await backupOf())?.directory, (await backupOf())?.reset?.count], [good, 1]);
  });

  it("reports an accepted reset again if the catalog's history files are missing or damaged", async () => {
    await add(1, full);
    await add(2, empty);
    await accept();
    rmSync(temp('test', '.catalog'), { recursive: true });
    mkdirSync(temp('test', '.catalog', 'history'), { recursive: true });
    writeFileSync(temp('test', '.catalog', 'history', 'cut.json'), '{"context":"test","accep');
    const odd = {
      context: 'test',
      observations: [7, { stream: 'A', sample: { first_seq: 1.5 } }],
      acceptances: [{ stream: 'A' }],
    };
    writeFileSync(temp('test', '.catalog', 'history', 'odd.json'), JSON.stringify(odd));
    assert.equal((await backupOf())?.reset?.count, 1);
  });

  it('remembers a failed verification until the file passes one', async () => {
    const [older, newer] = [await add(1, full), await add(2, full)];
    const file = 'data/A/stream.tar.s2';
    await new VerificationLog().record(newer, [{ file, problem: 'Its SHA-256 differs.' }]);
    assert.equal((await backupOf())?.directory, older);
    await new VerificationLog().record(newer, [{ file }]);
    assert.equal((await backupOf())?.directory, newer);
  });

  it('keeps a failed verification in memory if the location cannot store it', async () => {
    const [older, newer] = [await add(1, full), await add(2, full)];
    writeFileSync(temp('test', '.catalog'), 'not a folder');
    const reader = new CatalogReader();
    await reader.verifications.record(newer, [{ file: 'data/A/stream.tar.s2', problem: 'Its SHA-256 differs.' }]);
    assert.equal((await (await reader.read([temp()], 'test')).backups()).get('A')?.directory, older);
  });

  it('reads a manifest again only if the file has changed', async () => {
    const path = join(await add(1, full), 'manifest.json');
    const time = new Date();
    const rewrite = (from: string, to: string) => {
      writeFileSync(path, readFileSync(path, 'utf8').replaceAll(from, to));
      utimesSync(path, time, time);
    };
    const reader = new CatalogReader();
    const messages = async () => (await (await reader.read([temp()], 'test')).backups()).get('A')?.messages;
    rewrite('"messages": 500', '"messages": 400');
    assert.equal(await messages(), 400);
    rewrite('"messages": 400', '"messages": 300');
    assert.equal(await messages(), 400);
    utimesSync(path, time, statSync(path).mtimeMs / 1000 + 1);
    assert.equal(await messages(), 300);
  });
});
