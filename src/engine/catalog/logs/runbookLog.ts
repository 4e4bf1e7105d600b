/** Records the steps of a runbook while it is followed, so that another window or run of the tool continues with them. */
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import { catalogPath, discardCatalogFile, folderExists, readCatalogFile, writeCatalogFile } from './catalogFolder';

const fileName = 'runbook.json';
const maxFileBytes = 64 * 1024 * 1024;
/** Time without a change after which a runbook counts as abandoned, so that a later incident does not continue it. */
const maxIdleMs = 24 * 60 * 60 * 1000;

/** A step that a runbook has shown. */
export interface RecordedStep {
  kind: string;
  number: number;
  /** Names of all streams, consumers or servers that the step has applied to. */
  names: string[];
}

/**
 * Returns the steps of the runbook in progress, or none.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readRecordedSteps(contextFolder: string): Promise<RecordedStep[]> {
  const { time, steps } = objectOf(await readCatalogFile(catalogPath(contextFolder, fileName), maxFileBytes));
  if (Date.now() - numberOf(time) > maxIdleMs) return [];
  return listOf(steps)
    .map(objectOf)
    .map(({ kind, number, names }) => ({
      kind: textOf(kind),
      number: Number(textOf(number)),
      names: listOf(names).map(textOf),
    }))
    .filter(({ number }) => number > 0);
}

/**
 * Replaces the record, or deletes it if there are no steps. Does nothing if the folder does not exist.
 *
 * @throws BackupError An error of the storage.
 */
export async function recordSteps(contextFolder: string, steps: readonly RecordedStep[]): Promise<void> {
  if (steps.length === 0) return await discardCatalogFile(contextFolder, [fileName]);
  if (!(await folderExists(contextFolder))) return;
  const stored = steps.map((step) => ({ ...step, number: String(step.number) }));
  await writeCatalogFile(contextFolder, [fileName], { time: Date.now(), steps: stored });
}
