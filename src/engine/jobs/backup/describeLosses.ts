import { repairedQueueAdvice } from '../../catalog/queries/adviseOnRepairedQueue';
import type { StreamInfo } from '../../model';
import type { BackupResult, DeletedConsumers, FoundReset } from '../../results/runResults';
import { countOf, joinFirstNames } from '../../util/text/format';
import { isStreamSelected } from '../../util/streamSelection';
import { suggestExpectedResets } from '../repairPlan/suggestExpectedResets';

const maxListedStreams = 5;

/** Returns the warnings about the resets that a backup found. */
export function describeResets(resets: readonly FoundReset[] = []): string[] {
  if (resets.length === 0) return [];
  const losses = resets.filter(({ mismatch }) => mismatch === undefined);
  const warnings = losses.slice(0, maxListedStreams).map(describeReset);
  if (losses.length > maxListedStreams) warnings.push(`In total, ${countOf(losses.length, 'stream')} lost data.`);
  const isOtherServer = resets.some(({ mismatch }) => mismatch?.kind === 'otherServer');
  const serverChanges = new Set(resets.flatMap(({ serverChange }) => serverChange ?? []));
  return [
    ...warnings,
    ...new Set(resets.flatMap(({ mismatch }) => mismatch?.text ?? [])),
    ...serverChanges,
    isOtherServer
      ? 'The earlier backups are kept, and count as a data loss until you back up their server again or accept the loss.'
      : 'The backups from before the loss are kept until you restore the data or accept the loss.',
    ...suggestExpectedResets(resets.flatMap(({ stream, mayBeCleanup }) => (mayBeCleanup ? stream : []))),
  ];
}

/** Returns the warnings about partial losses, and about missing streams that are not among the resets. */
export function describeOtherLosses({
  resets = [],
  partialLosses = [],
  missingStreams = [],
}: Pick<BackupResult, 'resets' | 'partialLosses' | 'missingStreams'>): string[] {
  const resetStreams = new Set(resets.map(({ stream }) => stream));
  const missing = missingStreams.filter((stream) => !resetStreams.has(stream));
  const warnings: string[] = [];
  for (const { stream, reason, directory, isEstimate, mayBeRepaired } of partialLosses.slice(0, maxListedStreams)) {
    const text = `Stream ${stream} ${isEstimate ? 'may have lost' : 'lost'} messages: ${reason}. Its backup in ${directory} is kept for 30 days.`;
    warnings.push(mayBeRepaired ? `${text} ${repairedQueueAdvice.partialLoss}` : text);
  }
  if (partialLosses.length > maxListedStreams)
    warnings.push(`In total, ${countOf(partialLosses.length, 'stream')} may have lost some of their messages.`);
  if (missing.length > 0) {
    const names = joinFirstNames(missing, maxListedStreams);
    warnings.push(`These streams no longer exist, and their last backups are kept: ${names}.`);
  }
  return warnings;
}

/** Returns the warnings about durable consumers that have disappeared since the previous backup. */
export function describeDeletedConsumers(deleted: readonly DeletedConsumers[] = []): string[] {
  if (deleted.length === 0) return [];
  const warnings = deleted.slice(0, maxListedStreams).map(({ stream, consumers }) => {
    const names = joinFirstNames(consumers, maxListedStreams);
    return consumers.length === 1
      ? `Consumer ${names} of stream ${stream} no longer exists.`
      : `These consumers of stream ${stream} no longer exist: ${names}.`;
  });
  if (deleted.length > maxListedStreams)
    warnings.push(`In total, ${countOf(deleted.length, 'stream')} lost consumers.`);
  return [`${warnings.join(' ')} A consumer can be restored from an earlier backup.`];
}

/** Returns a warning if resets are expected in every stream of a backup. */
export function describeExpectedResets(patterns: readonly string[] = [], streams: readonly StreamInfo[]): string[] {
  const isExpected = ({ config }: StreamInfo) => isStreamSelected(config.name, { streams: patterns });
  if (streams.length === 0 || !streams.every(isExpected)) return [];
  return ['This backup cannot detect a wiped server, because data loss is expected in all of its streams.'];
}

function describeReset({ stream, reason, messages, directory, isVerified }: FoundReset): string {
  const count = countOf(messages, 'message');
  const backup = isVerified
    ? `Its last good backup before the loss has ${count}`
    : `Its last backup before the loss has ${count}, but is damaged or unverified`;
  return `Stream ${stream} lost data: ${reason}. ${backup}: ${directory}.`;
}
