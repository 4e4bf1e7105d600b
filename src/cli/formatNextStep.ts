import { basename } from 'node:path';
import {
  collectSteps,
  findCommandNeeds,
  identifySource,
  type IdentifiedSource,
  type CommandNeeds,
  type NextStep,
} from '../engine';
import { asOfTimeOf, countOf, groupBy, joinNames, quoteShellWord } from '../engine/helpers';
import { commandTable, fileSelection, placement, recipients, type CommandSpec } from './commandTable';
import { findContext } from './findContext';
import { connectionFlags, flagVariables, storageFlags } from './flags';
import { formatApplyFlags, keepKeys, repeatCommand, repeatWithoutBackup } from './formatApplyFlags';
import { formatFlag, hideSecrets, namesOf, repeatFlags } from './formatFlags';
import { formatNatsCommand, type NatsCommand } from './formatNatsCommand';
import { formatConsumerFlags, formatRepairFlags, formatRestoreFlags, isCorrection } from './formatRestoreFlags';
import { assertUsableSafetyLocation, findBackupLocation, findSafetyLocation } from './locations';
import type { Outcome } from './output';
import type { Invocation } from './readArguments';
import { unnamedServer } from './resolveConnection';

/** A step with its command line for a POSIX shell. Text in angle brackets is a placeholder for the user to fill in. */
export type FormattedStep = NextStep & { goal: string; command: string };

/** The words of a step's command, and the groups of options that it takes from the invocation. */
interface Command extends NatsCommand {
  goal: string;
  /** True if it is a command of the NATS CLI, because the tool has none for the step. */
  isNatsCli?: true;
  /** True if the command needs no server. */
  isOffline?: true;
  /** True if the command rejects the flags of object storage. */
  isLocal?: true;
  /** Whether the command reads archives or only writes them. */
  archives?: 'reads' | 'writes';
  /** The backups that determine the keys. Default: those of the invocation. */
  backups?: Parameters<typeof findCommandNeeds>[0];
  /** The data that the command saves in the safety location. Only `records` may go to a new default folder. */
  saves?: 'messages' | 'records';
}

/** The server and the backups of an invocation. */
interface Scope {
  invocation: Invocation;
  source: IdentifiedSource | undefined;
  /** Value of `--context`. Undefined if the invocation used no context. */
  context: string | undefined;
  /** False if the invocation has examined only backups, which may have been taken with other connection flags. */
  hasConnected: boolean;
  location: string;
  /** Name of the backups in the location. */
  name: string;
  findCommandNeeds(backups: Command['backups']): Promise<CommandNeeds | undefined>;
}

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
  const unprinted = steps.filter(({ command }) => !outcome.details.some((line) => line.trim() === command));
  const nextSteps = [...(outcome.nextSteps ?? []), ...toLines(unprinted)];
  return { ...rest, steps, ...(nextSteps.length > 0 && { nextSteps }) };
}

/** Returns a sentence and an indented command line for each step. */
export async function describeNextSteps(
  invocation: Invocation,
  steps: readonly NextStep[],
  signal?: AbortSignal,
): Promise<string[]> {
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
    const line = command.isNatsCli
      ? formatNatsCommand(command, invocation.flags, scope.context)
      : await formatToolCommand(command, scope);
    formatted.push({ ...step, goal: step.goal ?? command.goal, command: line });
  }
  return formatted;
}

/** Joins the resolutions that differ only in their stream, because a kill can leave many streams closed. */
function joinResolutions(steps: readonly FormattedStep[]): FormattedStep[] {
  const flagOf = (step: FormattedStep) =>
    step.kind === 'resolve' ? formatFlag('stream', step.stream).map(quoteShellWord).join(' ') : '';
  const groups = groupBy(steps, (step) => (step.kind === 'resolve' ? step.command.replace(flagOf(step), '') : step));
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first?.kind !== 'resolve' || group.length === 1) return group;
    const command = first.command.replace(flagOf(first), () => group.map(flagOf).join(' '));
    const goal =
      first.resolution === 'dismiss'
        ? 'dismiss the records, if you have already recovered all these streams in another way'
        : `${first.goal}, and ${countOf(group.length - 1, 'other operation')}`;
    return { ...first, command, goal };
  });
}

