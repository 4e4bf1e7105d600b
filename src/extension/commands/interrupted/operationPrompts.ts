import { Disposable, workspace } from 'vscode';
import {
  compareNames,
  describeOperation,
  discardResolutionPlans,
  listStreamsToConfirm,
  mayHaveLeftStreamClosed,
  resolutionsOf,
  type Resolution,
  type ResolutionPlan,
  type ResolutionPlans,
  type UnfinishedOperation,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { AbandonedWork, Operations } from '../../services/runs/operations';
import { countOf, formatFirstNames, joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions, type Notifier } from '../../ui/notify';
import { confirm, pickMany, pickIfSeveral, pickOne, type Choice } from '../../ui/questions/ask';
import { splitSentences } from '../../ui/shortenNotification';
import { operationLabel } from '../../ui/texts/operationLabel';
import { WritePrompts } from '../contexts/writePrompts';
import { getSingleContext, type Selection } from '../options/selection';
import { createRestoreAgainAction, promptToFinish, type FinishServices } from '../restore/promptToFinish';
import { buildResolutionDialog } from '../../ui/texts/buildResolutionDialog';
import { confirmResolution, createResolveAction } from '../restore/confirmResolution';
import { createContinueActions } from '../restore/createContinueActions';
import { reportInterruptedRestores } from './reportInterruptedRestores';
import { summarizeResolutions } from './summarizeResolutions';

/** Maximum number of streams that a notification or a prompt names. */
const maxNames = 3;

const formatPath = (path: string) => workspace.asRelativePath(path);

/** Reports the interrupted operations of each context, and lets the user finish them or roll them back together. */
export class OperationPrompts {
  private readonly operations: Operations;
  private readonly writes: WritePrompts;
  private readonly notifier: Notifier;

  constructor(
    private readonly services: FinishServices &
      Pick<Services, 'operations' | 'runningRestores' | 'contexts' | 'connections' | 'access'>,
  ) {
    this.operations = services.operations;
    this.writes = new WritePrompts(services.guard);
    this.notifier = services.notifier;
  }

  /** Shows one notification for each context that has interrupted operations, now and whenever more are found. */
  watchInterruptedOperations(): Disposable {
    const { operations } = this;
    const records = new Set<string>();
    /** The announced streams of each context. The listing of a fence can outlast its record. */
    const streams = new Map<string, string[]>();
    // An interrupted restore of this window gets a notification of its own.
    for (const { context, lastSequences } of this.services.runningRestores.interrupted)
      streams.set(context, [...(streams.get(context) ?? []), ...Object.keys(lastSequences)]);
    const announceNew = () => {
      // Ignore the operation records of an untrusted workspace, because they could be forged.
      if (!workspace.isTrusted) return;
      for (const [context, work] of operations.abandoned) {
        const known = streams.get(context) ?? [];
        const hasNewRecord = work.operations.some(({ folder }) => !records.has(folder));
        if (!hasNewRecord && work.unrecorded.every((stream) => known.includes(stream))) continue;
        for (const { folder } of work.operations) records.add(folder);
        streams.set(context, [...known, ...work.unrecorded, ...work.operations.map(({ stream }) => stream)]);
        this.announce(context, work);
      }
    };
    const forgetReopened = (context: string) => {
      const closed = operations.closedStreamsOf(context);
      streams.set(context, streams.get(context)?.filter((stream) => closed.has(stream)) ?? []);
    };
    void operations.reload();
    void reportInterruptedRestores(this.services, (context) => {
      const recorded = this.listInterrupted(context).map(({ stream }) => stream);
      streams.set(context, recorded);
      announceNew();
    });
    return Disposable.from(operations.onDidChange(announceNew), operations.onDidChangeClosedStreams(forgetReopened));
  }

  /** Prompts for how to resolve the operations of the selected context or streams. */
  async chooseAndResolve(selection: Selection): Promise<void> {
    await this.operations.reload();
    const contexts = [...this.operations.abandoned.keys()];
    if (contexts.length + selection.contexts.length === 0)
      return this.notifier.info(t('There are no unfinished operations.'));
    const context = getSingleContext(selection) ?? (await chooseContext(contexts));
    if (context === undefined) return;
    const streams = selection.contexts[0]?.streams;
    const isSelected = (stream: string) => streams?.includes(stream) ?? true;
    const operations = this.listInterrupted(context).filter(({ stream }) => isSelected(stream));
    const unrecorded = this.operations.listUnrecordedStreams(context).filter(isSelected);
    if (operations.length > 0) await this.chooseResolution(context, operations, unrecorded);
    else if (unrecorded.length > 0 || !this.reportRunning(context)) await this.resolveWithoutRecord(context, streams);
  }

  private listInterrupted(context: string): UnfinishedOperation[] {
    return this.operations.interrupted.filter((operation) => operation.context === context);
  }

  /** Reports that another window or the tool is working on a context's streams. Returns false if none is. */
  private reportRunning(context: string): boolean {
    const running = this.operations.running.filter((operation) => operation.context === context);
    if (running.length === 0) return false;
    const streams = joinFirstStreams([...new Set(running.map(({ stream }) => stream))], maxNames);
    this.notifier.info(
      t('An operation is still in progress. Wait until it has reopened {0} in {1}.', streams, context),
    );
    return true;
  }

  private announce(context: string, work: AbandonedWork): void {
    const choices = listResolutionChoices(work.operations).map(({ label, value }) => ({
      title: label,
      run: async () => {
        // The user may have resolved some of them since.
        await this.operations.reload();
        const folders = new Set(work.operations.map(({ folder }) => folder));
        const remaining = this.listInterrupted(context).filter(({ folder }) => folders.has(folder));
        if (remaining.length > 0) await this.resolve(context, remaining, value);
        else if (!this.reportRunning(context)) this.notifier.info(t('These operations have already been resolved.'));
      },
    }));
    const actions = choices.length > 0 && work.unrecorded.length === 0 ? choices : [createResolveAction(context)];
    this.notifier.prompt(describeAbandonedWork(context, work), ...actions);
  }

  /** @param unrecorded The closed streams that have no record, and are therefore resolved separately. */
  private async chooseResolution(
    context: string,
    operations: readonly UnfinishedOperation[],
    unrecorded: string[] = [],
  ): Promise<void> {
    const title = t('Resolve Unfinished Operation');
    const only = operations.length === 1 ? operations[0] : undefined;
    const streams = formatFirstNames([...new Set(operations.map(({ stream }) => stream))].sort(compareNames), maxNames);
    const prompt = only ? operationLabel(only) : t('Unfinished operations on {0} in {1}', streams, context);
    const choice = await pickOne<Resolution | 'dismiss' | 'select' | 'reopen'>(title, prompt, [
      ...listResolutionChoices(operations),
      only
        ? {
            label: t('Dismiss…'),
            detail: t('Leave the stream unchanged and remove the record of the operation.'),
            value: 'dismiss',
          }
        : { label: t('Select Streams…'), detail: t('Resolve only some of them, or dismiss one.'), value: 'select' },
      ...(unrecorded.length > 0 ? [createReopenChoice(unrecorded)] : []),
    ]);
    if (choice === 'reopen') await this.resolveWithoutRecord(context, unrecorded);
    else if (choice === 'select') {
      const choices = operations.map((value) => ({ label: value.stream, detail: describeOperation(value), value }));
      choices.sort((a, b) => compareNames(a.label, b.label));
      const selected = await pickMany(title, t('Select the streams to resolve first'), choices);
      if (selected !== undefined) await this.chooseResolution(context, selected);
    } else if (choice === 'dismiss') await this.dismiss(only!);
    else if (choice !== undefined) await this.resolve(context, operations, choice);
  }

  /** Acts on the fences and marks of a context, whose operations are plain restores or have run on another machine. */
  private async resolveWithoutRecord(context: string, streams: string[] | undefined): Promise<void> {
    const { finished, discarded, obstacles, reserved } = await promptToFinish(this.services, context, { streams });
    const isReopened = (name: string) =>
      (streams?.includes(name) ?? true) && !obstacles.has(name) && !reserved.has(name);
    const reopened = this.operations.listUnrecordedStreams(context).filter(isReopened);
    this.operations.recordReopening(context, reopened);
    for (const { text } of obstacles.values()) this.notifier.warn(text);
    if (reserved.size > 0) {
      const repairs = createStepActions([{ steps: [{ kind: 'repair', streams: [...reserved.keys()] }] }], context);
      const text = [...reserved.values()].map((advice) => advice.text).join(' ');
      this.notifier.warn(text, ...repairs, createRestoreAgainAction(context));
    }
    const plans = await this.operations.planUnrecorded(context, streams, finished.length > 0 ? reopened : []);
    if (plans.length > 0) {
      this.writes.assertWritable(context);
      await this.confirmAndResolve(context, { plans, problems: [] }, 'finish');
    } else if (finished.length + discarded.length + obstacles.size + reserved.size === 0)
      this.notifier.info(t('There are no unfinished operations.'));
  }

  private async dismiss(operation: UnfinishedOperation): Promise<void> {
    const question = t('Dismiss the unfinished operation on stream {0}?', operation.stream);
    const effect =
      operation.kind === 'restore'
        ? t('The stream keeps its current limits.')
        : t('Its backups can then be pruned like any other backup.');
    const detail = `${escapeInvisible(describeOperation(operation))}\n\n${effect}`;
    if (!(await confirm(question, detail, t('Dismiss')))) return;
    for (const warning of await this.operations.dismiss(operation)) this.notifier.warn(warning);
  }

  private async resolve(
    context: string,
    operations: readonly UnfinishedOperation[],
    resolution: Resolution,
  ): Promise<void> {
    this.writes.assertWritable(context);
    const planned = await this.operations.plan(context, operations, resolution);
    try {
      await this.confirmAndResolve(context, planned, resolution);
    } finally {
      await discardResolutionPlans(planned.plans);
    }
  }

  private async confirmAndResolve(context: string, planned: ResolutionPlans, resolution: Resolution): Promise<void> {
    const dialog = buildResolutionDialog(context, planned, resolution, formatPath);
    if (!(await confirmResolution(this.services, context, dialog))) return;
    const permit = await this.writes.requestPermit(
      context,
      t('Resolve Unfinished Operation'),
      describeDeletions(planned),
    );
    if (permit === undefined) return;
    const startTime = performance.now();
    const results = await this.operations.resolve(permit, planned.plans);
    const seconds = (performance.now() - startTime) / 1000;
    await this.operations.reload();
    const summary = summarizeResolutions(context, planned.plans, { results, seconds, resolution }, formatPath);
    const remaining = this.operations.abandoned.get(context);
    const { unreached } = results.find((each) => each.unreached) ?? {};
    if (unreached !== undefined) {
      const rest = t('The interrupted run had not reached {0}.', joinFirstStreams(unreached.streams, maxNames));
      const headline = summary.needsAttention ? summary.headline : `${splitSentences(summary.headline)[0]} ${rest}`;
      const title = t('Restore Remaining Streams…');
      return this.notifier.warn(
        { text: `${unreached.text} ${summary.text}`, headline },
        ...createContinueActions(title, context, unreached.steps),
        ...(remaining ? [createResolveAction(context)] : []),
      );
    }
    if (remaining === undefined) return this.notifier.report(summary);
    const count = remaining.operations.length + remaining.unrecorded.length;
    const rest = t('{0} still has {1}.', context, countOf(count, 'unfinished operation'));
    // A problem of this run matters more than the operations that the user has left for later.
    const headline = summary.needsAttention ? summary.headline : `${splitSentences(summary.headline)[0]} ${rest}`;
    this.notifier.warn({ text: `${summary.text} ${rest}`, headline }, createResolveAction(context));
  }
}

async function chooseContext(contexts: readonly string[]): Promise<string | undefined> {
  const choices = contexts.map((value) => ({ label: value, value }));
  return await pickIfSeveral(t('Resolve Unfinished Operation'), t('Select a context'), choices);
}

function createReopenChoice(streams: string[]): Choice<'reopen'> {
  const label = t('Resolve {0}…', joinFirstStreams(streams, maxNames));
  return { label, detail: t('End the operation of a plain restore or of another machine.'), value: 'reopen' };
}

/** Returns the text of the notification about a context. Its first sentence names the streams that may be closed. */
function describeAbandonedWork(context: string, { operations, unrecorded }: AbandonedWork) {
  const closed = new Set([...operations.filter(mayHaveLeftStreamClosed).map(({ stream }) => stream), ...unrecorded]);
  if (closed.size === 0 && operations.length === 1) return describeOperation(operations[0]!);
  const count = countOf(operations.length + unrecorded.length, 'unfinished operation');
  const opening =
    closed.size === 0
      ? t('{0} has {1}.', context, count)
      : t(
          'Publishers of {0} in {1} may be rejected until you resolve {2}.',
          joinFirstStreams([...closed].sort(compareNames), maxNames),
          context,
          count,
        );
  const text = [opening, ...operations.map(describeOperation)].join(' ');
  return { text, headline: operations.length === 1 ? text : opening };
}

/** Returns the buttons or quick pick items of the resolutions that apply to at least one of the operations. */
function listResolutionChoices(operations: readonly UnfinishedOperation[]): Choice<Resolution>[] {
  const choices: Choice<Resolution>[] = [
    { label: t('Roll Back…'), detail: t('Return to the state before the operation.'), value: 'rollBack' },
    { label: t('Finish…'), detail: [...new Set(operations.map(describeFinish))].join(' '), value: 'finish' },
  ];
  return choices.filter(({ value }) => operations.some((operation) => resolutionsOf(operation).includes(value)));
}

function describeFinish({ kind, isRepair }: UnfinishedOperation): string {
  if (kind === 'restore') return t('Set back the limits that the restore changed.');
  if (kind === 'merge' || isRepair) return t('Merge the backup into the stream.');
  return kind === 'replace' ? t('Replace the stream with the backup.') : t('Delete the stream.');
}

/** Returns what the user confirms by typing a name. Undefined if the plans delete nothing. */
function describeDeletions({ plans }: ResolutionPlans) {
  const streams = listStreamsToConfirm(plans).sort(compareNames);
  if (streams.length === 0) return undefined;
  const deleted = plans
    .flatMap(({ deletesStream, operation }) => (deletesStream ? operation.stream : []))
    .sort(compareNames);
  const select = (test: (plan: ResolutionPlan) => boolean | undefined) =>
    streams.filter((stream) => plans.some((plan) => plan.operation.stream === stream && test(plan)));
  const trimmed = select(({ limitReset }) => limitReset?.removesMessages);
  const running = select(({ mayBeRunning }) => mayBeRunning);
  const effects = [
    ...(deleted.length > 0 ? [t('{0} will be deleted.', joinFirstStreams(deleted, maxNames))] : []),
    ...(trimmed.length > 0 ? [t('{0} may lose the oldest messages.', joinFirstStreams(trimmed, maxNames))] : []),
    ...(running.length > 0
      ? [t('Make sure that the restore of {0} has ended.', joinFirstStreams(running, maxNames))]
      : []),
  ];
  return { effects, stream: streams.length === 1 ? streams[0] : undefined };
}
