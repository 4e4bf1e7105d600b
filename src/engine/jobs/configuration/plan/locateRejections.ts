import { decodeConfiguration, maxConfigurationBytes } from '../../../backupSet/configuration/readConfigurationFile';
import { findFieldLines } from '../../../config/text/findFieldLines';
import { skipUnlessCanceled } from '../../../errors';
import { storageOf } from '../../../storage/storageOf';
import { inParallel } from '../../../util/async/inParallel';
import type { PlannedConfiguration } from './plan';

const maxConcurrentReads = 16;

/** Adds `rejectedLines` to the items whose file has a mistake. A change that only needs a recreation is no mistake. */
export async function locateRejections(items: readonly PlannedConfiguration[]): Promise<PlannedConfiguration[]> {
  return await inParallel(items, maxConcurrentReads, locateRejection);
}

async function locateRejection(item: PlannedConfiguration): Promise<PlannedConfiguration> {
  const { change, source, errorFields } = item;
  const fields = change.changes.flatMap(({ field, verdict }) => (verdict === 'refused' ? field : []));
  const isRejected = change.action === 'refused' && (fields.length > 0 || errorFields !== undefined);
  if (!isRejected || change.recreation !== undefined || source.sha256 === undefined) return item;
  // The file is read again, because keeping the positions of every valid file would cost memory in each plan.
  const text = await storageOf(source.file)
    .read(source.file, maxConfigurationBytes)
    .then((bytes) => decodeConfiguration(bytes, source.file))
    .catch(skipUnlessCanceled);
  return {
    ...item,
    change: { ...change, rejectedLines: findFieldLines(text ?? '', [...fields, ...(errorFields ?? [])]) },
  };
}
