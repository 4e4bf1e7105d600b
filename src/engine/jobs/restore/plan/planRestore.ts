import type { SourceStream } from '../../../backupSet/read/source';
import { decodeDeployment } from '../../../catalog/judgement/deployment';
import { describeOwnNameChange } from '../../../catalog/queries/describeServerChange';
import { assertFieldSpelling } from '../../../config/fields/overrides';
import { originStreamNamesOf } from '../../../config/names/origins';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { BackupError } from '../../../errors';
import { assertOwnAccount } from '../../../nats/api/importedApi';
import { JetStreamApi, maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { onAbort } from '../../../util/async/abort';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import {
  canValidateOnServer,
  validateAllOnServer,
  type ServerValidations,
} from '../../configuration/plan/validateOnServer';
import type { OperationContext } from '../../run/operationContext';
import { connectForRun } from '../../server/connectForRun';
import { isUnusedStream } from '../../server/emptyStreams';
import { assignedStreamsOf } from '../../server/findAssignedStream';
import { compareOwner } from '../../server/readOwner';
import { identifyDeployment, identifyServer } from '../../server/knownServer';
import { releaseConnection, takeIdleConnection } from '../../server/reuseConnections';
import { openBackup, type OpenedBackup } from '../../source/openBackup';
import { replicasByPlacement } from '../checks/checkPlacement';
import { addStoredBytes } from '../checks/storedBytes';
import type { TargetServer } from '../checks/targetServer';
import { chooseStreams } from './chooseStreams';
import { EarlierOperations } from './effects/earlierOperations';
import { ArchiveLookup } from './effects/archiveLookup';
import { planDependents } from './effects/dependents';
import { FinishedRestores, readKnownObservations } from './effects/finishedRestores';
import { planOriginResets } from './effects/planOriginResets';
import { withEmptyEndNote } from './effects/emptyEnd';
import { listFollowedStreams, readFollowerEnds } from './effects/followerEnds';
import { warnOfRemoteFollowers } from './effects/warnOfRemoteFollowers';
import { withOmittedEntries } from './effects/withOmittedEntries';
import { isFilledByRun } from './emptyReplacement';
import { findArchiveChanges } from './findArchiveChanges';
import { planRestoreOverMissingStream } from './lostStreams';
import { planMergeSeries } from './merge/planMergeSeries';
import { prepareMergedUpload } from './merge/planMerges';
import { planWithMirrors } from './merge/planWithMirrors';
import { scheduleMergePlans } from './merge/scheduleMergePlans';
import { withFollowerPositions } from './merge/withFollowerPositions';
import { warnOfForgottenMessageIds } from './messageIds';
import { checkExistingOrigin, checkRaisedMirror, findStallingOrigins, raiseMirrorEnds } from './mirrorGaps';
import { resolveNewNames } from './newNames';
import { checkEarlierUpload, checkSkippedStream } from './partialStreams';
import { listRepeatedRestores, planClosedSwaps, withoutClosedUploads } from './planClosedSwap';
import { planStoredFiles, rejectLoadedStreams } from './planStoredFiles';
import { planStreams, storedBytesOf } from './planStreams';
import { prepareUpload, raiseToOriginLimits, type PreparedStream } from './prepareUpload';
import { probeReplacements } from './probeReplacements';
import { raiseConsumerLimit } from './raiseConsumerLimit';
import { readTarget } from './readTarget';
import { Declarations, withRepairDetails } from './freshStreams';
import { partitionReplacedStreams, planReplacement, subtractStreamUsage } from './replacement';
import {
  listTemporaryFiles,
  rejectPlannedStream,
  uploadsOf,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from './restorePlan';
import { planServerOwnedObjects } from './serverOwnedObjects';
import { planServerSpace } from './space/planSpace';
import { planUpdates } from './updateExisting';
import { verifySources, type FindChanges } from './verifySources';

/** A restore request whose source may be open already. */
export type PlanRequest = Omit<RestoreRequest, 'source'> & { source: string | OpenedBackup };

/**
 * Plans a restore: verifies each selected archive to its last record and checks whether the server would accept it.
 * Uploads nothing. A plan can own temporary archives, so a caller that does not run it must call `discardRestorePlan`.
 *
 * @throws BackupError if no plan can be created: the source is not a backup, the connection fails, or the run is
 * canceled.
 */
export async function planRestore({ source, ...options }: PlanRequest, ctx: OperationContext): Promise<RestorePlan> {
  const backup = openBackup(source);
  const request = { ...options, source: backup.path };
  assertCompatibleOptions(request);
  const earlierFiles = backup.listTemporaryFiles();
  let plan: RestorePlan | undefined;
  try {
    const create = (each: RestoreRequest) => withWorkers(ctx, 'verify', (pool) => createPlan(each, backup, pool, ctx));
    return (plan = await backup.read(() => planWithMirrors(request, backup, create, ctx), ctx.signal));
  } finally {
    const needed = listTemporaryFiles(plan?.streams.filter((each) => uploadsOf([each]).length > 0) ?? []);
    await backup.removeTemporaryFiles([...earlierFiles, ...needed.map(({ path }) => path)]);
    // Another plan may follow much later, after the user has repaired or renamed files.
    backup.reload({ keepsManifests: true });
    if (plan === undefined && backup !== source) backup.release();
  }
}

/**
 * Warning that creating or deleting streams during a restore can crash a standalone server. It concerns other clients,
 * because `ServerLock` already serializes the runs on this machine.
 */
const standaloneRestoreWarning =
  'Do not create or delete streams during the restore. Doing so can crash a standalone server.';

const filledByRunWarning =
  'The existing stream will copy messages from a stream that is restored before it, so it gets a safety backup.';

function assertCompatibleOptions(request: RestoreRequest): void {
  assertFieldSpelling('config', request.overrides.config);
  if (request.existing === 'merge' && request.renameTo !== undefined) {
    const text =
      'A merge adds messages to the stream of the same name, so it cannot rename it. Choose either a merge or a new name.';
    throw new BackupError('invalidOption', text, { option: 'existing' });
  }
  if (request.filter !== undefined && request.existing === 'update') {
    const text =
      'A restore that updates the configuration of existing streams sends no messages, so it cannot filter them.';
    throw new BackupError('invalidOption', `${text} Replace the streams, or restore them under a new name.`, {
      option: 'existing',
    });
  }
}

async function createPlan(
  request: RestoreRequest,
  backup: OpenedBackup,
  pool: WorkerPool,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const { chosen, absent, gaps, warnings, nextSteps, manifest } = await chooseStreams(
    backup,
    request.streams,
    ctx.signal,
  );
  const names = resolveNewNames(request, chosen);
  const restoredNameOf = ({ name }: SourceStream) => names.get(name) ?? name;
  const connection = takeIdleConnection(request.settings) ?? (await connectForRun(request.settings, ctx.signal));
  const removeAbortListener = onAbort(ctx.signal, () => void connection.cancel());
  try {
    const api = await JetStreamApi.open(connection);
    const isEmptyOnly = request.existing === 'replace-empty';
    const isMerge = request.existing === 'merge';
    const toReplace = new Set(
      request.existing === 'replace' || isEmptyOnly || isMerge ? chosen.map(restoredNameOf) : [],
    );
    const origins = chosen.flatMap(({ config }) => (config === undefined ? [] : originStreamNamesOf(config)));
    const restored = chosen.map(restoredNameOf);
    const [target, { otherAccount, ...owner }] = await Promise.all([
      readTarget(api, { restored, origins }, toReplace, ctx),
      compareOwner(api, decodeDeployment(manifest?.verdict?.['deployment'])),
    ]);
    const repeated = request.isRepair || request.followsDeletion ? [] : listRepeatedRestores(target, restored);
    const found = withoutClosedUploads(target, request.followsDeletion === true ? restored : repeated);
    const { account, listing } = found;
    await api.detectLeaderVersions(listing.streams);
    if (isEmptyOnly) for (const live of listing.streams) if (!isUnusedStream(live)) toReplace.delete(live.config.name);
    const targets = new Map(chosen.map((source) => [restoredNameOf(source), source]));
    const followerEnds = await readFollowerEnds(api, request, targets, listing.streams, toReplace, manifest);
    const followed = listFollowedStreams([...listing.streams, ...chosen].map(({ config }) => config));
    const positioned = await withFollowerPositions(api, request, listing.streams);
    const planning = { request: positioned, backup, pool, api, followerEnds, followed, plannedAt: Date.now() };
    const merges = await scheduleMergePlans(isMerge ? chosen : [], listing.streams, planning, ctx);
    for (const { name } of merges.finished) toReplace.delete(name);
    const { going, staying } = partitionReplacedStreams(toReplace, listing.streams);
    const replaced = new Map(going.map((live) => [live.config.name, live]));
    const listed = new Set(staying.map(({ config }) => config.name));
    const kept = new Map(staying.map((live) => [live.config.name, live]));
    const updates = request.existing === 'update' ? chosen.filter(({ name }) => listed.has(name)) : [];
    const update = updates.length === 0 ? undefined : await planUpdates(request, updates, ctx);
    const toVerify = chosen.filter((source) => !updates.includes(source) && !merges.names.has(source.name));
    if (merges.archives.length > 0 || toVerify.some((source) => !listed.has(restoredNameOf(source))))
      await assertOwnAccount(connection);
    const declared = await Declarations.readAll(api, isEmptyOnly && request.isRepair ? going : []);
    const known = identifyServer(api, listing.streams);
    const earlier = await EarlierOperations.read(request, known, listing, restored);
    // A stream that exists and stays is skipped or rejected, so a copy of its archive would not be used.
    const findChanges: FindChanges = (source, summary) => {
      const name = restoredNameOf(source);
      return listed.has(name)
        ? undefined
        : findArchiveChanges(
            { ...positioned, deletedLastSeq: earlier.deletedLastSeqOf(name) },
            api,
            source,
            {
              name,
              live: replaced.get(name),
              declared: declared.get(name),
              followerEnd: followerEnds.get(name),
              followed,
            },
            summary,
          );
    };
    const verify = (sources: SourceStream[], find: FindChanges) =>
      verifySources(sources, { ...request, backup, pool, findChanges: find }, ctx);
    const verified = await raiseMirrorEnds(await verify(toVerify, findChanges), {
      rules: api.rules,
      request,
      restoredNameOf,
      isKept: (name) => listed.has(name),
      rewrite: async (stream, changes) => {
        const sources = toVerify.filter(({ name }) => name === stream);
        return (await verify(sources, (...args) => ({ ...findChanges(...args), ...changes, isOptional: false })))[0]!;
      },
    });
    const stalling = findStallingOrigins(api.rules, request, targets, listing.streams, followerEnds);
    const earlierUploads = uploadsOf(request.plannedEarlier ?? []);
    const server: TargetServer = {
      rules: api.rules,
      apiPrefix: request.settings.apiPrefix,
      clustered: api.clustered,
      ...(api.maxPayload !== undefined && { maxPayload: api.maxPayload }),
      account: subtractStreamUsage(account, going),
      // Includes the streams to be replaced, because each one exists until its own replacement starts.
      streams: new AccountStreams([...assignedStreamsOf(listing), ...earlierUploads].map(({ config }) => config)),
      present: new Set([...listed, ...listing.missing]),
      unresponsiveStreams: new Set(listing.missing),
      placements: replicasByPlacement(listing.streams.map(({ config }) => config)),
      validations: new Map(),
      plannedBytes: earlierUploads.map(storedBytesOf).reduce(addStoredBytes, { file: 0, memory: 0 }),
      now: new Date(),
    };
    const isOwnBackup = manifest?.context === request.settings.context;
    const uploads = await mapYielding(verified, (each) =>
      prepareUpload(each, { names, declared, isOwnBackup }, request, server),
    );
    const preparedStreams = raiseToOriginLimits(
      [...merges.archives.map((each) => prepareMergedUpload(each, server)), ...uploads],
      server,
    ).map((each) => {
      if (listed.has(each.name) || 'error' in each) return raiseConsumerLimit(each, server);
      const error = stalling.get(each.name) ?? checkExistingOrigin(api.rules, request, each.upload, kept);
      return error ? { name: each.name, error } : raiseConsumerLimit(each, server);
    });
    const validations =
      request.askServer === false
        ? server.validations
        : await validateNewStreamsOnServer(api, preparedStreams, server, ctx.signal);
    const accepted = await planStreams(preparedStreams, request, { ...server, validations }, { kept, replaced });
    const advised = await withOmittedEntries(accepted, request, ctx.signal);
    const checked = await planServerSpace(api, advised, request, listing.streams, ctx.signal);
    const streamsWithWarnings = await planDependents(api, checked, request, { staying, replaced });
    const run = [...(request.plannedEarlier ?? []), ...checked];
    const finished = new FinishedRestores(identifyDeployment(api), () =>
      readKnownObservations(request, manifest?.context),
    );
    const lookup = new ArchiveLookup(backup, pool, ctx);
    const planned = await inParallel(streamsWithWarnings, maxConcurrentApiRequests, async (stream) => {
      const live = replaced.get(stream.name);
      if (server.unresponsiveStreams.has(stream.name))
        return planRestoreOverMissingStream(stream, request, found, server);
      const skipped = stream.action === 'skip' && kept.get(stream.name);
      if (skipped) return await checkSkippedStream(api, stream, skipped, { ...request, backup, finished });
      if (live === undefined)
        return repeated.includes(stream.name)
          ? await checkEarlierUpload(api, { ...stream, discardsUpload: true })
          : stream;
      const isFilled = isEmptyOnly && isFilledByRun(live, run);
      const annotated = isFilled ? { ...stream, warnings: [filledByRunWarning, ...stream.warnings] } : stream;
      const isEmpty = isEmptyOnly && !isFilled;
      return await planReplacement(api, annotated, live, listing.streams, request, { isEmpty, lookup });
    });
    const withResets = await inParallel(planned, maxConcurrentApiRequests, (each) =>
      planOriginResets(api, each, request),
    );
    const probed = await planClosedSwaps(
      api,
      await probeReplacements(api, withResets, replaced, request),
      listing,
      request,
    );
    const loading = await planStoredFiles(api, probed, found, { ...request, ...owner, manifest });
    const mayHaveRemoteFollowers =
      account.domain !== undefined && (isOwnBackup || request.isRepair) && !request.followsDeletion;
    const refused = new Set([...run, ...loading].flatMap(({ name, action }) => (action === 'refused' ? name : [])));
    const ended = loading.map((each) => {
      const error = checkRaisedMirror(each, (origin) => refused.has(origin));
      return error ? rejectPlannedStream(each, error) : withEmptyEndNote(each, request, followed);
    });
    const streams = (await planServerOwnedObjects(api, ended, request.plannedEarlier ?? [], found)).map((stream) => ({
      ...stream,
      warnings: [
        ...warnings,
        ...stream.warnings,
        ...warnOfForgottenMessageIds(stream),
        ...(mayHaveRemoteFollowers ? warnOfRemoteFollowers(api, stream, replaced.get(stream.name), request) : []),
        ...found.unchecked,
      ],
      ...(nextSteps.length > 0 && { nextSteps: [...nextSteps, ...(stream.nextSteps ?? [])] }),
    }));
    const configs = new Map(chosen.map((source) => [restoredNameOf(source), source.config]));
    for (const { config } of listing.streams) configs.set(config.name, config);
    const withConfig = (stream: PlannedStream) => ({ ...stream, knownConfig: configs.get(stream.name) });
    const plan = earlier.addTo({
      context: request.settings.context,
      server: { ...known, ...owner, ...(found.isUnlisted && { isUnlisted: true }) },
      source: request.source,
      backups: [backup],
      requests: new Map(restored.map((name) => [name, request])),
      nameChange: describeOwnNameChange(manifest, request.settings.context, identifyDeployment(api)),
      ...(gaps.length > 0 && { gaps }),
      ...(request.isRepair && { isRepair: true }),
      ...(otherAccount && { isOtherAccount: true }),
      streams: [...merges.finished, ...streams, ...(update?.planned ?? []), ...absent].map((each) =>
        withRepairDetails(
          withConfig(each),
          replaced.get(each.name) ?? kept.get(each.name),
          request,
          api,
          server.streams,
        ),
      ),
      ...(api.requiresExclusiveRestore && uploadsOf(streams).length > 0 ? { caution: standaloneRestoreWarning } : {}),
      ...(update === undefined ? {} : { configuration: update.configuration }),
    });
    for (const [index, each] of plan.streams.entries())
      plan.streams[index] = await planMergeSeries(each, planning, ctx);
    return rejectLoadedStreams(plan, listing);
  } finally {
    removeAbortListener();
    await releaseConnection(connection);
  }
}

/** Has the server validate the configurations of the streams that do not exist yet. Creates nothing. */
async function validateNewStreamsOnServer(
  api: JetStreamApi,
  preparedStreams: readonly PreparedStream[],
  { present }: TargetServer,
  signal: AbortSignal,
): Promise<ServerValidations> {
  const newConfigs = preparedStreams.flatMap((each) =>
    'upload' in each && !present.has(each.name) ? [each.upload.config] : [],
  );
  const requests = await mapYielding(newConfigs, (config) => {
    const validationRequest = { kind: 'stream' as const, stream: config.name, wanted: config, changed: [] };
    return canValidateOnServer(api, 'stream', config) ? [validationRequest] : [];
  });
  return (await validateAllOnServer(api, requests.flat(), signal)).answers;
}
