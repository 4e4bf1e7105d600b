import { dirname } from 'node:path';
import {
  afterReview,
  assessRestore,
  describeFewerMessages,
  needsAttention,
  noteSummaries,
  type Finding,
  type RestoreResult,
} from '../../../engine';
import { buildHeadline, countProblems, describeFindings, joinSentences, type Summary } from '../../ui/describeFindings';
import {
  countMerged,
  countOf,
  formatStreamCount,
  formatStreamNameOrCount,
  joinFirstStreams,
  joinWithAnd,
} from '../../ui/format';
import { t } from '../../ui/l10n';
import { splitSentences, withoutFinalPeriod } from '../../ui/shortenNotification';

const maxNames = 3;
const groupableKinds: readonly Finding['kind'][] = ['canceled', 'replacedEmpty', 'replaced'];

/**
 * Summarizes how much was restored, then gives the findings. Findings that repeat for several streams are only counted.
 *
 * @param formatPath Formats a path for display in this workspace.
 * @param remainder The findings about what the server still lacks after a repair.
 */
export function summarizeRestore(
  context: string,
  { gaps = [], ...result }: RestoreResult,
  formatPath: (path: string) => string,
  remainder: readonly Finding[] = [],
): Summary {
  const own = assessRestore(context, result, { formatPath, gaps });
  const assessment = { ...own, findings: afterReview([...(own.summarized ?? []), ...own.findings, ...remainder]) };
  const { conclusion, findings } = assessment;
  const streamsOf = (kind: Finding['kind']) => findings.flatMap((each) => (each.kind === kind && each.stream) || []);
  const groupedKinds = groupableKinds.filter((kind) => streamsOf(kind).length > 1);
  const nameGroup = (kind: Finding['kind']) => groupedKinds.includes(kind) && formatStreamNameOrCount(streamsOf(kind));
  const [canceled, emptied, replaced] = groupableKinds.map(nameGroup);
  const savedIn = result.streams.find((each) => each.replaced?.now === 'replaced' && each.replaced.savedIn)?.replaced
    ?.savedIn;
  const folder = formatPath(dirname(savedIn ?? ''));
  const setAsideCount = result.streams.reduce((sum, each) => sum + (each.replaced?.setAsideMessages ?? 0), 0);
  const setAside = setAsideCount > 0 && countOf(setAsideCount, 'message');
  const safetyBackups =
    replaced &&
    (setAside
      ? t('The replace set aside up to {0} in the safety backups in {1}.', setAside, folder)
      : t('The safety backups of {0} are in {1}.', replaced, folder));
  const [outcome = '', comparison] = describeRestoreOutcome(context, result);
  const match = gaps.length === 0 ? comparison : undefined;
  const text = joinSentences([
    conclusion,
    outcome,
    match,
    ...describeFindings(findings.filter(({ kind }) => kind === 'loss')),
    canceled && t('The restores of {0} were canceled.', canceled),
    ...describeFindings(
      findings.filter(({ kind }) => kind !== 'loss' && kind !== 'merged' && !groupedKinds.includes(kind)),
    ),
    ...describeFindings(findings.filter(({ kind, isPlanned }) => kind === 'merged' && !isPlanned)),
    result.streams.some(({ merged }) => merged?.renumbered) && noteSummaries.renumbered,
    emptied && t('Replaced {0}, which had never held a message.', emptied),
    safetyBackups,
  ]);
  // Expired messages, and the location of replaced ones, matter more than the match with the backup.
  const notesOf = (kind?: Finding['kind']) =>
    describeFindings(findings.filter((each) => each.severity === 'note' && each.kind === kind));
  // A restore that succeeded says so first, even if one of its caveats is urgent.
  const toCaveat = (finding: Finding): Finding =>
    conclusion === undefined && finding.severity === 'urgent' ? { ...finding, severity: 'error' } : finding;
  // The request to restart must not displace another problem, so it gets its own sentence only as the sole warning.
  const appended = findings.find(
    ({ kind, severity }) => kind === 'restart' && (severity === 'note' || countProblems(assessment) > 1),
  );
  const problems = { ...assessment, findings: findings.filter((each) => each !== appended).map(toCaveat) };
  const originals = safetyBackups ? [safetyBackups] : notesOf('replaced');
  // A merge keeps the existing messages, so their safety backups matter less.
  const isMerge = !setAside && streamsOf('merged').length > 0;
  const details = [
    describeUnsavedOriginals(result),
    ...notesOf(),
    ...(isMerge ? [match, ...notesOf('merged')] : [...originals, match]),
    ...notesOf('clients'),
  ];
  // Another finding takes the second sentence, which would otherwise report the messages that were set aside.
  const opening =
    setAside && countProblems(problems) + notesOf().length > 0
      ? t('{0}, and set aside up to {1}.', withoutFinalPeriod(outcome), setAside)
      : outcome;
  const reported = buildHeadline(problems, conclusion && withRollbacks(conclusion, result), opening, ...details);
  // The restart follows from the restore, which the first sentence reports.
  const [first = '', ...rest] = splitSentences(reported);
  const headline =
    appended && conclusion === undefined
      ? joinSentences([t('{0}; now restart the clients.', withoutFinalPeriod(first)), ...rest])
      : reported;
  return { text, headline, needsAttention: needsAttention(assessment) };
}

