import { workspace } from 'vscode';
import {
  BackupError,
  isEntryWrite,
  predictEntryRestore,
  toBackupError,
  type EntryRestorePlan,
  type EntryRestoreResult,
  type EntryToRestore,
} from '../../../engine';
import { streamNameOf } from '../../../engine/helpers';
import type { EntryTarget } from '../../ids';
import type { Buckets } from '../../services/buckets/buckets';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { SharedCancellationToken } from '../../services/runs/cancellation';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { createCommandAction, type NotificationAction, type Notifier } from '../../ui/notify';
import { confirm } from '../../ui/questions/ask';
import { quoteEntryName } from '../../ui/texts/describeEntry';
import type { WritePrompts } from '../contexts/writePrompts';
import { readSourceDisplayName } from '../options/sourceNames';
import { withLeafNodeConsent, type BucketPrompts } from './bucketPrompts';
import { buildEntryRestoreQuestion, summarizeEntryRestore } from './entryRestoreTexts';

type Outcome = Omit<EntryRestoreResult, 'seconds'>;

/** Plans the restore of keys and objects, asks for confirmation, runs it and reports the result. */
export class EntryRestorePrompts {
  constructor(
    private readonly buckets: Buckets,
    private readonly prompts: BucketPrompts,
    private readonly writes: WritePrompts,
    private readonly notifier: Notifier,
    private readonly log: Log,
  ) {}

  /** Restores the selected entries that are in a backup or are earlier revisions. They can be in several buckets and backups. */
  async restore(selected: readonly EntryTarget[]): Promise<void> {
    const entries = selectValuesToRestore(selected);
    const [first] = entries;
    if (first === undefined) throw new BackupError('invalidOption', t('Select a key or object in a backup.'));
    const context = await this.prompts.chooseContext(first, t('Restore Keys or Objects'));
    if (context === undefined) return;
    this.writes.assertWritable(context);
    const plans = await this.plan(context, entries);
    if (plans === undefined) return;
    if (!plans.some((plan) => plan.entries.some(isEntryWrite)))
      return this.report(
        context,
        plans.map(({ request: { bucket }, entries: planned }) => ({
          bucket,
          entries: [...predictEntryRestore(bucket, planned).entries],
        })),
      );
    if (!(await this.confirmPlans(context, plans))) return;
    const permit = await this.writes.requestPermit(context, t('Restore Keys or Objects'));
    if (permit !== undefined) this.report(context, await this.runPlans(permit, plans));
  }

  private async plan(context: string, entries: readonly EntryTarget[]): Promise<EntryRestorePlan[] | undefined> {
    const plans: EntryRestorePlan[] = [];
    for (const group of Map.groupBy(entries, ({ source, bucket }) => `${source}\0${streamNameOf(bucket)}`).values()) {
      const [first] = group as [EntryTarget];
      const selectors = group.map(toEntryToRestore);
      const plan = await withLeafNodeConsent({ ...first, context }, (pair) =>
        this.buckets.planRestore(pair, selectors),
      );
      if (plan === undefined) return undefined;
      plans.push(plan);
    }
    return plans;
  }

  private async confirmPlans(context: string, plans: readonly EntryRestorePlan[]): Promise<boolean> {
    const described = await Promise.all(
      plans.map(async ({ request: { bucket, source }, entries, warnings }) => {
        return { bucket, entries, warnings, backupName: source && (await readSourceDisplayName(source)) };
      }),
    );
    const safetyFolder = workspace.asRelativePath(await this.buckets.findSafetyFolder(context));
    const { question, detail, button } = buildEntryRestoreQuestion(context, described, safetyFolder);
    return await confirm(question, detail, button);
  }

  /** Runs the plans in order. A plan that cannot start becomes an outcome, so that the earlier ones are still reported. */
  private async runPlans(permit: WritePermit, plans: readonly EntryRestorePlan[]): Promise<Outcome[]> {
    const token = new SharedCancellationToken();
    const outcomes: Outcome[] = [];
    for (const plan of plans) {
      try {
        outcomes.push(await this.buckets.restore(permit, plan, { token }));
      } catch (thrown) {
        const { code, message } = toBackupError(thrown);
        const failure = { outcome: code === 'cancelled' ? code : 'failed', error: { code, message } } as const;
        outcomes.push({ bucket: plan.request.bucket, entries: plan.entries.map(({ name }) => ({ name, ...failure })) });
      }
    }
    return outcomes;
  }

  private report(context: string, outcomes: readonly Outcome[]): void {
    const { notifier } = this;
    const summary = summarizeEntryRestore(context, outcomes, (path) => workspace.asRelativePath(path));
    const overwritten = outcomes.flatMap((outcome) => listOverwrittenEntries(context, outcome));
    // A restore never deletes, so the entries that it created cannot be undone.
    const hasCreated = outcomes.some(({ entries }) =>
      entries.some((each) => each.outcome === 'restored' && each.overwritten === undefined),
    );
    const undo =
      overwritten.length === 0
        ? []
        : [{ title: hasCreated ? t('Undo Overwrites…') : t('Undo…'), run: () => this.restore(overwritten) }];
    // The summary has only the first reason of each kind.
    for (const { name, error } of outcomes.flatMap(({ entries }) => entries))
      if (error !== undefined) this.log.warn(`${quoteEntryName(name)}: ${error.message}`);
    notifier.report(summary, ...undo, ...buildHistoryActions(context, outcomes));
  }
}

/** Returns whether an entry specifies the value to restore, as opposed to the current value on a server. */
export function hasValueToRestore({ source, revision }: EntryTarget): boolean {
  return source !== undefined || revision !== undefined;
}

/**
 * Returns each selected entry that has a value to restore once.
 *
 * @throws BackupError `invalidOption` if different revisions of an entry are selected.
 */
function selectValuesToRestore(selected: readonly EntryTarget[]): EntryTarget[] {
  const byName = new Map<string, EntryTarget>();
  for (const entry of selected.filter(hasValueToRestore)) {
    const key = `${streamNameOf(entry.bucket)}\0${entry.name}`;
    const other = byName.get(key) ?? entry;
    if (other.source !== entry.source || other.revision !== entry.revision) {
      const text = t(
        'Several revisions of {0} are selected. Select only the one to restore.',
        quoteEntryName(entry.name),
      );
      throw new BackupError('invalidOption', text);
    }
    byName.set(key, entry);
  }
  return [...byName.values()];
}

function toEntryToRestore({ name, revision, expectedRevision }: EntryTarget): EntryToRestore {
  return {
    name,
    ...(revision !== undefined && { revision }),
    ...(expectedRevision !== undefined && { expectedRevision }),
  };
}

/** Returns the button that shows the history, if the restore was for a single entry. */
function buildHistoryActions(context: string, outcomes: readonly Outcome[]): NotificationAction[] {
  const entries = outcomes.flatMap(({ bucket, entries }) => entries.map(({ name }) => ({ context, bucket, name })));
  return entries.length === 1 ? [createCommandAction(t('Show History'), 'showEntryHistory', { entries })] : [];
}

/** Returns the saved values of a restore. Each can be put back only while the server has the restored revision. */
function listOverwrittenEntries(context: string, { bucket, entries, savedIn: source }: Outcome): EntryTarget[] {
  return entries.flatMap(({ name, overwritten, revision }) =>
    source === undefined || overwritten === undefined || revision === undefined
      ? []
      : { bucket, context, source, name, expectedRevision: revision },
  );
}
