import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { withoutAddedStarts } from '../../../config/fields/addedStarts';
import { withoutApplyMark } from '../../../config/fields/marks';
import { assertFieldSpelling } from '../../../config/fields/overrides';
import { mergeChange } from '../../../config/text/mergeChange';
import { BackupError } from '../../../errors';
import type { ConnectionSettings, JsonObject, StreamConfig } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { checkStreamNames } from '../../../util/existingName';
import type { OperationContext } from '../../run/operationContext';
import { assignedStreamsOf } from '../../server/findAssignedStream';
import { identifyServer } from '../../server/knownServer';
import { ServerWatch } from '../../server/serverWatch';
import type { ConfigurationPlan, PlannedConfiguration } from './plan';
import { createRejectedItem } from './planner';
import { tryReadAccount, buildPlannedServer } from './planSource';
import { planWithAndWithoutUpdates } from './planWithAndWithoutUpdates';
import { readPlanAccount } from './readPlanAccount';

type StreamSource = Extract<SourceConfiguration, { kind: 'stream' }>;

export interface StreamChangeRequest {
  settings: ConnectionSettings;
  streams: string[];
  /** Stream configuration fields to change. Null removes a field, and nested objects are merged. */
  change: JsonObject;
  /** Whether the server validates the planned updates. Default: true. */
  askServer?: boolean;
}

/**
 * Plans applying the same change to several streams. Changes nothing.
 *
 * @throws BackupError `invalidOption` if the change is empty or contains `name`; also if the plan cannot be created.
 */
export async function planStreamChange(
  request: StreamChangeRequest,
  ctx: OperationContext,
): Promise<ConfigurationPlan> {
  const { settings, streams, change, askServer = true } = request;
  const { signal } = ctx;
  assertValidChange(change);
  checkStreamNames(streams);
  const watch = await ServerWatch.connect({ settings }, signal);
  try {
    const api = await JetStreamApi.open(watch.connection);
    const [account, listing] = await Promise.all([tryReadAccount(api), api.listStreams()]);
    await api.detectLeaderVersions(listing.streams);
    const listed = new Map(listing.streams.map(({ config }) => [config.name, config]));
    const names = [...new Set(streams)].sort();
    const sources = new Map(names.map((stream) => [stream, buildChangedSource(stream, listed.get(stream), change)]));
    const live = await readPlanAccount(api, listing, [...sources.values()], request, ctx);
    const exists = ({ stream }: StreamSource) => live.streams.has(stream) || live.readErrors.streams.has(stream);
    const createServer = () => buildPlannedServer(api, live, account);
    const existingSources = [...sources.values()].filter(exists);
    const planned = await planWithAndWithoutUpdates(
      api,
      live,
      createServer,
      existingSources,
      { updateStreams: true, askServer },
      signal,
    );
    const missingItems = [...sources.values()]
      .filter((each) => !exists(each))
      .map(({ stream }) => planMissingStream(stream));
    const items = [...planned.items, ...missingItems];
    const switched = [...planned.switched, ...missingItems];
    const { context } = settings;
    const server = { server: identifyServer(api, assignedStreamsOf(listing)), serverVersion: api.rules.version };
    const changes = { sources: [], changed: Object.keys(change), updateStreams: true, problems: [] };
    return { context, ...server, ...changes, items, switched, asked: planned.asked };
  } finally {
    await watch.close();
  }
}

function assertValidChange(change: JsonObject): void {
  const fail = (problem: string) => {
    throw new BackupError('invalidOption', `The change ${problem}.`, { option: 'change' });
  };
  assertFieldSpelling('change', change);
  if (Object.keys(change).length === 0) fail('is empty. Specify the fields to change');
  if ('name' in change) fail('must not include "name", because streams cannot be renamed');
}

function buildChangedSource(stream: string, config: StreamConfig | undefined, change: JsonObject): StreamSource {
  const mergedConfig =
    config === undefined ? { name: stream } : mergeChange(withoutApplyMark(withoutAddedStarts(config)), change);
  return { kind: 'stream', stream, config: mergedConfig, file: '', form: 'change' };
}

function planMissingStream(stream: string): PlannedConfiguration {
  return createRejectedItem(
    stream,
    new BackupError('streamNotFound', `Stream ${stream} does not exist on the server.`),
  );
}
