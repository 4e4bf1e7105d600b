import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RetentionPolicy, StorageType } from 'nats';
import { flipBit } from '../disk/flipBit';
import { eventually } from '../eventually';
import { streamFolderOf } from '../servers/streamFolderOf';
import type { IncidentSite } from './incidentSite';

/** Each incident starts with the messages 1 to 40 in ORDERS and 1 to 30 in EVENTS, and without a backup. */
export interface Incident {
  title: string;
  /** Default: a plain folder, a context and the newest server. */
  setup?: ('s3' | 'encrypted' | 'flags' | 'otherUser' | 'oldest')[];
  /** May return the source of the command `start`. */
  arrange(site: IncidentSite): Promise<{ source: string }> | Promise<void>;
  /** The only command that the operator types. */
  start: string;
  /** The commands that the operator pastes, each from the previous output. Without `matching`, it is the first one. */
  paste: { matching?: string; exits: number }[];
  /** The final messages of the streams that differ from the start. */
  contents?: Record<string, string>;
  /** Number of messages that the consumer `billing` has yet to acknowledge in the end. */
  pending?: number;
  /** The streams whose loss `status` still reports after the next backup. */
  open?: string[];
  prints?: RegExp[];
}

const workQueue = { retention: RetentionPolicy.Workqueue };
const inMemory = { storage: StorageType.Memory };

function damageFirstMessage(volume: string): void {
  const path = join(streamFolderOf(volume, 'ORDERS', 'APP'), 'msgs', '1.blk');
  const block = readFileSync(path);
  block.write('X', block.indexOf('ORDERS'));
  writeFileSync(path, block);
}

async function wipeWithAggregate(site: IncidentSite, subjects: string[]): Promise<void> {
  const createAggregate = () => site.create('ALL', 0, { subjects, sources: [{ name: 'ORDERS' }] });
  await createAggregate();
  await eventually(async () => assert.equal((await site.readContents())['ALL'], '1-40'));
  await site.backUp();
  await site.wipe();
  await site.create('ORDERS');
  await createAggregate();
}

