import { basename } from 'node:path';
import { collectSteps, findEntryDeletion, type NextStep } from '../engine';
import { asOfTimeOf, countOf, joinNames, ShellCommand } from '../engine/helpers';
import { fileSelection, placement, recipients } from './commandSpec';
import { commandTable } from './commandTable';
import { formatApplyFlags, keepKeys, repeatCommand, repeatWithoutBackup } from './formatApplyFlags';
import { formatFlag, repeatFlags } from './formatFlags';
import { formatNatsCommand, type NatsCommand } from './formatNatsCommand';
import { formatConsumerFlags, formatRepairFlags, formatRestoreFlags, isCorrection } from './formatRestoreFlags';
import { findScope, formatToolCommand, type Command, type Scope } from './formatToolCommand';
import type { Line, Outcome } from './output';
import type { Invocation } from './readArguments';

/** A step with its command line for a POSIX shell. Text in angle brackets is a placeholder for the user to fill in. */
export type FormattedStep = NextStep & { goal: string; command: ShellCommand };

const maxPrintedSteps = 10;

/** The options of a backup, except for the keys, which every command gets in the same way. */
const backupFlags = commandTable.backup.flags.filter((name) => !recipients.some((each) => each === name));

/** Adds the command lines of an outcome's steps to it, as data and as the last lines of text. */
export async function withCommandLines(
  invocation: Invocation,
  outcome: Outcome,
  signal: AbortSignal,
): Promise<Outcome> {
  if (outcome.hasCommandLines) return outcome;
  const { steps: own, ...rest } = outcome;
  const steps = await formatNextSteps(invocation, collectSteps([{ steps: own }, outcome.error]), signal);
  if (steps.length === 0) return rest;
  const printed = new Set(outcome.details.map((line) => line.toString().trim()));
  const unprinted = steps.filter(({ command }) => !printed.has(command.toString()));
  const nextSteps = [...(outcome.nextSteps ?? []), ...toLines(unprinted)];
  return { ...rest, steps, ...(nextSteps.length > 0 && { nextSteps }) };
}

/** Returns a sentence and an indented command line for each step. */
export async function describeNextSteps(
  invocation: Invocation,
  steps: readonly NextStep[],
  signal?: AbortSignal,
): Promise<Line[]> {
  return toLines(await formatNextSteps(invocation, steps, signal));
}

/**
 * Renders steps as command lines with the invocation's connection, location and key options. Omits the steps that are not
 * commands in the tool. Never throws, because an error must not hide the result that the steps belong to.
 */
export async function formatNextSteps(
  invocation: Invocation,
  steps: readonly NextStep[],
  signal?: AbortSignal,
): Promise<FormattedStep[]> {
  if (steps.length === 0) return [];
  const scope = await findScope(invocation, signal);
  const formatted: FormattedStep[] = [];
  for (const step of steps) {
    const command = toCommand(step, scope);
    if (command === undefined) continue;
    const line =
      'subcommand' in command
        ? formatNatsCommand(command, invocation.flags, scope.context)
        : await formatToolCommand(command, scope);
    formatted.push({ ...step, goal: step.goal ?? command.goal, command: line });
  }
  return formatted;
}

/** Joins the resolutions that differ only in their stream, because a kill can leave many streams closed. */
function joinResolutions(steps: readonly FormattedStep[]): FormattedStep[] {
  const flagOf = (step: FormattedStep) => (step.kind === 'resolve' ? formatFlag('stream', step.stream) : []);
  // The flag follows `jetstream-backup restore --resolve ACTION`.
  const withFlags = (step: FormattedStep, flags: string[]) =>
    step.command.words.toSpliced(4, flagOf(step).length, ...flags);
  const groups = Map.groupBy(steps, (step) => (step.kind === 'resolve' ? JSON.stringify(withFlags(step, [])) : step));
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first?.kind !== 'resolve' || group.length === 1) return group;
    const command = new ShellCommand(withFlags(first, group.flatMap(flagOf)));
    const goal =
      first.resolution === 'dismiss'
        ? 'dismiss the records, if you have already recovered all these streams in another way'
        : `${first.goal}, and ${countOf(group.length - 1, 'other operation')}`;
    return { ...first, command, goal };
  });
}

