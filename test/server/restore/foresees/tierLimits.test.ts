import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { ConnectionSettings, ConsumerConfig } from '../../../../src/engine/model';
import { useTempDir } from '../../../support/disk/tempDir';
import { useConfigurationRuns } from '../../../support/engine/configurationRun';
import {
  finishRun,
  forceRejectedRestore,
  plainSettings,
  restoreRequest,
  runRestore,
} from '../../../support/engine/engineRun';
import { backUpStream } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { eachServer } from '../../../support/servers/eachServer';
import { createOperatorSetup, type TieredLimits } from '../../../support/servers/operator';
import { withClient } from '../../../support/streams/sampleStreams';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import type { ReplaceRequest } from '../../../../src/engine/jobs/restore/replace/replaceStream';

const tier = (diskBytes: number) => ({ mem_storage: 0, disk_storage: diskBytes, streams: -1, consumer: -1 });

/** Backups come from the suite's own server, and are restored to a cluster in operator mode. */
eachServer('a restore into an account with tiered limits', (server, version) => {
  const temp = useTempDir();
  const source = useConfigurationRuns(() => plainSettings(server().url));
  let cluster: Cluster | undefined;
  afterEach(() => cluster?.stop());

  async function startTarget(tiers: TieredLimits): Promise<ConnectionSettings> {
    const operator = createOperatorSetup(tiers);
    const { creds, jwt, seed } = operator.createUser('user');
    cluster = await startCluster({ version, config: operator.config, creds });
    return { ...plainSettings(cluster.url), credentials: { jwt, seed } };
  }

  /** Creates and backs up a stream with `kilobytes` kB of messages. */
  async function backUp(name: string, kilobytes: number, ...consumers: ConsumerConfig[]): Promise<string> {
    await source.change({ name }, ...consumers);
    await withClient(server().url, (nc) => nc.jetstream().publish(name, 'x'.repeat(kilobytes * 1000)));
    return await backUpStream(server().url, name, temp(name));
  }

  const plan = async (request: ReplaceRequest) => (await finishRun((ctx) => planRestore(request, ctx))).result;
  const rejectionOf = async (request: ReplaceRequest) => (await plan(request)).streams[0]?.error?.message ?? '';

  async function assertRestored(request: ReplaceRequest): Promise<void> {
    const [result] = (await runRestore(request)).result.streams;
    assert.equal(result?.outcome, 'restored', result?.error?.message);
  }

  async function assertServerRejects(request: ReplaceRequest, serverError: RegExp): Promise<void> {
    const [forced] = await forceRejectedRestore(request, await plan(request));
    assert.match(forced?.error?.message ?? '', serverError);
  }

  it("is checked against the storage of the stream's tier", async function () {
    // Server 2.9 counts every replica against a tier's limit, and does not check the size of a restore.
    if (!isServerVersionAtLeast(version, 14)) this.skip();
    const settings = await startTarget({ R1: tier(100_000), R3: tier(200_000) });
    const large = await backUp('LARGE', 150);
    const second = await backUp('SECOND', 60);
    const small = await backUp('SMALL', 60);
    const replicated = { overrides: { replicas: 3 } };
    assert.match(await rejectionOf(restoreRequest(settings, large)), /Stream LARGE needs .* in tier R1/);

    const plannedEarlier = (await plan(restoreRequest(settings, large, replicated))).streams;
    assert.equal(plannedEarlier[0]?.action, 'restore', plannedEarlier[0]?.error?.message);
    assert.match(await rejectionOf(restoreRequest(settings, second, { ...replicated, plannedEarlier })), /in tier R3/);
    assert.equal(await rejectionOf(restoreRequest(settings, second, { plannedEarlier })), '');

    await assertRestored(restoreRequest(settings, large, replicated));
    await assertRestored(restoreRequest(settings, small));
    await eventually(async () => assert.match(await rejectionOf(restoreRequest(settings, second)), /in tier R1/));
    assert.equal(await rejectionOf(restoreRequest(settings, small, { existing: 'replace' })), '');

    const tooLarge = restoreRequest(settings, await backUp('TOO_LARGE', 150));
    await assertServerRejects(tooLarge, /insufficient storage/);
  });

  it("is rejected if the account has no tier for a consumer's replica count", async function () {
    // Server 2.9 selects the tier of a consumer by its stream.
    if (!isServerVersionAtLeast(version, 10)) this.skip();
    const settings = await startTarget({ R3: tier(-1) });
    const set = await backUp('JOBS', 1, { durable_name: 'C', ack_policy: 'explicit', num_replicas: 1 });
    const request = restoreRequest(settings, set, { overrides: { replicas: 3 } });
    assert.match(await rejectionOf(request), /Consumer C .* replica count of 3, not 1 \(10120\)/);
    await assertServerRejects(request, /no JetStream default or applicable tiered limit/);
  });
});
