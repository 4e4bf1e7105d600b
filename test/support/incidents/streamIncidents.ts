import assert from 'node:assert/strict';
import { RetentionPolicy, StorageType } from 'nats';
import { repairAll, type Incident } from './incident';

const workQueue = { retention: RetentionPolicy.Workqueue };
const inMemory = { storage: StorageType.Memory };

/** Incidents in which single streams or consumers lose data. */
export const streamIncidents: Incident[] = [
  {
    title: 'two purges of one stream',
    setup: ['weeklyCluster', 'flags'],
    async arrange(site) {
      await site.backUp();
      await site.purge('ORDERS');
      await site.publish('ORDERS', 25);
      await site.backUp();
      await site.purge('ORDERS');
      await site.publish('ORDERS', 5);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 3 }, { exits: 0 }],
    contents: { ORDERS: '1-70' },
  },
  {
    title: 'a purge next to a stream that was deleted on purpose',
    async arrange(site) {
      await site.create('IMPORT', 5);
      await site.backUp();
      await site.delete('IMPORT');
      await site.backUp();
      await site.purge('ORDERS');
      await site.publish('EVENTS', 5);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { EVENTS: '1-35' },
    prints: [/IMPORT is left out/],
  },
  {
    title: 'a purge with a backlog and newer messages',
    setup: ['cluster', 's3', 'otherUser'],
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.purge('ORDERS');
      await site.publish('ORDERS', 7);
    },
    start: 'backup',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-47' },
    pending: 32,
  },
  {
    title: 'a purge whose merge has kept newer messages, which are not offered again',
    async arrange(site) {
      await site.backUp();
      await site.purge('ORDERS');
      await site.publish('ORDERS', 7);
    },
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { ORDERS: '1-47' },
    async check(site) {
      assert.doesNotMatch((await site.run('repair --stream ORDERS')).output, /jetstream-backup /);
    },
  },
  {
    title: 'a purge after an older one of another stream',
    setup: ['encrypted', 'flags'],
    async arrange(site) {
      await site.backUp();
      await site.purge('EVENTS');
      await site.publish('EVENTS', 50);
      await site.backUp();
      await site.purge('ORDERS');
      await site.backUp();
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    contents: { EVENTS: '31-80' },
    open: ['EVENTS'],
  },
  {
    title: 'an old loss that the operator repairs by name',
    async arrange(site) {
      await site.backUp();
      await site.purge('EVENTS');
      await site.publish('EVENTS', 50);
      await site.backUp();
      await site.purge('ORDERS');
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 3 }, { exits: 0 }],
    contents: { EVENTS: '1-80' },
  },
  {
    title: 'a partial purge',
    setup: ['weeklyCluster', 's3'],
    async arrange(site) {
      await site.backUp();
      await site.purge('ORDERS', 25);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a stream that was deleted by mistake',
    setup: ['weeklyCluster', 'encrypted'],
    async arrange(site) {
      await site.backUp();
      await site.delete('ORDERS');
      await site.backUp();
    },
    start: 'repair',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a deleted stream that the chosen set lacks',
    async arrange(site) {
      await site.backUp();
      await site.delete('ORDERS');
      return { source: await site.backUp() };
    },
    start: 'restore --stream ORDERS',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a recreated work queue',
    setup: ['weeklyCluster', 'flags'],
    async arrange(site) {
      await site.create('JOBS', 25, workQueue);
      await site.backUp();
      await site.delete('JOBS');
      await site.create('JOBS', 4, workQueue);
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    contents: { JOBS: '1-29' },
  },
  {
    title: 'a recreated bucket',
    setup: ['cluster', 's3', 'encrypted'],
    async arrange(site) {
      await site.create('KV_CONFIG', 25);
      await site.backUp();
      await site.delete('KV_CONFIG');
      await site.create('KV_CONFIG', 2);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { KV_CONFIG: '1-27' },
  },
  {
    title: 'a recreated bucket in which a key was deleted since',
    async arrange(site) {
      await site.create('KV_CONFIG', 25);
      await site.backUp();
      await site.delete('KV_CONFIG');
      await site.create('KV_CONFIG', 2);
      await site.connect(async (_, connection) => (await connection.jetstream().views.kv('CONFIG')).delete('key7'));
    },
    start: 'backup',
    paste: [{ exits: 0 }, { matching: '--key', exits: 0 }],
    contents: { KV_CONFIG: '1-27' },
  },
  {
    title: 'a volume that was rolled back',
    async arrange(site) {
      const volume = await site.copyVolume();
      await site.publish('ORDERS', 30);
      await site.backUp();
      await site.rollBackVolume(volume);
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-70' },
  },
  {
    title: 'a volume that was rolled back and took new messages',
    setup: ['s3', 'encrypted', 'flags'],
    async arrange(site) {
      const volume = await site.copyVolume();
      await site.publish('ORDERS', 30);
      await site.backUp();
      await site.rollBackVolume(volume);
      await site.publish('ORDERS', 5);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-75' },
  },
  {
    title: 'a restart that loses a memory stream',
    async arrange(site) {
      await site.create('CACHE', 25, inMemory);
      await site.backUp();
      await site.restart();
    },
    start: 'backup',
    paste: [{ exits: 0 }],
    contents: { CACHE: '1-25' },
  },
  {
    title: 'a memory stream that was refilled after a restart',
    setup: ['encrypted'],
    async arrange(site) {
      await site.create('CACHE', 25, inMemory);
      await site.backUp();
      await site.restart();
      await site.create('CACHE', 2, inMemory);
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    contents: { CACHE: '1-27' },
  },
  {
    title: 'a purged stream with sources, which gets a copy',
    async arrange(site) {
      await site.create('FEED');
      await site.create('ALL', 25, { sources: [{ name: 'FEED' }] });
      await site.backUp();
      await site.purge('ALL');
      await site.publish('ALL', 2);
      await site.backUp();
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    contents: { FEED: '', ALL: '26-27', ALL_restored: '1-25' },
    open: ['ALL'],
    prints: [/cannot be merged, because it has sources/],
  },
  {
    title: 'a purged stream with sources, which the operator replaces',
    setup: ['s3', 'encrypted'],
    async arrange(site) {
      await site.create('FEED');
      await site.create('ALL', 25, { sources: [{ name: 'FEED' }] });
      await site.backUp();
      await site.purge('ALL');
      await site.publish('ALL', 2);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 3 }, { matching: '--existing replace', exits: 0 }],
    contents: { FEED: '', ALL: '1-25' },
  },
  {
    title: 'a deleted consumer',
    setup: ['cluster', 's3', 'encrypted', 'otherUser'],
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.connect((jsm) => jsm.consumers.delete('ORDERS', 'billing'));
    },
    start: 'backup',
    paste: [{ exits: 0 }],
    pending: 25,
  },
  {
    title: 'a consumer that the application recreated',
    setup: ['weeklyCluster'],
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.connect((jsm) => jsm.consumers.delete('ORDERS', 'billing'));
      await site.consume(0);
      await site.backUp();
    },
    start: 'restore --stream ORDERS --consumer billing',
    paste: [{ exits: 0 }],
    pending: 25,
    prints: [/billing is at sequence 16 in/],
  },
  {
    title: 'a consumer that the application recreated on the oldest server',
    setup: ['oldest', 'encrypted'],
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.connect((jsm) => jsm.consumers.delete('ORDERS', 'billing'));
      await site.consume(0);
      await site.backUp();
    },
    start: 'restore --stream ORDERS --consumer billing',
    paste: [{ exits: 0 }],
    pending: 25,
    prints: [/billing is at sequence 16 in/],
  },
  {
    title: 'a purge that a status of named streams finds, one of which was deleted on purpose',
    async arrange(site) {
      await site.create('IMPORT', 5);
      await site.backUp();
      await site.delete('IMPORT');
      await site.purge('ORDERS');
      await site.backUp();
    },
    start: 'status --stream ORDERS --stream IMPORT',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a purge that a job finds, next to one of a stream that it excludes',
    async arrange(site) {
      await site.backUp();
      await site.purge('ORDERS');
      await site.purge('EVENTS');
    },
    start: "backup --exclude 'EV*'",
    paste: [{ exits: 0 }],
    contents: { EVENTS: '' },
    open: ['EVENTS'],
  },
  {
    title: 'a bucket whose keys were all deleted',
    async arrange(site) {
      await site.create('KV_CONFIG', 25);
      await site.backUp();
      await site.connect(async (_, connection) => {
        const bucket = await connection.jetstream().views.kv('CONFIG');
        for (let number = 1; number <= 25; number += 1) await bucket.delete(`key${number}`);
      });
    },
    start: 'backup',
    paste: [{ exits: 3 }, { matching: "--key '*'", exits: 0 }],
    contents: { KV_CONFIG: '1-25' },
  },
  {
    title: 'a purged work queue that a backup has found',
    setup: ['weeklyCluster'],
    async arrange(site) {
      await site.create('JOBS', 25, workQueue);
      await site.backUp();
      await site.purge('JOBS');
      await site.backUp();
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    contents: { JOBS: '1-25' },
  },
  {
    title: 'an expected purge that the operator undoes after the repair of another stream',
    async arrange(site) {
      await site.backUp('--expect-resets EVENTS');
      await site.purge('EVENTS');
      await site.purge('ORDERS');
    },
    start: repairAll,
    paste: [{ exits: 0 }],
  },
];
