import assert from 'node:assert/strict';
import { StorageType } from 'nats';
import { assertAsksToConfirm, assertNeedsNoRepair, repairAll, type Incident } from './incident';
import type { IncidentSite } from './incidentSite';

/** Returns the revisions of the first key. */
function readRevisions(site: IncidentSite): Promise<number[]> {
  return site.connect(async (_, connection) => {
    const revisions = [];
    const bucket = await connection.jetstream().views.kv('CONFIG');
    for await (const { revision } of await bucket.history({ key: 'key1' })) revisions.push(revision);
    return revisions;
  });
}

/** The recreated bucket has one entry: the default 99 for its first key. */
async function recreateBucket(site: IncidentSite, histories: [number, number], keyCount = 25): Promise<void> {
  await site.create('KV_CONFIG', keyCount, { max_msgs_per_subject: histories[0] });
  await site.backUp();
  await site.wipe();
  await site.create('KV_CONFIG', 0, { max_msgs_per_subject: histories[1] });
  await site.connect((_, connection) => connection.jetstream().publish('$KV.CONFIG.key1', '99'));
}

/** Incidents in which an application has recreated a KV bucket and written a default to it. */
export const bucketIncidents: Incident[] = [
  {
    title: 'a recreated bucket whose history and revisions matter',
    setup: ['cluster'],
    arrange: (site) => recreateBucket(site, [5, 5]),
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { KV_CONFIG: '1-25 99-99' },
    prints: [/newer value or deletion of "key1" is kept/, /--key/],
    async check(site) {
      assert.deepEqual(await readRevisions(site), [1, 26]);
      await assertNeedsNoRepair(site);
    },
  },
  {
    title: 'a bucket that was recreated with a shorter history and a default for its only key',
    arrange: (site) => recreateBucket(site, [5, 1], 1),
    start: repairAll,
    exits: 0,
    paste: [],
    contents: { KV_CONFIG: '99-99' },
    check: async (site) => assert.deepEqual(await readRevisions(site), [2]),
  },
  {
    title: 'a recreated bucket in a script that confirms no merge',
    async arrange(site) {
      await recreateBucket(site, [1, 1]);
      await assertAsksToConfirm(site, 'KV_CONFIG');
    },
    start: 'repair --yes --confirm KV_CONFIG',
    exits: 0,
    paste: [],
    contents: { KV_CONFIG: '2-25 99-99' },
    check: async (site) => assert.deepEqual(await readRevisions(site), [26]),
  },
  {
    title: 'a recreated bucket that is merged in place, and lacks a setting and a consumer',
    // Before 2.15, a memory stream cannot be merged like a stream.
    setup: ['encrypted', 'oldest'],
    async arrange(site) {
      await site.create('KV_CONFIG', 25, { storage: StorageType.Memory, max_msgs_per_subject: 5 });
      await site.consume(20, 'KV_CONFIG');
      await site.backUp();
      await site.wipe();
      await site.create('KV_CONFIG', 1, { storage: StorageType.Memory });
    },
    start: 'repair --yes',
    exits: 0,
    paste: [
      { matching: '--consumer billing', exits: 0 },
      { matching: 'apply', isFromStart: true, exits: 0 },
    ],
    contents: { KV_CONFIG: '1-26' },
    prints: [
      /The recreated bucket gets its keys back without their history/,
      /KV_CONFIG: It keeps its current settings.*max_msgs_per_subject/,
    ],
    async check(site) {
      const { config } = await site.connect((jsm) => jsm.streams.info('KV_CONFIG'));
      const consumer = await site.connect((jsm) => jsm.consumers.info('KV_CONFIG', 'billing'));
      assert.deepEqual([config.max_msgs_per_subject, consumer.num_pending], [5, 26]);
    },
  },
  {
    title: 'a recreated bucket whose defaults the operator rejects in the plan',
    setup: ['weeklyCluster'],
    async arrange(site) {
      await recreateBucket(site, [1, 1]);
      const { exitCode, output } = await site.run(`${repairAll} --existing replace`);
      assert.deepEqual([exitCode, /add --confirm KV_CONFIG$/m.test(output)], [2, true], output);
    },
    start: 'repair',
    paste: [{ matching: '--existing replace', exits: 0 }],
    contents: { KV_CONFIG: '1-25' },
  },
  {
    title: 'a recreated bucket whose defaults the operator rejects after the merge',
    arrange: (site) => recreateBucket(site, [1, 1]),
    start: repairAll,
    paste: [{ matching: '--existing replace', exits: 0 }],
    contents: { KV_CONFIG: '1-25' },
    async check(site) {
      await site.wipe();
      assert.equal((await site.run(repairAll)).exitCode, 0);
      assert.equal((await site.readContents())['KV_CONFIG'], '1-25');
    },
  },
];