/** Names the streams that were replaced without a safety backup, if there are several. Each also has its own finding. */
function describeUnsavedOriginals({ streams }: RestoreResult): string | undefined {
  const names = streams.flatMap(({ restoredAs, replaced }) =>
    replaced?.now === 'replaced' && !replaced.savedIn && !replaced.wasEmpty ? restoredAs : [],
  );
  if (names.length < 2) return undefined;
  return t('The original streams {0} were deleted without a safety backup.', joinFirstStreams(names, maxNames));
}

/** Adds the streams that are back in their previous state to the sentence about a failure. */
function withRollbacks(conclusion: string, { streams }: RestoreResult): string {
  const names = streams.flatMap(({ restoredAs, replaced }) => (replaced?.now === 'putBack' ? restoredAs : []));
  if (names.length === 0) return conclusion;
  const failure = withoutFinalPeriod(conclusion);
  const label = formatStreamNameOrCount(names);
  return names.length === 1
    ? t('{0}, and {1} was rolled back to its previous state.', failure, label)
    : t('{0}, and {1} were rolled back to their previous state.', failure, label);
}

function describeRestoreOutcome(context: string, { streams, seconds }: RestoreResult): string[] {
  const restored = streams.filter(({ outcome }) => outcome === 'restored');
  if (restored.length === 0) return [t('Nothing was restored into {0}.', context)];
  const unrestored = streams.filter(({ outcome }) => outcome === 'failed' || outcome === 'cancelled');
  const messages = restored.reduce((sum, stream) => sum + (stream.merged?.returned ?? stream.actual?.messages ?? 0), 0);
  const dropped = restored.reduce((sum, { filtered }) => sum + (filtered?.dropped ?? 0), 0);
  const matchText =
    dropped === 0
      ? t('The restored state was read back and matches the backup.')
      : t(
          'The restored state was read back and matches the backup, without the {0} that the filter dropped.',
          countOf(dropped, 'message'),
        );
  const streamsLabel =
    unrestored.length === 0
      ? formatStreamNameOrCount(restored.map(({ restoredAs }) => restoredAs))
      : formatStreamCount(restored.length, restored.length + unrestored.length);
  const isEqual = restored.every(
    ({ compared, expired, changedConsumers }) => compared === 'equal' && !expired && !changedConsumers,
  );
  const mergedCount = restored.filter(({ merged }) => merged !== undefined).length;
  const mergeText = t('The result was read back, and has both the restored and the newer messages.');
  return [
    mergedCount === restored.length
      ? t(
          'Merged {0} in {1}: brought back {2} in {3} s.',
          streamsLabel,
          context,
          countReturned(restored),
          seconds.toFixed(1),
        )
      : t(
          'Restored {0} into {1}: {2} in {3} s.',
          streamsLabel,
          context,
          countOf(messages, 'message'),
          seconds.toFixed(1),
        ),
    // The findings have the numbers of each stream that has fewer messages.
    isEqual && describeFewerMessages(restored) === undefined ? (mergedCount > 0 ? mergeText : matchText) : '',
  ];
}

/** Counts what merges brought back, such as `200 messages and 3 keys`. */
function countReturned(streams: RestoreResult['streams']): string {
  const byUnit = Map.groupBy(
    streams.flatMap(({ merged }) => merged ?? []),
    ({ unit }) => unit,
  );
  return joinWithAnd(
    [...byUnit].map(([unit, reports]) =>
      countMerged(
        reports.reduce((sum, { returned }) => sum + returned, 0),
        unit,
      ),
    ),
  );
}
