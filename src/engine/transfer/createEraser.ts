import type { MessageTest } from '../archive/messages/messageFilter';
import { sequenceOf, type MessageBatches } from '../archive/messages/messageSource';
import { createOmissionTest, createSubjectTest, isDeletionMarker } from '../archive/messages/omitSubjects';
import { decryptSmallFile } from '../encryption/fileKeys';
import { damagedErasureError, isDamageCode, toBackupError } from '../errors';
import type { ErasedCounts, Omission, OmittedSubject } from '../model';
import { parseJson } from '../util/json/losslessJson';

/**
 * Returns the test for the messages that erasures keep, and the counts of the others, which grow as the test is used.
 *
 * @throws BackupError `keyRequired`, `fileAccess`
 */
export async function createEraser(
  stream: string,
  omissions: readonly Omission[],
  read: () => MessageBatches,
): Promise<{ keeps: MessageTest; erased: ErasedCounts }> {
  const subjects = await Promise.all(omissions.map(readSubjects));
  const createTest = (lists: OmittedSubject[][]) => createOmissionTest(stream, lists.flat(), read);
  const isOmittedEarlier = await createTest(subjects.slice(0, -1));
  const isOmittedLast = await createTest(subjects.slice(-1));
  const erased: ErasedCounts = { messages: 0, last: { messages: 0, values: 0 }, matchedSubjects: [] };
  const unmatched = new Map(subjects.at(-1)?.map((each) => [each.subject, createSubjectTest(each)]));
  let countedSeq = 0;
  const keeps: MessageTest = (message) => {
    const isEarlier = isOmittedEarlier(message);
    if (!isEarlier && !isOmittedLast(message)) return true;
    // The messages of a V2 archive are read twice.
    if (sequenceOf(message) <= countedSeq) return false;
    countedSeq = sequenceOf(message);
    erased.messages++;
    for (const [subject, matches] of unmatched)
      if (matches(message) && unmatched.delete(subject)) erased.matchedSubjects.push(subject);
    if (!isEarlier) erased.last.messages++;
    if (!isEarlier && !isDeletionMarker(stream, message)) erased.last.values++;
    return false;
  };
  return { keeps, erased };
}

/** @throws BackupError `keyRequired`, `fileAccess` */
export async function readSubjects(omission: Omission): Promise<OmittedSubject[]> {
  if ('subjects' in omission) return omission.subjects;
  const text = await decryptSmallFile(`Erasure ${omission.id}`, Buffer.from(omission.encrypted, 'base64')).catch(
    (cause: unknown) => {
      // The backup itself is intact, so this must not be recorded as its damage.
      throw isDamageCode(toBackupError(cause).code) ? damagedErasureError(omission.id, cause) : cause;
    },
  );
  return parseJson(text.toString()) as unknown as OmittedSubject[];
}
