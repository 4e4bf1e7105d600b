import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { acceptResets } from '../../../src/engine/catalog/acceptResets';
import { CatalogReader, readCatalog } from '../../../src/engine/catalog/catalogReader';
import { recordObservations } from '../../../src/engine/catalog/recordObservations';
import { judgeLiveStream } from '../../../src/engine/catalog/liveState';
import type { ArchiveSummary } from '../../../src/engine/model';
import { encodeArchiveSample, encodeSample } from '../../../src/engine/catalog/streamSample';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { useTempDir } from '../../support/disk/tempDir';
import { readRestorePoints } from '../../support/engine/catalogRun';
import {
  buildLiveInfo,
  buildStreamState,
  liveDeployment,
  writeSet,
  type FakeStream,
  type SetOptions,
} from './catalogSets';

const fullStream = { first: 1, last: 500 };
const emptyStream = { first: 0, last: 0, messages: 0 };
const november = (day: number) => Date.UTC(2026, 10, day);

describe('the catalog', () => {
  const temp = useTempDir();
  const addSet = (day: number, stream: FakeStream, options?: SetOptions) =>
    writeSet(temp(), november(day), { A: stream }, options);
  const readBackup = async (stream = 'A') => (await readRestorePoints(temp())).get(stream);
  const observe = (day: number, stream: FakeStream | undefined, isConfirmed: boolean) =>
    recordObservations([temp()], 'test', [
      {
        stream: 'A',
        time: november(day),
        isConfirmed,
        ...(stream && { sample: encodeSample({}, buildStreamState(stream)) }),
      },
    ]);
  const acceptReset = async () => await acceptResets(await readCatalog(temp(), 'test'), new Map([['A', undefined]]));

  it('selects the newest verified and intact restore point of each stream of the context', async () => {
    const first = await writeSet(temp(), november(1), { A: fullStream, B: fullStream, C: fullStream });
    const second = await writeSet(temp(), november(2), { A: fullStream, B: fullStream });
    const third = await addSet(3, fullStream);
    await writeSet(temp(), november(4), { B: fullStream }, { verified: false });
    await writeSet(temp(), november(5), { C: fullStream }, { context: 'other' });
    await writeSet(temp(), november(6), { C: fullStream }, { data: false });
    await writeSet(temp(), november(7), { C: { ...fullStream, isPartial: true } });
    const readBackupDirectories = async () =>
      [...(await readRestorePoints(temp()))].sort().map(([, { directory }]) => directory);
    assert.deepEqual(await readBackupDirectories(), [third, second, first]);
    truncateSync(join(third, 'data', 'A', 'stream.tar.s2'), 5);
    assert.deepEqual(await readBackupDirectories(), [second, second, first]);
  });

  it('is empty if the folder does not exist', async () => {
    assert.equal((await readRestorePoints(temp('nowhere'))).size, 0);
  });

  it('ignores a set that is dated in the future', async () => {
    const past = await addSet(1, fullStream);
    await writeSet(temp(), '2099-01-01T00:00:00Z', { A: fullStream });
    assert.equal((await readBackup())?.directory, past);
    assert.equal((await readCatalog(temp(), 'test')).findLastAccountBackup('messages')?.directory, past);
  });

  it('prefers a set with consumers to a newer set that has the same messages but no consumers', async () => {
    const withConsumers = await addSet(1, fullStream);
    await addSet(2, fullStream, { consumers: false });
    assert.equal((await readBackup())?.directory, withConsumers);
    const setWithMoreMessages = await addSet(3, { first: 1, last: 600 }, { consumers: false });
    assert.equal((await readBackup())?.directory, setWithMoreMessages);
  });

  it('selects a safety backup only if it is the only copy of a stream', async () => {
    const safety = await addSet(2, emptyStream, { safety: 'replace' });
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.safety], [safety, 'replace']);
    const regular = await addSet(1, fullStream);
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset], [regular, undefined]);
  });

  it('reports which sequence the last timestamp belongs to if messages arrived during the snapshot', async () => {
    await addSet(1, { ...fullStream, state: { last_seq: 498 } });
    assert.deepEqual([(await readBackup())?.lastSeq, (await readBackup())?.lastTimeSeq], ['500', '498']);
  });

  for (const isOldFormat of [false, true]) {
    it(`keeps a reset open across later backups${isOldFormat ? ' of an older release' : ''}`, async () => {
      const before = await addSet(1, fullStream, { isOldFormat });
      const regrown = { first: 1, last: 900, created: november(2) };
      await addSet(2, regrown, { isOldFormat });
      const latest = await addSet(3, regrown, { isOldFormat });
      const { directory, reset } = (await readBackup()) ?? {};
      assert.deepEqual(
        [directory, reset?.latest?.directory, reset?.seenAt],
        [before, latest, '2026-11-02T00:00:00.000Z'],
      );
    });
  }

  it('closes a reset once a backup has the lost messages again', async () => {
    await addSet(1, fullStream);
    await addSet(2, emptyStream);
    const restored = await addSet(3, { first: 1, last: 510 });
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset], [restored, undefined]);
  });

  it('keeps the reset of a rewound stream open when new messages reuse its sequences', async () => {
    const goodSet = await addSet(1, fullStream);
    await addSet(2, { first: 1, last: 100 });
    const live = buildLiveInfo('A', { first: 1, last: 600 });
    const reading = { time: november(3), deployment: liveDeployment };
    assert.equal(judgeLiveStream(await readCatalog(temp(), 'test'), live, reading)?.reset?.count, 1);
    await addSet(3, { first: 1, last: 600 });
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset?.count], [goodSet, 1]);
    await observe(4, undefined, true);
    await observe(4, fullStream, false);
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset], [goodSet, undefined]);
  });

  it('does not report a reset after restoring an archive that has more messages than its declared state', async () => {
    const busyStream = { ...fullStream, state: { last_seq: 480 } };
    await addSet(1, busyStream);
    const archive = { messages: 500, lastSeq: 500n } as ArchiveSummary;
    const sample = encodeArchiveSample({}, buildStreamState(busyStream), archive);
    await recordObservations([temp()], 'test', [{ stream: 'A', time: november(2), sample, isConfirmed: false }]);
    assert.equal((await readBackup())?.reset, undefined);
  });

  it('counts a stream replacement once if two backup locations have recorded it', async () => {
    const locations = [temp('one'), temp('two')];
    for (const location of locations) await writeSet(location, november(1), { A: fullStream });
    const states = [fullStream, undefined, { first: 1, last: 9, created: november(1) }];
    const observations = states.map((state) => {
      return {
        stream: 'A',
        time: november(2),
        isConfirmed: !state,
        ...(state && { sample: encodeSample({}, buildStreamState(state)) }),
      };
    });
    await recordObservations(locations, 'test', observations);
    for (const folder of [temp(), ...locations]) {
      const { reset, baseline } = (await readRestorePoints(folder)).get('A') ?? {};
      assert.deepEqual([reset, baseline?.lastSeq], [undefined, '9']);
    }
  });

  it('selects the restored backup instead of a newer empty backup after a restore', async () => {
    const goodSet = await addSet(1, fullStream);
    await addSet(2, emptyStream);
    await observe(3, fullStream, false);
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset], [goodSet, undefined]);
    await addSet(4, emptyStream);
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset?.count], [goodSet, 1]);
  });

  it('closes an accepted reset and still reports the next one', async () => {
    await addSet(1, fullStream);
    const after = await addSet(2, { first: 1, last: 9, created: november(2) });
    await acceptReset();
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset], [after, undefined]);
    await addSet(3, emptyStream);
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset?.count], [after, 1]);
  });

  it('does not report a confirmed purge as a reset', async () => {
    await addSet(1, fullStream);
    await observe(2, fullStream, false);
    await observe(2, { first: 501, last: 500 }, true);
    await addSet(3, { first: 501, last: 505 });
    assert.equal((await readBackup())?.reset, undefined);
  });

  it('keeps an earlier reset open after a confirmed deletion', async () => {
    const goodSet = await addSet(1, fullStream);
    await observe(2, emptyStream, false);
    await observe(2, undefined, true);
    await addSet(3, emptyStream);
    assert.deepEqual([(await readBackup())?.directory, (await readBackup())?.reset?.count], [goodSet, 1]);
  });

  it("reports an accepted reset again if the catalog's history files are missing or damaged", async () => {
    await addSet(1, fullStream);
    await addSet(2, emptyStream);
    await acceptReset();
    rmSync(temp('test', '.catalog'), { recursive: true });
    mkdirSync(temp('test', '.catalog', 'history'), { recursive: true });
    writeFileSync(temp('test', '.catalog', 'history', 'cut.json'), '{"context":"test","accep');
    const malformedHistory = {
      context: 'test',
      observations: [7, { stream: 'A', sample: { first_seq: 1.5 } }],
      acceptances: [{ stream: 'A' }],
    };
    writeFileSync(temp('test', '.catalog', 'history', 'odd.json'), JSON.stringify(malformedHistory));
    assert.equal((await readBackup())?.reset?.count, 1);
  });

  it('skips a backup that failed verification until it passes a later verification', async () => {
    const older = await addSet(1, fullStream);
    const newer = await addSet(2, fullStream);
    const file = 'data/A/stream.tar.s2';
    await new VerificationLog().record(newer, [{ file, problem: 'Its SHA-256 differs.' }]);
    assert.equal((await readBackup())?.directory, older);
    await new VerificationLog().record(newer, [{ file }]);
    assert.equal((await readBackup())?.directory, newer);
  });

  it('keeps a failed verification in memory if the location cannot store it', async () => {
    const older = await addSet(1, fullStream);
    const newer = await addSet(2, fullStream);
    writeFileSync(temp('test', '.catalog'), 'not a folder');
    const reader = new CatalogReader();
    await reader.verifications.record(newer, [{ file: 'data/A/stream.tar.s2', problem: 'Its SHA-256 differs.' }]);
    assert.equal((await (await reader.read([temp()], 'test')).selectRecoveryBackups()).get('A')?.directory, older);
  });

  it('reads a manifest again only if the file has changed', async () => {
    const path = join(await addSet(1, fullStream), 'manifest.json');
    const time = new Date();
    const rewrite = (from: string, to: string) => {
      writeFileSync(path, readFileSync(path, 'utf8').replaceAll(from, to));
      utimesSync(path, time, time);
    };
    const reader = new CatalogReader();
    const readSet = async () => (await reader.read([temp()], 'test')).input.sets[0];
    rewrite('"messages": 500', '"messages": 400');
    const first = await readSet();
    assert.equal(first?.points[0]?.sample?.messages, 400);
    assert.equal(await readSet(), first);
    // The size and the modification time stay the same.
    rewrite('"messages": 400', '"messages": 300');
    assert.equal((await readSet())?.points[0]?.sample?.messages, 300);
  });
});
