import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { plainSettings } from '../support/engine/engineRun';
import type { NatsServer } from '../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions } from '../support/servers/tools';
import { readStream } from '../support/streams/sampleStreams';
import type { Release } from './buildRelease';
import { hashFolder, toPortablePath, recordFileName, storedFolderName, type FixtureRecord } from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { createFixtureStreams, memoryStream } from './fixtureStreams';
import { readServerConfigurations } from './serverConfigurations';
import { writeAccounts } from './writeAccounts';
import {
  writeEncryptedSet,
  writeIncrement,
  writeMemorySet,
  writeSafetyBackup,
  writeSet,
  writeTgz,
} from './writeBackups';
import { writeConfigurationFolder, writeUndoFolders } from './writeConfigurations';
import { writeAcceptedReset, writeEncryptedChain } from './writeHistories';
import {
  writeAddedStart,
  writeOpenLoss,
  writeRepairedLoss,
  writeRewind,
  writeSalvage,
  writeShortLeader,
} from './writeIncidents';
import { writeInterruptedRepairs } from './writeInterruptedRepairs';
import { writeOperations } from './writeOperations';
import { writeAwaitedStream, writeLoadedFiles, writeLostServer, writeRestoredSalvage } from './writeRecoveryRecords';
import { writeScheduleState } from './writeScheduleState';

/**
 * The only server version whose fixture includes every kind of item, which keeps the fixtures small. A `.tgz` export
 * needs archive V1.
 */
const versionWithAllItems = natsServerVersions.findLast((version) => !hasArchiveV2(version));

/** Fills an empty server, records its contents, and has a release write them to `target`. */
export async function writeFixture(release: Release, { url, version }: NatsServer, target: string): Promise<void> {
  await createFixtureStreams(url);
  const configurations = await readServerConfigurations(url);
  const keys = Object.keys(configurations).sort();
  // Only servers with archive V2 can take a snapshot of a memory stream.
  const names = keys.filter((key) => !key.includes('/') && (key !== memoryStream || hasArchiveV2(version)));

  const folder = join(target, storedFolderName);
  mkdirSync(folder, { recursive: true });
  const { signal } = new AbortController();
  const run: FixtureRun = { release, url, settings: plainSettings(url, 'prod'), folder, configurations: keys, signal };
  const increments = await writeIncrement(run);
  const streams: FixtureRecord['streams'] = {};
  for (const name of names) streams[name] = await readStream(url, name);
  const set = await writeSet(run, names);
  const written = [set, ...increments, await writeEncryptedSet(run, names), await writeConfigurationFolder(run)];
  const hasAllItems = version === versionWithAllItems;
  if (hasAllItems) written.push(await writeSet(run, []), ...(await writeTgz(run, set.path ?? '')));
  const memorySet = hasAllItems ? await writeMemorySet(run) : undefined;
  written.push(...(await writeUndoFolders(run)));
  if (hasAllItems) written.push(...(await writeSafetyBackup(run)));
  const schedule = hasAllItems ? await writeScheduleState(run) : undefined;
  const { items: resetSets, reset } = await writeAcceptedReset(run);
  written.push(...resetSets, ...(await writeEncryptedChain(run)));
  const incidents = release.engine.salvageStore && {
    salvage: await writeSalvage(run, version),
    ...(hasAllItems && { loss: await writeOpenLoss(run, version), operations: await writeOperations(run, version) }),
    ...(hasAllItems && { repair: await writeRepairedLoss(run, version), rewind: await writeRewind(run, version) }),
    ...(hasAllItems && (await writeInterruptedRepairs(run, version))),
    ...(hasAllItems && { shortLeader: await writeShortLeader(run, version) }),
    ...(hasAllItems && {
      lostServer: await writeLostServer(run, version),
      accounts: await writeAccounts(run, version),
    }),
    ...(hasAllItems && {
      loadedFiles: await writeLoadedFiles(run, version),
      awaitedStream: await writeAwaitedStream(run, version),
      restoredSalvage: await writeRestoredSalvage(run, version),
    }),
    ...(hasArchiveV2(version) && { addedStart: await writeAddedStart(run, version) }),
  };

  const record: FixtureRecord = {
    commit: release.commit,
    serverVersion: version,
    sha256: hashFolder(folder),
    items: written.map((item) => ({
      ...item,
      path: toPortablePath(folder, item.path ?? assert.fail(`The release wrote no ${item.title}.`)),
    })),
    ...(schedule && { schedule }),
    ...(memorySet && { memorySet }),
    ...(reset && { reset }),
    ...incidents,
    streams,
    configurations,
  };
  writeFileSync(join(target, recordFileName), `${JSON.stringify(record, undefined, 2)}\n`);
}
