import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { assessRisks } from '../../../../src/engine/jobs/recovery/risks/assessRisks';
import { groupRisks } from '../../../../src/engine/jobs/recovery/risks/groupRisks';
import { statusOf } from '../../../../src/engine/jobs/recovery/risks/streamStatus';
import { trackLostConsumers } from '../../../../src/engine/jobs/recovery/risks/trackLostConsumers';
import { followRunbook } from '../../../../src/engine/jobs/recovery/runbook/followRunbook';
import type { ConsumerInfo } from '../../../../src/engine/model';
import type { LostConsumer, SeenStream } from '../../../../src/engine/results/recoveryResults';
import { useTempDir } from '../../../support/disk/tempDir';
import { plainSettings } from '../../../support/engine/engineRun';
import { repositoryRoot } from '../../../support/servers/tools';
import { createStream, createTopology, noon, sampleBackup, sampleStreamState } from './pictures';
import { buildReport, summarizeSteps } from './runbooks';

describe('the records of a recovery', () => {
  const temp = useTempDir();
  const holds = { ...sampleStreamState, lastSeq: '120' };
  const at41: LostConsumer = { name: 'billing', until: '40', nextSeq: '41' };
  let otherLocations: string[] = [];
  afterEach(() => {
    mock.restoreAll();
    otherLocations = [];
  });

  /** Returns a consumer that has acknowledged a number of deliveries, the last of which had the sequence `seq`. */
  function createConsumer(seq: number, deliveries = seq, policy = 'all'): ConsumerInfo {
    const delivered = { stream: BigInt(seq), consumer: BigInt(deliveries) };
    const position = { delivered, ackFloor: delivered, ackPending: 0, redelivered: 0 };
    return {
      stream: 'S',
      name: 'billing',
      created: noon,
      config: { durable_name: 'billing', deliver_policy: policy },
      position,
      cluster: { name: 'east', leader: 'n1', replicas: [] },
    };
  }

  async function assess(
    peers: string,
    live: ConsumerInfo | 'silent' | 'deleted' | 'unchecked',
    fields: Partial<SeenStream> = {},
    cluster = 'east',
  ) {
    const recordLocations = [temp(), ...otherLocations];
    const request = { settings: plainSettings('nats://unused.invalid', 'prod'), recordLocations };
    const listing = {
      consumers: typeof live === 'object' ? [live] : [],
      missing: live === 'silent' ? ['billing'] : [],
    };
    const picture = createTopology(peers);
    const observed = [createStream(peers, { holds, lastVerifiedBackup: sampleBackup, ...fields })];
    const listings = new Map(live === 'unchecked' ? [] : [['S', listing]]);
    const { streams, notKnown } = await trackLostConsumers(request, picture, {
      streams: observed,
      listings,
      clusters: new Map([['S', cluster]]),
    });
    const [{ lostConsumers: lost, resetConsumers: reset } = {}] = streams;
    return { lost, reset, notKnown, report: buildReport(picture, ...streams) };
  }

  const loseServer = (consumer = at41) => assess('n1 n2 n3-', 'silent', { lostConsumers: [consumer] });
  const follow = async ({ report }: Awaited<ReturnType<typeof assess>>) =>
    summarizeSteps(await followRunbook(report, { context: 'prod', locations: [temp()] }));

  it('keep a consumer that an assessment could not check', async () => {
    await loseServer();
    assert.deepEqual((await assess('n1 n2 n3-', 'unchecked')).lost, [at41]);
  });

  it('recognize the lost server by its name and by its peer ID', async () => {
    const assessById = () => assess('n1 n2 BXScrY9i-', 'silent', { lostConsumers: [at41] });
    for (const step of [assessById, loseServer, assessById]) assert.equal((await step()).reset, undefined);
    assert.equal((await assess('n1 n2 n3', createConsumer(40))).reset, undefined);
    assert.equal((await assess('n1 n2 n4', createConsumer(0))).reset, undefined);
  });

  it('do not report a server as removed if only its peer ID is known later', async () => {
    mkdirSync(temp('prod'));
    await follow(await assess('n1 n2 n3-', 'deleted'));
    const steps = await follow(await assess('n1 n2 BXScrY9i-', 'deleted'));
    assert.match(steps.find((step) => step.includes('removeServer')) ?? '', /removeServer BXScrY9i\b/);
    assert.doesNotMatch(steps.join(), /\+n3/);
  });

  it('follow a running consumer forward, but not back', async () => {
    const at51 = { name: 'billing', until: '50', nextSeq: '51' };
    for (const consumer of [at41, at51]) await loseServer(consumer);
    assert.deepEqual((await loseServer({ name: 'billing', until: '0', nextSeq: '1' })).lost, [at51]);
  });

  it('do not follow a consumer that has jumped ahead while its stream still lists the removed server', async () => {
    await loseServer();
    const jumped = [{ name: 'billing', until: '120', nextSeq: '121' }];
    await assess('n1 n2 n3-', createConsumer(120, 0, 'new'), { lostConsumers: jumped });
    const { reset } = await assess('n1 n2 n4', createConsumer(120, 0, 'new'));
    assert.deepEqual(reset, [{ ...at41, currentSeq: '121' }]);
  });

  it('report a consumer that starts again while its stream still lists the removed server', async () => {
    await loseServer();
    assert.deepEqual((await assess('n1 n2 n3-', createConsumer(0))).reset, [{ ...at41, currentSeq: '1' }]);
  });

  it('use the later position if the server has returned, and the consumer is lost with another one', async () => {
    const at91 = { name: 'billing', until: '90', nextSeq: '91' };
    await loseServer();
    assert.deepEqual((await assess('n1 n2- n3', 'silent', { lostConsumers: [at91] })).lost, [at91]);
    assert.deepEqual((await assess('n1- n2 n3', 'silent', { lostConsumers: [at41] })).lost, [at91]);
  });

  it('keep the position of a reset consumer if a second server is lost', async () => {
    await loseServer();
    const jumped = [{ name: 'billing', until: '120', nextSeq: '121' }];
    const { reset } = await assess('n1 n2- n4', createConsumer(120, 0, 'new'), { lostConsumers: jumped });
    assert.deepEqual(reset, [{ ...at41, currentSeq: '121' }]);
  });

  const returns: [string, ConsumerInfo, string?][] = [
    ['has continued', createConsumer(60)],
    ['has the policy new and has continued', createConsumer(130, 110, 'new')],
    ['starts again', createConsumer(0), '1'],
    ['has the policy new and has jumped ahead', createConsumer(125, 5, 'new'), '126'],
  ];
  for (const [title, consumer, currentSeq] of returns)
    it(`${currentSeq ? 'keep' : 'drop'} a consumer whose server has returned if it ${title}`, async () => {
      await loseServer();
      assert.equal((await assess('n1 n2 n3', consumer)).reset?.[0]?.currentSeq, currentSeq);
      assert.equal((await assess('n1 n2 n4', createConsumer(0))).reset !== undefined, currentSeq !== undefined);
    });

  const endings: [string, ConsumerInfo | 'deleted'][] = [
    ['is deleted', 'deleted'],
    ['is at its position', createConsumer(40)],
    ['has passed its position without skipping a message', createConsumer(60)],
    ['turns out to be ephemeral', { ...createConsumer(0), config: { name: 'billing', inactive_threshold: 5e9 } }],
  ];
  for (const [title, live] of endings)
    it(`drop a consumer that ${title} after the removal`, async () => {
      await loseServer();
      await assess('n1 n2 n4', live);
      assert.equal((await assess('n1 n2 n4', createConsumer(0))).reset, undefined);
    });

  it('keep a consumer that is at its position, but has no leader yet', async () => {
    await loseServer();
    assert.equal(
      (await assess('n1 n2 n4', { ...createConsumer(40), cluster: { name: 'east', replicas: [] } })).reset?.length,
      1,
    );
  });

  it('apply neither to a standby nor to a later stream of the same name', async () => {
    await loseServer();
    const created = new Date(Date.now() + 3_600_000).toISOString();
    assert.equal((await assess('n1 n2 n4', createConsumer(0), { created })).reset, undefined);
    assert.equal((await assess('n1 n2 n4', createConsumer(0), {}, 'west')).reset, undefined);
    assert.equal((await assess('n1 n2 n4', createConsumer(0))).reset?.length, 1);
  });

  it('do not fail an assessment if they cannot be written', async () => {
    writeFileSync(temp('prod'), '');
    const { lost, notKnown } = await loseServer();
    assert.deepEqual(lost, [at41]);
    assert.match(notKnown.join(), /Could not record the consumers with one replica\. Keep these steps/);
  });

  it('are written to the next location if the first one rejects them', async () => {
    writeFileSync(temp('prod'), '');
    otherLocations = [temp('fallback')];
    assert.deepEqual((await loseServer()).notKnown, []);
    assert.deepEqual((await assess('n1 n2 n4', createConsumer(0))).reset, [{ ...at41, currentSeq: '1' }]);
  });

  it('give a stream its own status, and one warning', async () => {
    await loseServer();
    const { report } = await assess('n1 n2 n4', createConsumer(0));
    assert.deepEqual(report.streams.map(statusOf), ['positionsToRestore']);
    assert.deepEqual(groupRisks(report).healthy, []);
    const { status, findings } = assessRisks(report);
    assert.deepEqual([status, findings.length], ['degraded', 1]);
  });

  it('show the finished steps once, and then end the runbook', async () => {
    mkdirSync(temp('prod'));
    await follow(await assess('n1 n2 n3-', 'deleted'));
    assert.equal((await follow(await assess('n1 n2 n3', 'deleted')))[0], '1 startServers +n3');
    assert.equal(existsSync(temp('prod', '.catalog', 'runbook.json')), false);
  });

  it('are read in their first format, and keep a consumer longer than the numbers', async () => {
    cpSync(join(repositoryRoot, 'test', 'fixtures', 'recoveryRecords'), temp(), { recursive: true });
    const now = mock.method(Date, 'now', () => Date.parse(noon));
    const assessed = await assess('n1 n2 n4', createConsumer(0));
    assert.deepEqual(assessed.reset, [{ ...at41, currentSeq: '1' }]);
    assert.deepEqual(await follow(assessed), ['2.1 removePeer +S', '4 restorePositions S > billing']);
    now.mock.mockImplementation(() => Date.parse(noon) + 2 * 24 * 3_600_000);
    assert.deepEqual(await follow(await assess('n1 n2 n4', createConsumer(0))), ['1 restorePositions S > billing']);
  });
});