function toLines(separate: readonly FormattedStep[]): Line[] {
  const steps = joinResolutions(separate);
  const lines = steps
    // The many keys of a bucket must not displace the other commands.
    .toSorted((a, b) => Number('bucket' in a) - Number('bucket' in b))
    .slice(0, maxPrintedSteps)
    .flatMap(({ goal, command }, index, printed) => [
      ...(printed[index - 1]?.goal === goal ? [] : [`To ${goal}, run:`]),
      command.indented(2),
    ]);
  const omitted = steps.length - maxPrintedSteps;
  return omitted > 0
    ? [...lines, `Not shown: ${countOf(omitted, 'more command')}. The output of --json has all of them.`]
    : lines;
}

function toCommand(
  step: NextStep,
  { invocation, location: ownLocation, name }: Scope,
): Command | NatsCommand | undefined {
  // Nothing can be written to the earlier versions of a bucket.
  if (asOfTimeOf(ownLocation) !== undefined && (step.kind === 'backUp' || step.kind === 'acceptLoss')) return undefined;
  // The correction would discard the user's own changes to the configuration. Its error says what to add to them.
  if ('config' in step && !('renameTo' in step) && invocation.flags.config !== undefined) return undefined;
  // These runs take their stream from a backup of their own.
  if (
    'replicas' in step &&
    (invocation.command === 'apply' ||
      (invocation.flags['from-mirror'] && !invocation.flags.existing) ||
      invocation.flags.resolve)
  )
    return undefined;
  switch (step.kind) {
    case 'repair':
      return {
        goal: `repair ${describeStreams(step.streams, 'the lost streams')}`,
        words: ['repair', ...formatRepairFlags(step, invocation)],
        archives: 'reads',
        saves: 'messages',
      };
    case 'applyConfiguration':
      return {
        goal: `apply the configuration of ${describeStreams(step.streams, 'the streams')}`,
        words: ['apply', step.source, ...formatFlag('stream', step.streams), '--update-streams'],
        saves: 'records',
      };
    case 'copyBackup':
      return { goal: 'copy the backup', words: ['copy', step.source, invocation.directory], namesLocations: true };
    case 'assess':
      if (invocation.command === 'assess') return undefined;
      return { goal: 'see the steps that recover the servers', words: ['assess'] };
    case 'acceptLoss':
      return {
        goal: 'accept the loss instead',
        words: ['status', ...formatFlag('accept-reset', step.streams)],
        isOffline: true,
      };
    case 'restore':
      // A drill selects its backups as a restore does, but a restore is no alternative to it.
      if (step.isAlternative && invocation.command === 'drill') return undefined;
      return {
        goal: `restore ${describeStreams(step.streams, 'the streams')}${step.source === undefined ? '' : ` from ${basename(step.source)}`}`,
        ...restoreFrom(
          step.source ?? (isCorrection(step) ? invocation.source : undefined),
          formatRestoreFlags(step, invocation),
        ),
        saves: step.existing === 'replace' || step.existing === 'merge' ? 'messages' : 'records',
      };
    case 'restoreConsumer': {
      const { stream, consumer, source, until, needsUntil } = step;
      const options = formatConsumerFlags(step);
      return {
        goal: `restore consumer ${consumer} of ${stream}`,
        ...((until === undefined && !needsUntil) || source !== undefined
          ? restoreFrom(source, options)
          : { words: ['restore', ...options] }),
        saves: 'records',
      };
    }
    case 'dismissConsumers':
      return {
        goal: 'keep the current positions instead',
        words: [
          'assess',
          ...formatFlag(
            'dismiss-consumer',
            step.consumers.map(({ stream, name }) => `${stream}/${name}`),
          ),
          ...repeatFlags(invocation.flags, ['system-context']),
        ],
      };
    case 'restoreEntries':
      return {
        goal: `restore entries of ${step.stream}`,
        ...restoreFrom(step.source, [...formatFlag('stream', step.stream), ...formatFlag('key', step.keys ?? '<KEY>')]),
        saves: 'messages',
      };
    case 'resolve': {
      const { stream, resolution, location } = step;
      return {
        goal: `${resolution.replace('-', ' ')} the operation on ${stream}`,
        words: [
          'restore',
          '--resolve',
          resolution,
          ...formatFlag('stream', stream),
          ...formatFlag('safety-directory', location),
        ],
        archives: 'reads',
        ...(location === undefined ? { saves: 'messages' } : { backups: { location, context: name } }),
      };
    }
    case 'backUp':
      return {
        goal: `back up ${describeStreams(step.streams, 'the streams')}`,
        words: ['backup', ...formatFlag('stream', step.streams)],
        archives: 'writes',
      };
    case 'repeatBackup':
      return {
        goal: `back up without ${describeStreams(step.exclude, 'the streams that cannot be saved')}`,
        words: ['backup', ...repeatFlags(invocation.flags, backupFlags), ...formatFlag('exclude', step.exclude)],
        archives: 'writes',
      };
    case 'promoteMirror':
      return {
        goal: `replace ${step.stream} with a copy of its mirror ${step.mirror}`,
        ...restoreFrom(undefined, [
          ...formatFlag('from-mirror', step.mirror),
          ...formatFlag('assume-lost', step.assumeLost),
        ]),
        saves: 'messages',
      };
    case 'removePeer':
      return {
        goal: `remove ${step.server} from ${step.stream}`,
        subcommand: 'stream cluster peer-remove',
        operands: [step.stream, step.server],
      };
    case 'removeServer':
      return {
        goal: `remove ${step.server} from the cluster`,
        subcommand: 'server cluster peer-remove',
        operands: [step.peerId ?? step.server],
        flags: formatFlag('js-domain', step.domain),
        needsSystemContext: true,
        contextPlaceholder: step.needsOtherContext && '<SYSTEM-CONTEXT WITHOUT A DOMAIN>',
      };
    case 'stepDown': {
      const { stream, consumer, preferred } = step;
      return {
        goal: 'move the leaders',
        subcommand: `${consumer === undefined ? 'stream' : 'consumer'} cluster step-down`,
        operands: consumer === undefined ? [stream] : [stream, consumer],
        flags: formatFlag('preferred', preferred),
      };
    }
    case 'resetConsumer':
      return { goal: 'reset the consumer', subcommand: 'request', operands: [step.subject, `{"seq":${step.seq}}`] };
    case 'deleteKey':
    case 'deleteObject':
      return {
        goal: `delete the entries of ${step.bucket} that are deleted in its backup`,
        ...findEntryDeletion(step)!,
      };
    case 'salvage':
      return {
        goal: 'save the intact messages as a backup',
        words: ['salvage', step.source ?? '<COPY OF THE STORE DIRECTORY>'],
        isOffline: true,
        archives: 'writes',
      };
    case 'saveConfiguration':
      return {
        goal: "save the server's configuration",
        words: [
          'export',
          step.directory ?? '<FOLDER>',
          ...formatFlag('stream', step.streams),
          ...repeatFlags(invocation.flags, ['exclude-consumer']),
          ...formatFlag('exclude-consumer', step.excludeConsumers),
        ],
        isLocal: true,
      };
    case 'applyPlan':
      return {
        goal: 'apply all changes',
        words: ['apply', step.source, ...formatApplyFlags(step, invocation)],
        archives: 'reads',
        saves: step.backsUp ? 'messages' : 'records',
      };
    case 'repeatWithoutBackup':
      return {
        goal: 'proceed without a safety backup',
        words: repeatWithoutBackup(invocation),
        ...keepKeys(invocation),
        // A recreation always takes a safety backup.
        saves: invocation.flags.recreate ? 'messages' : 'records',
      };
    case 'repeatConfirmed':
      return {
        goal: 'confirm this plan',
        words: repeatCommand(invocation, { confirm: step.confirm, yes: true }),
        ...keepKeys(invocation),
        saves: 'records',
      };
    case 'recreate':
      return {
        goal: `recreate ${describeStreams(step.streams, 'the streams')} and keep the messages and consumer positions`,
        words: [
          'apply',
          step.source,
          ...repeatFlags(invocation.flags, [...fileSelection, 'delete', ...placement]),
          '--update-streams',
          '--recreate',
        ],
        archives: 'reads',
        saves: 'messages',
      };
    case 'undoPlan':
      return {
        goal: 'undo the updates',
        words: ['apply', step.source, '--update-streams', ...formatFlag('recreate', step.recreates)],
        ...(step.recreates ? { archives: 'reads', saves: 'messages' } : { ...keepKeys(invocation), saves: 'records' }),
      };
    case 'showMessages':
    case 'addBackupLocation':
    case 'addPrivateKey':
    case 'updateStorageCredentials':
      // Only VS Code has these commands.
      return undefined;
  }
}

function describeStreams(streams: readonly string[] | undefined, otherwise: string): string {
  return streams === undefined || streams.length === 0 || streams.length > 3 ? otherwise : joinNames(streams);
}

function restoreFrom(source: string | undefined, options: string[]): Pick<Command, 'words' | 'archives' | 'backups'> {
  if (source === undefined) return { words: ['restore', ...options], archives: 'reads' };
  return { words: ['restore', source, ...options], archives: 'reads', backups: { source } };
}
