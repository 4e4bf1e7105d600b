import assert from 'node:assert/strict';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { RestoreRequest } from '../../src/engine';
import { finishRun, plainSettings, restoreRequest } from '../support/engine/engineRun';
import { withNatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { deleteStream } from '../support/streams/sampleStreams';
import type { Release } from './buildRelease';
import { incidentContext, incidentsFolderName, type StoredOperation } from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';
import { readServerContents, type ServerContents } from './serverConfigurations';
import { appendMessages, backUp } from './writeIncidents';

interface Scenario {
  name: string;
  /** The API request before which the operation is interrupted. */
  request: 'DELETE' | 'RESTORE';
  /** Options of the replace. Default: the stream is deleted. */
  replace?: Partial<RestoreRequest>;
}

const stream = 'ORDERS';
const scenarios: Scenario[] = [
  { name: 'delete', request: 'DELETE' },
  { name: 'replace', request: 'RESTORE', replace: { existing: 'replace', overrides: { config: { max_msgs: 77 } } } },
  { name: 'replace-until', request: 'RESTORE', replace: { existing: 'replace', filter: { until: { seq: 2n } } } },
  { name: 'replace-empty', request: 'RESTORE', replace: { existing: 'replace-empty' } },
  { name: 'merge', request: 'RESTORE', replace: { existing: 'merge' } },
  { name: 'merge-paused', request: 'DELETE', replace: { existing: 'merge' } },
];

/** Writes one location for each kind of interrupted operation. */
export async function writeOperations(run: FixtureRun, version: string): Promise<StoredOperation[]> {
  const operations: StoredOperation[] = [];
  for (const scenario of scenarios)
    operations.push(await withNatsServer({ version }, ({ url }) => writeOperation(run, url, scenario)));
  return operations;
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
  await appendMessages(url, stream, 3);
  const source = await backUp(release, url, location);
  const isEmpty = scenario.replace?.existing === 'replace-empty';
  if (isEmpty || scenario.replace?.existing === 'merge') await deleteStream(url, stream);
  await appendMessages(url, stream, isEmpty ? 0 : 2);
  const original = await readServerContents(url);

  let interruption: Promise<ServerContents> | undefined;
  const relay = await startRelay({
    target: new URL(url).host,
    hold: (bytes) => {
      if (interruption !== undefined || !bytes.includes(`STREAM.${scenario.request}.${stream} `)) return undefined;
      // A plan sends an invalid restore request to test the user's permissions.
      if (!existsSync(join(location, '.operations'))) return undefined;
      cpSync(location, join(folder, path), { recursive: true });
      return (interruption = readServerContents(url));
    },
  });
  await runOperation(release, relay.url, { source, location }, scenario).finally(() => relay.cut());
  rmSync(location, { recursive: true });
  const { configurations } = await (interruption ?? assert.fail(`The release sent no ${scenario.request} request.`));
  const pausedConfig = configurations[stream];
  return {
    path,
    address: new URL(relay.url).host,
    ...(pausedConfig && { pausedConfig }),
    outcomes: { finish: await readServerContents(url), ...(!isEmpty && { 'roll-back': original }) },
  };
}

async function runOperation(
  { engine, toolVersion }: Release,
  url: string,
  { source, location }: { source: string; location: string },
  { replace }: Scenario,
): Promise<void> {
  const settings = plainSettings(url, incidentContext);
  const target = { settings, safetyFolder: location, parallel: 1, toolVersion };
  if (replace === undefined) {
    const request = { ...target, streams: [stream], removal: { kind: 'stream' as const }, backUpFirst: true };
    const { result } = await finishRun((ctx) => engine.removeFromStreams!(request, ctx));
    assert.equal(result.streams[0]?.outcome, 'removed');
  } else {
    const request = { ...restoreRequest(settings, source, { ...replace, confirmedDeletions: [stream] }), ...target };
    const { result: plan } = await finishRun((ctx) => engine.planRestore!(request, ctx));
    const { result } = await finishRun((ctx) => engine.restore!(request, plan, ctx));
    assert.equal(result.streams[0]?.outcome, 'restored');
  }
}
