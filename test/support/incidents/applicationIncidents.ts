import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy, StorageType } from 'nats';
import { assertAsksToConfirm, assertNeedsNoRepair, repairAll, type Incident } from './incident';
import type { IncidentSite } from './incidentSite';

const interest = { retention: RetentionPolicy.Interest };
const workQueue = { retention: RetentionPolicy.Workqueue };
const inMemory = { storage: StorageType.Memory };
const hour = 3600e9;

const readConfig = (site: IncidentSite, stream: string) =>
  site.connect(async (jsm) => (await jsm.streams.info(stream)).config);

/** Returns the number of messages that each consumer has yet to acknowledge. */
async function readBacklogs(site: IncidentSite, stream: string): Promise<Record<string, number>> {
  const consumers = await site.connect((jsm) => jsm.consumers.list(stream).next());
  return Object.fromEntries(consumers.map((each) => [each.name, each.num_pending + each.num_ack_pending]));
}

async function recreateDrainedStream(site: IncidentSite, count: number): Promise<void> {
  await site.create('NEWS', 10, interest);
  await site.consume(0, 'NEWS');
  await site.backUp();
  await site.wipe();
  await site.create('NEWS', count, interest);
}

async function assertKeepsNews(site: IncidentSite): Promise<void> {
  await site.publish('NEWS', 2);
  assert.deepEqual(await readBacklogs(site, 'NEWS'), { billing: 2 });
  await assertNeedsNoRepair(site);
}

async function outrunQueue(site: IncidentSite, lose: () => Promise<void>): Promise<void> {
  await site.create('JOBS', 5, workQueue);
  await site.backUp();
  await lose();
  await site.create('JOBS', 8, workQueue);
  await site.consume(7, 'JOBS');
}

async function wipeAfterMerge(site: IncidentSite): Promise<void> {
  await site.consume(15);
  await site.backUp();
  await site.wipe();
  await site.create('ORDERS', 10);
  assert.equal((await site.run(repairAll)).exitCode, 0);
  await site.wipe();
}

async function deleteOnlySubscriber(site: IncidentSite): Promise<void> {
  await site.create('NEWS', 0, interest);
  await site.consume(0, 'NEWS');
  await site.publish('NEWS', 25);
  await site.backUp();
  await site.connect((jsm) => jsm.consumers.delete('NEWS', 'billing'));
}

