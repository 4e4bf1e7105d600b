import assert from 'node:assert/strict';
import { DeliverPolicy } from 'nats';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useRecreationSite, type Fields } from '../../../support/application/useRecreationSite';
import { backlog, describeServers, history } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

interface Case {
  /** The fields before and after the edit. */
  stream?: [Fields, Fields];
  consumer?: [Fields, Fields];
  /** The minor versions of the servers on which the field exists and is fixed. Default: all. */
  since?: number;
  until?: number;
  /** The reason for a refusal, and the first minor version that accepts the edit. */
  refused?: [RegExp, number?];
}

const push = { deliver_subject: 'pushed', max_waiting: undefined };
const cases: Case[] = [
  { stream: [{}, { retention: 'workqueue' }] },
  { stream: [{ retention: 'workqueue' }, { retention: 'limits' }] },
  { stream: [{ retention: 'workqueue' }, { retention: 'interest' }] },
  {
    stream: [{ retention: 'interest' }, { retention: 'workqueue' }],
    consumer: [{ deliver_policy: 'new' }, { deliver_policy: 'all' }],
  },
  { stream: [{}, { storage: 'memory' }], refused: [/memory storage has no snapshots/, 15] },
  { stream: [{ storage: 'memory' }, { storage: 'file' }], refused: [/memory storage has no snapshots/, 15] },
  { stream: [{}, { max_consumers: 5 }], until: 12 },
  { stream: [{}, { persist_mode: 'async', num_replicas: 1 }], since: 12 },
  { stream: [{ allow_msg_ttl: true }, { allow_msg_ttl: false }], since: 11 },
  { stream: [{ allow_msg_schedules: true }, { allow_msg_schedules: false }], since: 12 },
  { stream: [{}, { allow_msg_counter: true }], since: 12, refused: [/allow_msg_counter/] },
  {
    stream: [
      { deny_delete: true, deny_purge: true },
      { deny_delete: false, deny_purge: false },
    ],
    refused: [/disable a stream's deny_delete.*disable a stream's deny_purge/],
  },
  { stream: [{}, { mirror: { name: 'OTHER' }, subjects: [] }], refused: [/stream's mirror/] },
  { stream: [{ sources: [{ name: 'OTHER' }] }, { retention: 'workqueue' }], refused: [/its sources cannot be paused/] },
  { stream: [{}, { retention: 'workqueue' }], consumer: [{ ack_policy: 'all' }, {}], refused: [/10098/] },
  { stream: [{ retention: 'interest' }, {}], consumer: [{}, { deliver_policy: 'new' }] },
  { consumer: [{}, { deliver_policy: 'last' }] },
  { consumer: [{}, { deliver_policy: 'last_per_subject', filter_subject: 'ORDERS.*' }] },
  { consumer: [{}, { deliver_policy: 'by_start_sequence', opt_start_seq: 3 }] },
  { consumer: [{}, { deliver_policy: 'by_start_sequence', opt_start_seq: 1e6 }], refused: [/would skip messages/] },
  { consumer: [{}, { deliver_policy: 'by_start_time', opt_start_time: '2100-01-01T00:00:00Z' }] },
  { consumer: [{}, { ack_policy: 'all' }] },
  { consumer: [{}, { ack_policy: 'none', ack_wait: undefined, max_ack_pending: undefined }] },
  { consumer: [{}, { replay_policy: 'original', max_waiting: 7 }] },
  { consumer: [{}, { ...push, idle_heartbeat: 5e9, flow_control: true }] },
  { consumer: [{}, { mem_storage: true }], since: 14, refused: [/memory storage before/, 15] },
  { consumer: [{}, { replay_policy: 'original', flow_control: true }], refused: [/flow.control/] },
];

for (const [version, replicas] of [
  ['2.10.29', 1],
  [newestV1Version, 1],
  [newestVersion, 1],
  [newestVersion, 3],
] as const) {
  describe(`apply --recreate on ${describeServers(version, replicas)}, under a publisher,`, () => {
    const site = useRecreationSite(version, replicas);
    const isAtLeast = (minor: number) => isServerVersionAtLeast(version, minor);

    /** Returns the first `count` payloads that the worker receives, whichever kind of consumer it is now. */
    const receive = (count: number) =>
      withClient(site.url(), async (nc) => {
        const payloads: string[] = [];
        nc.subscribe('pushed', {
          callback: (_, message) => {
            if (message.data.length > 0) payloads.push(message.string());
            message.respond();
          },
        });
        nc.publish('$JS.API.CONSUMER.MSG.NEXT.ORDERS.worker', String(count), { reply: 'pushed' });
        await eventually(() => assert.ok(payloads.length >= count, payloads.join()));
        return payloads;
      });
    const readMessage = (seq: number) =>
      withClient(site.url(), async (_, jsm) => {
        const message = await jsm.streams.getMessage('ORDERS', { seq });
        return [message.string(), message.timestamp];
      });

    for (const [index, { stream = [{}, {}], consumer = [{}, {}], since = 0, until = 99, refused }] of cases.entries()) {
      if (!isAtLeast(since) || isAtLeast(until)) continue;
      const refusal = refused && !isAtLeast(refused[1] ?? 99) ? refused[0] : undefined;
      const [from, to] = [0, 1].map((side) => JSON.stringify({ ...stream[side], ...consumer[side] }));
      const dependsOnVersion = until < 99 || refused?.[1] !== undefined;
      const isMain = index === 0 || (replicas === 1 && isAtLeast(dependsOnVersion ? 14 : 15));
      it(`${refusal ? 'refuses' : 'makes'} the change from ${from} to ${to} ${isMain ? '@versions' : '@matrix'}`, async () => {
        await site.createBacklog(stream[0], { deliver_policy: DeliverPolicy.All, ack_wait: 60e9, ...consumer[0] });
        await site.edit({ stream: stream[1], consumer: consumer[1] });
        const readIdentity = async () =>
          [await site.readInfo(), await site.readWorker()].map(({ config, created }) => ({ config, created }));
        const before = { identity: await readIdentity(), message: await readMessage(history.length + 1) };
        const app = await site.startApplication('only retries', true);
        await app.ledger.awaitWrites(2);

        const { reached, ended } = site.startHeld(site.command(), () => undefined);
        const { code, out, log } = await ended;
        if (refusal) {
          assert.match(out, refusal);
          assert.deepEqual(
            [code === 0, reached.has('before the pause'), await readIdentity()],
            [false, false, before.identity],
          );
          return;
        }
        assert.equal(code, 0, out + log);
        assert.match(out, /^ {2}recreate /m);
        await app.ledger.awaitWrites(2);
        await app.stop();
        assert.deepEqual(await readMessage(history.length + 1), before.message);
        const received = await receive((await site.readInfo()).state.last_seq - history.length);
        assert.deepEqual([received.slice(0, backlog.length), app.ledger.listLost(received)], [backlog, []]);
        await site.tool.run(0, 'drift', site.files(), ...site.target());
      });
    }
  });
}
