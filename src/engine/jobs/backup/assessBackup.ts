import { isCompleteBackup } from '../../backupSet/manifest/manifest';
import { collectSteps, createRepairStep, stepsFieldOf, type NextStep } from '../../nextStep';
import type { AccountBackup, BackupResult, DeletedConsumers, StreamBackupResult } from '../../results/runResults';
import { restrictNames, type StreamSelection } from '../../util/streamSelection';
import { countOf, formatBytes, joinFirstNames, joinNames } from '../../util/text/format';
import { createConsumerStep, listPartialLossSteps } from '../repairPlan/listRepairSteps';
import { createAssessment, toFindings, type Assessment, type Finding } from '../run/assessment';
import type { RunStatus } from '../run/exitCodes';
import { describeConsumersAhead, listRewindSteps } from '../server/consumersAhead';
import { adviseOnShortLeaders } from '../server/shortLeader';
import { describeComparison } from './describeComparison';
import { describeDeletedConsumers, describeOtherLosses, describeResets } from './describeLosses';

const maxConsumerSteps = 5;

interface BackupAssessment extends Assessment {
  /** The sentence that opens the summary of a backup that did not succeed. */
  conclusion: string | undefined;
  /** Folders of the sets that were kept. */
  directories: string[];
}

/** Assesses a backup. The status is `ok` only if a set was kept for every account and every stream is complete. */
export function assessBackup(result: BackupResult, selection: StreamSelection = {}): BackupAssessment {
  const { accounts = [], streams, seconds } = result;
  const sets: AccountResult[] = [result, ...accounts];
  const directories = sets.flatMap(({ directory }) => directory ?? []);
  const findings = [
    ...sets.flatMap((account) => findLosses(account, selection)),
    ...findShortLeaderWarnings(streams),
    ...combineRepetitions(streams.flatMap(findStreamProblems), streams.length),
    ...toFindings('note', describeFullBackups(streams)),
    ...toFindings('note', [describeMemoryStreams(streams)]),
    ...toFindings('note', [describeRolledBackConsumers(streams)], { brief: '' }),
    ...sets.flatMap(({ context, mayLackStreams }) => toFindings('error', [mayLackStreams], { context })),
    ...accounts.flatMap(({ error }) => toFindings('error', [error?.message])),
  ];
  const conclude = (status: RunStatus, conclusion: string | undefined, totals: string) => ({
    ...createAssessment(status, conclusion === undefined ? totals : `${conclusion} ${totals}`, findings),
    conclusion,
    directories,
  });
  const completeCount = streams.filter(isCompleteBackup).length;
  const firstNote = result.isFirstBackup && '. This is the first backup in this location:';
  const keptSummary =
    directories.length === 0
      ? 'No backup was created.'
      : `Backed up ${completeCount} of ${countOf(streams.length, 'stream')}${firstNote ?? ' to'} ${joinNames(directories)}`;
  if (
    streams.some(({ outcome }) => outcome === 'cancelled') ||
    accounts.some(({ error }) => error?.code === 'cancelled')
  )
    return conclude('cancelled', 'The backup was canceled.', keptSummary);
  const isAnyMissing = sets.some(({ error, mayLackStreams }) => error !== undefined || mayLackStreams !== undefined);
  if (directories.length === 0) {
    const isEmpty = streams.length === 0 && accounts.length === 0;
    return conclude('failed', isEmpty ? 'The account has no streams.' : 'The backup failed.', keptSummary);
  }
  if (completeCount < streams.length || isAnyMissing)
    return conclude('incomplete', 'The backup is incomplete.', keptSummary);
  return conclude(
    'ok',
    undefined,
    `${summarizeTotals(streams)} in ${seconds.toFixed(1)} s${firstNote ?? ':'} ${joinNames(directories)}`,
  );
}

type AccountResult = Partial<AccountBackup>;

function findLosses(account: AccountResult, selection: StreamSelection): Finding[] {
  const { context, resets, expectedResets, deletedConsumers = [] } = account;
  const lost = resets?.flatMap(({ stream, mismatch }) => (mismatch ? [] : stream)) ?? [];
  const partlyLost = account.partialLosses?.map(({ stream }) => stream) ?? [];
  const accepted = expectedResets && `Accepted the expected data loss of ${joinFirstNames(expectedResets, 5)}.`;
  return [
    ...toFindings('urgent', describeResets(resets), {
      kind: 'loss',
      context,
      isAboutResets: true,
      steps: lost.length === 0 ? [] : [createRepairStep(restrictNames(selection, lost))],
    }),
    ...toFindings('urgent', describeOtherLosses(account), {
      kind: 'loss',
      context,
      // An interest stream keeps returning messages only if their consumers exist.
      steps: [
        ...listConsumerSteps(deletedConsumers.filter(({ stream }) => partlyLost.includes(stream))),
        ...listPartialLossSteps(partlyLost),
      ],
    }),
    ...toFindings('warning', describeDeletedConsumers(account.deletedConsumers), {
      context,
      steps: listConsumerSteps(deletedConsumers),
    }),
    ...toFindings('note', [accepted], { context }),
  ];
}

