import { describeSplitBatch } from '../../rewrite/parseMessageFilter';
import { isDeepStrictEqual } from 'node:util';
import type { ConsumerEffect } from '../../../../archive/merge/mergedConsumer';
import type { SourceStream } from '../../../../backupSet/read/source';
import { withOverrides } from '../../../../config/fields/overrides';
import type { ArchiveSummary, Bucket } from '../../../../model';
import type { NextStep } from '../../../../nextStep';
import type { MergeReport, RestoreAdvice } from '../../../../results/runResults';
import type { MergeTaskResult } from '../../../../transfer/threads/mergeTask';
import { countSequences } from '../../../../util/sequenceRanges';
import { countOf, groupDigits, joinFirstNames, joinNames } from '../../../../util/text/format';
import { describeOmittedBlock } from '../../../source/describeOmittedBlock';
import { isExactNextSequence } from '../../rewrite/nextSequence';
import type { PlannedMerge } from '../restorePlan';
import { describeMirrorTail, describeRepeatedTail } from './describeMirror';
import { textOfWarning, toDetail, type PlanNote, type PlanWarning } from '../../../run/planNotes';

const maxListedNames = 10;

const removedMessages = 'any message that was deleted on purpose, or processed and removed, since the backup';

const renumberingEffects =
  'Sequences that clients have stored become invalid. Ordered consumers, mirrors and sourcing streams that have read ' +
  'those messages receive them again.';

const laterRepeats = 'If more messages arrive before the merge, those consumers can receive all newer messages again.';

/** Returns the effect of a merge as a phrase, such as "brings back 200 messages and keeps 470". */
export function describeMerge({ unit, returned, kept, deletedNames }: MergeReport): string {
  const gain = `brings back ${countOf(returned, unit)}${deletedNames ? `, deletes ${groupDigits(deletedNames.length)} again` : ''}`;
  if (unit !== 'message') return `${gain} and keeps all newer values`;
  return kept === 0 ? gain : `${gain} and keeps the ${kept === 1 ? 'one' : groupDigits(kept)} on the server`;
}

/** Returns how many of the backup's values a client can no longer read after a merge, because newer ones win. */
export function countSuperseded({ supersededKeys, omitted }: MergeReport): number {
  return supersededKeys ?? omitted.superseded;
}

/** Returns a sentence for each reason why a stream still lacks messages or entries. */
export function describeMergeOmissions(report: MergeReport): string[] {
  return listOmissions(report).map(textOfWarning);
}

function listOmissions(report: MergeReport): PlanWarning[] {
  const { unit, omitted, gap, batchStart } = report;
  const describe = (count: number, reason: string) =>
    count === 0 ? [] : [`The merge leaves out ${countOf(count, unit)} ${reason}.`];
  return [
    ...describe(omitted.filtered, 'because of the filter, so a data loss stays open'),
    ...describeSplitBatch(batchStart),
    ...describe(omitted.expired, "that the stream's limits or retention would have removed by now"),
    ...describeSuperseded(report),
    ...describe(
      Math.max(0, omitted.superseded - countSuperseded(report)),
      "that the bucket's history does not keep",
    ).map(toDetail),
    ...(gap ? [describeGap(gap)] : []),
  ];
}

function describeGap({ first, last, messages }: NonNullable<MergeReport['gap']>): string {
  if (first === last) return `Sequence ${first} is in neither the backup nor the stream, so its message cannot return.`;
  const count = countOf(messages, 'message');
  return messages > Number(last) - Number(first)
    ? `Sequences ${first} to ${last} are in neither the backup nor the stream, so up to ${count} cannot return.`
    : `Up to ${count} between sequences ${first} and ${last} cannot return, because no copy was found.`;
}

