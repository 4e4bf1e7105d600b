import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { identifyProcess } from '../../../src/engine/disk/owner';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { waveKeyOf } from '../../../src/engine/jobs/recovery/interrupted/resolveOperations';
import { deleteSet } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { readFixtures, storedFolderName, type StoredOperation } from '../../releases/fixtureRecord';
import { readServerContents } from '../../releases/serverConfigurations';
import { mirrorName, withoutMirror } from '../../releases/writeOperations';
import { plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { findTestedPatchVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { tierOfRelease } from './releaseTier';

/** The locations with one record of each kind. The others are variants of these. */
const mainOperations = /\/(delete|replace|replace-verified|replace-wave|replace-run|merge)$/;

for (const { folder, record } of readFixtures()) {
  for (const operation of record.operations ?? []) {
    // Only some releases are @quick. The runner selects this file by that tag in its source.
    const tier = mainOperations.test(operation.path) ? tierOfRelease(record.commit) : '@full';
    describe(`the interrupted operation that ${record.commit} left in ${operation.path} ${tier}`, () => {
      let site: ToolSite;
      useToolSite((started) => (site = started), findTestedPatchVersion(record.serverVersion));
      beforeEach(() => recreateInterruption(site, folder, operation));

      for (const [index, [resolution, expected]] of Object.entries(operation.outcomes).entries()) {
        // One resolution shows that the record can still be read.
        it(`protects its newest set until it is resolved with ${resolution}${index > 0 ? ' @full' : ''}`, async () => {
          await assert.rejects(deleteSet(site.listSets().at(-1) ?? ''), /needed by an unfinished operation/);
          const { replacement } = (await findOperations(join(site.folder, mainLocation))).operations[0] ?? {};
          // The outcomes are those of the release, whose default for a replace was to keep the backup's sequences.
          const keepsSequences = resolution === 'finish' && replacement && replacement.nextSequence === undefined;
          const options = keepsSequences ? ['--next-sequence', 'backup'] : [];
          await site.run(0, 'restore', '--resolve', resolution, ...options, '--confirm', 'ORDERS', '--yes');
          const contents = withoutMirror(await readServerContents(site.server.url));
          // A resolution takes two merges, which can skip more sequences after the mirror's than the original one did.
          if (operation.mirror !== undefined) {
            const actual = contents.streams['ORDERS']!;
            actual.lastSeq = Math.min(actual.lastSeq, expected.streams['ORDERS']!.lastSeq);
          }
          const wanted = structuredClone(expected);
          // With that option, a cut now ends at its last message.
          if (keepsSequences && replacement.until !== undefined)
            wanted.streams['ORDERS']!.lastSeq = wanted.streams['ORDERS']!.messages.at(-1)!.seq;
          assert.deepEqual(contents, wanted);
          assert.deepEqual(await findOperations(join(site.folder, mainLocation)), { operations: [], problems: [] });
        });
      }

      if (operation.wave !== undefined) {
        it('has records that belong to one wave', async () => {
          const { operations } = await findOperations(join(site.folder, mainLocation));
          assert.deepEqual(operations.map(({ stream }) => stream).sort(), operation.wave);
          assert.equal(new Set(operations.map(waveKeyOf)).size, 1);
        });
      }

      if (operation.run !== undefined) {
        const { restored, unreached } = operation.run;
        const resolve = (resolution: string) =>
          site.run(0, 'restore', '--resolve', resolution, '--confirm', 'ORDERS', '--yes');

        it('names the stream that its run had not reached when it is finished', async () => {
          const output = await resolve('finish');
          assert.match(output, new RegExp(`had not reached 1 stream: ${unreached}\\.`));
          assert.match(output, new RegExp(`jetstream-backup restore .*--stream ${unreached}`));
        });

        it('names the stream that its run had restored when it is rolled back @full', async () => {
          assert.match(await resolve('roll-back'), new RegExp(`does not undo: ${restored}\\.`));
        });
      }

      if (operation.fence === undefined) return;
      const { pausedConfig, uploadConfig, outcomes } = operation;
      const reopened = (pausedConfig && outcomes['roll-back']) ?? (uploadConfig && outcomes['finish']);
      if (reopened === undefined) return;
      it('is reopened from its fence alone if its record is lost', async () => {
        rmSync(join(site.folder, mainLocation), { recursive: true });
        await site.run(0, 'restore', '--resolve', 'finish', '--yes');
        assert.deepEqual(await readServerContents(site.server.url), reopened);
      });
    });
  }
}

/** Puts a site's location and server into the state in which the operation left its own. */
async function recreateInterruption(site: ToolSite, fixture: string, operation: StoredOperation): Promise<void> {
  const { path, address, pausedConfig, uploadConfig, fence, mirror } = operation;
  const { url } = site.server;
  const location = join(site.folder, mainLocation);
  cpSync(join(fixture, storedFolderName, path), location, { recursive: true });
  for (const name of readdirSync(location, { recursive: true, encoding: 'utf8' })) {
    const file = join(location, name);
    // The modification time is the heartbeat of the process, which has ended.
    if (name.endsWith('owner.json')) utimesSync(file, 0, 0);
    if (name.endsWith('operation.json'))
      writeFileSync(file, readFileSync(file, 'utf8').replace(address, new URL(url).host));
  }
  if (mirror !== undefined) {
    const copy = join(site.folder, 'mirror');
    cpSync(join(fixture, storedFolderName, mirror), copy, { recursive: true });
    await runRestore(restoreRequest(plainSettings(url), copy, { streams: [mirrorName] }));
  }
  const closedConfig = pausedConfig ?? uploadConfig;
  if (closedConfig !== undefined) {
    const source = site.listSets().at(pausedConfig ? -1 : 0) ?? '';
    // The upload may have continued after the sequences of the stream that it replaced.
    const seq = BigInt(operation.outcomes['finish']?.streams['ORDERS']?.lastSeq ?? 0) + 1n;
    await runRestore(
      restoreRequest(plainSettings(url), source, uploadConfig && { nextSequence: { seq, isExact: true } }),
    );
    await site.update('ORDERS', closedConfig);
  }
  if (fence !== undefined) await raiseFence(url, fence);
}

/** Creates a recorded fence. Its owner becomes an exited local process, because any other is watched for a minute. */
async function raiseFence(url: string, { config, consumer }: NonNullable<StoredOperation['fence']>): Promise<void> {
  const key = 'jetstream-backup.swap';
  const state = JSON.parse((config['metadata'] as Record<typeof key, string>)[key]) as { owner: object };
  const owner = { ...state.owner, ...identifyProcess(), pid: spawnSync(process.execPath, ['--version']).pid };
  await withClient(url, async (_, jsm) => {
    const fence = await jsm.streams.add({ ...config, metadata: { [key]: JSON.stringify({ ...state, owner }) } });
    await jsm.consumers.add(fence.config.name, consumer);
    await assert.rejects(jsm.streams.add({ name: 'OTHER', subjects: ['ORDERS'] }), /subjects overlap/);
  });
}
