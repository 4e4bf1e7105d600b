import assert from 'node:assert/strict';
import { acceptResets } from '../../../../src/engine/catalog/acceptResets';
import { readCatalog } from '../../../../src/engine/catalog/catalogReader';
import { toLiveAccount } from '../../../../src/engine/catalog/liveState';
import { fingerprintLosses } from '../../../../src/engine/catalog/queries/fingerprintLosses';
import { recordObservations } from '../../../../src/engine/catalog/recordObservations';
import { encodeLiveSample } from '../../../../src/engine/catalog/streamSample';
import { listRepairOffers } from '../../../../src/engine/jobs/repairPlan/listOffers';
import { planRepair } from '../../../../src/engine/jobs/repairPlan/planRepair';
import type { RepairOffer } from '../../../../src/engine/results/recoveryResults';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildLiveInfo, dayMs, liveDeployment, writeSet, type FakeStream } from '../../catalog/catalogSets';

const daysAgo = (days: number) => Math.round(Date.now() - days * dayMs);
const full = { first: 1, last: 500 };
const empty = { first: 0, last: 0, messages: 0 };
const inUse = { first: 1, last: 3, created: daysAgo(20) };

describe('the streams that have lost data', () => {
  const temp = useTempDir();
  const read = () => readCatalog(temp(), 'test');
  const toLive = (streams: Record<string, FakeStream>, missing: string[] = []) => {
    const infos = Object.entries(streams).map(([name, stream]) => buildLiveInfo(name, stream));
    return toLiveAccount({ streams: infos, missing, offline: [] }, { time: Date.now(), deployment: liveDeployment });
  };
  const listLost = async (streams?: Record<string, FakeStream>, missing?: string[]) => {
    const plan = await planRepair(await read(), streams && (await toLive(streams, missing)));
    return plan.flatMap(({ name, loss, backup }) =>
      loss ? `${name} ${backup?.messages}${loss.isOld ? ' old' : ''}` : [],
    );
  };
  const listActions = async (streams: Record<string, FakeStream>, missing?: string[], named?: string[]) => {
    const plan = await planRepair(await read(), await toLive(streams, missing), { streams: named });
    return plan.map(({ name, action, reason, backup }) => `${name} ${reason}: ${action} ${backup?.messages}`);
  };

  it('get the action that their live state allows', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full, C: full, D: full, E: full, F: full });
    const purged = { first: 501, last: 500, messages: 0 };
    assert.deepEqual(
      await listActions({ B: empty, C: inUse, D: { ...inUse, config: { sealed: true } } }, ['E', 'F'], ['*']),
      [
        'A missing: restore 500',
        'B unused: replaceEmpty 500',
        'C used: merge 500',
        'D unmergeable: none 500',
        'E unresponsive: none 500',
        'F unresponsive: none 500',
      ],
    );
    assert.deepEqual(await listActions({ F: purged }, [], ['F']), ['F used: merge 500']);
  });

  describe('according to deferred sets without an outline', () => {
    const backUp = (days: number, A: FakeStream) => writeSet(temp(), daysAgo(days), { A }, { isDeferred: true });
    const withGap = { first: 1, last: 500, messages: 400 };
    const withMoreGaps = { first: 1, last: 1500, messages: 1200 };

    it('include one whose first gaps can have taken its earlier messages', async () => {
      await backUp(3, full);
      await backUp(2, { first: 1, last: 1000, messages: 501 });
      assert.equal((await read()).histories.get('A')?.resets[0]?.before?.sample.messages, 500);
    });

    it('have only a possible loss if they already had gaps', async () => {
      await backUp(3, withGap);
      await backUp(2, withMoreGaps);
      const [repair] = await planRepair(await read(), await toLive({ A: withMoreGaps }));
      assert.match(repair?.why ?? '', /found a possible partial loss/);
    });

    it('are repaired from before a proven loss, with an offer for a later possible one', async () => {
      await backUp(4, full);
      await backUp(3, withGap);
      await backUp(2, withMoreGaps);
      const [repair] = await planRepair(await read(), await toLive({ A: withMoreGaps }));
      assert.match(repair?.why ?? '', /found a partial loss \(it has at most 400/);
      assert.deepEqual([repair?.backup?.messages, repair?.offers.map(({ backup }) => backup.messages)], [500, [400]]);
    });
  });

  it('are repaired after a deletion, an old loss or a partial loss only by their exact name', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full, C: full });
    await writeSet(temp(), daysAgo(2), { A: full, B: inUse, C: full });
    const live = { B: inUse, C: { first: 200, last: 500 } };
    assert.deepEqual(await listActions(live, [], ['*']), [
      'A deleted: none 500',
      'B oldLoss: none 500',
      'C partialLoss: none 500',
    ]);
    assert.deepEqual(await listActions(live, [], ['A', 'B', 'C']), [
      'A missing: restore 500',
      'B used: merge 500',
      'C used: merge 500',
    ]);
  });

  it('include a recreated queue only by its exact name if another program may have restored it', async () => {
    const config = { retention: 'workqueue' };
    await writeSet(temp(), daysAgo(0.5), { JOBS: { ...full, config, created: daysAgo(30) } });
    const live = { JOBS: { first: 601, last: 610, config, created: daysAgo(0.25) } };
    assert.deepEqual(await listActions(live), ['JOBS possibleLoss: none 500']);
    assert.deepEqual(await listActions(live, [], ['JOBS']), ['JOBS used: merge 500']);
  });

  it('get their last state if they vanish or stop responding during an older loss', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full, C: full, D: full });
    await writeSet(temp(), daysAgo(2), { A: inUse, B: inUse, C: { first: 501, last: 500, messages: 0 }, D: empty });
    assert.deepEqual(await listActions({}, ['B']), [
      'A missing: restore 3',
      'B unresponsive: none 3',
      'C missing: restore 0',
      'D missing: restore 500',
    ]);
  });

  it('are offered a safety backup only if the server lacks its messages', async () => {
    await writeSet(temp(), daysAgo(30), { A: full });
    await writeSet(temp(), daysAgo(1), { A: { first: 501, last: 550 } }, { safety: 'replace' });
    const listOffers = async (A: FakeStream) =>
      (await planRepair(await read(), await toLive({ A })))[0]?.offers.map(({ kind }) => kind);
    assert.deepEqual([await listOffers({ first: 501, last: 560 }), await listOffers(empty)], [[], ['safety']]);
  });

  it('do not count as missing if the listing is unreliable', async () => {
    await writeSet(temp(), daysAgo(30), { A: full });
    const [repair] = await planRepair(await read(), { ...(await toLive({})), isComplete: false }, { streams: ['A'] });
    assert.equal(repair?.action, 'none');
  });

  it('include missing, empty and refilled streams that only the live server shows', async () => {
    await writeSet(temp(), daysAgo(30), { EMPTY: full, MISSING: full, USED: full });
    assert.deepEqual(await listLost({ EMPTY: empty, USED: inUse }), ['EMPTY 500', 'MISSING 500', 'USED 500']);
    assert.deepEqual(await listLost(), []);
  });

  it('exclude deleted streams and streams whose servers do not respond', async () => {
    await writeSet(temp(), daysAgo(30), { DELETED: full, KEPT: full, SILENT: full });
    assert.deepEqual(await listLost({ KEPT: full }, ['SILENT']), []);
  });

  it('have their backup from before the loss although a later one exists', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full });
    await writeSet(temp(), daysAgo(0.5), { A: inUse, B: empty });
    assert.deepEqual(await listLost({ A: inUse, B: empty }), ['A 500', 'B 500']);
    assert.deepEqual(await listLost(), ['A 500', 'B 500']);
  });

  it('are old if the stream has been in use for more than a day since, but not if it is still empty', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full });
    await writeSet(temp(), daysAgo(2), { A: inUse, B: empty });
    assert.deepEqual(await listLost({ A: inUse, B: empty }), ['A 500 old', 'B 500']);
  });

  it('are old if the last backup revealed them and another stream has lost data since', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full });
    await writeSet(temp(), daysAgo(0.5), { A: inUse, B: full });
    assert.deepEqual(await listLost({ A: inUse, B: empty }), ['A 500 old', 'B 500']);
  });

  it('include a stream whose last backup was restored with a filter', async () => {
    await writeSet(temp(), daysAgo(2), { A: full });
    const sample = encodeLiveSample(buildLiveInfo('A', { ...full, messages: 20 }));
    const restored = { stream: 'A', time: daysAgo(1), sample, isConfirmed: false, isRestored: true } as const;
    await recordObservations([temp()], 'test', [restored]);
    assert.deepEqual(await listLost(), ['A 500']);
  });

  describe('after the user has accepted a loss', () => {
    const accept = async (stream: FakeStream) => {
      const { messages, firstSeq, lastSeq, firstTime } = buildLiveInfo('A', stream).state;
      const range = { messages, firstSeq: String(firstSeq), lastSeq: String(lastSeq), firstTime };
      await acceptResets(await read(), new Map([['A', range]]));
    };
    beforeEach(() => writeSet(temp(), daysAgo(30), { A: full }));

    for (const [condition, accepted] of Object.entries({ empty, 'in use': inUse })) {
      it(`exclude a stream that was ${condition} then and is wiped again`, async () => {
        await accept(accepted);
        for (const wiped of [{}, { A: empty }, { A: { ...inUse, created: daysAgo(1) } }])
          assert.deepEqual(await listLost(wiped), []);
      });
    }

    it('include a stream that is wiped after a new backup', async () => {
      await accept(inUse);
      await writeSet(temp(), Date.now() + 1000, { A: inUse });
      await writeSet(temp(), Date.now() + 2000, { A: empty });
      assert.deepEqual(await listLost(), ['A 3']);
    });

    it('include a stream that loses the messages of a backup from between the loss and its acceptance', async () => {
      await writeSet(temp(), daysAgo(2), { A: inUse });
      await accept(inUse);
      assert.deepEqual(await listLost({ A: empty }), ['A 3']);
    });

    for (const witness of ['a backup', 'no backup']) {
      it(`include a stream that is wiped after a restore to another server, if ${witness} saw the first loss`, async () => {
        if (witness === 'a backup') await writeSet(temp(), daysAgo(2), { A: empty });
        await accept(empty);
        const target = { ...liveDeployment, name: 'other', serverId: 'other' };
        const sample = encodeLiveSample(buildLiveInfo('A', full));
        await recordObservations([temp()], 'test', [
          { stream: 'A', time: Date.now(), sample, isConfirmed: false, isRestored: true, target },
        ]);
        assert.deepEqual(await listLost({ A: full }), []);
        for (const wiped of [{}, { A: empty }]) assert.deepEqual(await listLost(wiped), ['A 500']);
        await writeSet(temp(), Date.now() + 1000, { A: empty });
        assert.deepEqual(await listLost(), ['A 500']);
      });
    }
  });

  it('have a fingerprint that ignores new messages and follows every change of a loss', async () => {
    await writeSet(temp(), daysAgo(30), { A: full, B: full });
    const fingerprint = async (streams: Record<string, FakeStream>) =>
      fingerprintLosses(await read(), await toLive(streams));
    assert.equal(await fingerprint({ A: full, B: { first: 1, last: 900 } }), '');
    assert.equal(await fingerprint({ A: inUse, B: full }), await fingerprint({ A: { ...inUse, last: 9 }, B: full }));
    const states = [{ A: full, B: full }, { B: full }, { B: empty }, { A: empty, B: full }, { A: inUse, B: full }, {}];
    assert.equal(new Set(await Promise.all(states.map(fingerprint))).size, states.length);
  });
});