function describeSuperseded(report: MergeReport): PlanNote[] {
  const count = countSuperseded(report);
  if (count === 0) return [];
  if (report.unit === 'message' && report.supersededKeys === undefined) {
    const text = `The merge leaves out ${countOf(count, 'message')} that a newer one supersedes.`;
    return [{ kind: 'superseded', text }];
  }
  const names = (report.supersededNames ?? []).map((name) => JSON.stringify(name));
  const entries =
    names.length === 0
      ? countOf(count, report.unit)
      : joinNames(count > names.length ? [...names, `${groupDigits(count - names.length)} more`] : names);
  const mayBeDeleted = report.behindMarkers !== 0;
  const text =
    count === 1
      ? `The newer ${mayBeDeleted ? 'value or deletion' : 'value'} of ${entries} is kept.`
      : `The newer ${mayBeDeleted ? 'values or deletions' : 'values'} of ${entries} are kept.`;
  return [{ kind: 'superseded', text }];
}

/** Returns a sentence about the messages that get other sequences, if there are any. */
export function describeRenumbering({ renumbered, appendedAt }: MergeReport): string[] {
  if (appendedAt !== undefined)
    return [
      `Older messages hold the backup's place in the stream, so the returning ones follow all current messages, from sequence ${appendedAt}.`,
    ];
  if (renumbered === undefined) return [];
  return [
    `The stream had reused the backup's sequences, so the merge renumbers ${countOf(renumbered.messages, 'newer message')} by ` +
      `+${groupDigits(renumbered.by)}. ${renumberingEffects}`,
  ];
}

/** Returns the warnings about messages that the merged backup itself lacks. */
export function describeMergeSource({ manifestEntry }: SourceStream, summary: ArchiveSummary): string[] {
  const problems = manifestEntry?.salvage?.problems ?? [];
  return [...problems.map((text) => `Salvaged from a store directory: ${text}`), ...describeOmittedBlock(summary)];
}

/** Returns the plan's warnings for the merge of a stream. */
export function describeStreamMerge({ report, ranges, effects, backupOnly }: MergeTaskResult): PlanWarning[] {
  const listed = ranges.map(([first, last]) => (first === last ? String(first) : `${first} to ${last}`));
  const unlistedCount = report.returned - countSequences(ranges);
  if (unlistedCount > 0) listed.push(`${groupDigits(unlistedCount)} more`);
  const renumbering = describeRenumbering(report).map((text): PlanWarning =>
    report.appendedAt === undefined ? { kind: 'renumbered', text } : text,
  );
  const changes: PlanWarning[] = [
    {
      kind: 'deletedReturn',
      text: `These sequences of the backup${report.mirror?.returned ? ' and the mirror' : ''} return: ${joinNames(listed)}. That includes ${removedMessages}.`,
    },
    ...describeMirrorTail(report.mirror),
    ...renumbering,
    ...describeConsumerEffects(effects),
    ...describeRepeatedTail(report.mirror, backupOnly.restored),
    ...(report.renumbered && effects.some(({ owed }) => owed > 0) ? [toDetail(laterRepeats)] : []),
  ];
  return [
    ...(report.returned === 0 ? renumbering : changes),
    ...listOmissions(report),
    ...listAfter('These consumers return from the backup', backupOnly.restored).map(toDetail),
    ...listAfter('These consumers are only in the backup, and can be restored separately', backupOnly.absent),
  ];
}

function describeConsumerEffects(effects: readonly ConsumerEffect[]): PlanNote[] {
  const count = (kind: 'owed' | 'repeated', opening: string) => {
    const consumers = effects.flatMap((each) => (each[kind] > 0 ? { name: each.name, count: each[kind] } : []));
    const labels = consumers.map((each) => `${each.name} (${groupDigits(each.count)})`);
    return listAfter(opening, labels).map((text) => ({ kind, text, consumers }));
  };
  // A merge only names the workers that may acknowledge late, and does not wait for them. They keep taking further jobs, and
  // publishers would be rejected for that time.
  const slow = effects.flatMap(({ name, mayAcknowledgeLate }) => (mayAcknowledgeLate ? name : []));
  return [
    ...count(
      'owed',
      'These consumers receive the returning messages that they had not acknowledged at the time of the backup',
    ),
    ...count('repeated', 'These consumers also receive messages a second time'),
    ...listAfter(
      'An acknowledgment that arrives after the merge would apply to another message, so first stop any slow clients of these consumers',
      slow,
    ).map((text): PlanNote => ({ kind: 'lateAck', text, consumers: slow.map((name) => ({ name, count: 0 })) })),
  ];
}

