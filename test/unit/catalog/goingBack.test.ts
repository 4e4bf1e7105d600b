import assert from 'node:assert/strict';
import { Catalog } from '../../../src/engine/catalog/catalog';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import type { Deployment } from '../../../src/engine/catalog/judgement/deployment';
import {
  compareWithBackedUpServer,
  findLatestSetWithMessages,
} from '../../../src/engine/catalog/queries/disposableServer';
import { encodeSample } from '../../../src/engine/catalog/streamSample';
import { listRepairOffers } from '../../../src/engine/jobs/repairPlan/listOffers';
import { useTempDir } from '../../support/disk/tempDir';
import { buildLiveInfo, buildStreamState, liveDeployment, writeSet } from './catalogSets';

const november = (day: number) => Date.UTC(2026, 10, day);
const saved = { first: 1, last: 500 };
const recreated = { first: 1, last: 5, created: november(2) };
const staging = { ...liveDeployment, addresses: ['staging.invalid:4222'], serverId: 'OTHER' };

describe('going back to a backup', () => {
  const temp = useTempDir();
  const read = () => readCatalog(temp(), 'test');
  let source = '';
  beforeEach(async () => (source = await writeSet(temp(), november(1), { A: saved }, { isDeferred: true })));

  it('distinguishes a wiped server from another one', async () => {
    const catalog = await read();
    const streams = new Map([['A', buildLiveInfo('A', recreated)]]);
    const isOther = async (deployment: Deployment, directory = source) => {
      const live = { time: november(3), deployment, streams, isComplete: true };
      return (await compareWithBackedUpServer(catalog, live, [directory])).looksLikeOtherServer;
    };
    assert.equal(await isOther({ ...liveDeployment, serverId: 'RESTARTED' }), false);
    assert.equal(await isOther({ ...liveDeployment, name: 'prod' }), true);
    assert.equal(await isOther(staging), true);
    assert.equal(await isOther(liveDeployment, temp('downloaded')), true);
    Object.assign(catalog.regularSets[0]!.verdict!.deployment, { name: liveDeployment.serverId });
    assert.equal(await isOther({ ...liveDeployment, name: 'UNNAMED', serverId: 'UNNAMED' }), false);
  });

  it('defaults to the set after a wipe even if one of its streams is not good', async () => {
    const latest = await writeSet(temp(), november(3), { A: recreated, B: recreated });
    const catalog = await read();
    Object.assign(catalog.regularSets[0]!.points[1]!, { wasVerified: false });
    assert.equal((await findLatestSetWithMessages(catalog))?.directory, latest);
  });

  it('still offers a safety backup after a replace on another server', async () => {
    await writeSet(temp(), november(2), { A: { first: 1, last: 600 } }, { safety: 'replace' });
    const { input } = await read();
    const listOffersAfterReplace = async (target: Deployment) => {
      const sample = (last: number) => encodeSample({ name: 'A' }, buildStreamState({ first: 1, last }));
      const observations = [
        { sample: sample(600) },
        { isConfirmed: true },
        { sample: sample(500), isRestored: true as const },
      ].map((each, at) => ({ stream: 'A', time: november(3) + at, target, isConfirmed: false, ...each }));
      const catalog = await Catalog.build({ ...input, log: { ...input.log, observations } });
      return listRepairOffers(catalog, 'A', source).map(({ kind }) => kind);
    };
    assert.deepEqual(await listOffersAfterReplace(liveDeployment), []);
    assert.deepEqual(await listOffersAfterReplace(staging), ['safety']);
  });
});
