import { join } from 'node:path';
import { assertOutsideSets } from '../../../backupSet/check/assertOutsideSets';
import { archiveFileName } from '../../../backupSet/layout/names';
import { hideFromGit } from '../../../disk/gitIgnore';
import { createPrivateFolder } from '../../../disk/privateFile';
import type { ExportTgzResult } from '../../../results/runResults';
import type { OperationContext } from '../../run/operationContext';
import type { ExportTgzRequest } from './extractRequest';
import { extractStreams } from './extractStreams';

/**
 * Writes `stream_<NAME>.tgz` for each stream of a backup. If the file is extracted into the stream's folder in the data
 * directory of a stopped server, the server loads the stream at startup. The file can also be restored and verified
 * like any other backup. A target folder that does not exist is created and hidden from Git.
 *
 * @throws BackupError `invalidOption` if the target is inside a backup set; `notABackup`, `fileAccess`;
 * `confirmationRequired` if the backup is encrypted and the user does not allow the export. Errors of individual
 * streams are reported in their results.
 */
export async function exportTgz(request: ExportTgzRequest, ctx: OperationContext): Promise<ExportTgzResult> {
  const startTime = performance.now();
  await assertOutsideSets(request.target, 'target');
  if ((await createPrivateFolder(request.target)) !== undefined) await hideFromGit(request.target);
  const pathOf = ({ name }: { name: string }) => join(request.target, archiveFileName(name));
  const extracted = await extractStreams(request, { as: 'tgz', pathOf }, ctx);
  const files = extracted.streams.flatMap(({ path }) => path ?? []);
  return { files, ...extracted, seconds: (performance.now() - startTime) / 1000 };
}
