/**
 * A restored stream (`origin`), a stream that mirrors or sources it (`reader`), and the origin's last sequence in the
 * backup (`end`).
 */
export interface Reading {
  origin: string;
  reader: string;
  end: bigint;
}

/**
 * Describes the new messages that a reader will miss because it has read past the end of the backup.
 *
 * @param exactly Whether the reader misses only the sequences that the text names.
 */
export function goesOnAfter(reading: Reading, position: bigint, exactly: boolean): string {
  const { origin, reader } = reading;
  const more = exactly ? '' : ', and more may be missing there';
  return `${hasRead(reading, position)}: what ${origin} gets next as ${missed(reading, position)} never reaches ${reader}${more}.`;
}

/**
 * Returns the warning for servers on which a reader resumes after the origin's last sequence at the time it reconnects.
 */
export function waitForReader(reading: Reading, position: bigint): string {
  const { origin, reader } = reading;
  const next = `Let nobody publish to ${origin} until then.`;
  return `${hasRead(reading, position)}: what ${origin} gets as ${missed(reading, position)} before ${reader} reads it again never reaches ${reader}. ${next}`;
}

function hasRead({ origin, reader, end }: Reading, position: bigint): string {
  return `${reader} has read ${origin} up to sequence ${position}, and the backup ends at ${end}`;
}

function missed({ end }: Reading, position: bigint): string {
  const first = end + 1n;
  return first === position ? `sequence ${first}` : `sequences ${first} to ${position}`;
}

export function unknownPosition({ origin, reader, end }: Reading): string {
  return `How far ${reader} has read ${origin} cannot be told. If further than the backup, which ends at sequence ${end}, it misses as much of what ${origin} gets next.`;
}

export function copiesAgain({ origin, reader }: Reading, version: string): string {
  return `${reader} copies all of ${origin} again, because nats-server ${version} takes a restored stream for a new one.`;
}

/** Returns advice for a reader whose start position cannot be changed. */
export function createAgain({ reader }: Reading): string {
  return `Back up ${reader} if it has what you need, delete it, and create it again after the restore.`;
}

/** Returns advice for servers that identify a source by its filter subject. */
export function startAnew({ origin, reader, end }: Reading): string {
  return `Before the restore, give the source ${origin} of ${reader} opt_start_seq ${end + 1n} and another filter_subject for the same messages.`;
}

export function startAt({ origin, reader }: Reading, sequence: bigint): string {
  return `To have each message once, give the source ${origin} of ${reader} opt_start_seq ${sequence} before the restore.`;
}

/** Returns advice on resetting the start of a source, for a reader that is restored together with its origin. */
export function startAnewAfterwards({ origin, reader, end }: Reading): string {
  return `Let nobody publish to ${origin} before you have given the source ${origin} of ${reader} opt_start_seq ${end + 1n} and another filter_subject for the same messages.`;
}

export function absentOrigin(origin: string, reader: string): string {
  return `${reader} reads ${origin}, which is not there yet. Restore ${origin} before ${reader} or with it: ${reader} would else copy all of it again.`;
}

/**
 * Returns the warning for an origin in another account or domain.
 *
 * @param position The last sequence that the reader has read, if known.
 */
export function farOrigin(origin: string, reader: string, position: bigint | undefined): string {
  const text = `${reader} reads ${origin} of another account or domain. If ${origin} is restored from a backup too, ${reader} copies all of it again.`;
  if (position === undefined) return text;
  return `${text} To have each message once, restore ${reader} first, then give its source ${origin} opt_start_seq ${position + 1n}, and only then restore ${origin}.`;
}

export function onlyConfiguration({ origin, reader }: Reading): string {
  return `Restore only the configuration of ${reader}, and it copies what ${origin} has.`;
}
