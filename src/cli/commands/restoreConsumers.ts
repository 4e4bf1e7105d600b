import {
  assessConsumerPlan,
  assessConsumerRestore,
  collectSteps,
  forgetRestoredConsumers,
  identifySource,
  parseMessageFilter,
  planConsumerRestore,
  restoreConsumers,
  undoFolderOf,
  type NextStep,
  type OperationContext,
  type RestoreConsumersResult,
} from '../../engine';
import { countOf, onlyNamedStreamOf } from '../../engine/helpers';
import { readBeforeTime } from '../applyAsOf';
import { approvePlan } from '../approvePlan';
import { assertUsableSafetyLocation, createKnownBackups, findBackupLocation, findSafetyLocation } from '../locations';
import type { Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveWritableSettings, unnamedServer } from '../resolveConnection';

/** Runs `restore --consumer`. */
export async function runConsumerRestore(
  invocation: Invocation,
  consumers: string[],
  ctx: OperationContext,
): Promise<Outcome> {
  const { flags, source } = invocation;
  const stream = onlyNamedStreamOf(invocation);
  if (stream === undefined)
    throw usageError('--consumer needs the name of exactly one stream. Specify it with --stream.');
  const until = parseMessageFilter(flags.until, undefined, { until: '--until', subjects: '--subject' })?.until;
  const before = readBeforeTime(invocation);
  const identified = source === undefined ? undefined : await identifySource(source);
  const needsNoName = source !== undefined || until !== undefined;
  const settings = await resolveWritableSettings(
    invocation,
    ctx.signal,
    needsNoName ? (identified?.set?.context ?? unnamedServer) : undefined,
  );
  const backups = createKnownBackups(invocation);
  const request = {
    settings,
    stream,
    renameTo: flags['rename-to'],
    consumers,
    source,
    backups,
    before,
    until,
    startSequence: flags['start-sequence'],
  };
  const plan = await planConsumerRestore(request, ctx);

  const { preview } = plan;
  const { lines, count, destroyed } = assessConsumerPlan(plan);
  if (flags['dry-run']) {
    const summary = `Dry run: ${countOf(count, 'consumer')} would be restored. Nothing was changed.`;
    return { status: assessConsumerRestore(preview).status, details: lines, summary, result: preview };
  }
  const records = { context: settings.context, locations: [findBackupLocation(invocation, identified)] };
  if (count === 0) {
    await forgetRestoredConsumers(records, preview);
    return { ...assessConsumerRestore(preview), result: preview };
  }
  const location = findSafetyLocation(invocation, identified);
  if (preview.consumers.some(({ previousSeq }) => previousSeq !== undefined))
    await assertUsableSafetyLocation(invocation, { location, context: settings.context }, true);
  await approvePlan(
    invocation,
    { lines, question: `Restore ${countOf(count, 'consumer')} in ${plan.context}?`, destroyed },
    ctx.signal,
  );
  const confirmed = [...destroyed, ...(flags.confirm ?? [])];
  const result = await restoreConsumers(
    { settings, confirmed, undoFolder: undoFolderOf(location, settings.context) },
    plan,
    ctx,
  );
  await forgetRestoredConsumers(records, result);
  const { details, ...report } = assessConsumerRestore(result);
  const saved = result.savedIn === undefined ? [] : [`The previous positions are saved in ${result.savedIn}`];
  // Without `--json`, the plan has shown the notes and the warnings.
  const planned = new Set(
    assessConsumerRestore(preview).findings.flatMap(({ severity, text }) => (severity === 'error' ? [] : text)),
  );
  const shown = flags.json ? details : details.filter((line) => !planned.has(line));
  return {
    ...report,
    details: shown,
    result,
    nextSteps: saved,
    steps: collectSteps([report, { steps: listUndoSteps(result, flags['start-sequence'] === true) }]),
  };
}

/** Returns the steps that move consumers back to where they were. */
function listUndoSteps({ stream, consumers }: RestoreConsumersResult, needsStartSequence: boolean): NextStep[] {
  const goal = 'return to the previous position';
  return consumers.flatMap(({ name: consumer, previousSeq, wasAhead, action, error }) =>
    previousSeq === undefined || wasAhead || action === 'unchanged' || error !== undefined
      ? []
      : {
          kind: 'restoreConsumer',
          stream,
          consumer,
          until: String(BigInt(previousSeq) - 1n),
          needsStartSequence,
          goal,
        },
  );
}
