/** A standalone server skips a stream that it cannot load at startup. The stream then looks missing, and a V1 upload deletes its files. */
import type { Manifest } from '../../../backupSet/manifest/manifest';
import type { Deployment } from '../../../catalog/judgement/deployment';
import { hasLoadedStreamsOf, mayKeepFilesOf } from '../../../catalog/queries/mayKeepFilesOf';
import { isBackupError } from '../../../errors';
import type { StreamConfig, StreamListing } from '../../../model';
import { assertMayCreate, assertMayDeleteExisting, assertMayUpdate } from '../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { mayHaveOtherClients } from '../../../nats/cluster/mayHaveOtherClients';
import { inParallel } from '../../../util/async/inParallel';
import { hasLoadingSubject } from '../../../util/loadingSubject';
import type { PlanNote } from '../../run/planNotes';
import { orFalseWithoutReply } from '../../safety/swapObstacles';
import { identifyDeployment } from '../../server/knownServer';
import { createLoadedStreamError, type LoadedStreamBackup } from '../../server/loadedStreams';
import { withConditions } from './chooseUploadMethod';
import { isFasterAsV1 } from './copyUpload';
import { acceptsStart } from './effects/planFollowers';
import type { RestoreTarget } from './readTarget';
import {
  findBackupPath,
  rejectPlannedStream,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from './restorePlan';

/** Maximum number of streams that are tested concurrently. Each test takes three round trips, and most restores find no files. */
export const maxConcurrentLoads = 64;

/** Marks the missing streams whose files the server may still have, or warns if the run cannot test that. */
export async function planStoredFiles(
  api: JetStreamApi,
  streams: PlannedStream[],
  { account, listing }: RestoreTarget,
  {
    manifest,
    owner,
    followsDeletion,
    isTrial,
    isDrill,
    isRepair = false,
  }: RestoreRequest & { manifest: Manifest | undefined } & Pick<Deployment, 'owner'>,
): Promise<PlannedStream[]> {
  // A cluster keeps the assignment of a skipped stream, so that stream is never missing.
  if (api.clustered || followsDeletion || isTrial || isDrill) return streams;
  const server = {
    deployment: { ...identifyDeployment(api), ...(owner && { owner }) },
    isHandledLocally: api.isHandledLocally,
    streams: listing.streams,
  };
  const mayKeepFiles = { v1: mayKeepFilesOf(manifest, server, true), v2: mayKeepFilesOf(manifest, server, isRepair) };
  const sourcing = api.rules.identifiesSourcesByCreationTime ? listing.streams : [];
  let mayBeWatched: Promise<boolean> | undefined;
  return await inParallel(streams, maxConcurrentLoads, async (planned) => {
    const { name, action, renamedFrom, upload, discardsUpload } = planned;
    if (action !== 'restore' || upload === undefined || discardsUpload) return planned;
    const format = api.rules.readsArchiveV2 ? upload.summary.format : 'v1';
    const mayHaveFiles = mayKeepFiles[format] && renamedFrom === undefined && upload.config.storage !== 'memory';
    const isNeeded = mayHaveFiles || listing.emptyLoads?.includes(name) === true;
    const loadFollowers = sourcing
      .filter(({ config }) => acceptsStart(config, upload))
      .map(({ config }) => config.name);
    if (!isNeeded) {
      if (!isFasterAsV1({ ...planned, upload })) return planned;
      if (renamedFrom === undefined && hasLoadedStreamsOf(manifest, server))
        return { ...planned, upload: withConditions(upload, { hasNoStoredFiles: true }) };
      // `mayKeepFiles` can be wrong about another server, so only the test allows a conversion. Speed justifies neither changing
      // a follower, nor showing a temporary stream to an application that waits for the real one.
      if (loadFollowers.length > 0 || (await (mayBeWatched ??= mayHaveOtherClients(api.connection)))) return planned;
    }
    const obstacle =
      account.limits.maxBytesRequired && !api.rules.discardNewKeepsLoadedFiles
        ? 'the account requires max_bytes'
        : !(await mayLoad(api, name)) && 'this user may not create, update and delete it';
    if (obstacle) return isNeeded ? withOverwriteWarning(planned, obstacle) : planned;
    return { ...planned, fileTest: isNeeded ? ('needed' as const) : ('optional' as const), loadFollowers };
  });
}

/** @param obstacle The reason why the files cannot be loaded, as a clause that continues "because". */
export function withOverwriteWarning(planned: PlannedStream, obstacle: string): PlannedStream {
  const warning: PlanNote = {
    kind: 'storedFiles',
    text: `If the server skipped ${planned.name} at startup, the restore can delete its files, with all messages since the backup. That cannot be checked, because ${obstacle}.`,
  };
  return { ...planned, warnings: [...planned.warnings, warning] };
}

async function mayLoad(api: JetStreamApi, name: string): Promise<boolean> {
  // A read-only context can show a plan, but never runs it.
  if (api.connection.settings.readOnly === true) return true;
  return await orFalseWithoutReply(async () => {
    const checks = [assertMayCreate(api, name), assertMayUpdate(api, name), assertMayDeleteExisting(api, name)];
    return !isBackupError(await orDenial(Promise.all(checks)));
  });
}

/** Returns the facts from which the steps that open a loaded stream are chosen. */
export function describeBackup(
  plan: Pick<RestorePlan, 'source' | 'backups'>,
  { upload }: PlannedStream,
  config: StreamConfig | undefined,
): LoadedStreamBackup {
  return {
    source: upload ? findBackupPath(plan, upload) : plan.source,
    lastSeq: upload?.summary.lastSeq ?? 0n,
    config,
  };
}

/** Rejects each action that would leave a loaded stream closed. */
export function rejectLoadedStreams(plan: RestorePlan, { streams }: StreamListing): RestorePlan {
  const loaded = new Map(streams.flatMap((info) => (hasLoadingSubject(info.config) ? [[info.config.name, info]] : [])));
  const check = (planned: PlannedStream) => {
    const { name, action, upload, merge } = planned;
    const live = loaded.get(name);
    if (live === undefined || action === 'update' || action === 'replace') return planned;
    // A rejected update has its own reason.
    if (action === 'refused' && plan.configuration !== undefined) return planned;
    const backup = describeBackup(plan, planned, (merge ?? upload)?.source.config);
    return rejectPlannedStream(planned, createLoadedStreamError(live, backup));
  };
  return { ...plan, streams: plan.streams.map(check) };
}
