import {
  isShownInFull,
  noteSummaries,
  textOfWarning,
  type Resolution,
  type ResolutionPlan,
  type ResolutionPlans,
} from '../../../engine';
import { escapeInvisible, groupBy } from '../../../engine/helpers';
import { countOf, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';

type FormatPath = (path: string) => string;

/**
 * Builds the texts of the dialog that confirms how unfinished operations will be resolved. Each step and each warning is
 * stated once for all streams that have it. If a plan deletes its stream, the button label says so.
 */
export function buildResolutionDialog(
  context: string,
  { plans, problems }: ResolutionPlans,
  resolution: Resolution,
  formatPath: FormatPath,
): { question: string; detail: string; button: string } {
  const isRollback = resolution === 'rollBack';
  const subject =
    plans.length === 1
      ? t('the operation on stream {0}', plans[0]?.operation.stream ?? '')
      : countOf(plans.length, 'operation');
  const question = isRollback
    ? t('Roll back {0} in {1}?', subject, context)
    : t('Finish {0} in {1}?', subject, context);
  const describe = (plan: ResolutionPlan, streams: string) => describeStep(plan, streams, resolution, formatPath);
  const steps = [...groupBy(plans, (plan) => describe(plan, '')).values()].map((group) =>
    describe(group[0]!, joinNames(group.map(labelOf))),
  );
  const detail = [...steps, ...problems, ...describeWarnings(plans)].map(escapeInvisible).join('\n\n');
  const deleting = plans.filter(({ deletesStream, merges }) => deletesStream && merges === undefined);
  if (deleting.length === 0) return { question, detail, button: isRollback ? t('Roll Back') : t('Finish') };
  return { question, detail, button: deleting.some(({ restore }) => restore) ? t('Delete and Replace') : t('Delete') };
}

/** Returns the name of a plan's stream, with the number of messages that it will have if that is known. */
function labelOf({ operation: { stream }, restore }: ResolutionPlan): string {
  const messages = restore?.plan?.streams[0]?.expected.messages;
  return messages === undefined ? stream : t('{0} ({1})', stream, countOf(messages, 'message'));
}

/** @param streams The names of all streams that have the same step as `plan`. */
function describeStep(plan: ResolutionPlan, streams: string, resolution: Resolution, formatPath: FormatPath): string {
  const { original, restore, limitReset, merges, verified, deletesStream } = plan;
  if (verified !== undefined) return t('{0} will accept messages again. The restore has been verified.', streams);
  if (merges !== undefined)
    return deletesStream
      ? t('{0} will be backed up again, and recreated with the messages of all parts.', streams)
      : t('{0} will be restored.', streams);
  if (limitReset !== undefined) {
    const values = limitReset.limits.map(({ field, planned }) => `${field} ${planned}`).join(', ');
    return values === ''
      ? t('No limit of {0} needs to be set back. Only the record of the operation will be removed.', streams)
      : t('These values of {0} will be set back: {1}.', streams, values);
  }
  if (restore !== undefined) {
    const source = resolution === 'rollBack' ? t('the safety backup') : formatPath(restore.request.source);
    return deletesStream
      ? t('{0} will be deleted, and restored from {1}.', streams, source)
      : t('{0} will be restored from {1}.', streams, source);
  }
  if (deletesStream) return t('{0} will be backed up again and then deleted with all messages and consumers.', streams);
  if (original === undefined)
    return t('The deletion of {0} is complete. Only the record of the operation will be removed.', streams);
  return original.isPaused
    ? t('{0} will accept messages again. Nothing was deleted.', streams)
    : t('The operation did not change {0}. Only its record will be removed.', streams);
}

function describeWarnings(plans: readonly ResolutionPlan[]): string[] {
  if (plans.length === 1) return plans.flatMap(({ warnings }) => warnings);
  const uses = plans.flatMap((plan) =>
    summarizeWarnings(plan).map((text) => ({ text, stream: plan.operation.stream })),
  );
  return [...groupBy(uses, ({ text }) => text)].map(([text, group]) =>
    group.length === plans.length ? text : `${joinNames(group.map(({ stream }) => stream))}: ${text}`,
  );
}

/** Replaces the routine warnings of a plan's restore with their summaries, which are the same for every stream. */
function summarizeWarnings({ warnings, restore }: ResolutionPlan): string[] {
  const notes = restore?.plan?.streams[0]?.warnings ?? [];
  const texts = warnings.flatMap((text) => {
    const note = notes.find((each) => textOfWarning(each) === text);
    // The dialog has no other figure for the messages that are removed.
    const isRoutine = typeof note === 'object' && !isShownInFull(note.kind) && note.kind !== 'newerRemoved';
    return isRoutine ? (noteSummaries[note.kind] ?? []) : text;
  });
  return [...new Set(texts)];
}
