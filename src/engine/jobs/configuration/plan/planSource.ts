import { dirname } from 'node:path';
import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { isUndoFolder } from '../../../backupSet/configuration/undoRecord';
import { identifySource, type IdentifiedSource } from '../../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { selectBackup, type Catalog } from '../../../catalog/catalog';
import type { KnownBackups } from '../../../catalog/queries/findConsumerBackups';
import { isSameValue } from '../../../config/fields/differences';
import { withoutNullFields } from '../../../config/fields/withoutNullFields';
import { entityKey, entityNameOf, type EntityName } from '../../../config/names/entityKey';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { toNormalForm } from '../../../config/verdict/server/normalForm';
import { BackupError, skipUnlessCanceled } from '../../../errors';
import type { AccountInfo } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { NextStep } from '../../../nextStep';
import { traitsOf } from '../../../storage/address';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { optionName } from '../../../util/userTerms';
import type { OperationContext } from '../../run/operationContext';
import { assignedStreamsOf } from '../../server/findAssignedStream';
import { identifyServer } from '../../server/knownServer';
import { ServerWatch } from '../../server/serverWatch';
import { findOnlyOnServer, mayAffectStreams } from '../read/coverage';
import { findLiveConfig, type LiveAccount } from '../read/liveAccount';
import { readConfigurationSource, requestedStreams, sourceSelectionsOf, toSourceProblems } from '../read/readSource';
import { ConsumerStarts } from './consumerStarts';
import { keepIrreversibleFields } from './irreversibleFields';
import { locateRejections } from './locateRejections';
import {
  createsEmptyStream,
  type ConfigurationPlan,
  type ConfigurationRequest,
  type PlannedConfiguration,
} from './plan';
import { findUndoneApply, planUndo } from './planUndo';
import { createRejectedItem, Planner, type PlannedServer } from './planner';
import { planWithAndWithoutUpdates } from './planWithAndWithoutUpdates';
import { planWithDeletions } from './planWithDeletions';
import { readPlanAccount, type PlanAccount } from './readPlanAccount';
import type { CheckRecreation } from './recreations';
import { readRequestedDeletions } from './requestedDeletions';

/**
 * Compares a source's configurations with the server and plans the changes needed to apply them. Changes nothing.
 *
 * @param checkRecreation Without it, the plan neither has nor offers a recreation.
 * @throws BackupError if the source is empty, `file` is not in the source, the connection fails, or the run is
 * canceled.
 */
export async function planConfiguration(
  request: ConfigurationRequest,
  ctx: OperationContext,
  checkRecreation?: CheckRecreation,
): Promise<ConfigurationPlan> {
  const { signal } = ctx;
  // The deletion of a folder's last stream leaves no file.
  const source = await readConfigurationSource({ ...request, mayBeEmpty: (request.delete ?? []).length > 0 }, ctx);
  assertNotServerOwned(source.serverOwned, request);
  const selected = selectConfigurations(source.configurations, request);
  const isFolder = isWholeFolder(source, request);
  const retired = readRequestedDeletions(request, source, isFolder);
  const undone = await findUndoneApply(source);
  const directory = findEditedFolder(source, request);
  const watch = await ServerWatch.connect(request, signal);
  try {
    const api = await JetStreamApi.open(watch.connection);
    const [account, listing] = await Promise.all([tryReadAccount(api), api.listStreams()]);
    await api.detectLeaderVersions(listing.streams);
    const live = await readPlanAccount(
      api,
      listing,
      [...selected, ...retired.map(toPlaceholder)],
      request,
      ctx,
      isFolder,
    );
    const onlyOnServer = isFolder ? listOnlyOnServer(live, source, request, retired) : [];
    const createServer = async (state: PlanAccount): Promise<PlannedServer> => ({
      ...(await buildPlannedServer(api, state, account)),
      recreation: checkRecreation && (request.recreate ? 'planned' : 'offered'),
    });
    const { configurations = selected, undo } = undone ? await planUndo(undone, selected, live, request) : {};
    const placed = request.keepsPlacement
      ? await mapYielding(configurations, (each) => withLivePlacement(each, live))
      : configurations;
    const kept = new Set(placed.flatMap((each, index) => (each === configurations[index] ? [] : each.stream)));
    const desired = isUndoFolder(source.path)
      ? placed.map((each) => keepIrreversibleFields(each, live, request.recreate === true))
      : placed;
    const options = { ...request, checkRecreation, invalidFile: findInvalidStreamFile(source, request) };
    const absent = planMissingStreams([...source.configurations, ...retired], request);
    const planners = {
      draft: async (state: PlanAccount) =>
        await new Planner(state, await createServer(state)).planAll(desired, request.updateStreams, signal),
      plan: async (state: PlanAccount) => {
        const planned = await planWithAndWithoutUpdates(
          api,
          state,
          () => createServer(state),
          desired,
          options,
          signal,
        );
        return { ...planned, items: [...planned.items, ...absent], switched: [...planned.switched, ...absent] };
      },
    };
    const planned = await planWithDeletions(api, live, retired, planners, signal);
    const sources = await Promise.all(
      sourceSelectionsOf(request).map(async ({ source, ...requested }) => ({
        ...(await identifySource(source)),
        ...requested,
      })),
    );
    const backups = request.backups && withCachedCatalog(request.backups);
    const starts = new ConsumerStarts(api, live.streams, sources, backups, signal);
    const annotate = async (items: readonly PlannedConfiguration[]) =>
      await locateRejections(await warnOfEmptyStreams(await starts.annotate(items), sources, backups, signal));
    return {
      context: request.settings.context,
      server: identifyServer(api, assignedStreamsOf(listing)),
      serverVersion: api.rules.version,
      sources,
      ...(directory && { directory }),
      ...(undo && { undo }),
      ...(kept.size > 0 && { keptPlacement: [...kept] }),
      updateStreams: request.updateStreams,
      items: await annotate(planned.items),
      switched: await annotate(planned.switched),
      ...(retired.length > 0 && { deletions: planned.deletions }),
      asked: planned.asked,
      problems: toSourceProblems(source),
      ...(source.warnings && { warnings: source.warnings }),
      ...(onlyOnServer.length > 0 && { onlyOnServer }),
    };
  } finally {
    await watch.close();
  }
}

