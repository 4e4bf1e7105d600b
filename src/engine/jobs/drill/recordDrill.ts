import { basename, dirname } from 'node:path';
import { contextFolderName } from '../../backupSet/layout/names';
import { serverVersionOf } from '../../backupSet/manifest/serverVersionOf';
import { appendDrillRecord, updateDrillFailures } from '../../catalog/logs/drillLog';
import { messageOf } from '../../errors';
import type { DrillResult } from '../../results/drillResults';
import { joinPath } from '../../storage/address';
import { exitCodes } from '../run/report';
import { describeDrillProblem, assessDrill } from './assessDrill';
import type { DrillRequest } from './drillRequest';
import type { SelectedBackup } from './selectBackups';

/**
 * Marks the restore points that failed, clears the marks of those that passed on the version that wrote them, and records
 * the drill unless it was canceled. Never throws, because a read-only location must still work.
 *
 * @returns A note if the catalog could not be written.
 */
export async function recordDrill(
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
      : { folder: joinPath(source.location, contextFolderName(source.context)), context: source.context };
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
        { directory: setFolder, started: Date.parse(manifest.started), finished: Date.parse(manifest.finished) },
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