export const incidents: Incident[] = [
  {
    title: 'a wipe that no backup has seen',
    async arrange(site) {
      await site.backUp();
      await site.wipe();
    },
    start: 'assess',
    paste: [{ exits: 0 }],
    prints: [/Copy the server's data directory[^]*Plan for[^]*Copy the server's data directory/],
  },
  {
    title: 'a wipe that the next backup finds',
    setup: ['s3', 'encrypted', 'flags'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
    },
    start: 'backup',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a wipe of an account that flags select instead of the context',
    setup: ['otherUser'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
    },
    start: 'assess',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a wipe after which the application recreated its streams',
    setup: ['encrypted'],
    async arrange(site) {
      await site.consume(15);
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS');
      await site.create('EVENTS');
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 0 }],
    pending: 25,
  },
  {
    title: 'a wipe after which the application published again @quick',
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 5);
      await site.backUp();
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-45' },
  },
  {
    title: 'a wipe after which a stream outgrew its backup',
    setup: ['s3', 'encrypted'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 60);
      await site.create('EVENTS');
      await site.backUp();
      await site.publish('ORDERS', 5);
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-105' },
  },
  {
    title: 'a wipe after incremental backups',
    setup: ['s3', 'flags'],
    async arrange(site) {
      await site.backUp('--incremental');
      await site.publish('ORDERS', 10);
      await site.backUp('--incremental');
      await site.wipe();
      await site.create('ORDERS', 3);
      await site.backUp('--incremental');
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-53' },
  },
  {
    title: 'a wipe that makes a restore ambiguous',
    setup: ['encrypted', 'otherUser'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 3);
      await site.backUp();
    },
    start: 'restore',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-43' },
  },
  {
    title: 'a wipe whose recreated stream makes a restore fail',
    setup: ['flags'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 3);
    },
    start: 'restore --yes',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-43' },
  },
  {
    title: 'a new server after the wiped one was backed up empty',
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS');
      await site.create('EVENTS');
      await site.backUp();
      await site.moveToNewServer();
    },
    start: 'status',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a wipe after a purge that was never accepted',
    async arrange(site) {
      await site.backUp();
      await site.purge('EVENTS');
      await site.publish('EVENTS', 2);
      await site.backUp();
      await site.publish('ORDERS', 60);
      await site.backUp();
      await site.wipe();
    },
    start: 'status',
    paste: [{ exits: 3 }],
    contents: { ORDERS: '1-100', EVENTS: '31-32' },
    open: ['EVENTS'],
    prints: [/has 2 messages, and was itself taken after a loss. The backup from \S+ has 30 messages/],
  },
  {
    title: 'a wipe after a purge that is accepted afterward',
    setup: ['s3'],
    async arrange(site) {
      await site.backUp();
      await site.purge('EVENTS');
      await site.publish('EVENTS', 2);
      await site.backUp();
      await site.publish('ORDERS', 60);
      await site.backUp();
      await site.wipe();
    },
    start: 'status',
    paste: [{ exits: 3 }, { matching: '--accept-reset', exits: 0 }],
    contents: { ORDERS: '1-100', EVENTS: '31-32' },
  },
  {
    title: 'two wipes in a row',
    setup: ['encrypted'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 3);
      await site.backUp();
      await site.wipe();
    },
    start: 'status',
    paste: [{ exits: 3 }, { exits: 0 }],
    contents: { ORDERS: '1-43' },
  },
  {
    title: 'two purges of one stream',
    setup: ['flags'],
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
    title: 'a restore to a new server after the wiped one took messages',
    async arrange(site) {
      const set = await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 3);
      await site.backUp();
      await site.moveToNewServer();
      await site.run(`restore '${set}' --yes`);
      await site.publish('ORDERS', 20);
      await site.backUp();
    },
    start: 'repair --yes',
    paste: [],
    contents: { ORDERS: '1-40 44-63' },
    prints: [/no selected stream in prod needs a repair/],
  },
  {
    title: 'a backup job that reached staging once',
    async arrange(site) {
      await site.backUp();
      const moveBack = await site.moveToNewServer();
      await site.create('ORDERS', 3);
      assert.match((await site.run('backup')).out, /came from another server/);
      moveBack();
      await site.publish('ORDERS', 20);
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-40 44-63' },
    prints: [/came from another server/],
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
    setup: ['s3', 'otherUser'],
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
    setup: ['s3'],
    async arrange(site) {
      await site.backUp();
      await site.purge('ORDERS', 25);
      await site.backUp();
    },
    start: 'repair',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a stream that was deleted by mistake',
    setup: ['encrypted'],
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
    setup: ['flags'],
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
    setup: ['s3', 'encrypted'],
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
    title: 'a wipe of a server whose disk was salvaged',
    setup: ['encrypted'],
    async arrange(site) {
      await site.backUp();
      await site.publish('ORDERS', 30);
      const volume = await site.copyVolume();
      await site.wipe();
      await site.backUp();
      await site.run(`salvage '${volume}'`);
    },
    start: 'status',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-70' },
    prints: [/A salvaged set is used/],
  },
  {
    title: 'a salvaged set that lacks messages of the backup',
    async arrange(site) {
      await site.backUp();
      await site.publish('ORDERS', 30);
      const volume = await site.copyVolume();
      damageFirstMessage(volume);
      await site.wipe();
      await site.run(`salvage '${volume}'`);
    },
    start: 'assess',
    paste: [{ exits: 0 }, { matching: 'merge', exits: 0 }],
    contents: { ORDERS: '1-70' },
  },
  {
    title: 'a stream that the server skipped at startup',
    async arrange(site) {
      await site.backUp();
      await site.publish('ORDERS', 30);
      await site.restart((folderOf) => writeFileSync(join(folderOf('ORDERS'), 'meta.sum'), 'wrong'));
      for (const command of ['restore', 'repair'])
        assert.match((await site.run(`${command} --stream ORDERS`)).out, /Copy the server's data directory/);
      await site.run(`salvage '${await site.copyVolume()}'`);
    },
    start: 'repair',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-70' },
  },
  {
    title: 'a wipe whose last backup is known to be damaged',
    async arrange(site) {
      await site.backUp();
      await site.publish('ORDERS', 5);
      flipBit(await site.backUp(), 'ORDERS');
      await site.run('verify');
      await site.wipe();
    },
    start: 'assess',
    paste: [{ exits: 3 }],
    prints: [/An older backup is used/],
  },
  {
    title: 'a wipe whose last backup turns out to be damaged',
    async arrange(site) {
      await site.backUp();
      await site.publish('ORDERS', 5);
      flipBit(await site.backUp(), 'ORDERS');
      await site.wipe();
    },
    start: 'repair --yes',
    paste: [{ exits: 3 }],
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
    setup: ['s3', 'encrypted', 'otherUser'],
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
    title: 'a wipe of the oldest server after which the application published again',
    setup: ['oldest'],
    async arrange(site) {
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 5);
      await site.create('EVENTS');
    },
    start: 'backup',
    paste: [{ exits: 0 }],
    contents: { ORDERS: '1-45' },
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
    title: 'a wipe after which the application recreated an aggregate of copies',
    arrange: (site) => wipeWithAggregate(site, []),
    start: 'backup',
    paste: [{ exits: 0 }],
    contents: { ALL: '1-40' },
  },
  {
    title: 'a wipe after which the application recreated an aggregate with its own subjects',
    arrange: (site) => wipeWithAggregate(site, ['ALL']),
    start: 'backup',
    paste: [{ exits: 3 }, { matching: '--existing replace', exits: 0 }],
    contents: { ALL: '1-40' },
  },
];
