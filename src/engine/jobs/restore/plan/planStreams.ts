import { sortOriginsFirst } from '../../../config/names/origins';
import { BackupError, toBackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { toStreamState } from '../../../nats/api/replies';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { describeSkippedEmptyStream } from '../../server/emptyStreams';
import { statisticsOfArchive } from '../../sets/verify/archiveStatistics';
import { checkAgainstServer } from '../checks/checkAgainstServer';
import { checkMaxAge } from '../checks/limitRemovals';
import { addStoredBytes, computeStoredBytes } from '../checks/storedBytes';
import type { StoredBytes, TargetServer } from '../checks/targetServer';
import { addOmittedConsumers } from './addOmittedConsumers';
import { describeConsumerStarts } from './effects/consumerRecreation';
import { describeConversion, describeUploadLoss, mayDropByTtl } from './effects/describeUploadLoss';
import { describeFilterEffects } from './effects/filterWarnings';
import { streamNotEmptyError } from './emptyReplacement';
import type { PreparedStream, PreparedUpload } from './prepareUpload';
import {
  createRejectedStream,
  toSizedStream,
  uploadsOf,
  type PlannedStream,
  type PlannedUpload,
  type RestoreRequest,
} from './restorePlan';
import { planRollbackSpace } from './space/planSpace';

/** Plans the streams in restore order, so that each is checked against those restored before it. */
export async function planStreams(
  preparedStreams: readonly PreparedStream[],
  request: RestoreRequest,
  server: TargetServer,
  { kept, replaced }: Record<'kept' | 'replaced', ReadonlyMap<string, StreamInfo>>,
): Promise<PlannedStream[]> {
  let { plannedBytes: bytes } = server;
  const ordered = sortOriginsFirst(preparedStreams, (each) =>
    'upload' in each ? each.upload.source.config : { name: each.name },
  );
  const streams: PlannedStream[] = [];
  const yielder = new EventLoopYielder();
  for (const each of ordered) {
    await yielder.yieldIfDue();
    const current = { ...server, plannedBytes: bytes };
    const checked =
      'error' in each
        ? { ...each, ...createRejectedStream(each.name, each.error) }
        : await planStream(each, request, current, kept.get(each.name));
    const planned = planRollbackSpace(checked, replaced.get(each.name), request, current);
    streams.push(planned);
    if (planned.action !== 'restore' || planned.upload === undefined) continue;
    server.streams.set(planned.upload.config);
    bytes = addStoredBytes(bytes, storedBytesOf(planned.upload));
  }
  return streams;
}

/** @param live The existing stream of the same name, if it responds and is not replaced. */
async function planStream(
  { warnings, advice, ...prepared }: PreparedUpload,
  request: RestoreRequest,
  server: TargetServer,
  live: StreamInfo | undefined,
): Promise<PlannedStream> {
  const stream = { ...prepared, upload: await addOmittedConsumers(prepared.upload, server) };
  const { name, upload } = stream;
  const { summary, source, config } = upload;
  const { missingConsumers } = source;
  const isRestoredBefore = uploadsOf(request.plannedEarlier ?? []).some((each) => each.config.name === name);
  const exists = isRestoredBefore || (server.present.has(name) && !server.unresponsiveStreams.has(name));
  const base = { ...stream, exists, trimmed: false, expected: statisticsOfArchive(summary, missingConsumers.length) };
  if (exists && request.existing === 'skip') {
    const skipWarning = live && describeSkippedEmptyStream(live, summary.messages);
    return { ...base, action: 'skip', warnings, ...(skipWarning !== undefined && { skipWarning }) };
  }
  try {
    if (live !== undefined && request.existing === 'replace-empty') throw streamNotEmptyError(live);
    if (exists) throw new BackupError('streamExists', `Stream ${name} already exists`, { serverCode: 10058 });
    const toRestore = {
      config,
      summary,
      state: toStreamState(source.state),
      missingConsumers,
      isRepair: request.isRepair,
      isRecreation: request.isRecreation === true,
    };
    const check = await checkAgainstServer(toRestore, server);
    checkMaxAge(config, source.config, summary, server.now.getTime());
    const savedErrorMessage = source.manifestEntry?.error?.message;
    const incompleteWarnings =
      savedErrorMessage === undefined
        ? []
        : [`This backup is incomplete. It was saved with this error: ${savedErrorMessage}`];
    const isConverted = mayDropByTtl(upload) && check.v1Variants.length > 0;
    const loss = isConverted ? undefined : describeUploadLoss(upload);
    // These two upload the live stream's own messages, and must keep all of them.
    if (loss !== undefined && (request.isRecreation || stream.merge)) throw new BackupError('notSupported', loss);
    const dataRiskWarnings = [
      loss ?? [],
      isConverted ? describeConversion(upload) : [],
      incompleteWarnings,
      describeFilterEffects(upload, request.hasCurrentSource),
      describeConsumerStarts(upload, server.rules),
    ].flat();
    return {
      ...base,
      ...check,
      ...(advice && { advice }),
      action: 'restore',
      warnings: [...warnings, ...dataRiskWarnings, ...check.warnings],
    };
  } catch (error) {
    const rejected = createRejectedStream(name, toBackupError(error));
    return { ...base, ...rejected, exists, expected: base.expected, upload, warnings };
  }
}

export function storedBytesOf(upload: PlannedUpload): StoredBytes {
  return computeStoredBytes(toSizedStream(upload));
}
