import { replacementBackupOf, restorableBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { SeenStream, VerifiedBackup } from '../../../results/recoveryResults';
import { countOf } from '../../../util/text/format';
import { describeDamage, describeOpenLosses, findRepairMirror } from './describeResetBackups';
import { hasRestartedBehindMirror } from './hasRestartedBehindMirror';
import { formatServerNames, hasQuorum, isOffline, type StreamVerdict } from './peerStates';
import { describeSalvage } from './describeSalvage';

type StreamsByName = ReadonlyMap<string, SeenStream>;

/** Returns the status of a stream that has no reachable replica. */
export function assessUnreachable(stream: SeenStream, streamsByName: StreamsByName): StreamVerdict {
  const { name, peers, lastVerifiedBackup, mirrorOf } = stream;
  const backup = replacementBackupOf(stream);
  const damageNote = lastVerifiedBackup?.isDamaged ? ` The stream lost data.${describeDamage(lastVerifiedBackup)}` : '';
  const salvageNote = describeSalvage(stream);
  const offline = peers.filter(isOffline);
  const servers = offline.length === 0 ? 'its servers' : formatServerNames(offline);
  const startAdvice = `No replica can be reached. Start ${servers} if the data is intact`;
  const mirror = findMirrorAhead(stream, streamsByName);
  if (mirror !== undefined && isBetterThanBackup(mirror, backup))
    return recommendMirror(stream, mirror, `${startAdvice}. Otherwise, copy`);
  const partialCopies = findReachable(stream.sourcedBy, streamsByName).map((copy) => copy.name);
  const partialCopyNote = partialCopies.length === 0 ? '' : ` Some of its messages are in ${partialCopies.join(', ')}.`;
  if (backup !== undefined) {
    const restoreAdvice = `restore the backup from ${backup.startedAt} with ${countOf(backup.messages, 'message')}`;
    return {
      verdict: 'restoreFromBackup',
      why: `${startAdvice}. Otherwise, ${restoreAdvice}.${describeBackupCaveat(backup)}${damageNote}${describeOpenLosses(lastVerifiedBackup, backup)}${salvageNote}${describeMirrorAhead(stream, streamsByName)}${partialCopyNote}`,
      command: { id: 'restoreStream', options: { source: backup.directory, streams: [name] } },
    };
  }
  if (mirrorOf !== undefined && findReachable([mirrorOf], streamsByName).length > 0) {
    const why = `${startAdvice}. Otherwise, recreate the stream. It mirrors ${mirrorOf} and will copy the messages that ${mirrorOf} still has.`;
    return { verdict: 'restoreFromMirror', why };
  }
  return {
    verdict: 'noWayBack',
    why: `${startAdvice}. There is no verified backup and no mirror.${damageNote}${salvageNote}${partialCopyNote}`,
  };
}

/** Returns the status of a responding stream whose messages are now only in a mirror. Otherwise returns undefined. */
export function assessRestartedOrigin(
  stream: SeenStream,
  streamsByName: StreamsByName,
  readAt: number,
): StreamVerdict | undefined {
  const mirror = findMirrorAhead(stream, streamsByName);
  if (mirror === undefined || findRepairMirror(stream.repair) || !hasRestartedBehindMirror(stream, mirror, readAt))
    return undefined;
  const backup = restorableBackupOf(stream.lastVerifiedBackup);
  if (backup?.reset !== undefined && !isBetterThanBackup(mirror, backup)) return undefined;
  const assessment = recommendMirror(
    stream,
    mirror,
    'The stream started again without its messages. Stop its publishers, and copy',
  );
  return { ...assessment, why: `${assessment.why} If the loss was intended, recreate the mirror instead.` };
}

/** Returns a sentence about a mirror that has later messages than the stream's backup, or an empty string. */
export function describeMirrorAhead(stream: SeenStream, streamsByName: StreamsByName): string {
  const mirror = findMirrorToPromote(stream, streamsByName);
  if (mirror === undefined) return '';
  const contents = `${countOf(mirror.holds?.messages ?? 0, 'message')} up to sequence ${lastSeqOf(mirror)}`;
  return ` Mirror ${mirror.name} has only ${contents}, but some are later than the backup. To keep those instead, copy the mirror as ${stream.name}.`;
}

/** Returns the mirror that is ahead of a stream's backup, if it can take the place of that stream and no repair uses it. */
export function findMirrorToPromote(stream: SeenStream, streamsByName: StreamsByName): SeenStream | undefined {
  const mirror = findRepairMirror(stream.repair) ? undefined : findMirrorAhead(stream, streamsByName);
  const { holds, peers } = stream;
  // A purged stream still has the sequences that its mirror follows, so a promotion would refuse it.
  const isLost = holds === undefined || peers.every(isOffline);
  return mirror && (isLost || hasRestartedBehindMirror(stream, mirror, Infinity)) ? mirror : undefined;
}

/** Returns whether a mirror that is ahead of the backup also holds at least as many messages. Its limits may be lower. */
function isBetterThanBackup({ holds }: SeenStream, backup: VerifiedBackup | undefined): boolean {
  return backup === undefined || (holds?.messages ?? 0) >= backup.messages;
}

/** @param opening The text that precedes "its mirror … as …". */
function recommendMirror({ name, lastVerifiedBackup }: SeenStream, mirror: SeenStream, opening: string): StreamVerdict {
  const quorumNote = hasQuorum(mirror)
    ? ''
    : ` First make ${mirror.name} available again, because it has lost its quorum.`;
  return {
    verdict: 'restoreFromMirror',
    why: `${opening} its mirror ${mirror.name} as ${name}.${quorumNote} ${compareWithBackup(mirror, restorableBackupOf(lastVerifiedBackup))}`,
    command: { id: 'promoteMirror', options: { stream: mirror.name, as: name } },
  };
}

/** Returns the reachable mirror with the latest messages, unless the stream's backup already has them. */
export function findMirrorAhead(
  { mirrors, lastVerifiedBackup }: SeenStream,
  streamsByName: StreamsByName,
): SeenStream | undefined {
  const backup = restorableBackupOf(lastVerifiedBackup);
  const isAhead = (mirror: SeenStream) => {
    if (backup === undefined) return true;
    // A mirror of an earlier stream of that name can have higher sequences, but only older messages.
    const isNewer =
      backup.lastTime === undefined || Date.parse(mirror.lastMessageAt ?? '') >= Date.parse(backup.lastTime);
    return isNewer && mirror.lastMessageAt !== undefined && lastSeqOf(mirror) > BigInt(backup.lastSeq);
  };
  return findReachable(mirrors, streamsByName)
    .filter(isAhead)
    .sort((a, b) => Number(lastSeqOf(b) - lastSeqOf(a)))[0];
}

function findReachable(names: readonly string[], streamsByName: StreamsByName): SeenStream[] {
  return names
    .flatMap((name) => streamsByName.get(name) ?? [])
    .filter(({ holds, peers }) => holds !== undefined && !peers.every(isOffline));
}

function lastSeqOf({ holds }: SeenStream): bigint {
  return BigInt(holds?.lastSeq ?? 0);
}

function compareWithBackup(mirror: SeenStream, backup: VerifiedBackup | undefined): string {
  if (backup === undefined) return 'There is no verified backup.';
  const firstSeq = BigInt(mirror.holds?.firstSeq ?? 0);
  const onlyInBackup = [
    ...(backup.messages > 0 && firstSeq > BigInt(backup.firstSeq) ? [`the messages before sequence ${firstSeq}`] : []),
    ...(backup.withoutConsumers ? [] : ["the stream's consumers"]),
  ];
  return (
    `The mirror reaches sequence ${lastSeqOf(mirror)}, but the backup from ${backup.startedAt} ends at ${backup.lastSeq}.` +
    (onlyInBackup.length === 0 ? '' : ` Only the backup has ${onlyInBackup.join(' and ')}.`)
  );
}

function describeBackupCaveat({ safety, withoutConsumers }: VerifiedBackup): string {
  if (safety === 'salvage') return '';
  if (safety !== undefined) return ' It is a safety backup, and the only copy of the stream.';
  return withoutConsumers ? ' That backup has no consumers.' : '';
}
