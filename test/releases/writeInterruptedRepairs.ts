import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { withNatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { deleteStream } from '../support/streams/sampleStreams';
import type { Release } from './buildRelease';
import {
  incidentContext,
  incidentsFolderName,
  type FixtureRecord,
  type StoredInterruptedRepair,
  type StoredPrecaution,
} from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { appendMessages, backUp, createQueue, runRepair } from './incidentSteps';

/** Writes one location for each record that an interrupted repair leads to. */
export async function writeInterruptedRepairs(
  run: FixtureRun,
  version: string,
): Promise<Pick<FixtureRecord, 'interruptedRepair' | 'interruptedLateRepair' | 'precaution'>> {
  return {
    interruptedRepair: await writeObservedLosses(run, version),
    interruptedLateRepair: await writeEarlierLoss(run, version),
    precaution: await writePrecaution(run, version),
  };
}

/** Writes two observations with a `loss`: one with the state of its stream, and one without. */
async function writeObservedLosses({ release, folder }: FixtureRun, version: string): Promise<StoredInterruptedRepair> {
  const path = `${incidentsFolderName}/repair-interrupted`;
  const location = join(folder, path);
  return await withRepairSite(release, version, location, async (url, interruptRepair) => {
    for (const queue of ['JOBS', 'MAILS']) await createQueue(url, queue, 5);
    const set = await backUp(release, url, location);
    for (const queue of ['JOBS', 'MAILS']) await deleteStream(url, queue);
    await createQueue(url, 'JOBS', 2);
    await interruptRepair();
    return { path, sets: [basename(set)], recordedAt: Date.now() };
  });
}

/** Writes a partial loss to the history log, for a queue whose loss precedes the last backup. */
async function writeEarlierLoss({ release, folder }: FixtureRun, version: string): Promise<StoredInterruptedRepair> {
  const path = `${incidentsFolderName}/repair-interrupted-late`;
  const location = join(folder, path);
  return await withRepairSite(release, version, location, async (url, interruptRepair) => {
    await appendMessages(url, 'ORDERS', 5);
    await createQueue(url, 'JOBS', 5);
    const before = await backUp(release, url, location);
    for (const stream of ['JOBS', 'ORDERS']) await deleteStream(url, stream);
    await appendMessages(url, 'ORDERS', 2);
    await createQueue(url, 'JOBS', 5, 10);
    const after = await backUp(release, url, location);
    await interruptRepair();
    return { path, sets: [basename(before), basename(after)], recordedAt: Date.now() };
  });
}

/** Interrupts a repair on another server, so that the next backup takes a precaution. */
async function writePrecaution({ release, folder }: FixtureRun, version: string): Promise<StoredPrecaution> {
  const path = `${incidentsFolderName}/precaution`;
  const location = join(folder, path);
  return await withNatsServer({ version }, async ({ url }) => {
    await appendMessages(url, 'ORDERS', 3);
    const earlier = await backUp(release, url, location);
    await withRepairSite(release, version, location, (_, interruptRepair) => interruptRepair());
    await appendMessages(url, 'ORDERS', 2);
    const later = await backUp(release, url, location);
    assert.match(readFileSync(join(later, 'manifest.json'), 'utf8'), /"isPrecaution"/);
    return { path, sets: [basename(earlier), basename(later)], recordedAt: Date.now() };
  });
}

/**
 * Starts a server behind a relay. Backups must use the relay too, or the repair would seem to be about another server.
 *
 * `interruptRepair` repairs from a copy of the location, and adds to the location the history log as of the first change.
 * The repair's locks and operation records are left out, because they would also protect the sets.
 */
async function withRepairSite<T>(
  release: Release,
  version: string,
  location: string,
  body: (url: string, interruptRepair: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const copy = `${location}-copy`;
  const historyOf = (folder: string) => join(folder, incidentContext, '.catalog', 'history');
  let isRecorded = false;
  const hold = (bytes: Buffer): undefined => {
    if (isRecorded || !/STREAM\.(CREATE|UPDATE|RESTORE)\./.test(bytes.toString())) return;
    // The probes of a plan send such requests before the log exists.
    isRecorded = existsSync(historyOf(copy));
    if (isRecorded) cpSync(historyOf(copy), historyOf(location), { recursive: true });
  };
  return await withNatsServer({ version }, async ({ url }) => {
    const relay = await startRelay({ target: new URL(url).host, hold });
    const interruptRepair = async () => {
      cpSync(location, copy, { recursive: true });
      await runRepair(release, relay.url, copy);
      rmSync(copy, { recursive: true });
      assert.ok(isRecorded, 'The release recorded no loss before its first change.');
    };
    return await body(relay.url, interruptRepair).finally(() => relay.cut());
  });
}
