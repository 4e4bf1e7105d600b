import { serverVersionOf } from '../../backupSet/manifest/serverVersionOf';
import { toPlainError, type BackupError } from '../../errors';
import type { DrilledBackup, StreamDrillResult } from '../../results/drillResults';
import { checkStreams } from './checkStreams';
import type { DrillRun } from './drillRequest';
import { planIsolatedRestore, runIsolatedRestore } from './isolatedRestore';
import type { SelectedBackup } from './selectBackups';
import { withDrillServer, type DrillServer } from './server/drillServer';
import type { ServerProgram } from './server/findServer';
import { classifyFindings, createStreamResult } from './streamResult';

/** Restores one backup into its own server and checks each stream. Never throws: failures are part of the results. */
export async function drillBackup(
  backup: SelectedBackup,
  program: ServerProgram,
  run: DrillRun,
): Promise<{ backup: DrilledBackup; streams: StreamDrillResult[] }> {
  const { source, opened, manifest } = backup;
  const { signal } = run;
  const backupVersion = serverVersionOf(manifest);
  const recorded = manifest && { started: manifest.started, ...(backupVersion !== undefined && { backupVersion }) };
  const drilled: DrilledBackup = { source, ...recorded, server: program, restoreSeconds: 0 };
  // A salvaged set may need another version than the drill's, so a rejection does not mark it as damaged.
  const isOtherVersion = manifest !== undefined && backupVersion !== program.version;
  let serverFailure: BackupError | undefined;
  const drillOn = async (server: DrillServer) => {
    try {
      const startTime = performance.now();
      const archives = await opened.fetch(backup.streams, run);
      const plan = await planIsolatedRestore(backup, server, run);
      const restored = await runIsolatedRestore(backup, plan, server, run);
      drilled.restoreSeconds = (performance.now() - startTime) / 1000;
      return await checkStreams(plan, restored, { server, archives }, run);
    } finally {
      serverFailure = server.findFailure();
    }
  };
  const drilling = opened.read(() => withDrillServer(program.path, signal, drillOn), signal);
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
