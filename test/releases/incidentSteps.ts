import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import type { RepairResult, RestoreRequest } from '../../src/engine';
import { backupRequest, finishRun, plainSettings, restoreRequest, runRestore } from '../support/engine/engineRun';
import { withClient } from '../support/streams/sampleStreams';
import type { Release } from './buildRelease';
import { incidentContext } from './fixtureRecord';

/** Creates a stream unless it exists, and publishes messages whose bodies contain their sequences. */
export async function appendMessages(url: string, name: string, count: number): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    const { state } = await jsm.streams.add({ name });
    for (let added = 1; added <= count; added += 1)
      await nc.jetstream().publish(name, `message ${state.last_seq + added}`);
  });
}

/** Creates a work queue with a backlog, after a number of messages that it no longer has. */
export async function createQueue(url: string, name: string, backlog: number, finished = 0): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await jsm.streams.add({ name, retention: RetentionPolicy.Workqueue });
    for (let seq = 1; seq <= finished + backlog; seq += 1) await nc.jetstream().publish(name, `job ${seq}`);
    if (finished > 0) await jsm.streams.purge(name, { seq: finished + 1 });
  });
}

/** Backs up an account, and returns the folder of the set. */
export async function backUp(
  { engine, toolVersion }: Release,
  url: string,
  location: string,
  apiPrefix = '$JS.API',
): Promise<string> {
  const request = backupRequest({ ...plainSettings(url, incidentContext), apiPrefix }, location, { toolVersion });
  const { result } = await finishRun((ctx) => engine.backup(request, ctx));
  return result.directory ?? assert.fail('The release wrote no set.');
}

/** Restores every stream of a set. */
export async function restore(
  { engine, toolVersion }: Release,
  url: string,
  location: string,
  source: string,
  options: Partial<RestoreRequest> = {},
): Promise<void> {
  const settings = plainSettings(url, incidentContext);
  const request = { ...restoreRequest(settings, source, options), safetyFolder: location, toolVersion };
  const { result: plan } = await finishRun((ctx) => engine.planRestore!(request, ctx));
  const { result } = await finishRun((ctx) => engine.restore!(request, plan, ctx));
  assert.deepEqual(new Set(result.streams.map(({ outcome }) => outcome)), new Set(['restored']));
}

/** Repairs an account, and checks how many messages the merge of its only stream has returned. */
export async function repair(release: Release, url: string, location: string, lostMessages: number): Promise<void> {
  assert.equal((await runRepair(release, url, location)).streams[0]?.merged?.returned, lostMessages);
}

/** Repairs every loss of an account. */
export async function runRepair(
  { engine, toolVersion }: Release,
  url: string,
  location: string,
): Promise<RepairResult> {
  const request = {
    settings: plainSettings(url, incidentContext),
    safetyFolder: location,
    overrides: {},
    parallel: 1,
    toolVersion,
    readBackups: () => engine.readLocation!(location, incidentContext, {}),
    approve: () => Promise.resolve(),
  };
  return (await finishRun((ctx) => engine.repair!(request, ctx))).result;
}

/** Restores ORDERS from a set, and publishes three new messages. Records nothing in the catalog. */
export async function createRewoundStream(url: string, backup: string): Promise<void> {
  await runRestore(restoreRequest(plainSettings(url), backup));
  await appendMessages(url, 'ORDERS', 3);
}
