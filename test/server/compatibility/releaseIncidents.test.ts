import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { planPruning, readLocation, verifyBackup } from '../../../src/engine';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { summarizeManifest } from '../../../src/engine/backupSet/manifest/summarizeManifest';
import { readCatalogSet } from '../../../src/engine/catalog/readCatalogSet';
import { decodeCatalogSet, encodeCatalogSet, indexHeading, readSetIndex } from '../../../src/engine/catalog/setIndex';
import { incidentContext as context, readFixtures, storedFolderName, type Fixture } from '../../releases/fixtureRecord';
import { createQueue, createRewoundStream } from '../../releases/incidentSteps';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { useSpareThread } from '../../support/engine/useSpareThread';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { withNatsServer } from '../../support/servers/natsServer';
import { findTestedPatchVersion, natsServerVersions } from '../../support/servers/tools';
import { readStream } from '../../support/streams/sampleStreams';
import { useLocation } from './fixtureCopy';
import { tierOfRelease } from './releaseTier';

describe('among the incidents of a release,', () => {
  useSpareThread();
  for (const fixture of readFixtures()) describeIncidents(fixture);
});

function describeIncidents({ folder, record }: Fixture): void {
  const { commit, serverVersion, loss, repair, rewind, addedStart, salvage } = record;
  const { interruptedRepair, interruptedLateRepair, precaution, shortLeader } = record;
  const version = findTestedPatchVersion(serverVersion);

  if (loss !== undefined) {
    describe(`an open data loss recorded by ${commit} ${tierOfRelease(commit)}`, () => {
      const { pathOf, readStatus, listKeptSets } = useLocation(folder, loss);
      const [, beforeReset, afterReset, beforeDeletion, , beforePurge, , newest] = loss.sets;
      const lastCopy = `${beforeDeletion} DELETED`;
      const readFindings = async () => {
        const { status, streams, notes } = await readStatus();
        const states = streams.map(({ name, state }) => `${name} ${state}`);
        return { status, states, partialLoss: notes.find((note) => note.startsWith('SHRUNK')) };
      };

      it('is reported by status, with the deletion and the partial loss', async () => {
        const { status, states, partialLoss = '' } = await readFindings();
        assert.deepEqual([status, states], ['reset', ['DELETED missing', 'RECREATED reset', 'SHRUNK ok']]);
        assert.match(partialLoss, /70 of the 100 messages/);
      });

      it('keeps its recorded findings without the catalog and the sets that revealed the changes', async () => {
        const findings = await readFindings();
        const revealing = loss.sets.filter((_, index) => [2, 4, 6].includes(index));
        for (const name of ['.catalog', ...revealing]) rmSync(pathOf(name), { recursive: true });
        assert.deepEqual(await readFindings(), findings);
      });

      it('keeps the last set before each change from being pruned', async () => {
        assert.deepEqual(await listKeptSets(), [beforeReset, afterReset, lastCopy, beforePurge, newest]);
      });

      it('can be accepted, which releases only the sets around the reset', async () => {
        assert.equal((await readStatus(['RECREATED'])).status, 'ok');
        assert.deepEqual(await listKeptSets(), [lastCopy, beforePurge, newest]);
      });

      const storedIndex = readFileSync(join(folder, storedFolderName, loss.path, context, '.catalog', 'index.gz'));
      const hasEarlierIndex = gunzipSync(storedIndex).indexOf(indexHeading) !== 0;
      const indexTitle = hasEarlierIndex
        ? 'has an index in an earlier format, which status ignores and rebuilds from the manifests'
        : 'has an index whose entries mean the same as the manifests';
      // The entries are compared directly: in a copy, the manifests are new files, so readers would discard them.
      it(indexTitle, async () => {
        if (hasEarlierIndex) {
          assert.equal((await readSetIndex(pathOf())).size, 0);
          await readStatus();
        }
        const index = await readSetIndex(pathOf());
        assert.deepEqual([...index.keys()].reverse(), loss.sets);
        for (const [name, { summary, encoded }] of index) {
          const set = pathOf(name);
          const manifest = await readManifest(set);
          const current = encodeCatalogSet(await readCatalogSet(set, manifest));
          assert.deepEqual(decodeCatalogSet(set, encoded), decodeCatalogSet(set, current));
          assert.deepEqual(summary, JSON.parse(JSON.stringify(summarizeManifest(manifest))));
        }
      });
    });
  }

  if (repair !== undefined) {
    describe(`a data loss that ${commit} repaired ${tierOfRelease(commit)}`, () => {
      const { pathOf, readStatus, listKeptSets } = useLocation(folder, repair);

      it('is closed by the record of its merge', async () => {
        assert.equal((await readStatus()).status, 'ok');
        rmSync(pathOf('.catalog'), { recursive: true });
        assert.equal((await readStatus()).status, 'reset');
      });

      it('keeps the set with the returned messages from being pruned before the next backup', async () => {
        assert.deepEqual((await listKeptSets()).slice(0, 2), repair.sets);
      });
    });
  }

  if (rewind !== undefined) {
    describe(`a rewind that ${commit} repaired before any backup saw it ${tierOfRelease(commit)}`, () => {
      const { pathOf } = useLocation(folder, rewind);
      const reason = 'it was rewound, and sequence 5 is now a different message';

      // Only the observation's `loss` shows the rewind, and only the set's `domain` shows that it is about the same server.
      it('is a repaired loss of the domain that was backed up', async () => {
        const now = mock.method(Date, 'now', () => rewind.recordedAt);
        const { catalog } = await readLocation(pathOf('..'), context, {}).finally(() => now.mock.restore());
        const { resets, repairedResets = [] } = catalog.histories.get('ORDERS') ?? {};
        assert.deepEqual([resets, repairedResets.map((each) => each.reason)], [[], [reason]]);
      });

      // Only the sample's `has_last_message` shows that sequence 5 was not the gap.
      it(`is found by a new backup from the earlier sets alone ${tierOfRelease(commit)}`, async function () {
        // A backup ignores a set whose date is in the future.
        if (!natsServerVersions.includes(version) || Date.now() < rewind.recordedAt) this.skip();
        for (const name of readdirSync(pathOf()))
          if (!rewind.sets.includes(name)) rmSync(pathOf(name), { recursive: true });
        await withNatsServer({ version }, async ({ url }) => {
          await createRewoundStream(url, pathOf(rewind.sets[0]));
          const { result } = await runBackup(backupRequest(plainSettings(url, context), pathOf('..')));
          assert.deepEqual(
            result.resets?.map((each) => each.reason),
            [reason],
          );
        });
      });
    });
  }

  if (interruptedRepair !== undefined) {
    describe(`the losses that ${commit} recorded before a repair was interrupted ${tierOfRelease(commit)}`, () => {
      const { pathOf, readStatus } = useLocation(folder, interruptedRepair);

      it('are reported as open by status', async () => {
        const { status, streams } = await readStatus();
        const states = streams.map(({ name, state }) => `${name} ${state}`);
        assert.deepEqual([status, states], ['reset', ['JOBS reset', 'MAILS reset']]);
      });

      // Queues that have passed their earlier sequences no longer show the loss themselves.
      it(`keep their set from being pruned after a new backup ${tierOfRelease(commit)}`, async function () {
        // A backup ignores a set whose date is in the future.
        if (!natsServerVersions.includes(version) || Date.now() < interruptedRepair.recordedAt) this.skip();
        await withNatsServer({ version }, async ({ url }) => {
          for (const queue of ['JOBS', 'MAILS']) await createQueue(url, queue, 5, 10);
          await runBackup(backupRequest(plainSettings(url, context), pathOf('..')));
        });
        const planned = await planPruning({ folders: [pathOf()], rule: { keepLast: 1 }, now: Date.now() });
        const { action, why = '' } = planned.at(-1) ?? {};
        assert.equal(action, 'keep');
        assert.match(why, /JOBS and MAILS before/);
      });
    });
  }

  if (interruptedLateRepair !== undefined) {
    describe(`a loss from before the last backup that ${commit} recorded before a repair was interrupted ${tierOfRelease(commit)}`, () => {
      const { readStatus, listKeptSets } = useLocation(folder, interruptedLateRepair);

      // The backup has reported the reset of ORDERS, which would also keep the set.
      it('is a partial loss that keeps its set from being pruned after the other loss is accepted', async () => {
        const { status, streams } = await readStatus(['ORDERS']);
        const names = streams.filter(({ hasPartialLoss }) => hasPartialLoss).map(({ name }) => name);
        assert.deepEqual([status, names], ['ok', ['JOBS']]);
        assert.deepEqual(await listKeptSets(), interruptedLateRepair.sets);
      });
    });
  }

  if (precaution !== undefined) {
    describe(`a precaution in a manifest of ${commit} ${tierOfRelease(commit)}`, () => {
      const { pathOf, readStatus, listKeptSets } = useLocation(folder, precaution);
      // The catalog has the record of the repair that caused the precaution.
      beforeEach(() => rmSync(pathOf('.catalog'), { recursive: true }));

      it('keeps the earlier set from being pruned', async () => {
        assert.deepEqual(await listKeptSets(), precaution.sets);
      });

      it('is not reported by status', async () => {
        const { status, notes } = await readStatus();
        assert.deepEqual([status, notes], ['ok', []]);
      });
    });
  }

  if (shortLeader !== undefined) {
    describe(`a short leader in a manifest of ${commit} ${tierOfRelease(commit)}`, () => {
      const { pathOf, readStatus } = useLocation(folder, shortLeader);

      it('keeps the earlier set from being pruned', async () => {
        const planned = await planPruning({ folders: [pathOf()], rule: { keepLast: 1 }, now: shortLeader.recordedAt });
        const { action, directory, why = '' } = planned.at(-1) ?? {};
        assert.deepEqual([action, directory], ['keep', pathOf(shortLeader.sets[0])]);
        assert.match(why, /from a leader that did not seem to lack messages/);
      });

      it('is not reported as a loss by status', async () => {
        const { status, streams } = await readStatus();
        assert.deepEqual([status, streams.filter(({ hasPartialLoss }) => hasPartialLoss)], ['ok', []]);
      });
    });
  }

  if (addedStart !== undefined) {
    describe(`a start that ${commit} added to a source @full`, () => {
      let site: ToolSite;
      useToolSite((started) => (site = started), version);

      it('is reported as drift only without its mark', async () => {
        cpSync(join(folder, storedFolderName, addedStart.path), join(site.folder, mainLocation), { recursive: true });
        for (const name of ['ORDERS', 'COPY']) await site.create(name, 0, addedStart.configurations[name]);
        await site.run(0, 'drift', ...site.listSets());
        await site.update('COPY', { metadata: {} });
        assert.match(await site.run(5, 'drift', ...site.listSets()), /opt_start_seq/);
      });
    });
  }

  if (salvage !== undefined) {
    describe(`a set that ${commit} salvaged from nats-server ${serverVersion} @quick`, () => {
      const { pathOf, readStatus, listKeptSets } = useLocation(folder, salvage);

      it('passes verification', async () => {
        const { result } = await finishRun((ctx) =>
          verifyBackup({ source: pathOf(salvage.salvaged), parallel: 1 }, ctx),
        );
        assert.deepEqual([result.problems, result.whole], [[], true]);
      });

      it(`restores the intact messages after a warning about the lost one ${tierOfRelease(commit)}`, async function () {
        if (!natsServerVersions.includes(version)) this.skip();
        await withNatsServer({ version }, async ({ url }) => {
          const { plan, result } = await runRestore(restoreRequest(plainSettings(url), pathOf(salvage.salvaged)));
          assert.match(plan.streams[0]?.warnings.map(textOfWarning).join() ?? '', /Lost 1 sequence: 5\./);
          assert.equal(result.streams[0]?.outcome, 'restored');
          assert.deepEqual(await readStream(url, 'ORDERS'), salvage.stream);
        });
      });

      it('does not take the place of the last good backup', async () => {
        const { status, streams } = await readStatus();
        assert.deepEqual([status, streams[0]?.directory], ['ok', pathOf(salvage.backup)]);
        assert.deepEqual(await listKeptSets(), [salvage.backup, salvage.salvaged]);
      });
    });
  }
}