/** Incidents in which an application needs more than its messages: consumers and settings. */
export const applicationIncidents: Incident[] = [
  {
    title: 'a drained interest stream that was recreated without its subscriber',
    setup: ['cluster'],
    arrange: (site) => recreateDrainedStream(site, 0),
    start: 'repair --yes',
    exits: 0,
    paste: [],
    contents: { NEWS: '' },
    check: assertKeepsNews,
  },
  {
    title: 'a drained interest stream that has dropped messages since, in a script that confirms no merge',
    async arrange(site) {
      await recreateDrainedStream(site, 3);
      await site.backUp();
      await assertAsksToConfirm(site, 'NEWS');
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { NEWS: '' },
    check: assertKeepsNews,
  },
  {
    title: 'a drained interest stream that loses its subscriber again before the next backup',
    setup: ['weeklyCluster'],
    async arrange(site) {
      await recreateDrainedStream(site, 0);
      assert.equal((await site.run('repair --yes')).exitCode, 0);
      await site.wipe();
      await site.create('NEWS', 0, interest);
    },
    start: 'repair --yes',
    exits: 0,
    paste: [],
    contents: { NEWS: '' },
    check: assertKeepsNews,
  },
  {
    title: 'an unused stream that a new release has recreated with more of everything',
    setup: ['cluster'],
    async arrange(site) {
      await site.create('MAIL', 20, { num_replicas: 1, subjects: ['MAIL', 'old'] });
      await site.consume(5, 'MAIL');
      await site.consume(8, 'MAIL', { durable_name: 'offline' });
      await site.backUp();
      await site.wipe();
      await site.create('MAIL', 0, { subjects: ['MAIL', 'new.>'], max_age: hour });
      await site.consume(0, 'MAIL', { max_deliver: 7 });
      await site.consume(0, 'MAIL', { durable_name: 'audit' });
      await site.consume(0, 'MAIL', { durable_name: 'tail', deliver_policy: DeliverPolicy.New });
    },
    start: 'repair --yes',
    exits: 0,
    paste: [{ matching: 'apply', exits: 0 }],
    contents: { MAIL: '1-20' },
    async check(site) {
      const { subjects, num_replicas, max_age } = await readConfig(site, 'MAIL');
      assert.deepEqual([subjects, num_replicas, max_age], [['MAIL', 'old', 'new.>'], 3, hour]);
      assert.deepEqual(await readBacklogs(site, 'MAIL'), { audit: 20, billing: 15, offline: 12, tail: 0 });
      assert.equal((await site.connect((jsm) => jsm.consumers.info('MAIL', 'billing'))).config.max_deliver, 7);
    },
  },
  {
    title: 'an unused work queue whose consumer a new release has renamed',
    setup: ['oldest'],
    async arrange(site) {
      await site.create('JOBS', 20, workQueue);
      await site.consume(5, 'JOBS');
      await site.backUp();
      await site.wipe();
      await site.create('JOBS', 0, workQueue);
      await site.consume(0, 'JOBS', { durable_name: 'workers' });
    },
    start: 'repair --yes',
    exits: 0,
    paste: [],
    contents: { JOBS: '6-20' },
    async check(site) {
      assert.deepEqual(await readBacklogs(site, 'JOBS'), { workers: 15 });
      await assertNeedsNoRepair(site);
    },
  },
  {
    title: 'a used stream that was recreated with defaults',
    setup: ['cluster'],
    async arrange(site) {
      await site.create('MAIL', 20, { subjects: ['MAIL', 'second'], max_age: hour });
      await site.backUp();
      await site.wipe();
      await site.create('MAIL', 1, { num_replicas: 1 });
    },
    start: repairAll,
    exits: 0,
    paste: [{ exits: 0 }],
    contents: { MAIL: '1-21' },
    prints: [/MAIL: It keeps its current settings.*max_age/],
    async check(site) {
      const { subjects, num_replicas, max_age } = await readConfig(site, 'MAIL');
      assert.deepEqual([subjects, num_replicas, max_age], [['MAIL', 'second'], 3, hour]);
    },
  },
  {
    title: 'a drained queue that was recreated with its consumer and default settings',
    setup: ['weeklyCluster'],
    async arrange(site) {
      await site.create('JOBS', 5, { ...workQueue, subjects: ['JOBS', 'second'], max_age: hour });
      await site.consume(5, 'JOBS');
      await site.backUp();
      await site.wipe();
      await site.create('JOBS', 1, workQueue);
      await site.consume(0, 'JOBS');
    },
    start: 'repair --yes',
    exits: 0,
    paste: [{ matching: 'apply', exits: 0 }],
    contents: { JOBS: '6-6' },
    prints: [/JOBS was created again.*max_age/],
    async check(site) {
      const { subjects, max_age } = await readConfig(site, 'JOBS');
      assert.deepEqual([subjects, max_age], [['JOBS', 'second'], hour]);
      await assertNeedsNoRepair(site);
    },
  },
  {
    title: 'a stream that was recreated with a limit below its backup',
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 1, { max_msgs: 10 });
    },
    start: repairAll,
    exits: 3,
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-41' },
  },
  {
    title: 'a second wipe before the next backup, once its merge is confirmed',
    async arrange(site) {
      await wipeAfterMerge(site);
      await assertAsksToConfirm(site, 'ORDERS');
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { ORDERS: '1-50' },
    pending: 35,
    check: assertNeedsNoRepair,
  },
  {
    title: 'a second and a third wipe, each with new messages',
    setup: ['weeklyCluster', 'encrypted'],
    async arrange(site) {
      await wipeAfterMerge(site);
      await site.create('ORDERS', 5);
      assert.equal((await site.run(repairAll)).exitCode, 0);
      await site.wipe();
      await site.create('ORDERS', 2);
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { ORDERS: '1-57' },
    pending: 42,
  },
  {
    title: 'a few deleted messages, for which the operator names the stream',
    setup: ['weeklyCluster'],
    async arrange(site) {
      await site.backUp();
      for (const seq of [7, 8]) await site.connect((jsm) => jsm.streams.deleteMessage('ORDERS', seq));
    },
    start: 'repair --stream ORDERS --yes --confirm ORDERS',
    exits: 0,
    paste: [{ exits: 0 }],
    prints: [/ORDERS lacks 2 messages/, /Merged 2 messages/],
  },
  {
    title: 'a volume that was rolled back and has passed its backup',
    async arrange(site) {
      const volume = await site.copyVolume();
      await site.publish('ORDERS', 10);
      await site.backUp();
      await site.rollBackVolume(volume);
      await site.publish('ORDERS', 15);
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { ORDERS: '1-65' },
  },
  {
    title: 'a wiped queue that has passed its old sequence',
    setup: ['cluster'],
    arrange: (site) => outrunQueue(site, () => site.wipe().then(() => site.create('ORDERS'))),
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { JOBS: '1-5 13-13' },
    async check(site) {
      await site.consume(6, 'JOBS');
      await assertNeedsNoRepair(site);
    },
  },
  {
    title: 'a stream that is recreated just after a queue was restored and has finished its jobs',
    async arrange(site) {
      await site.create('JOBS', 5, workQueue);
      await site.backUp();
      await site.wipe();
      assert.equal((await site.run('repair --yes --stream JOBS')).exitCode, 0);
      await site.create('ORDERS', 1);
      await site.consume(5, 'JOBS');
      await site.publish('JOBS', 1);
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { ORDERS: '1-41', JOBS: '6-6' },
  },
  {
    title: 'a queue that may have been recreated or restored',
    arrange: (site) => outrunQueue(site, () => site.wipe()),
    start: repairAll,
    exits: 0,
    paste: [{ exits: 0 }],
    contents: { JOBS: '1-5 13-13' },
    prints: [/JOBS is left out/],
  },
  {
    title: 'a stream that was recreated as a work queue after some of its jobs were finished',
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 2, workQueue);
      await site.consume(0);
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { ORDERS: '16-42' },
    pending: 27,
  },
  {
    title: 'a purged stream that allows schedules but holds none',
    async arrange(site) {
      await site.create('TIMERS', 25, { allow_msg_schedules: true } as object);
      await site.backUp();
      await site.purge('TIMERS');
    },
    start: 'backup',
    paste: [{ exits: 0 }],
    contents: { TIMERS: '1-25' },
  },
  {
    title: 'a loss next to a purge that the backups expect',
    async arrange(site) {
      await site.backUp('--expect-resets EVENTS');
      await site.purge('EVENTS');
      await site.purge('ORDERS');
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { EVENTS: '' },
    open: ['EVENTS'],
  },
  {
    title: 'a deleted consumer of a surviving stream on the oldest server',
    setup: ['oldest'],
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.connect((jsm) => jsm.consumers.delete('ORDERS', 'billing'));
      assert.match((await site.run('backup')).out, /--consumer billing --start-sequence/);
    },
    start: 'repair',
    exits: 0,
    paste: [{ exits: 0 }],
    pending: 25,
  },
  {
    title: 'an interest stream whose only consumer was deleted',
    arrange: deleteOnlySubscriber,
    start: 'backup',
    paste: [{ exits: 0 }, { isFromStart: true, exits: 0 }],
    contents: { NEWS: '1-25' },
  },
  {
    title: 'an interest stream whose merge is refused without its consumer',
    async arrange(site) {
      await deleteOnlySubscriber(site);
      await site.backUp();
    },
    start: 'repair --stream NEWS',
    paste: [{ exits: 0 }, { isFromStart: true, exits: 0 }],
    contents: { NEWS: '1-25' },
  },
  {
    title: 'a memory stream of which only the configuration was saved',
    setup: ['oldest'],
    async arrange(site) {
      await site.create('CACHE', 5, inMemory);
      await site.backUp('--no-memory-streams');
      await site.restart();
    },
    start: 'repair',
    paste: [{ exits: 0 }],
    contents: { CACHE: '' },
    async check(site) {
      assert.equal((await site.run('repair')).exitCode, 0);
      // The final backup must be complete.
      await site.delete('CACHE');
      await site.create('CACHE');
    },
  },
  {
    title: 'a memory stream that the oldest server can restore only to a file',
    setup: ['oldest'],
    async arrange(site) {
      await site.create('CACHE', 5, inMemory);
      await site.backUp();
      await site.restart();
    },
    start: 'repair --yes',
    exits: 3,
    paste: [{ exits: 0 }],
    contents: { CACHE: '1-5' },
  },
  {
    title: 'a stray backup of staging, which is never offered',
    async arrange(site) {
      await site.backUp();
      const moveBack = await site.moveToNewServer();
      await site.create('ORDERS', 3);
      await site.backUp();
      moveBack();
    },
    start: `${repairAll} --stream ORDERS`,
    exits: 0,
    paste: [],
    check: assertNeedsNoRepair,
  },
];
