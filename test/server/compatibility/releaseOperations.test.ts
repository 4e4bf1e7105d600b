import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { deleteSet } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { readFixtures, storedFolderName, type StoredOperation } from '../../releases/fixtureRecord';
import { readServerContents } from '../../releases/serverConfigurations';
import { plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { withClient } from '../../support/streams/sampleStreams';

for (const { folder, record } of readFixtures()) {
  for (const operation of record.operations ?? []) {
    describe(`the interrupted operation that ${record.commit} left in ${operation.path} @quick`, () => {
      let site: ToolSite;
      useToolSite((started) => (site = started), record.serverVersion);
      beforeEach(() => recreateInterruption(site, folder, operation));

      for (const [resolution, expected] of Object.entries(operation.outcomes)) {
        it(`protects its newest set until it is resolved with ${resolution}`, async () => {
          await assert.rejects(deleteSet(site.listSets().at(-1) ?? ''), /needed by an unfinished operation/);
          await site.run(0, 'restore', '--resolve', resolution, '--confirm', 'ORDERS', '--yes');
          assert.deepEqual(await readServerContents(site.server.url), expected);
          assert.deepEqual(await findOperations(join(site.folder, mainLocation)), { operations: [], problems: [] });
        });
      }
    });
  }
}

/** Puts a site's location and server into the state in which the operation left its own. */
async function recreateInterruption(site: ToolSite, fixture: string, operation: StoredOperation): Promise<void> {
  const { path, address, pausedConfig } = operation;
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
  if (pausedConfig === undefined) return;
  await runRestore(restoreRequest(plainSettings(url), site.listSets().at(-1) ?? ''));
  await withClient(url, (_, jsm) => jsm.streams.update('ORDERS', pausedConfig));
}
