/**
 * A restored stream (`origin`), a stream that mirrors or sources it (`reader`), and the origin's last sequence in the
 * backup (`end`).
 */
export interface OriginDependentPair {
  origin: string;
  reader: string;
  end: bigint;
}

/**
 * Describes the new messages that a mirror or sourcing stream will miss because it has read past the end of the backup.
 *
 * @param isExact Whether the stream misses only the sequences that the text names.
 */
export function describeSkippedMessages(pair: OriginDependentPair, position: bigint, isExact: boolean): string {
  const { origin, reader } = pair;
  const inexactNote = isExact ? '' : ', and it may miss others too';
  return `${describeReadPosition(pair, position)}. ${reader} will never receive new messages that ${origin} stores at ${describeMissedRange(pair, position)}${inexactNote}.`;
}

/**
 * Returns the warning for servers on which a sourcing stream resumes after the sequence that its origin has reached
 * when it reconnects.
 */
export function describeSourceResumeRisk(pair: OriginDependentPair, position: bigint): string {
  const { origin, reader } = pair;
  const advice = `After the restore, do not publish to ${origin} until then.`;
  return (
    `${describeReadPosition(pair, position)}. ${reader} will never receive messages that ${origin} stores at ` +
    `${describeMissedRange(pair, position)} before ${reader} resumes reading. ${advice}`
  );
}

function describeReadPosition({ origin, reader, end }: OriginDependentPair, position: bigint): string {
  return `${reader} has read ${origin} up to sequence ${position}, but the backup ends at ${end}`;
}

function describeMissedRange({ end }: OriginDependentPair, position: bigint): string {
  const first = end + 1n;
  return first === position ? `sequence ${first}` : `sequences ${first} to ${position}`;
}

export function describeUnknownPosition({ origin, reader, end }: OriginDependentPair): string {
  return (
    `Could not determine how far ${reader} has read ${origin}. If it has read past sequence ${end}, where the backup ends, ` +
    `it will miss new messages of ${origin} up to the last sequence that it read.`
  );
}

export function describeFullRecopy({ origin, reader }: OriginDependentPair, version: string): string {
  return `${reader} will copy all of ${origin} again, because nats-server ${version} treats a restored stream as a new stream.`;
}

export function describeConsumerRepeats({ origin, reader }: OriginDependentPair, consumer: string): string {
  return `${reader} may copy some messages of ${origin} again, because it continues at the restored position of consumer ${consumer}.`;
}

export function describeMissingConsumer({ origin, reader }: OriginDependentPair, consumer: string): string {
  return `${reader} cannot copy ${origin} until consumer ${consumer} exists, which the backup lacks.`;
}

export function describeRepeatedHistory({ origin, reader }: OriginDependentPair): string {
  return `${reader} may skip or repeat messages of the backup, because it started over when ${origin} was created again.`;
}

/** Returns advice for a mirror or sourcing stream whose start position cannot be changed. */
export function adviseRecreatingDependent({ reader }: OriginDependentPair): string {
  return `Back up ${reader} if you need its messages, delete it, and recreate it after the restore.`;
}

/**
 * Returns advice on changing a source's start sequence before the restore, for servers that identify a source by its
 * filter subject.
 */
export function adviseResettingSource({ origin, reader, end }: OriginDependentPair): string {
  return (
    `Before the restore, update source ${origin} of ${reader}: set opt_start_seq ${end + 1n} and a different ` +
    `filter_subject that matches the same messages.`
  );
}

export function adviseStartSequence({ origin, reader }: OriginDependentPair, sequence: bigint): string {
  return `To receive each message exactly once, set opt_start_seq ${sequence} on source ${origin} of ${reader} before the restore. If a configuration file defines ${reader}, keep that value there until the next message arrives.`;
}

/**
 * Returns advice on changing a source's start sequence, for a sourcing stream whose origin is replaced or is restored
 * together with it.
 */
export function adviseResettingSourceAfterRestore({ origin, reader, end }: OriginDependentPair): string {
  return (
    `Do not publish to ${origin} until you have updated source ${origin} of ${reader}: set opt_start_seq ${end + 1n} ` +
    `and a different filter_subject that matches the same messages.`
  );
}

export function describeMissingOrigin(origin: string, reader: string): string {
  return (
    `${reader} reads ${origin}, which does not exist yet. Restore ${origin} before or together with ${reader}. ` +
    `Otherwise, ${reader} will copy all of ${origin} again.`
  );
}

/**
 * Returns the warning for a stream whose origin is in another account or domain.
 *
 * @param position The last sequence of the origin that the stream has read.
 */
export function describeExternalOrigin(origin: string, reader: string, position: bigint): string {
  return (
    `${reader} reads ${origin} from another account or domain. If ${origin} is also restored from a backup, ` +
    `${reader} will copy all of it again. To receive each message exactly once, restore ${reader} first, then set ` +
    `opt_start_seq ${position + 1n} on its source ${origin}, and only then restore ${origin}.`
  );
}

/**
 * Returns the warning for a stream whose backup does not identify its origin in another account or domain.
 *
 * @param start The field and the value with which the source continues.
 */
export function describeExternalRecopy(origin: string, reader: string, start: string): string {
  return (
    `${reader} will copy ${origin} from another account or domain again, including messages that were already processed. ` +
    `If that source had caught up at the time of the backup, restore it with ${start} as its start, which skips all earlier messages.`
  );
}

export function adviseConfigurationOnly({ origin, reader }: OriginDependentPair): string {
  return `Restore only the configuration of ${reader}. It will then copy the messages from ${origin}.`;
}
