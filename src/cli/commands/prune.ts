import {
  assessPrune,
  CatalogReader,
  contextFolderName,
  createPrunePlan,
  describePruneExtent,
  describePrunePlan,
  pruneSets,
  removeLeftovers,
  reportPrunePlan,
  type OperationContext,
  type RetentionRule,
} from '../../engine';
import { dayMs, joinPath } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { findSafetyLocation } from '../locations';
import { type Outcome } from '../output';
import { readDuration, readInteger, usageError, type Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';
import { noBackupsError } from './list';

const ruleFlags = {
  keepLast: 'keep-last',
  daily: 'keep-daily',
  weekly: 'keep-weekly',
  monthly: 'keep-monthly',
} as const satisfies Partial<Record<keyof RetentionRule, string>>;

export async function runPrune(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { directory, flags } = invocation;
  const rule = readRetentionRule(invocation);
  const context = await resolveBackupName(invocation);
  const folder = joinPath(directory, contextFolderName(context));
  const request = {
    folders: [folder],
    context,
    rule,
    rehashes: flags.rehash === true,
    operationLocations: [findSafetyLocation(invocation)],
    reader: new CatalogReader(),
    mayBlock: true,
  };
  const preview = await createPrunePlan(request, ctx.signal);
  const { sets } = preview;
  if (sets.length === 0) throw await noBackupsError(directory, context);
  const approved = new Set(sets.filter(({ action }) => action === 'remove').map((set) => set.directory));
  if (flags['dry-run']) return { ...reportPrunePlan(sets), result: { sets } };
  if (approved.size === 0) {
    if (flags.yes) await removeLeftovers(folder, ctx, request.reader.sets);
    return { ...reportPrunePlan(sets), result: { sets } };
  }
  const question = `Permanently delete ${describePruneExtent(sets)}?`;
  await approvePlan(invocation, { lines: describePrunePlan(sets), question }, ctx.signal);
  await removeLeftovers(folder, ctx, request.reader.sets);
  const isConfirmed = (set: string) => approved.has(set);
  const result = await pruneSets({ ...request, isConfirmed, preview }, ctx);
  return { ...assessPrune(result, approved), result };
}

function readRetentionRule({ flags }: Invocation): RetentionRule {
  const entries = Object.entries(ruleFlags).flatMap(([field, flag]) => {
    const text = flags[flag];
    return text === undefined ? [] : [[field, readInteger(flag, text, 1, 9999)] as const];
  });
  const age = flags['keep-deleted'];
  const deleted = age === undefined ? {} : { keepDeletedDays: readDuration('keep-deleted', age) / dayMs };
  if (entries.length > 0) return { ...Object.fromEntries(entries), ...deleted };
  throw usageError('Specify what to keep with --keep-last, --keep-daily, --keep-weekly or --keep-monthly.');
}
