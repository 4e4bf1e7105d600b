import { assessRemoval, type Removal, type RemovalPlan, type RemoveResult } from '../../../engine';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { countOf, formatFirstNames, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Returns the title of the prompts that precede a deletion. */
export function titleOfRemoval({ kind }: Removal): string {
  switch (kind) {
    case 'stream':
      return t('Delete Stream');
    case 'messages':
      return t('Purge Stream');
    case 'message':
      return t('Delete Message');
    case 'consumer':
      return t('Delete Consumer');
  }
}

/** Describes what will be deleted, for the user to confirm. */
export function describePendingRemoval(removal: Removal, streams: readonly string[], context: string): string {
  const names = formatNames(streams);
  switch (removal.kind) {
    case 'stream':
      return streams.length === 1
        ? t('This deletes stream {0} in {1}, with its messages and consumers.', names, context)
        : t('This deletes streams {0} in {1}, with their messages and consumers.', names, context);
    case 'messages':
      return t('This deletes all messages from {0} in {1}.', names, context);
    case 'message':
      return t('This deletes message {0} from {1} in {2}.', removal.seq, names, context);
    case 'consumer':
      return t(
        'This deletes consumer {0} of {1} in {2}. A stream with interest retention also loses the messages that only this consumer still needs.',
        removal.consumer,
        names,
        context,
      );
  }
}

/** Maximum number of warnings in a prompt. */
const maxWarnings = 5;

/** Returns the plan's warnings for the given streams, without duplicates. */
export function listPlanWarnings({ warnings }: RemovalPlan, streams: readonly string[]): string[] {
  const uniqueWarnings = [...new Set(streams.flatMap((stream) => warnings.get(stream) ?? []))];
  return uniqueWarnings.length <= maxWarnings
    ? uniqueWarnings
    : [...uniqueWarnings.slice(0, maxWarnings), t('… and {0} more', uniqueWarnings.length - maxWarnings)];
}

/**
 * Summarizes a deletion: what was deleted, where to find the backups of the data that was or may have been deleted,
 * and why any other items were not deleted.
 */
export function summarizeRemoval(removal: Removal, { streams }: RemoveResult): Summary {
  const judgement = assessRemoval({ streams });
  const removed = streams.filter(({ outcome }) => outcome === 'removed');
  const messages = removed.reduce((sum, each) => sum + (each.messages ?? 0), 0);
  const unknownOutcomes = streams.filter(({ outcome }) => outcome === 'unknown');
  const folders = [...removed, ...unknownOutcomes].flatMap(({ savedIn }) => savedIn ?? []);
  const names = removed.map(({ name }) => name);
  return summarizeJudgement(
    judgement,
    removed.length > 0 && describeCompletedRemoval(removal, names, messages),
    folders.length > 0 && t('The original data was backed up to {0}.', formatNames(folders)),
  );
}

/**
 * Describes a completed deletion. Never reports "all messages", because messages that arrived after the backup are
 * kept.
 */
function describeCompletedRemoval(removal: Removal, streams: readonly string[], messages: number): string {
  const names = formatNames(streams);
  switch (removal.kind) {
    case 'stream':
      return streams.length === 1 ? t('Deleted stream {0}.', names) : t('Deleted streams {0}.', names);
    case 'messages':
      return t('Deleted {0} from {1}.', countOf(messages, 'message'), names);
    case 'message':
      return t('Deleted message {0} from {1}.', removal.seq, names);
    case 'consumer':
      return t('Deleted consumer {0} of {1}.', removal.consumer, names);
  }
}

function formatNames(names: readonly string[]): string {
  const maxNames = 10;
  return names.length > maxNames ? formatFirstNames(names, maxNames) : joinNames(names);
}