/** Returns whether a source is meant to have all files. An undo folder has only those that one run has changed. */
export function isWholeFolder(
  { kind, path }: ConfigurationSource,
  { file, source, root = source }: Pick<ConfigurationRequest, 'file' | 'source' | 'root'>,
): boolean {
  const isFolder = kind === 'configurationFolder' || kind === 'accountFolder';
  return isFolder && file === undefined && root === source && !isUndoFolder(path);
}

/** Returns the folder of a source that the user edits, if an export into it would write the values that the plan applies. */
function findEditedFolder(
  { kind, path }: ConfigurationSource,
  { root, overrides = {}, keepsPlacement }: ConfigurationRequest,
): string | undefined {
  const folder = kind === 'file' ? dirname(path) : path;
  const isEdited = (kind === 'file' || kind === 'configurationFolder') && !isUndoFolder(path) && !isUndoFolder(folder);
  const isOverridden = keepsPlacement === true || Object.values(overrides).some((value) => value !== undefined);
  return isEdited && !isOverridden && traitsOf(path).isOnDisk ? (root ?? folder) : undefined;
}

function listOnlyOnServer(
  live: LiveAccount,
  source: ConfigurationSource,
  request: ConfigurationRequest,
  retired: readonly EntityName[],
): EntityName[] {
  const requested = new Set(requestedStreams(request) ?? live.streams.keys());
  const deleted = new Set(retired.map(entityKey));
  return findOnlyOnServer(live, source, request)
    .filter((each) => requested.has(each.stream) && !deleted.has(each.stream) && !deleted.has(entityKey(each)))
    .map(entityNameOf);
}

/** Returns a configuration that has the plan read the stream of a deletion and its consumers. */
function toPlaceholder({ stream, consumer = '' }: EntityName): SourceConfiguration {
  return { kind: 'consumer', stream, consumer, config: {}, file: '', form: 'change' };
}

/** Gives a configuration the replicas and placement that it has on the server. Returns it unchanged if they are equal. */
function withLivePlacement(source: SourceConfiguration, account: LiveAccount): SourceConfiguration {
  const live = findLiveConfig(account, source);
  if (live === undefined) return source;
  const current = toNormalForm(source.kind, live);
  const desired = toNormalForm(source.kind, source.config);
  const fields = ['num_replicas', 'placement'].filter((field) => !isSameValue(field, current[field], desired[field]));
  if (fields.length === 0) return source;
  const kept = Object.fromEntries(fields.map((field) => [field, live[field] ?? null]));
  return { ...source, config: withoutNullFields({ ...source.config, ...kept }) } as SourceConfiguration;
}

/** Returns an unusable file that may define one of the requested streams. */
function findInvalidStreamFile({ problems }: ConfigurationSource, request: ConfigurationRequest): string | undefined {
  const streams = requestedStreams(request);
  if (request.file !== undefined) return undefined;
  return problems.find(
    (problem) =>
      problem.defines?.consumer === undefined && (streams === undefined || mayAffectStreams(problem, streams)),
  )?.file;
}

/** Builds the server state that the configuration rules depend on. */
export async function buildPlannedServer(
  { connection, rules, clustered }: JetStreamApi,
  { assigned, maxReplicas }: PlanAccount,
  account?: AccountInfo,
): Promise<PlannedServer> {
  return {
    version: rules.version,
    clustered,
    maxReplicas,
    apiPrefix: connection.settings.apiPrefix,
    streams: await AccountStreams.fromStreams(assigned.map(({ config }) => config)),
    ...(account === undefined ? {} : { account }),
  };
}

