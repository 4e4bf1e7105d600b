import { basename, dirname } from 'node:path';
import { contextFolderIn } from '../../backupSet/layout/names';
import type { Manifest } from '../../backupSet/manifest/manifest';
import { serverVersionOf } from '../../backupSet/manifest/serverVersionOf';
import { decodeDeployment, formatAccount } from '../../catalog/judgement/deployment';
import {
  appendDrillRecord,
  readProblemsBySet,
  updateDrillFailures,
  type SetIdentity,
} from '../../catalog/logs/drillLog';
import { readFreeDiskBytes } from '../../disk/freeSpace';
import { BackupError, messageOf, toPlainError } from '../../errors';
import { compareNames } from '../../nats/api/jetstreamApi';
import { serverRules } from '../../nats/api/serverRules';
import type { DrilledBackup, DrillResult, StreamDrillResult } from '../../results/drillResults';
import type { StreamRestoreResult } from '../../results/runResults';
import { countOf, formatBytes } from '../../util/text/format';
import { planRestore } from '../restore/plan/planRestore';
import { discardRestorePlan, type RestorePlan, type RestoreRequest } from '../restore/plan/restorePlan';
import { uploadStreams } from '../restore/upload/uploadStreams';
import { exitCodes } from '../run/exitCodes';
import { withoutMessages, type OperationContext } from '../run/operationContext';
import { openBackup } from '../source/openBackup';
import { assessDrill, describeDrillProblem } from './assessDrill';
import { checkStreams } from './checkStreams';
import { classifyFindings, createStreamResult, type DrillRequest, type DrillRun } from './drillRun';
import { drillOverrides, isolatePlan } from './isolatePlan';
import { selectBackups, type BackupSelection, type SelectedBackup } from './selectBackups';
import { withDrillServer, type DrillServer } from './server/drillServer';
import { assertServerVersion, findServer, type ServerProgram } from './server/findServer';

/**
 * Restores backups into throwaway local servers, compares every message, and records the outcome in the catalog. Connects
 * to no other server. Each backup gets its own server, because backups from different times can conflict.
 *
 * @throws BackupError if the drill cannot start: there is nothing to restore, or no nats-server is available.
 */
export async function drill(request: DrillRequest, ctx: OperationContext): Promise<DrillResult> {
  const { source, parallel } = request;
  assertServerVersion(request.serverVersion);
  const run = { ...ctx, parallel };
  if (typeof source !== 'string') return await runDrill(request, await selectBackups(source, request, ctx), run);
  const backup = openBackup(source);
  const selectAndRun = async () => await runDrill(request, await selectBackups(backup, request, ctx), run);
  return await backup.read(selectAndRun, ctx.signal).finally(() => backup.close());
}

async function runDrill(request: DrillRequest, selection: BackupSelection, run: DrillRun): Promise<DrillResult> {
  const { backups, unavailable, gaps, notes } = selection;
  // Find all servers first, so that no prompt interrupts the drill.
  const programs = new Map<string | undefined, ServerProgram>();
  const work: [SelectedBackup, ServerProgram][] = [];
  for (const backup of backups) {
    const version = request.serverVersion ?? serverVersionOf(backup.manifest);
    const program = programs.get(version) ?? (await findServer(request, version, run.signal));
    programs.set(version, program);
    work.push([backup, program]);
  }
  const substitutes = [...programs].flatMap(([version, program]) => describeSubstitute(version, program));
  for (const text of substitutes) run.emit({ kind: 'message', level: 'warning', text });
  const started = new Date().toISOString();
  const startTime = performance.now();
  const parts = [];
  for (const [backup, program] of work) {
    const text = `Restoring ${countOf(backup.streams.length, 'stream')} from ${backup.source} into a temporary nats-server ${program.version}`;
    run.emit({ kind: 'message', level: 'info', text });
    parts.push(await drillBackup(backup, program, run));
  }
  const result: DrillResult = {
    started,
    seconds: (performance.now() - startTime) / 1000,
    ...(request.toolVersion && { toolVersion: request.toolVersion }),
    backups: parts.map(({ backup }) => backup),
    streams: [...parts.flatMap(({ streams }) => streams), ...unavailable].sort((a, b) => compareNames(a.name, b.name)),
    gaps,
    notes: [...notes, ...substitutes],
  };
  return { ...result, notes: [...result.notes, ...(await recordDrill(request.source, backups, result))] };
}

