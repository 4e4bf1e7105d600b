import { serverVersionOf } from '../../backupSet/manifest/serverVersionOf';
import { compareNames } from '../../nats/api/jetstreamApi';
import type { DrillResult } from '../../results/drillResults';
import { countOf } from '../../util/text/countOf';
import type { OperationContext } from '../run/operationContext';
import { openBackup } from '../source/openBackup';
import { drillBackup } from './drillBackup';
import type { DrillRequest, DrillRun } from './drillRequest';
import { recordDrill } from './recordDrill';
import { selectBackups, type BackupSelection, type SelectedBackup } from './selectBackups';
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
  if (typeof source !== 'string') return await runDrill(request, await selectBackups(source, request, ctx.signal), run);
  const backup = openBackup(source);
  const selectAndRun = async () => await runDrill(request, await selectBackups(backup, request, ctx.signal), run);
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