function toLines(separate: readonly FormattedStep[]): string[] {
  const steps = joinResolutions(separate);
  const lines = steps
    // The many keys of a bucket must not displace the other commands.
    .toSorted((a, b) => Number(a.kind === 'deleteKey') - Number(b.kind === 'deleteKey'))
    .slice(0, maxPrintedSteps)
    .flatMap(({ goal, command }, index, printed) => [
      ...(printed[index - 1]?.goal === goal ? [] : [`To ${goal}, run:`]),
      `  ${command}`,
    ]);
  const omitted = steps.length - maxPrintedSteps;
  return omitted > 0
    ? [...lines, `Not shown: ${countOf(omitted, 'more command')}. The output of --json has all of them.`]
    : lines;
}

async function findScope(invocation: Invocation, signal: AbortSignal | undefined): Promise<Scope> {
  const { command, flags } = invocation;
  const spec: CommandSpec = commandTable[command];
  // With `--name`, a command without a server uses no context, so the selected one may belong to another server.
  const isUnrelated = !spec.connects && flags.name !== undefined && flags.context === undefined;
  const context = isUnrelated ? undefined : await findContext(invocation).catch(() => undefined);
  const source =
    invocation.source === undefined ? undefined : await identifySource(invocation.source).catch(() => undefined);
  const location = findBackupLocation(invocation, source);
  const name = flags.name ?? context?.name ?? source?.set?.context ?? unnamedServer;
  const find = (backups: NonNullable<Command['backups']>) => findCommandNeeds(backups, signal).catch(() => undefined);
  let ownNeeds: Promise<CommandNeeds | undefined> | undefined;
  return {
    invocation,
    source,
    context: context?.path ?? context?.name,
    hasConnected: spec.connects === true,
    location,
    name,
    findCommandNeeds: (backups) =>
      backups === undefined ? (ownNeeds ??= find({ location, context: name })) : find(backups),
  };
}

