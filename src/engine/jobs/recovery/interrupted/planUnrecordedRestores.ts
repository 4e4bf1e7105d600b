import { isBackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { inParallel } from '../../../util/async/inParallel';
import { fenceNameOf } from '../../../util/fenceName';
import { isStreamSelected, onlyNamedStreamOf, type StreamSelection } from '../../../util/streamSelection';
import { findOperations, type UnfinishedOperation } from '../../journal/findOperations';
import { isUnfinishedRestore } from '../../journal/unfinishedRestores';
import type { OperationContext } from '../../run/operationContext';
import type { SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { identifyServer } from '../../server/knownServer';
import { withApi } from '../../server/withApi';
import { planLimitReset } from './limitReset';
import type { ResolutionPlan } from './planResolution';

interface UnrecordedRequest extends StreamSelection, Pick<SafetyBackupRequest, 'settings' | 'safetyFolder'> {
  /** The streams whose operation is known to have ended, because its fence was taken over. Default: none. */
  abandoned?: readonly string[];
}

/**
 * Plans to finish the restores that have left a mark on their stream, but neither a fence nor a record in this location. Nothing
 * shows whether such a restore is still running, so its stream needs a confirmation. Changes nothing.
 */
export async function planUnrecordedRestores(
  request: UnrecordedRequest,
  ctx: OperationContext,
): Promise<ResolutionPlan[]> {
  const { context } = request.settings;
  const recorded = (await findOperations(request.safetyFolder)).operations.filter((each) => each.context === context);
  return await withApi(request, ctx.signal, async (api) => {
    const marked = (await listUnfencedStreams(api, request)).filter(
      ({ config }) =>
        isUnfinishedRestore(config) &&
        isStreamSelected(config.name, request) &&
        !recorded.some(({ stream }) => stream === config.name),
    );
    return await inParallel(marked, maxConcurrentApiRequests, async ({ config: { name: stream }, created }) => {
      const states = { isDeleted: false, isInterrupted: true, isRunning: false };
      const server = identifyServer(api, []);
      const operation: UnfinishedOperation = {
        kind: 'restore',
        context,
        stream,
        server,
        startedAt: created,
        folder: '',
        ...states,
      };
      const limitReset = await planLimitReset(api, operation);
      const mayBeRunning = !request.abandoned?.includes(stream);
      const caution = `Make sure that no restore of ${stream} is still running, because it may not have created all consumers yet.`;
      return {
        operation: { ...operation, limits: limitReset.limits },
        limitReset,
        ...(mayBeRunning && { mayBeRunning }),
        heartbeat: '',
        isVacant: false,
        deletesStream: false,
        warnings: [...(mayBeRunning ? [caution] : []), ...limitReset.warnings],
      };
    });
  });
}

/** A user who may not list the streams can still name one. */
async function listUnfencedStreams(api: JetStreamApi, selection: StreamSelection): Promise<StreamInfo[]> {
  const listing = await orDenial(api.listStreams());
  if (!isBackupError(listing))
    return listing.streams.filter(({ config }) => !listing.fences?.has(fenceNameOf(config.name)));
  const name = onlyNamedStreamOf(selection);
  const found = name === undefined ? undefined : await orDenial(api.findStream(name));
  return found === undefined || isBackupError(found) ? [] : [found];
}