function describeSubstitute(required: string | undefined, { version }: ServerProgram): string[] {
  if (required === version) return [];
  return required === undefined
    ? [`The backup does not record its server version, so the drill uses nats-server ${version}.`]
    : [`The drill uses nats-server ${version} as a substitute for ${required}, which wrote the backup.`];
}

/** Restores one backup into its own server and checks each stream. Never throws: failures are part of the results. */
async function drillBackup(
  backup: SelectedBackup,
  program: ServerProgram,
  run: DrillRun,
): Promise<{ backup: DrilledBackup; streams: StreamDrillResult[] }> {
  const { source, opened, manifest, manifestSha256 } = backup;
  const { signal } = run;
  const backupVersion = serverVersionOf(manifest);
  const { owner } = decodeDeployment(manifest?.verdict?.['deployment']);
  const recorded = manifest && {
    started: manifest.started,
    context: manifest.context,
    ...(owner && { account: formatAccount(owner) }),
    ...(manifestSha256 && { manifestSha256 }),
    ...(backupVersion !== undefined && { backupVersion }),
  };
  const drilled: DrilledBackup = { source, ...recorded, server: program, restoreSeconds: 0 };
  // A salvaged set may need another version than the drill's, so a rejection does not mark it as damaged.
  const isOtherVersion = manifest !== undefined && backupVersion !== program.version;
  let serverFailure: BackupError | undefined;
  const drillOn = async (server: DrillServer) => {
    try {
      const startTime = performance.now();
      const archives = await opened.fetch(backup.streams, run);
      const plan = await planIsolatedRestore(backup, server, run, serverRules(program.version).supportsMemorySnapshots);
      const restored = await runIsolatedRestore(backup, plan, server, run);
      drilled.restoreSeconds = (performance.now() - startTime) / 1000;
      return await checkStreams(plan, restored, { server, archives, hasFailed: await readFailures(backup) }, run);
    } finally {
      serverFailure = server.findFailure();
    }
  };
  // A newer server with an encrypted store loses the last sequence of an empty stream from 2.9.
  const canEncrypt = backupVersion !== undefined && serverRules(backupVersion).streamIndexVersion > 0;
  const options = { program: program.path, isEncrypted: manifest?.encryption !== undefined && canEncrypt };
  const drilling = opened.read(() => withDrillServer(options, signal, drillOn), signal);
  const results = await drilling
    .finally(() => opened.close())
    .then(
      (findings) => findings.map((each) => classifyFindings(each, { isOtherVersion, serverFailure })),
      (thrown: unknown) => {
        // An error that ends the whole run does not show that any stream's backup is at fault.
        const outcome = signal.aborted ? 'cancelled' : 'inconclusive';
        const error = toPlainError(signal.aborted ? thrown : (serverFailure ?? thrown));
        return backup.streams.map(({ name }): StreamDrillResult => ({ ...createStreamResult(name), outcome, error }));
      },
    );
  const times = new Map(backup.streams.map(({ name, manifestEntry }) => [name, manifestEntry?.takenAt]));
  const streams = results.map((result) => {
    const takenAt = times.get(result.name) ?? manifest?.started;
    return { ...result, source, ...(takenAt !== undefined && { takenAt }) };
  });
  return { backup: drilled, streams };
}

function identifySet(directory: string, { started, finished }: Manifest): SetIdentity {
  return { directory, started: Date.parse(started), finished: Date.parse(finished) };
}

/** Returns a function that tests whether a stream of a backup failed its last drill, or may have. */
async function readFailures({ setFolder, manifest }: SelectedBackup): Promise<(stream: string) => boolean> {
  if (setFolder === undefined || manifest === undefined) return () => false;
  const set = identifySet(setFolder, manifest);
  const problems = await readProblemsBySet([set]).catch(() => undefined);
  return (stream) => problems === undefined || problems.get(set)?.has(stream) === true;
}

/**
 * Marks the restore points that failed, clears the marks of those that passed on the version that wrote them, and records
 * the drill unless it was canceled. Never throws, because a read-only location must still work.
 *
 * @returns A note if the catalog could not be written.
 */
