import {
  assessEntryRestore,
  isEntryWrite,
  needsAttention,
  type Bucket,
  type EntryRestoreResult,
  type PlannedEntry,
  type RestoredEntry,
} from '../../../engine';
import { escapeInvisible, streamNameOf } from '../../../engine/helpers';
import { countEntries, describeRevision, quoteEntryName } from '../../ui/texts/describeEntry';
import type { Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { splitSentences } from '../../ui/shortenNotification';

/** The plan for the entries of one bucket in one backup. */
interface DescribedPlan {
  bucket: Bucket;
  /** Undefined if the values are earlier revisions on the server. */
  backupName: string | undefined;
  entries: readonly PlannedEntry[];
  warnings: readonly string[];
}

/** Maximum number of entries that the dialog lists for each action. The others are counted. */
const maxListedEntries = 5;

/** Builds the dialog that shows the plans and asks for confirmation. */
export function buildEntryRestoreQuestion(context: string, plans: readonly DescribedPlan[], safetyFolder: string) {
  const writes = plans.flatMap(({ bucket, entries }) =>
    entries.filter(isEntryWrite).map((entry) => ({ ...entry, bucket })),
  );
  const overwrites = writes.some(({ action }) => action === 'overwrite');
  const paragraphs = [
    ...plans.flatMap(describePlan),
    [
      ...(overwrites ? [t('The current values are saved first, in {0}.', escapeInvisible(safetyFolder))] : []),
      t('Anything that changes on the server from now on is not overwritten.'),
    ].join(' '),
  ];
  return {
    question: t('Restore {0} into {1}?', nameOrCount(writes), context),
    detail: paragraphs.join('\n\n'),
    button: overwrites ? t('Overwrite') : t('Restore'),
  };
}

function describePlan({ bucket, backupName, entries, warnings }: DescribedPlan): string[] {
  const section = (action: PlannedEntry['action'], formatHeading: (count: string) => string) => {
    const matching = entries.filter((entry) => entry.action === action);
    if (matching.length === 0) return [];
    const lines = matching.slice(0, maxListedEntries).map((entry) => `• ${describePlannedEntry(entry)}`);
    const omitted = matching.length - lines.length;
    const heading = formatHeading(countEntries(bucket, matching.length));
    return [[heading, ...lines, ...(omitted > 0 ? [t('… and {0} more', omitted)] : [])].join('\n')];
  };
  return [
    backupName === undefined
      ? t('{0}, from its history on the server.', streamNameOf(bucket))
      : t('{0}, from {1}.', streamNameOf(bucket), escapeInvisible(backupName)),
    ...section('reject', (count) => t('Cannot restore {0}:', count)),
    ...section('overwrite', (count) => t('Overwrite {0}:', count)),
    ...section('create', (count) => t('Recreate {0}:', count)),
    ...section('none', (count) => t('Skip {0} that the server already has:', count)),
    ...warnings.map(escapeInvisible),
  ];
}

function describePlannedEntry({ name, action, backup, server, error }: PlannedEntry): string {
  const quoted = quoteEntryName(name);
  if (error !== undefined) return `${quoted}: ${escapeInvisible(error.message)}`;
  if (action === 'none' || backup === undefined) return quoted;
  const onServer = action === 'overwrite' && server ? [t('Now: {0}', describeRevision(server))] : [];
  return [quoted, ...onServer, t('Restored from: {0}', describeRevision(backup))].join('\n   ');
}

/** Summarizes restores, starting with the most serious outcome. */
export function summarizeEntryRestore(
  context: string,
  results: readonly Pick<EntryRestoreResult, 'bucket' | 'entries' | 'savedIn'>[],
  shortenPath: (path: string) => string,
): Summary {
  const all = results.flatMap(({ bucket, entries }) => entries.map((entry) => ({ ...entry, bucket })));
  const describe = (outcome: RestoredEntry['outcome'], format: (names: string, reason: string) => string) => {
    const matching = all.filter((entry) => entry.outcome === outcome);
    return matching.length === 0 ? [] : [format(nameOrCount(matching), matching[0]?.error?.message ?? '')];
  };
  const failures = [
    ...describe('unknown', (names, reason) => t('Could not confirm that {0} reached the server. {1}', names, reason)),
    ...describe('failed', (names, reason) => t('Could not restore {0}. {1}', names, reason)),
    ...describe('cancelled', (names) => t('Canceled the restore of {0}.', names)),
  ];
  const warnings = all.flatMap((entry) => entry.warnings ?? []);
  const restored = describe('restored', (names) => t('Restored {0} into {1}.', names, context));
  const sentences = [
    ...failures,
    ...restored,
    ...warnings,
    ...results.flatMap(({ savedIn }) =>
      savedIn ? t('The previous values are saved in {0}.', shortenPath(savedIn)) : [],
    ),
    ...describe('unchanged', (names) => t('Skipped {0}: {1} already has the same content.', names, context)),
  ];
  // With several outcomes, each is more important than the reason for the first.
  const outcomes = [...failures, ...restored].flatMap((text) => splitSentences(text).slice(0, 1));
  return {
    text: sentences.join(' '),
    ...(outcomes.length > 1 && { headline: outcomes.slice(0, 2).join(' ') }),
    needsAttention: results.map(assessEntryRestore).some(needsAttention),
  };
}

/** Returns the name of a single entry, or the count of several: `2 keys and 1 object`. */
function nameOrCount(entries: readonly { name: string; bucket: Bucket }[]): string {
  const [first] = entries;
  if (first !== undefined && entries.length === 1) return quoteEntryName(first.name);
  const [keys = '', objects] = (['kv', 'object'] as const).flatMap((kind) => {
    const matching = entries.filter(({ bucket }) => bucket.kind === kind);
    return matching[0] === undefined ? [] : countEntries(matching[0].bucket, matching.length);
  });
  return objects === undefined ? keys : t('{0} and {1}', keys, objects);
}