function toCommand(step: NextStep, { invocation, location: ownLocation, name }: Scope): Command | undefined {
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
    case 'assess':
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
        words: ['stream', 'cluster', 'peer-remove', step.stream, step.server],
        isNatsCli: true,
      };
    case 'removeServer':
      return {
        goal: `remove ${step.server} from the cluster`,
        words: ['server', 'cluster', 'peer-remove', step.server, ...formatFlag('js-domain', step.domain)],
        isNatsCli: true,
        needsSystemContext: true,
        contextPlaceholder: step.needsOtherContext && '<SYSTEM-CONTEXT WITHOUT A DOMAIN>',
      };
    case 'stepDown': {
      const { stream, consumer, preferred } = step;
      const group = consumer === undefined ? [stream] : [stream, consumer];
      return {
        goal: 'move the leaders',
        words: [
          consumer === undefined ? 'stream' : 'consumer',
          ...['cluster', 'step-down', ...group],
          ...(preferred === undefined ? [] : ['--preferred', preferred]),
        ],
        isNatsCli: true,
      };
    }
    case 'resetConsumer':
      return {
        goal: 'reset the consumer',
        words: ['request'],
        operands: [step.subject, `{"seq":${step.seq}}`],
        isNatsCli: true,
      };
    case 'deleteKey':
      return {
        goal: `delete the keys of ${step.bucket} that are deleted in its backup`,
        words: ['kv', 'del', '--force'],
        operands: [step.bucket, step.key],
        isNatsCli: true,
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
        goal: 'run this plan',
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

async function formatToolCommand(command: Command, scope: Scope): Promise<string> {
  const { flags } = scope.invocation;
  const words = [
    ...command.words,
    ...(await formatSafetyFlags(command, scope)),
    ...(await formatKeyFlags(command, scope)),
    ...formatFlag('no-encryption', mustReplaceRecipients(command, scope)),
    ...repeatFlags(flags, ['allow-programs']),
    ...formatLocationFlags(command, scope),
    ...(command.isLocal ? [] : repeatFlags(flags, namesOf(storageFlags))),
  ];
  const connection = command.isOffline
    ? formatFlag('context', scope.context).map(quoteShellWord)
    : await formatConnection(scope);
  return ['jetstream-backup', ...words.map(quoteShellWord), ...connection].join(' ');
}

/** Returns whether a command would otherwise use the recipients of a variable that the invocation has replaced. */
function mustReplaceRecipients({ words, archives, saves }: Command, { invocation: { flags } }: Scope): boolean {
  const isReplaced = flags['no-encryption'] === true && process.env[flagVariables['recipients-file']] !== undefined;
  return isReplaced && (archives ?? saves) !== undefined && !words.includes('--no-encryption');
}

async function formatSafetyFlags({ saves }: Command, { invocation, source, name }: Scope): Promise<string[]> {
  if (saves === undefined) return [];
  try {
    const location = findSafetyLocation(invocation, source);
    if (invocation.flags['safety-directory'] !== undefined) return ['--safety-directory', location];
    await assertUsableSafetyLocation(invocation, { location, context: name }, saves === 'records');
    return [];
  } catch {
    return ['--safety-directory', '<SAFETY FOLDER>'];
  }
}

async function formatKeyFlags({ archives, backups }: Command, scope: Scope): Promise<string[]> {
  if (archives === undefined) return [];
  const { flags, variables } = scope.invocation;
  const publicKeys = repeatFlags(flags, recipients);
  if (archives === 'writes') {
    // The keys in a manifest are not suggested, because anyone who can write to the location can change them.
    const isMissing = publicKeys.length === 0 && (await scope.findCommandNeeds(backups))?.needsRecipients;
    return isMissing ? ['--recipient', '<PUBLIC KEY>'] : publicKeys;
  }
  // A safety backup that is encrypted to the recipients needs the private key too.
  const isMissing =
    flags.identity === undefined && (publicKeys.length > 0 || (await scope.findCommandNeeds(backups))?.needsIdentity);
  const identity = isMissing ? [variables.identity ?? '<KEY FILE>'] : flags.identity;
  return [...repeatFlags({ identity }, ['identity']), ...publicKeys];
}

/** Returns the flags that select the backups. An address already includes the time of `--as-of`. A variable becomes a flag, because a job's log is read in another shell. */
function formatLocationFlags({ backups }: Command, { invocation, context, location, name }: Scope): string[] {
  const { flags, variables, directory } = invocation;
  const hasSource = backups !== undefined && 'source' in backups;
  const needsName = flags.name !== undefined || (context === undefined && !hasSource);
  const needsDirectory = (flags.directory ?? variables.directory) !== undefined || location !== directory;
  return [...(needsName ? ['--name', name] : []), ...(needsDirectory ? ['--directory', location] : [])];
}

/** Returns the quoted flags that lead to the same server and account, with placeholders for secrets. */
async function formatConnection(scope: Scope): Promise<string[]> {
  const { context, hasConnected } = scope;
  const { flags } = scope.invocation;
  const shown = hideSecrets(flags);
  const words = [...formatFlag('context', context), ...repeatFlags(shown, ['no-context', ...namesOf(connectionFlags)])];
  const isServerKnown = context !== undefined || flags.server !== undefined;
  const isComplete =
    isServerKnown && (hasConnected || !(await scope.findCommandNeeds(undefined))?.needsConnectionOptions);
  return [...words.map(quoteShellWord), ...(isComplete ? [] : ['<CONNECTION OPTIONS>'])];
}