function findShortLeaderWarnings(streams: readonly StreamBackupResult[]): Finding[] {
  return [...Map.groupBy(streams, ({ context }) => context)].flatMap(([context, own]) =>
    adviseOnShortLeaders(own).map((advice): Finding => ({
      ...advice,
      severity: 'urgent',
      kind: 'shortLeader',
      context,
    })),
  );
}

function listConsumerSteps(deletedConsumers: readonly DeletedConsumers[]): NextStep[] {
  return deletedConsumers
    .flatMap(({ stream, consumers, directory, isRecreated }) =>
      isRecreated
        ? createRepairStep({ streams: [stream] })
        : consumers.map((consumer) => createConsumerStep(stream, consumer, directory)),
    )
    .slice(0, maxConsumerSteps);
}

function findStreamProblems(result: StreamBackupResult): Finding[] {
  const { name: stream, context, outcome, error, notRestorable, notChecked, compared, missingConsumers } = result;
  const fields = { stream, context };
  const consumers =
    missingConsumers.length === 0
      ? undefined
      : `${stream}: these consumers are not in the archive: ${missingConsumers.join(', ')}. ` +
        'JetStream Backup restores them from the manifest; the NATS CLI does not.';
  return [
    ...(error?.code === 'streamNotFound'
      ? toFindings('error', [`${stream}: the stream does not exist. Check its name and the context.`], fields)
      : toFindings('error', [error?.message], {
          ...fields,
          kind: outcome === 'cancelled' ? 'canceled' : 'failed',
          ...stepsFieldOf([error]),
        })),
    ...toFindings('urgent', [notRestorable], fields),
    ...toFindings('urgent', describeConsumersAhead(stream, result.consumersAhead), {
      ...fields,
      steps: listRewindSteps(stream, result.consumersAhead),
    }),
    ...toFindings(compared === 'notCompared' ? 'error' : 'warning', [describeComparison(result)], fields),
    ...toFindings('warning', [result.temporaryLimits], { ...fields, steps: result.steps }),
    ...toFindings('warning', [notChecked, consumers], fields),
  ];
}

function describeMemoryStreams(streams: readonly StreamBackupResult[]): string | undefined {
  const names = streams.filter(({ needsFileStorage }) => needsFileStorage).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return `Before nats-server 2.15, the messages of ${joinFirstNames(names, 3)} can be restored only to file storage, not into memory.`;
}

/** Returns one note for all consumers that were saved at their ack floor. The plan of a restore names them. */
function describeRolledBackConsumers(streams: readonly StreamBackupResult[]): string | undefined {
  const count = streams.reduce((sum, { rolledBackConsumers = [] }) => sum + rolledBackConsumers.length, 0);
  if (count === 0) return undefined;
  return `Saved ${countOf(count, 'consumer')} with unacknowledged messages at the ack floor, so a restore redelivers the messages after it.`;
}

/** Replaces the steps that repeat the backup for one stream each with a single step, because only that can succeed. */
function combineRepetitions(findings: readonly Finding[], streamCount: number): Finding[] {
  const steps = collectSteps(findings).filter((step) => step.kind === 'repeatBackup');
  const exclude = steps.flatMap((step) => step.exclude);
  const combined: NextStep[] = exclude.length < streamCount ? [{ kind: 'repeatBackup', exclude }] : [];
  return findings.map((finding) =>
    finding.steps?.some(({ kind }) => kind === 'repeatBackup') ? { ...finding, steps: combined } : finding,
  );
}

/** Returns one line for each reason why streams got a full backup instead of an increment. */
function describeFullBackups(streams: readonly StreamBackupResult[]): string[] {
  const full = streams.filter(({ fullBecause }) => fullBecause !== undefined);
  return [...Map.groupBy(full, ({ fullBecause }) => fullBecause)].map(([reason, group]) => {
    const names = group.length <= 3 ? joinNames(group.map(({ name }) => name)) : countOf(group.length, 'stream');
    return `Full backup of ${names}: ${reason}`;
  });
}

function summarizeTotals(streams: readonly StreamBackupResult[]): string {
  const count = countOf(streams.length, 'stream');
  if (streams.every(({ outcome }) => outcome === 'configurationOnly')) return `Saved the configuration of ${count}`;
  const sumOf = (field: 'messages' | 'bytes' | 'archiveBytes') =>
    streams.reduce((sum, stream) => sum + stream[field], 0);
  const totals = `${countOf(sumOf('messages'), 'message')}, ${formatBytes(sumOf('bytes'))}`;
  const increments = streams.flatMap(({ increment }) => increment ?? []);
  if (increments.length === 0) return `Backed up and verified ${count} (${totals})`;
  const added = countOf(
    increments.reduce((sum, { messages }) => sum + messages, 0),
    'new message',
  );
  return `Backed up and verified ${count} (${totals}; ${countOf(increments.length, 'increment')} with ${added}; wrote ${formatBytes(sumOf('archiveBytes'))})`;
}
