import { workspace, type CancellationToken } from 'vscode';
import {
  assertCanRollBack,
  afterReview,
  assessRestore,
  BackupError,
  planPointInTime,
  rollBackToPoint,
  type PointInTimePlan,
  type RestoreResult,
  type RollBackRequest,
  type RollBackResult,
  type StreamInfo,
} from '../../../engine';
import { bucketOf, escapeInvisible, parseMessagePosition } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { WritePermit } from '../../services/contexts/contextGuard';
import type { ShownMessages } from '../../services/documents/messagePages';
import type { Transfers } from '../../services/runs/transfers';
import { buildHeadline } from '../../ui/describeFindings';
import { countOf, describeTimestamp } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions } from '../../ui/notify';
import { promptForText } from '../../ui/questions/ask';
import { withBackNavigation } from '../../ui/questions/backNavigation';
import { showModal } from '../../ui/questions/dialogs';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { chooseMessage } from '../delete/chooseMessage';
import { getSingleContext, type Selection } from '../options/selection';
import { summarizeRestore } from '../restore/summarizeRestore';
import { ensureSafetyKey } from '../storage/encryptionPrompts';
import { describeRollback } from './describeRollback';

type RollbackServices = Pick<Services, 'transfers' | 'access' | 'messages' | 'notifier' | 'keys'>;

/** A live stream, and the document that shows its messages if the command was started from one. */
interface ChosenStream {
  context: string;
  stream: string;
  shown?: ShownMessages;
}

/** A rollback that the user has to confirm. */
interface Proposal {
  point: RollbackPoint;
  plan: PointInTimePlan;
  /** Whether the stream has received more messages than an earlier proposal would have dropped. */
  hasGrown: boolean;
}

/** Prompts for a stream and a point in time, shows the plan, and reports the result of the rollback. */
export class RollbackPrompts {
  constructor(
    private readonly services: RollbackServices,
    private readonly contexts: ContextPrompts,
    private readonly writes: WritePrompts,
  ) {}

  async rollBack(selection: Selection): Promise<void> {
    const chosen = await this.chooseStream(selection);
    if (chosen === undefined) return;
    const { context, stream, shown } = chosen;
    this.writes.assertWritable(context);
    const { info } = await this.services.access.readRestoredStream(context, stream);
    if (!this.checkStream(context, info) || !(await ensureSafetyKey(this.services.keys))) return;
    const prompt = t('Drop all messages after which time or sequence? A time means the very start of that second.');
    const until =
      shown === undefined ? await promptForPoint(titleOf(stream), prompt) : await choosePointFromMessages(shown);
    if (until === undefined) return;
    const point = { stream, until };
    let next = await this.confirmAndRun(context, { point, plan: await this.plan(context, point), hasGrown: false });
    // Start a new history of prompts, because the Back button would otherwise replay the confirmed attempt.
    while (next !== undefined) {
      const proposal = next;
      next = await withBackNavigation(() => this.confirmAndRun(context, proposal));
    }
  }

  private async plan(context: string, point: RollbackPoint): Promise<PointInTimePlan> {
    const title = t('Counting the messages of {0} in {1}', point.stream, context);
    return await this.services.transfers.run(context, { title }, (target, ctx) =>
      planPointInTime({ ...point, ...target }, ctx),
    );
  }

  private async chooseStream(selection: Selection): Promise<ChosenStream | undefined> {
    if (selection.messages !== undefined) {
      const shown = this.services.messages.requirePage(selection.messages);
      if ('context' in shown.of) return { ...shown.of, shown };
      throw new BackupError(
        'notSupported',
        t('These messages are in a backup. To restore it up to a point in time, use Restore.'),
      );
    }
    const [selected, ...others] = selection.contexts[0]?.streams ?? [];
    if (others.length > 0) throw new BackupError('invalidOption', t('Select one stream to roll back.'));
    const title = t('Roll Back Stream');
    const context = await this.contexts.chooseContextToConnect(getSingleContext(selection), title);
    if (context === undefined) return undefined;
    const stream = selected ?? (await this.contexts.chooseStream(context, title));
    return stream === undefined ? undefined : { context, stream };
  }

  /** Returns whether the stream can be rolled back. If not, shows the reason and offers the alternatives. */
  private checkStream(context: string, { config, state }: StreamInfo): boolean {
    try {
      assertCanRollBack(config);
    } catch (error) {
      const target = { context, stream: config.name };
      const entryActions =
        bucketOf(config.name) === undefined
          ? []
          : [createCommandAction(t('Restore Keys or Objects…'), 'compareBucket', target)];
      this.services.notifier.error(
        'rollBackStream',
        error,
        ...entryActions,
        createCommandAction(t('Restore a Backup…'), 'restoreStream', target),
      );
      return false;
    }
    if (state.messages > 0) return true;
    throw new BackupError(
      'invalidOption',
      t('There is nothing to roll back: stream {0} has no messages.', config.name),
    );
  }

