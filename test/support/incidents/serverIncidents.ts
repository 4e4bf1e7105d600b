import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { flipBit } from '../disk/flipBit';
import { eventually } from '../eventually';
import { streamFolderOf } from '../servers/streamFolderOf';
import type { IncidentSite } from './incidentSite';
import type { Incident } from './incident';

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

/** Incidents in which a server or its disk is lost, damaged or mistaken for another. */
export const serverIncidents: Incident[] = [
  {
    title: 'a wipe that no backup has seen',
    async arrange(site) {
      await site.backUp();
      await site.wipe();
    },
    start: 'assess',
    paste: [{ exits: 0 }],
  },
  {
    title: 'a wipe that the next backup finds',
    setup: ['cluster', 's3', 'encrypted', 'flags'],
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
    setup: ['weeklyCluster', 'encrypted'],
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
    title: 'a wipe after which the application published again',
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
    setup: ['weeklyCluster', 's3', 'encrypted'],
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
    setup: ['weeklyCluster', 's3', 'flags'],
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
    setup: ['weeklyCluster', 'flags'],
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
    setup: ['weeklyCluster', 's3'],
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
    setup: ['weeklyCluster', 'encrypted'],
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
    },
    start: 'repair --stream ORDERS --yes',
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
    title: 'a wipe after which the application recreated an aggregate of copies',
    setup: ['cluster'],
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
