import { contextFolderIn } from '../../../backupSet/layout/names';
import { folderExists } from '../../../catalog/logs/catalogFolder';
import { readErasureRecords, removeErasure } from '../../../catalog/logs/erasureLog';
import { BackupError, isCancelled } from '../../../errors';
import { assertNotAsOf } from '../../../storage/address';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { joinNames } from '../../../util/text/format';
import type { OperationContext } from '../../run/operationContext';

/** The places of a context's erasures. */
export interface ErasurePlace {
  location: string;
  context: string;
  /** Further locations with sets of the context, such as that of its safety backups. Default: none. */
  otherLocations?: readonly string[];
}

/** Returns the context's folder in its location, and those that exist in the other locations. */
export async function listPlaceFolders({ location, context, otherLocations = [] }: ErasurePlace): Promise<string[]> {
  const others = [...new Set(otherLocations)]
    .filter((each) => each !== location)
    .map((each) => contextFolderIn(each, context));
  const exist = await Promise.all(others.map(folderExists));
  return [contextFolderIn(location, context), ...others.filter((_, index) => exist[index])];
}

/**
 * Returns a sentence about what an erasure hides. It has the subjects of an encrypted record only if a private key opens that.
 *
 * @throws BackupError `invalidOption` if there is no such record; an error of the storage
 */
export async function describeRecordedErasure(place: ErasurePlace, id: string, ctx: OperationContext): Promise<string> {
  const records = await Promise.all((await listPlaceFolders(place)).map(readErasureRecords));
  const found = records.find((each) => each.has(id));
  if (found === undefined) throw missingErasureError(place, id);
  const omission = found.get(id);
  if (omission === undefined) return `Erasure ${id} is damaged, so the messages that it hides are unknown.`;
  const task = { kind: 'readSubjects', stream: 'the erasure', omission } as const;
  const hidden = await withWorkers(ctx, undefined, (pool) => pool.run(task, () => undefined, ctx.signal)).then(
    (subjects) =>
      joinNames(subjects.map(({ subject, until }) => (until === undefined ? subject : `${subject} until ${until}`))),
    (error: unknown) => {
      if (isCancelled(error)) throw error;
      return 'subjects that only a private key shows';
    },
  );
  return `Erasure ${id} hides ${hidden} in ${joinNames(Object.keys(omission.streams))}.`;
}

/**
 * Removes the record of an erasure, so that its messages can be restored again. The losses that it has accepted stay accepted.
 *
 * @throws BackupError `invalidOption` if there is no such record; an error of the storage
 */
export async function undoErasure(place: ErasurePlace, id: string): Promise<void> {
  assertNotAsOf(place.location);
  const removed = await Promise.all((await listPlaceFolders(place)).map((each) => removeErasure(each, id)));
  if (!removed.includes(true)) throw missingErasureError(place, id);
}

function missingErasureError({ location, context }: ErasurePlace, id: string): BackupError {
  return new BackupError(
    'invalidOption',
    `${contextFolderIn(location, context)} has no erasure ${id}. Check its ID with list.`,
  );
}