async function recordDrill(
  source: DrillRequest['source'],
  backups: readonly SelectedBackup[],
  result: DrillResult,
): Promise<string[]> {
  const sets = backups.flatMap(({ source, setFolder, manifest }) =>
    setFolder === undefined || manifest === undefined ? [] : { source, setFolder, manifest },
  );
  const [first] = sets;
  const owner =
    typeof source === 'string'
      ? first && { folder: dirname(first.setFolder), context: first.manifest.context }
      : { folder: contextFolderIn(source.location, source.context), context: source.context };
  const { status, summary } = assessDrill(result);
  try {
    for (const { source, setFolder, manifest } of sets) {
      const streams = result.streams.filter((stream) => stream.source === source);
      const failed = streams.filter(({ outcome }) => outcome === 'failed');
      // Another version can accept a backup that its own version still rejects.
      const version = serverVersionOf(manifest);
      const isOwnVersion =
        version === undefined ||
        result.backups.some((backup) => backup.source === source && backup.server.version === version);
      await updateDrillFailures(
        identifySet(setFolder, manifest),
        streams.filter(({ outcome }) => isOwnVersion && outcome === 'passed').map(({ name }) => name),
        new Map(failed.map((stream) => [stream.name, describeDrillProblem(stream)])),
      );
    }
    if (owner === undefined || status === 'cancelled') return [];
    await appendDrillRecord(owner.folder, owner.context, {
      ended: new Date().toISOString(),
      exitCode: exitCodes[status],
      summary,
      sets: sets.map(({ setFolder }) => basename(setFolder)),
    });
    return [];
  } catch (error) {
    return [`The drill could not be recorded, so status and prune do not know its outcome. ${messageOf(error)}`];
  }
}

/**
 * Verifies a backup and plans its restore into a drill's server.
 *
 * @param canRestoreIntoMemory Whether the server can restore the messages of a memory stream as such.
 */
export async function planIsolatedRestore(
  backup: SelectedBackup,
  server: DrillServer,
  run: DrillRun,
  canRestoreIntoMemory = true,
): Promise<RestorePlan> {
  const config = { ...drillOverrides.config, ...(!canRestoreIntoMemory && { storage: 'file' }) };
  const request = {
    ...buildRequest(backup, server, run),
    source: backup.opened,
    overrides: { ...drillOverrides, config },
    isDrill: true,
  };
  return isolatePlan(await planRestore(request, withoutMessages(run)));
}

/**
 * Runs a plan on a drill's server, and then discards the plan's temporary files.
 *
 * @throws BackupError `diskFull`, or an error that ends the whole restore.
 */
export async function runIsolatedRestore(
  backup: SelectedBackup,
  plan: RestorePlan,
  server: DrillServer,
  run: DrillRun,
): Promise<StreamRestoreResult[]> {
  try {
    await assertEnoughSpace(plan, server.folder);
    return (await uploadStreams(buildRequest(backup, server, run), plan, withoutMessages(run))).streams;
  } finally {
    await discardRestorePlan({ streams: plan.streams });
  }
}

function buildRequest(
  { source, streams }: SelectedBackup,
  { settings }: DrillServer,
  { parallel }: DrillRun,
): RestoreRequest {
  return {
    settings,
    source,
    streams: streams.map(({ name }) => name),
    parallel,
    existing: 'fail',
    overrides: drillOverrides,
    inactive: true,
    nextSequence: 'backup',
    confirmedDeletions: [],
  };
}

/** @throws BackupError `diskFull` */
async function assertEnoughSpace({ streams }: RestorePlan, folder: string): Promise<void> {
  const summaries = streams.flatMap(({ upload }) =>
    upload?.config.storage === 'memory' ? [] : (upload?.summary ?? []),
  );
  const stored = summaries.reduce(
    (sum, { format, bytes, uncompressedBytes }) => sum + (format === 'v1' ? uncompressedBytes : bytes),
    0,
  );
  // A server may save an archive to disk before it unpacks it.
  const needed = stored + summaries.reduce((max, { archiveBytes }) => Math.max(max, archiveBytes), 0);
  const free = await readFreeDiskBytes(folder);
  if (needed <= free) return;
  const text =
    `Not enough disk space: the drill needs ${formatBytes(needed)}, but the temporary folder has only ` +
    `${formatBytes(free)} free. Drill fewer streams, or set TMPDIR to a folder on a larger disk.`;
  throw new BackupError('diskFull', text);
}