function listAfter(opening: string, names: readonly string[]): string[] {
  return names.length === 0 ? [] : [`${opening}: ${joinFirstNames(names, maxListedNames)}.`];
}

/** Returns the plan's warnings for the merge of a bucket. */
export function describeBucketMerge({ report, entries = [] }: PlannedMerge): PlanWarning[] {
  const { unit, returned, deletedNames = [] } = report;
  const overwritten = entries.filter(({ action, backup }) => action === 'overwrite' && backup?.state === 'present');
  const effect =
    `The ${unit}s return as new revisions, without their history. That includes any that were removed on purpose and have ` +
    'no marker. If the bucket was recreated, restart its watchers.';
  const errors = entries.flatMap(({ error }) => error?.message ?? []);
  const rejection = `${countOf(errors.length, unit)} cannot return. ${errors[0]}`;
  return [
    ...(returned > 0 ? [{ kind: 'newRevisions' as const, text: effect }] : []),
    ...listAfter(
      `These ${unit}s are older or damaged on the server, and are saved and then overwritten`,
      overwritten.map(({ name }) => JSON.stringify(name)),
    ).map((text): PlanNote => ({ kind: 'overwritten', text })),
    ...listAfter(
      'These keys are deleted in the backup but readable on the server, and are saved and then deleted again',
      deletedNames.map((name) => JSON.stringify(name)),
    ).map((text): PlanNote => ({ kind: 'overwritten', text })),
    ...(errors.length > 0 ? [rejection] : []),
    ...listOmissions(report),
  ];
}

/** Returns a sentence about the keys that a repair has deleted again, if there are any. */
export function describeRepeatedDeletions({ deletedNames = [] }: MergeReport): string[] {
  return listAfter(
    'These keys were deleted again, as in the backup',
    deletedNames.map((name) => JSON.stringify(name)),
  );
}

/** Names the entries whose deletion a bucket has lost, with the steps that delete them again. */
export function adviseOnUndeleted(
  { name: bucket }: Bucket,
  { unit, undeletedNames = [] }: MergeReport,
): RestoreAdvice[] {
  if (undeletedNames.length === 0) return [];
  const names = joinFirstNames(
    undeletedNames.map((name) => JSON.stringify(name)),
    maxListedNames,
  );
  const text =
    undeletedNames.length === 1
      ? `The ${unit} ${names} is deleted in the backup, but stays readable with an older value until you delete it.`
      : `The ${unit}s ${names} are deleted in the backup, but stay readable with older values until you delete them.`;
  const toStep = (name: string): NextStep[] => {
    // Without a name, the NATS CLI would delete the whole bucket.
    if (unit === 'object') return name === '' ? [] : [{ kind: 'deleteObject', bucket, name }];
    return /^[\w=./-]+$/.test(name) ? [{ kind: 'deleteKey', bucket, key: name }] : [];
  };
  return [{ text, isIncomplete: true, steps: /^[\w-]+$/.test(bucket) ? undeletedNames.flatMap(toStep) : [] }];
}

/** Returns warnings about the options that have no effect on a merge without an upload. */
export function describeUnusedOptions({ live: { config }, options }: PlannedMerge): string[] {
  const isChanged = !isDeepStrictEqual(withOverrides(config, options.overrides), withOverrides(config, {}));
  const reason = `because the merge does not recreate ${config.name}.`;
  return [
    ...(isChanged ? [`The changes to the configuration are not applied, ${reason}`] : []),
    ...(isExactNextSequence(options.nextSequence) ? [`The next sequence is not changed, ${reason}`] : []),
  ];
}
