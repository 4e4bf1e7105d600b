import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeliverPolicy, type RetentionPolicy } from 'nats';
import { numbered } from '../engine/useMergeSite';
import { eventually } from '../eventually';
import { withClient } from '../streams/sampleStreams';
import { drainConsumer } from './checkAftermath';
import { createFollowers, readFollower } from './followers';
import { assertReceived } from './ledger';
import { backlog, history, mergeCommand, useSwapSite } from './useSwapSite';

export const operations = ['restore', 'replace', 'merge', 'recreation'] as const;
export type Operation = (typeof operations)[number];

/** Like `useSwapSite`, with a mirror and a sourcing stream of ORDERS. Tracks the messages that they and the worker are owed. */
export function useFollowedStream(version: string, replicas: number, serverConfig?: string) {
  const site = useSwapSite(version, replicas, serverConfig);
  let followers: { url: string; names: string[] };
  let published: string[];
  let waiting: string[];

  const publish = async (subject: string, payloads: string[]) => {
    await withClient(site.url(), async (nc) => {
      for (const payload of payloads) await eventually(() => nc.jetstream().publish(`ORDERS.${subject}`, payload));
    });
    published.push(...payloads);
    waiting.push(...payloads);
  };
  const assertFollowers = async () => {
    for (const name of followers.names)
      assertReceived(name, await readFollower(followers.url, name, published.at(-1)!), { payloads: published });
  };
  /** A follower acknowledges its messages only with its next heartbeat. */
  const awaitAcknowledgments = () =>
    withClient(site.url(), (_, jsm) =>
      eventually(async () => {
        for await (const { num_ack_pending } of jsm.consumers.list('ORDERS')) assert.equal(num_ack_pending, 0);
      }),
    );
  const editFile = (name: string, fields: object) => {
    const file = join(site.files(), name);
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...fields }));
  };

  return {
    ...site,
    publish,
    assertFollowers,
    editFile,

    /** Creates, exports and backs up a stream whose worker has a filter and a backlog, and whose followers are current. */
    async create(retention: RetentionPolicy, { url = site.url(), link = {} } = {}) {
      published = [];
      waiting = [];
      await site.declare({ retention }, { deliver_policy: DeliverPolicy.All, filter_subject: 'ORDERS.*' });
      followers = { url, names: await createFollowers(url, 'ORDERS', { num_replicas: replicas }, link) };
      await publish('old', history);
      await assertFollowers();
      await drainConsumer(site.url(), 'ORDERS', 'worker');
      waiting = [];
      await publish('lost', backlog);
      await assertFollowers();
      await awaitAcknowledgments();
      await site.exportFiles();
      await site.tool.run(0, 'backup', ...site.target());
    },

    /** Causes the need for an operation, and returns its command. */
    async prepare(operation: Operation): Promise<string[]> {
      const selection = ['--stream', 'ORDERS'];
      switch (operation) {
        case 'restore':
          await withClient(site.url(), (_, jsm) => jsm.streams.delete('ORDERS'));
          return ['restore', ...selection];
        case 'replace':
          await publish('bad', numbered('bad', 5));
          await assertFollowers();
          waiting = [...backlog];
          return ['restore', ...selection, '--existing', 'replace'];
        case 'merge':
          await withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS', { filter: 'ORDERS.lost' }));
          await publish('newer', numbered('newer', 5));
          return [...mergeCommand, ...selection];
        case 'recreation':
          editFile('stream_ORDERS_consumer_worker.json', { max_waiting: 100 });
          return ['apply', site.files(), '--update-streams', '--recreate'];
      }
    },

    /** Runs the tool beside a publisher and a worker, until the worker has finished all messages. */
    async runInUse(command: string[], { checksWorker = true } = {}) {
      const app = await site.startApplication('only retries');
      await app.work(10);
      const output = await site.run(0, ...command);
      await app.work(10);
      const undelivered = await app.listUndelivered(waiting);
      await app.stop();
      assertReceived('worker', await drainConsumer(site.url(), 'ORDERS', 'worker'), {
        payloads: checksWorker ? undelivered : [],
        maxRepeats: Infinity,
      });
      // A message can be stored although its acknowledgment was late.
      const used = [...app.ledger.acknowledged.map(({ payload }) => payload), ...app.deliveries];
      published = [...new Set([...published, ...used])];
      waiting = [];
      return output;
    },

    /** Asserts that the followers continue without a restart. */
    async assertContinued() {
      await publish('next', numbered('next', 40));
      await assertFollowers();
    },

    async checkAftermath({ checksWorker = true } = {}) {
      const local = followers.url === site.url() ? followers.names : [];
      await site.checkAftermath({
        consumers: checksWorker ? { worker: { payloads: waiting } } : {},
        followers: Object.fromEntries(local.map((name) => [name, { payloads: published }])),
      });
    },
  };
}
