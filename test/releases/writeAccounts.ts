import assert from 'node:assert/strict';
import { join } from 'node:path';
import { backupRequest, finishRun, plainSettings } from '../support/engine/engineRun';
import { withNatsServer } from '../support/servers/natsServer';
import { incidentsFolderName, type StoredAccounts } from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { appendMessages, backUp } from './incidentSteps';

/** Returns the configuration of a server on which a client without credentials uses the given account. */
export function buildAccountConfig(account: string): string {
  return `accounts { ${account} { jetstream: enabled, users: [{ user: app, password: app }] } }\nno_auth_user: app`;
}

/** Writes the location that {@link StoredAccounts} describes. */
export async function writeAccounts({ release, folder }: FixtureRun, version: string): Promise<StoredAccounts> {
  const path = `${incidentsFolderName}/accounts`;
  const location = join(folder, path);
  const stored = { path, owner: 'BILLING', skipped: 'unused' };
  await withNatsServer({ version, config: buildAccountConfig(stored.owner) }, async ({ url }) => {
    const settings = plainSettings(url, stored.skipped);
    const request = {
      ...backupRequest(settings, location, { toolVersion: release.toolVersion }),
      context: stored.skipped,
      skipsUnused: true,
      resolveSettings: () => Promise.resolve(settings),
    };
    assert.ok((await finishRun((ctx) => release.engine.runBackupJob!(request, ctx))).result.isSkipped);
    await appendMessages(url, 'ORDERS', 3);
    await backUp(release, url, location);
  });
  return { ...stored, recordedAt: Date.now() };
}
