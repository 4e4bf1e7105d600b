import { filterMessages, forEachMessage, type MessageRecord, type MessageSource } from '../messages/messageSource';
import { parseObjectMetadata } from '../messages/objectMetadata';

/** The chunks that an object's metadata message refers to. */
interface ChunkClaim {
  name: string;
  chunkSubject: string;
  chunks: number;
}

interface ReconciledObjects {
  messages: MessageSource;
  /** Names of the objects whose chunk count differs from the count in their newly added metadata message. */
  inconsistent: string[];
}

/**
 * Removes purged chunks and outdated metadata from the merged messages of an object store. Clients purge an object's
 * old chunks, and its old metadata after a rename. A purge leaves no message behind, so the merge alone cannot detect
 * it.
 *
 * @param newer The messages that were added to the snapshot.
 * @param isOnServer Checks whether the stream still has messages on a subject.
 */
export async function reconcileObjects(
  merged: MessageSource,
  newer: MessageSource,
  isOnServer: (subject: string) => Promise<boolean>,
): Promise<ReconciledObjects> {
  const latestMetadataSeqs = new Map<string, bigint>();
  await forEachMessage(newer(), (message) => {
    const metadata = readMetadata(message);
    if (metadata !== undefined) latestMetadataSeqs.set(metadata.chunkSubject, message.seq);
  });
  const isCurrent = (message: MessageRecord): boolean =>
    message.seq >= (latestMetadataSeqs.get(readMetadata(message)?.chunkSubject ?? '') ?? 0n);

  // Chunks precede their metadata, so only the chunks of unfinished and replaced objects stay in this map.
  const unclaimedChunkCounts = new Map<string, number>();
  const inconsistent: string[] = [];
  await forEachMessage(filterMessages(merged(), isCurrent), (message) => {
    if (chunkSubject.test(message.subjectKey))
      unclaimedChunkCounts.set(message.subjectKey, (unclaimedChunkCounts.get(message.subjectKey) ?? 0) + 1);
    const metadata = readMetadata(message);
    if (metadata === undefined || metadata.chunks === 0) return;
    const isComplete = unclaimedChunkCounts.get(metadata.chunkSubject) === metadata.chunks;
    if (!isComplete && latestMetadataSeqs.has(metadata.chunkSubject)) inconsistent.push(metadata.name);
    unclaimedChunkCounts.delete(metadata.chunkSubject);
  });

  const purgedSubjects = new Set<string>();
  for (const subject of unclaimedChunkCounts.keys()) if (!(await isOnServer(subject))) purgedSubjects.add(subject);
  const messages: MessageSource = () =>
    filterMessages(merged(), (message) => !purgedSubjects.has(message.subjectKey) && isCurrent(message));
  return { messages, inconsistent };
}

const chunkSubject = /^\$O\.[\w-]+\.C\.[\w-]+$/;
const metadataSubjectPattern = /^(\$O\.[\w-]+)\.M\./;

/** Parses the metadata message of an object. Returns undefined for any other message, or if it has no nuid. */
function readMetadata({ subjectKey: name, body }: MessageRecord): ChunkClaim | undefined {
  const prefix = metadataSubjectPattern.exec(name)?.[1];
  if (prefix === undefined) return undefined;
  const metadata = parseObjectMetadata(body);
  if (typeof metadata === 'string' || metadata.nuid === '') return undefined;
  const chunks = metadata.isDeleted ? 0 : metadata.chunks;
  return { name: metadata.name, chunkSubject: `${prefix}.C.${metadata.nuid}`, chunks };
}
