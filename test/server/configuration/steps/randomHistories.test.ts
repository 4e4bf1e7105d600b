import assert from 'node:assert/strict';
import { RequestStrategy, type NatsConnection, type StreamInfo } from 'nats';
import { listNamesToConfirm } from '../../../../src/engine/jobs/configuration/plan/confirmations';
import type { StreamConfig } from '../../../../src/engine/model';
import { rejectionsOf, useConfigurationRuns } from '../../../support/engine/configurationRun';
import { plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { SeededRandom, testSeed } from '../../../support/mutation/seededRandom';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { connectTestClient } from '../../../support/servers/testClient';
import { natsServerVersions } from '../../../support/servers/tools';
import { requestApi } from '../../../support/streams/consumerClients';

const laneCount = 20;
const commitsPerLane = 10;
const serverTags: Record<string, string> = { n1: 'left', n2: 'left', n3: 'left, right', n4: 'right', n5: 'right' };
const accounts = `accounts { APP { jetstream: enabled, users: [{ user: app, password: app }] }, SYS { users: [{ user: sys, password: sys }] } }
system_account: SYS
no_auth_user: app`;

const edits: ((stream: StreamConfig, random: SeededRandom) => object)[] = [
  ({ num_replicas: now = 1 }, random) => ({ num_replicas: random.pick([1, 2, 3].filter((count) => count !== now)) }),
  (_, random) => ({ num_replicas: random.pick([4, 5]), placement: undefined }),
  ({ num_replicas: now = 1 }) => ({ num_replicas: Math.min(now, 3), placement: { tags: ['right'] } }),
];
const otherEdits: typeof edits = [
  ({ retention = '' }) => ({ retention: { limits: 'interest', interest: 'limits' }[retention] ?? retention }),
  ({ max_msgs: limit }) => ({ max_msgs: limit === 100 ? -1 : 100 }),
  ({ discard }) => ({ discard: discard === 'new' ? 'old' : 'new' }),
];

interface ServerReport {
  data: { account_details?: { stream_detail?: { name: string; state: { first_seq: number } }[] }[] };
}

for (const version of natsServerVersions.slice(-2)) {
  describe(`random commits after a history of discarded messages, on a cluster of nats-server ${version} @versions`, () => {
    let cluster: Cluster;
    let client: NatsConnection;
    let system: NatsConnection;
    before(async () => {
      cluster = await startCluster({
        version,
        size: 5,
        config: (name) => `server_tags: [${serverTags[name]}]\n${accounts}`,
      });
      client = await connectTestClient({ servers: cluster.url });
      system = await connectTestClient({ servers: cluster.url, user: 'sys', pass: 'sys' });
    });
    const runs = useConfigurationRuns(() => plainSettings(cluster.url));
    after(async () => {
      await Promise.all([client.close(), system.close()]);
      await cluster.stop();
    });

    const publish = (subject: string, length: number) =>
      Promise.all(Array.from({ length }, () => client.jetstream({ timeout: 20_000 }).publish(subject)));

    /** Stores a backlog of 50, and then 300 messages that leave the stream without evicting that. */
    async function writeHistory({ name, retention, max_msgs: limit }: StreamConfig): Promise<void> {
      await publish(`${name}.needed`, 50);
      for (let round = 1; round <= 10; round += 1) {
        await publish(`${name}.other`, 30);
        if (retention !== 'interest' && (limit === 100 || round === 10))
          await requestApi(client, `STREAM.PURGE.${name}`, { filter: `${name}.other` });
      }
    }

    /** Returns the first sequence of each replica, once the server has ended its change. */
    async function readFirstSequences({ name, num_replicas: replicas }: StreamConfig): Promise<number[]> {
      const { cluster: group } = await requestApi<StreamInfo>(client, `STREAM.INFO.${name}`);
      assert.ok(group?.leader && !('desired' in group) && (group.replicas ?? []).every(({ current }) => current));
      const request = JSON.stringify({ account: 'APP', streams: true });
      const sequences: number[] = [];
      for await (const reply of await system.requestMany('$SYS.REQ.SERVER.PING.JSZ', request, {
        strategy: RequestStrategy.Count,
        maxMessages: 5,
      })) {
        const streams = reply.json<ServerReport>().data.account_details?.[0]?.stream_detail ?? [];
        sequences.push(...streams.flatMap((each) => (each.name === name ? each.state.first_seq : [])));
      }
      assert.equal(sequences.length, replicas);
      return sequences;
    }

    /** Returns false if the plan refuses the commit. */
    async function runCommit(before: StreamConfig, after: StreamConfig): Promise<boolean> {
      const worker = { durable_name: 'worker', ack_policy: 'explicit', filter_subject: `${before.name}.needed` };
      await runs.change(before, worker);
      await writeHistory(before);
      const plan = await eventually(async () => {
        const planned = await runs.plan(after, worker);
        assert.doesNotMatch(rejectionsOf(planned), /no server replied|has no leader/);
        return planned;
      });
      if (/could lose its backlog/.test(rejectionsOf(plan))) return false;
      await runs.apply(plan, ...listNamesToConfirm(plan, ['pausesPublishers']));
      await eventually(async () => assert.deepEqual(new Set(await readFirstSequences(after)), new Set([1])));
      return true;
    }

    it('keep the backlog on every replica, or are refused by their plans', async function () {
      this.timeout(900_000);
      const faults: string[] = [];
      let refusals = 0;
      const runLane = async (lane: number) => {
        const random = new SeededRandom(testSeed * 1000 + lane);
        for (let count = 0; count < commitsPerLane; count += 1) {
          const name = `S${lane}_${count}`;
          const before = {
            name,
            subjects: [`${name}.*`],
            retention: random.pick(['interest', 'interest', 'limits', 'workqueue']),
            num_replicas: random.pick([1, 2, 3, 3]),
            max_msgs: random.pick([-1, 100]),
            discard: random.pick(['old', 'old', 'new']),
            placement: { tags: ['left'] },
          } as StreamConfig;
          const chosen = [random.pick(edits), ...otherEdits.filter(() => random.oneIn(2))];
          const after = chosen.reduce((config, edit) => ({ ...config, ...edit(config, random) }), before);
          await runCommit(before, after).then(
            (isApplied) => (refusals += isApplied ? 0 : 1),
            (error: unknown) => faults.push([JSON.stringify(before), JSON.stringify(after), error].join('\n')),
          );
          await eventually(() => requestApi(client, `STREAM.DELETE.${name}`)).catch(() => undefined);
        }
      };
      await Promise.all(Array.from({ length: laneCount }, (_, lane) => runLane(lane)));
      assert.ok(faults.length === 0, `Repeat with JETSTREAM_TEST_SEED=${testSeed}.\n${faults.join('\n\n')}`);
      assert.ok(refusals <= (laneCount * commitsPerLane) / 5, `${refusals} refusals`);
    });
  });
}
