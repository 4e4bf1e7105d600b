import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { readSections, useManualSite, type Situation } from '../../support/cli/useManualSite';
import { eventually } from '../../support/eventually';
import { listPages } from '../../support/manual';
import { readConsumer } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

describe('the examples that open the reference pages', () => {
  const site = useManualSite();
  const { folder, run, backUp, publishOrders } = site;
  const { putUrl, purgeOrders, damageStore, assertOrders, killReplace } = site;

  const deleteStream = (name: string) => withClient(site.prod.url, (_, jsm) => jsm.streams.delete(name));
  const mirrorOrders = async (count: number) => {
    await withClient(site.prod.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS_MIRROR', mirror: { name: 'ORDERS' } }));
    await eventually(() => assertOrders(count, site.prod, 'ORDERS_MIRROR'));
  };

  /** The situations by the title of their page. */
  const situations: Record<string, Situation> = {
    '# Keys and objects': {
      prepare: () =>
        backUp()
          .then(() => putUrl('wrong'))
          .then(backUp),
    },
    '# Consumers': {
      answers: { '[y/N]': 'y' },
      check: async () => assert.equal((await readConsumer(site.prod.url, 'ORDERS', 'billing')).num_pending, 100),
    },
    '# Configuration files and plans': {
      prepare: async () => {
        await run('jetstream-backup export infra/nats/prod --context prod');
        const path = folder('work', 'infra', 'nats', 'prod', 'stream_ORDERS.json');
        writeFileSync(path, readFileSync(path, 'utf8').replace('"max_bytes"', '"max_byte"'));
      },
      exitCodes: [3],
    },
    '# Data loss': { prepare: () => backUp().then(purgeOrders).then(backUp), exitCodes: [7] },
    '# Restore drills': { prepare: backUp },
    '# Encryption': {
      prepare: () =>
        run(`age-keygen -o key.txt && age-keygen -y key.txt > recipients.txt
          jetstream-backup backup --context prod --directory /mnt/backups --recipients-file recipients.txt`),
    },
    '# Mirrors and sourcing streams': {
      prepare: () =>
        backUp()
          .then(() => publishOrders(501, 530))
          .then(() => mirrorOrders(530)),
      answers: {},
    },
    '# Incremental backups': {
      prepare: async () => {
        await run('jetstream-backup backup --incremental --context prod --directory /mnt/backups');
        await publishOrders(501, 530);
      },
    },
    '# Failed and interrupted operations': {
      prepare: () => backUp().then(killReplace),
      answers: { '[y/N]': 'y' },
      check: () => assertOrders(500),
    },
    '# Merging a backup': {
      prepare: () =>
        backUp()
          .then(purgeOrders)
          .then(() => publishOrders(501, 505)),
      answers: { '[y/N]': 'y', 'Type its name': 'ORDERS' },
      check: () => assertOrders(505),
    },
    '# Inspect and delete': { prepare: backUp },
    '# Point in time and filters': {
      prepare: backUp,
      answers: { '[y/N]': 'y' },
      check: () => assertOrders(100, site.newCluster),
    },
    '# Recovery map and statuses': { prepare: () => backUp().then(() => deleteStream('ORDERS')) },
    '# Repairs': {
      prepare: () => backUp().then(() => Promise.all(['ORDERS', 'KV_CONFIG'].map(deleteStream))),
      answers: {},
    },
    '# Replacing a stream': {
      prepare: () => backUp().then(() => publishOrders(501, 530)),
      answers: { '[y/N]': 'y', 'Type its name': 'ORDERS' },
      check: () => assertOrders(500),
    },
    '# Restores': {
      prepare: backUp,
      answers: { '[y/N]': 'y' },
      check: () => assertOrders(1, site.prod, 'KV_CONFIG_OLD'),
    },
    '# Space and other checks before a restore': { prepare: backUp, answers: {}, exitCodes: [1] },
    '# Pruning and retention': {
      prepare: () =>
        backUp()
          .then(() => deleteStream('KV_CONFIG'))
          .then(backUp)
          .then(backUp),
    },
    '# Salvage': { prepare: damageStore, exitCodes: [3] },
    '# Mirrors, peers and quorum': {
      prepare: () => mirrorOrders(500).then(() => deleteStream('ORDERS')),
      answers: { '[y/N]': 'y' },
      check: () => assertOrders(500),
    },
  };

  // Only the example above the first section of a page runs.
  const pages = listPages('docs/reference')
    .map((page) => ({ page, sections: readSections(page).slice(0, 1) }))
    .filter(({ sections }) => sections.some(({ examples }) => examples.length > 0));
  site.itGivesResults(pages, situations);
});