describe('the other backups of a restored stream', () => {
  const temp = useTempDir();
  const listOffers = async (set: string, kind: RepairOffer['kind']) =>
    listRepairOffers(await readCatalog(temp(), 'test'), 'A', set).flatMap((each) =>
      each.kind === kind ? each.backup.directory : [],
    );

  it('include the backup from before a loss only if the restore does not repair it', async () => {
    const before = await writeSet(temp(), daysAgo(30), { A: full });
    const after = await writeSet(temp(), daysAgo(1), { A: inUse });
    assert.deepEqual(await listOffers(after, 'otherLoss'), [before]);
    assert.deepEqual(await listOffers(before, 'otherLoss'), []);
  });

  it('include a safety backup with newer messages, until a regular backup follows it', async () => {
    const oldest = await writeSet(temp(), daysAgo(4), { A: full });
    const last = await writeSet(temp(), daysAgo(3), { A: full });
    await writeSet(temp(), daysAgo(2.5), { A: full }, { safety: 'replace' });
    assert.deepEqual(await listOffers(last, 'safety'), []);
    const safety = await writeSet(temp(), daysAgo(2), { A: { first: 1, last: 600 } }, { safety: 'replace' });
    assert.deepEqual(await listOffers(last, 'safety'), [safety]);
    assert.deepEqual(await listOffers(oldest, 'safety'), []);
  });
});
