import assert from 'node:assert/strict';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { RestoreRequest } from '../../src/engine';
import { findOperations } from '../../src/engine/jobs/journal/findOperations';
import { fenceNameOf } from '../../src/engine/util/fenceName';
import { finishRun, plainSettings } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { withNatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import type { Release } from './buildRelease';
import { incidentContext, incidentsFolderName, toPortablePath, type StoredOperation } from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { appendMessages, backUp, repair, restore } from './incidentSteps';
import {
  readServerConfigurations,
  readServerContents,
  type Configurations,
  type ServerContents,
} from './serverConfigurations';

interface OperationSite {
  release: Release;
  url: string;
  location: string;
  /** Folder of the stream's only backup. */
  source: string;
}

interface Scenario {
  name: string;
  /** The API request before which the operation is interrupted. */
  request: RegExp;
  /** State of the stream after a wipe that followed its backup. Default: the stream has only received more messages. */
  afterWipe?: 'empty' | 'used';
  /** Streams that are in the backup but missing on the server, so that the operation is part of a longer run. */
  others?: StoredOperation['run'];
  /** Whether a mirror has two more messages than the backup. */
  hasMirror?: true;
  run: (site: OperationSite) => Promise<void>;
}

const stream = 'ORDERS';
export const mirrorName = 'COPY';
const fenceName = fenceNameOf(stream);
const deletion = /STREAM\.DELETE\.ORDERS /;
const upload = /STREAM\.RESTORE\.ORDERS /;
/** The update that lowers the fence of a verified upload. */
const opening = new RegExp(`"subjects":\\["${fenceName}"\\].*verified`);
const scenarios: Scenario[] = [
  { name: 'delete', request: deletion, run: remove },
  { name: 'replace', request: upload, run: restoreWith({ overrides: { config: { max_msgs: 77 } } }) },
  { name: 'replace-until', request: upload, run: restoreWith({ filter: { until: { seq: 2n } } }) },
  { name: 'replace-empty', request: upload, afterWipe: 'empty', run: restoreWith({ existing: 'replace-empty' }) },
  { name: 'replace-sequences', request: upload, run: restoreWith({ nextSequence: 'backup' }) },
  { name: 'replace-verified', request: opening, run: restoreWith({}) },
  {
    name: 'replace-run',
    request: upload,
    others: { restored: 'AUDIT', unreached: 'PAYMENTS' },
    run: restoreWith({ parallel: 1 }),
  },
  { name: 'merge', request: upload, afterWipe: 'used', run: restoreWith({ existing: 'merge' }) },
  { name: 'merge-paused', request: deletion, afterWipe: 'used', run: restoreWith({ existing: 'merge' }) },
  {
    name: 'merge-repair',
    request: upload,
    afterWipe: 'used',
    run: ({ release, url, location }) => repair(release, url, location, 3),
  },
  {
    name: 'merge-mirror',
    request: upload,
    afterWipe: 'used',
    hasMirror: true,
    run: ({ release, url, location }) => repair(release, url, location, 5),
  },
  { name: 'recreate', request: upload, run: recreate },
];

/** Writes one location for each kind of interrupted operation. */
export async function writeOperations(run: FixtureRun, version: string): Promise<StoredOperation[]> {
  const operations: StoredOperation[] = [];
  for (const scenario of scenarios)
    operations.push(await withNatsServer({ version }, ({ url }) => writeOperation(run, url, scenario)));
  return [...operations, await withNatsServer({ version }, ({ url }) => writeWave(run, url))];
}

/**
 * Copies the location while a request is held back, which yields the files that a killed process leaves. The operation
 * then continues, so that the release itself shows what finishing it means.
 */
async function writeOperation(
  { release, folder }: FixtureRun,
  url: string,
  scenario: Scenario,
): Promise<StoredOperation> {
  const path = `${incidentsFolderName}/${scenario.name}`;
  const location = join(folder, 'scratch');
  const others = Object.values(scenario.others ?? {});
  for (const name of [stream, ...others]) await appendMessages(url, name, 3);
  const source = await backUp(release, url, location);
  for (const name of others) await deleteStream(url, name);
  const mirror =
    scenario.hasMirror && toPortablePath(folder, await writeMirror(release, url, join(folder, `${path}-copy`)));
  const isEmpty = scenario.afterWipe === 'empty';
  if (scenario.afterWipe !== undefined) await deleteStream(url, stream);
  await appendMessages(url, stream, isEmpty ? 0 : 2);
  const original = withoutMirror(await readServerContents(url));

  let interruption: Promise<Configurations> | undefined;
  const relay = await startRelay({
    target: new URL(url).host,
    hold: (bytes) => {
      if (interruption !== undefined || !scenario.request.test(bytes.toString())) return undefined;
      // A plan sends an invalid restore request to test the user's permissions.
      if (!existsSync(join(location, '.operations'))) return undefined;
      cpSync(location, join(folder, path), { recursive: true });
      return (interruption = readServerConfigurations(url));
    },
  });
  await scenario.run({ release, url: relay.url, source, location }).finally(() => relay.cut());
  rmSync(location, { recursive: true });
  const configurations = await (interruption ??
    assert.fail(`The release sent no request that matches ${scenario.request}.`));
  const { [stream]: closedConfig, [fenceName]: config, [`${fenceName}/fence`]: consumer } = configurations;
  // A resolution restores only the stream of its operation.
  for (const name of others) await deleteStream(url, name);
  const finished = withoutMirror(await readServerContents(url));
  const [record] = (await findOperations(join(folder, path))).operations;
  // A release that records this sequence promises that a rollback continues after the upload.
  if (record?.isDeleted && record.replacement?.rollbackSequence !== undefined)
    original.streams[stream]!.lastSeq = finished.streams[stream]!.lastSeq;
  return {
    path,
    address: new URL(relay.url).host,
    ...(closedConfig &&
      (scenario.request === opening ? { uploadConfig: closedConfig } : { pausedConfig: closedConfig })),
    ...(config && consumer && { fence: { config, consumer } }),
    ...(scenario.others && { run: scenario.others }),
    ...(mirror && { mirror }),
    outcomes: { finish: finished, ...(!isEmpty && { 'roll-back': original }) },
  };
}

/** Mirrors the stream while it gets two more messages, and returns a set with both. */
async function writeMirror(release: Release, url: string, location: string): Promise<string> {
  await appendMessages(url, stream, 2);
  await withClient(url, async (_, jsm) => {
    await jsm.streams.add({ name: mirrorName, mirror: { name: stream } });
    await eventually(async () => assert.equal((await jsm.streams.info(mirrorName)).state.messages, 5));
  });
  return await backUp(release, url, location);
}

/** Omits the mirror, whose contents depend on when it reconnects. */
export function withoutMirror({ streams, configurations }: ServerContents): ServerContents {
  const omit = <T>(items: Record<string, T>) =>
    Object.fromEntries(Object.entries(items).filter(([name]) => name !== mirrorName));
  return { streams: omit(streams), configurations: omit(configurations) };
}

/**
 * Replaces two streams together, and copies the record of each just before its upload. One copy of the location would
 * catch the other stream at a random step.
 */
async function writeWave({ release, folder }: FixtureRun, url: string): Promise<StoredOperation> {
  const path = `${incidentsFolderName}/replace-wave`;
  const location = join(folder, 'scratch');
  const wave = [stream, 'PAYMENTS'];
  for (const name of wave) await appendMessages(url, name, 3);
  const source = await backUp(release, url, location);
  for (const name of wave) await appendMessages(url, name, 2);
  const original = await readServerContents(url);

  const copy = (from: string) => cpSync(from, join(folder, path, relative(location, from)), { recursive: true });
  const copyOperation = async (name: string) => {
    const record = (await findOperations(location)).operations.find((each) => each.stream === name && each.isDeleted);
    if (record?.original?.savedIn !== undefined) [source, record.original.savedIn, record.folder].forEach(copy);
  };
  const relay = await startRelay({
    target: new URL(url).host,
    hold: (bytes) => Promise.all(wave.filter((name) => bytes.includes(`STREAM.RESTORE.${name} `)).map(copyOperation)),
  });
  await restoreWith({ confirmedDeletions: wave })({ release, url: relay.url, source, location }).finally(() =>
    relay.cut(),
  );
  rmSync(location, { recursive: true });
  const outcomes = { finish: await readServerContents(url), 'roll-back': original };
  return { path, address: new URL(relay.url).host, wave, outcomes };
}

function targetOf({ release: { toolVersion }, url, location }: OperationSite) {
  return { settings: plainSettings(url, incidentContext), safetyFolder: location, parallel: 1, toolVersion };
}

async function remove(site: OperationSite): Promise<void> {
  const request = { ...targetOf(site), streams: [stream], removal: { kind: 'stream' as const }, backUpFirst: true };
  const { result } = await finishRun((ctx) => site.release.engine.removeFromStreams!(request, ctx));
  assert.equal(result.streams[0]?.outcome, 'removed');
}

/** Returns an operation that restores the backup. By default, it replaces the stream. */
function restoreWith(options: Partial<RestoreRequest>): Scenario['run'] {
  return ({ release, url, location, source }) =>
    restore(release, url, location, source, { existing: 'replace', confirmedDeletions: [stream], ...options });
}

async function recreate(site: OperationSite): Promise<void> {
  const { engine } = site.release;
  const { settings, ...safety } = targetOf(site);
  const overrides = { config: { retention: 'workqueue' } };
  const { result: plan } = await finishRun((ctx) =>
    engine.planConfiguration({ settings, source: site.source, overrides, updateStreams: true, recreate: true }, ctx),
  );
  const request = { settings, safety, confirmed: [stream], undoFolder: join(site.location, incidentContext, 'undo') };
  const { result } = await finishRun((ctx) => engine.applyConfiguration(request, plan, ctx));
  assert.deepEqual([result.failed, result.recreated?.length], [[], 1]);
}
