import type { ArchivedBucket } from '../entries/archivedBucket';
import { findObjectProblem } from '../entries/readObject';
import { readRevisions, toRevision, type Revision } from '../entries/revisions';
import type { ServerBucket } from '../entries/serverBucket';
import type { BucketReading } from '../threads/drillTask';
import { maxDifferences } from './compareMessages';

/** Number of entries that are requested together. */
const batchSize = 2048;

/**
 * Looks up every key or object of a backup by name, as a client would, and checks each object against its digest.
 *
 * @param removedMessages Number of the archive's messages that the server lacks. That many entries may differ, because
 * the comparison of the messages already reports them.
 */
export async function readBucket(
  backup: ArchivedBucket,
  server: ServerBucket,
  removedMessages: number,
): Promise<BucketReading> {
  const result: BucketReading = { entries: 0, differences: [], damagedObjects: [] };
  let differing = 0;
  const addDifference = ({ entry }: Revision, expected: string, actual: string) => {
    const what = `the ${backup.bucket.kind === 'kv' ? 'key' : 'object'} with revision ${entry.revision}`;
    if (++differing > removedMessages && result.differences.length < maxDifferences)
      result.differences.push({ what, expected, actual });
  };
  const check = async (saved: Revision, live: Revision | undefined) => {
    const { entry, object } = saved;
    if (live?.entry.revision !== entry.revision || live.bodySha256 !== saved.bodySha256)
      return addDifference(saved, 'the latest revision', live ? `revision ${live.entry.revision}` : 'missing');
    if (entry.state !== 'present') return;
    result.entries += 1;
    const problem = object && (await findObjectProblem(server, object, () => undefined));
    if (object !== undefined && problem !== undefined) {
      if ((await findObjectProblem(backup, object, () => undefined)) === undefined)
        return addDifference(saved, 'intact', problem);
    }
    const damage = problem ?? entry.problem;
    if (damage !== undefined && result.damagedObjects.length < maxDifferences)
      result.damagedObjects.push(`${JSON.stringify(entry.name)}: ${damage}`);
  };
  const batch: Revision[] = [];
  const checkBatch = async () => {
    const requests = batch.map(({ id }) => ({ id }));
    const live = await readRevisions(server, requests);
    for (const saved of batch.splice(0)) await check(saved, live.get(saved.id));
  };
  for await (const message of backup.readLatest(() => true))
    if (batch.push(toRevision(backup, message)) === batchSize) await checkBatch();
  await checkBatch();
  return result;
}