/**
 * Returns the account info, or undefined if the request fails, for example because the user lacks permission. The
 * server is then left to enforce the account's limits.
 */
export async function tryReadAccount(api: JetStreamApi): Promise<AccountInfo | undefined> {
  return await api.accountInfo().catch(() => undefined);
}

/** Returns backups whose catalog is read at most once, so that all items of a plan share it. */
function withCachedCatalog(backups: KnownBackups): KnownBackups {
  let catalog: Promise<Catalog> | undefined;
  return { manifests: backups.manifests, readCatalog: (signal) => (catalog ??= backups.readCatalog(signal)) };
}

/** Rejects a request for exactly the file of a consumer that the server manages, which would yield an empty plan. */
function assertNotServerOwned(
  owned: readonly SourceConfiguration[],
  { source, file, also = [] }: ConfigurationRequest,
) {
  const requested = owned.find((each) => each.form !== 'archive' && each.file === (file ?? source));
  if (requested === undefined || (file === undefined && also.length > 0)) return;
  const text =
    `Cannot apply ${requested.file}, because the server manages this consumer for a source, a mirror or an MQTT ` +
    `session. Delete the file.`;
  throw new BackupError('notSupported', text);
}

function selectConfigurations(all: SourceConfiguration[], request: ConfigurationRequest): SourceConfiguration[] {
  const { file } = request;
  const streams = requestedStreams(request);
  const requested = streams === undefined ? undefined : new Set(streams);
  if (file !== undefined && !all.some((each) => each.file === file)) {
    const text =
      `The option ${optionName('file')} specifies ${file}, which is not a configuration file in ${request.source}. ` +
      `Correct or remove the option.`;
    throw new BackupError('invalidOption', text, { option: 'file' });
  }
  return all.filter(
    (each) => (requested === undefined || requested.has(each.stream)) && (file === undefined || each.file === file),
  );
}

/** Returns a rejected item for each requested stream that is not in the source. */
function planMissingStreams(all: readonly EntityName[], request: ConfigurationRequest): PlannedConfiguration[] {
  const handled = new Set(all.map(({ stream }) => stream));
  return sourceSelectionsOf(request).flatMap(({ source, streams }) => {
    const absent = [...new Set(streams)].filter((stream) => !handled.has(stream));
    return absent.sort().map((stream) => {
      handled.add(stream);
      const text = `Stream ${stream} is not in ${source}. Correct the name, or choose another source.`;
      return createRejectedItem(stream, new BackupError('streamNotFound', text));
    });
  });
}

/**
 * Adds a warning to each stream that would be created empty although a backup has its messages. Backups that cannot be
 * read are skipped, because the plan does not depend on them.
 *
 * @throws BackupError `cancelled`
 */
async function warnOfEmptyStreams(
  items: readonly PlannedConfiguration[],
  sources: readonly IdentifiedSource[],
  backups: KnownBackups | undefined,
  signal: AbortSignal,
): Promise<readonly PlannedConfiguration[]> {
  if (!items.some(createsEmptyStream)) return items;
  const catalog = await backups?.readCatalog(signal).catch(skipUnlessCanceled);
  const manifests = backups?.manifests ?? new ManifestCache();
  const sourceSets = new Map<string, string>();
  for (const { set } of sources) {
    if (set === undefined) continue;
    for (const { name, outcome, messages } of (await manifests.read(set.path).catch(skipUnlessCanceled))?.streams ?? [])
      if (outcome === 'backedUp' && messages > 0) sourceSets.set(name, set.path);
  }
  const findBackup = ({ change: { stream }, source }: PlannedConfiguration) =>
    (catalog && findBackupWithMessages(catalog, stream)) ??
    sourceSets.get(stream) ??
    (source.form === 'archive' ? source.file : undefined);
  return items.map((item) => {
    const backup = createsEmptyStream(item) ? findBackup(item) : undefined;
    if (backup === undefined) return item;
    const warning = `The stream will be empty, but a backup has its messages. To get them back, restore the stream instead, from the backup ${backup}`;
    // The step must also work after the plan has created the empty stream.
    const steps: NextStep[] = [
      { kind: 'restore', source: backup, streams: [item.change.stream], existing: 'replace-empty' },
    ];
    return { ...item, change: { ...item.change, warnings: [...item.change.warnings, warning], steps } };
  });
}

/** Returns the backup that Recovery recommends, which precedes an open data loss, or else the last one with messages. */
function findBackupWithMessages(catalog: Catalog, stream: string): string | undefined {
  const history = catalog.histories.get(stream);
  const recommended = history && selectBackup(history);
  if (recommended !== undefined && recommended.messages > 0 && !recommended.isDamaged) return recommended.directory;
  return history?.points.findLast((point) => (point.sample?.messages ?? 0) > 0 && catalog.isGood(point))?.set.directory;
}