  /** Returns the proposal to confirm next, or undefined if the command is finished. */
  private async confirmAndRun(context: string, { point, plan, hasGrown }: Proposal): Promise<Proposal | undefined> {
    const { stream } = point;
    const name = escapeInvisible(stream);
    const reuse = t('Use Next Sequence "backup"…');
    const buttons = [t('Roll Back'), ...(plan.canReuseSequences ? [reuse] : [])];
    const question = buildQuestion(context, point);
    const { brief, full } = describeRollback(plan, hasGrown);
    const details = t('Show Details');
    let choice = await showModal('warning', question, brief, ...buttons, ...(full === undefined ? [] : [details]));
    if (choice === details) choice = await showModal('warning', question, full ?? brief, ...buttons);
    if (choice === undefined) return undefined;
    if (choice === reuse) {
      const reusing = { ...point, nextSequence: 'backup' as const };
      return { point: reusing, plan: await this.plan(context, reusing), hasGrown: false };
    }
    const dropped = countOf(plan.dropped, 'message');
    const effect = plan.isGrowing
      ? t('{0} will lose at least {1}.', name, dropped)
      : t('{0} will lose {1}.', name, dropped);
    const permit = await this.writes.requestPermit(context, titleOf(stream), { effects: [effect], stream });
    if (permit === undefined) return undefined;
    const maxDropped = plan.isGrowing ? Infinity : plan.dropped;
    const request = { ...point, confirmed: [stream], maxDropped, server: plan.server };
    const result = await runRollback(this.services.transfers, permit, request);
    if (result.newPlan === undefined) this.report(context, result);
    return result.newPlan && { point, plan: result.newPlan, hasGrown: true };
  }

  private report(context: string, result: RestoreResult): void {
    const { notifier } = this.services;
    const formatPath = (path: string) => workspace.asRelativePath(path);
    const [{ name = '', filtered, expired, replaced, explained = [] } = {}] = result.streams;
    const summary = summarizeRestore(context, result, formatPath);
    const source = replaced?.savedIn;
    const undo =
      source === undefined
        ? []
        : [createCommandAction(t('Restore Safety Backup…'), 'restoreStream', { source, context })];
    const assessment = assessRestore(context, result, { formatPath });
    const outcome =
      filtered === undefined || expired !== undefined
        ? assessment.summary
        : t(
            'Rolled back {0}: kept {1} and dropped {2}.',
            name,
            countOf(filtered.kept, 'message'),
            countOf(filtered.dropped, 'message'),
          );
    const restart = assessment.findings.find(({ kind }) => kind === 'restart');
    const headline = buildHeadline(
      { ...assessment, findings: afterReview(assessment.findings) },
      outcome,
      restart?.brief,
    );
    const message = assessment.status === 'ok' ? { ...summary, headline } : summary;
    if (summary.needsAttention || explained.length > 0)
      notifier.warn(message, ...createStepActions(result.streams, context), ...undo);
    else notifier.info(message, ...undo);
  }
}

function buildQuestion(context: string, { stream, until }: RollbackPoint): string {
  return 'seq' in until
    ? t('Roll back {0} in {1} to sequence {2}?', escapeInvisible(stream), context, String(until.seq))
    : t('Roll back {0} in {1} to {2}?', escapeInvisible(stream), context, describeTimestamp(until.time));
}

type Until = RollbackPoint['until'];

/** Prompts for a sequence or time. */
export async function promptForPoint(title: string, prompt: string): Promise<Until | undefined> {
  const entered = await promptForText(title, {
    prompt,
    placeholder: t('A local time such as 10:00 or 2026-12-23 10:00:30, or a sequence such as 1200'),
    validate: (text) =>
      parseMessagePosition(text.trim()) === undefined
        ? t('Enter a time such as 10:00 or 2026-12-23 10:00:30, or a sequence such as 1200.')
        : undefined,
  });
  return entered === undefined ? undefined : parseMessagePosition(entered.trim());
}

/** Prompts for the first message to drop, from the messages in a document. */
async function choosePointFromMessages(shown: ShownMessages): Promise<Until | undefined> {
  const prompt = t('Which is the first message to drop? All later messages are dropped too, on every subject.');
  const message = await chooseMessage(shown, titleOf(shown.of.stream), prompt);
  return message && { seq: message.seq - 1n };
}

function titleOf(stream: string): string {
  return t('Roll Back {0}', escapeInvisible(stream));
}

type RollbackPoint = Pick<RollBackRequest, 'stream' | 'until' | 'nextSequence'>;

export async function runRollback(
  transfers: Transfers,
  permit: WritePermit,
  request: RollbackPoint & Pick<RollBackRequest, 'confirmed' | 'maxDropped' | 'server'>,
  token?: CancellationToken,
): Promise<RollBackResult> {
  const title = t('Rolling back {0} in {1}', request.stream, permit.context);
  return await transfers.runRestore(permit, { title, token }, (target, ctx) =>
    rollBackToPoint({ ...request, ...target }, ctx),
  );
}
