import { basename } from 'node:path';
import type { RecoveryReport, RestoreAlternative, RestoreConsumersResult, RunbookCommand } from '../../engine';
import { descriptorOf, groupBy } from '../../engine/helpers';
import { placement, recipients } from '../commandTable';
import { findContextArgument } from '../findContext';
import { connectionFlags, storageFlags } from '../flags';
import type { Invocation } from '../readArguments';

/** Maximum number of command lines for one step. The next assessment shows more. */
const maxLines = 5;

/** The options that a suggested restore keeps, because it would otherwise write something else or fail. */
const repeatedRestoreFlags = [
  'as-of',
  'rename-to',
  'until',
  'subject',
  'keep-outputs',
  ...placement,
  'safety-directory',
  'identity',
  ...recipients,
  'allow-programs',
  'dry-run',
] as const;

interface CommandScope {
  invocation: Invocation;
  /** Undefined if flags or variables specified the server. */
  context: string | undefined;
  report: RecoveryReport;
}

/** Returns the command lines that perform a runbook step. The tool cannot remove a peer, so that step uses the NATS CLI. */
export function formatCommandLines(
  { id, targets, elsewhere }: RunbookCommand,
  { invocation, context, report }: CommandScope,
): string[] {
  if (elsewhere) return [];
  const connection = formatConnection(context);
  const tool = (...words: string[]) => formatToolCommand(words, invocation, context);
  const flagEach = (flag: string, each: RunbookCommand['targets']) => each.flatMap(({ stream = '' }) => [flag, stream]);
  const first = targets.slice(0, maxLines);
  switch (id) {
    case 'backupStream':
      return [tool('backup', ...(targets.length > maxLines ? [] : flagEach('--stream', targets)))];
    case 'restoreStream':
      return [...groupBy(targets, ({ source = '' }) => source)]
        .slice(0, maxLines)
        .map(([source, group]) =>
          tool('restore', source, ...flagEach('--stream', group), ...formatExisting('replace')),
        );
    case 'restoreConsumers':
      return first.map(({ stream = '', consumer = '' }) => {
        const { consumersAhead = [] } = report.streams.find((each) => each.name === stream) ?? {};
        const needsStart = consumersAhead.some(({ name, remedy }) => name === consumer && remedy === 'startSequence');
        const position = ['--until', '0', ...(needsStart ? ['--start-sequence'] : [])];
        return formatConnectedCommand(
          ['restore', '--stream', stream, '--consumer', consumer, ...position],
          invocation,
          context,
        );
      });
    case 'promoteMirror':
      return first.flatMap(({ stream }) => {
        const { command, mirrors = [] } = report.streams.find((each) => each.name === stream) ?? {};
        const candidates = command?.id === 'promoteMirror' ? [command.options.stream] : mirrors;
        return candidates.map((mirror) => tool('restore', '--from-mirror', mirror, '--next-sequence', 'auto'));
      });
    case 'removePeer':
      return first.flatMap(({ stream, server = '' }) =>
        stream === undefined ? [] : `nats stream cluster peer-remove ${quote(stream)} ${quote(server)} ${connection}`,
      );
    default:
      return [];
  }
}

/** Returns a sentence and a command line for each other way to restore from the location of an invocation. */
export async function describeAlternatives(
  invocation: Invocation,
  alternatives: readonly RestoreAlternative[],
): Promise<string[]> {
  if (alternatives.length === 0) return [];
  const { flags } = invocation;
  const context = await findSuggestedContext(invocation);
  const options = repeatedRestoreFlags.flatMap((name) => formatFlag(name, flags[name])).map(replaceDescriptor);
  return alternatives.flatMap((alternative, index) => {
    const words = ['restore', ...formatSelection(invocation, alternative), ...options];
    return [
      `To ${describeGoal(alternative, index === 0)}, run:`,
      `  ${formatConnectedCommand(words, invocation, context)}`,
    ];
  });
}

/** Returns a sentence and the command lines that move consumers back to where they were. */
export async function describeConsumerUndo(
  invocation: Invocation,
  { stream, consumers }: RestoreConsumersResult,
): Promise<string[]> {
  const moved = consumers.filter(
    ({ previousSeq, wasAhead, action, error }) =>
      previousSeq !== undefined && !wasAhead && action !== 'unchanged' && error === undefined,
  );
  if (moved.length === 0) return [];
  const { flags } = invocation;
  const context = await findContextArgument(invocation);
  const options = (['start-sequence', 'safety-directory', 'allow-programs'] as const).flatMap((name) =>
    formatFlag(name, flags[name]),
  );
  const lines = moved.slice(0, maxLines).map(({ name, previousSeq = '1' }) => {
    const words = [
      'restore',
      '--stream',
      stream,
      '--consumer',
      name,
      '--until',
      String(BigInt(previousSeq) - 1n),
      ...options,
    ];
    return `  ${formatConnectedCommand(words, invocation, context)}`;
  });
  const rest = moved.length > maxLines ? ['For the other consumers, use the sequences in positions.txt.'] : [];
  return ['To return to the previous position, run:', ...lines, ...rest];
}

/** Returns the function that formats the commands which the engine's messages suggest. Never throws. */
export async function createCommandFormat(invocation: Invocation): Promise<(words: readonly string[]) => string> {
  // A command that needs the context reports the error itself.
  const context = await findSuggestedContext(invocation).catch(() => undefined);
  const options = formatFlag('allow-programs', invocation.flags['allow-programs']);
  return (words) => formatConnectedCommand([...words, ...options], invocation, context);
}

async function findSuggestedContext(invocation: Invocation): Promise<string | undefined> {
  const { command, flags } = invocation;
  // `status --name` uses no context, so the selected one may belong to another server.
  return command === 'status' && flags.name !== undefined ? flags.context : await findContextArgument(invocation);
}

/** Replaces the path that a shell gave to `<(…)`, which no other command can read. */
function replaceDescriptor(word: string): string {
  return (descriptorOf(word) ?? 0) > 0 ? '<KEY FILE>' : word;
}

function describeGoal(alternative: RestoreAlternative, isFirst: boolean): string {
  if ('source' in alternative)
    return `restore stream ${alternative.stream} from ${basename(alternative.source)} instead`;
  if ('exclude' in alternative) return 'restore only the other streams';
  if (alternative.replace === undefined) return 'restore the state from before the latest loss';
  return isFirst
    ? 'replace the affected streams with their state from before the latest loss'
    : 'also replace the streams that have held messages since that loss';
}

function formatSelection({ flags, streams = [], exclude = [] }: Invocation, alternative: RestoreAlternative): string[] {
  const replacing = formatExisting('replace', flags['next-sequence']);
  if ('source' in alternative) return [alternative.source, '--stream', alternative.stream, ...replacing];
  const selection = [...formatFlag('stream', streams), ...formatFlag('exclude', exclude)];
  const existing = formatExisting(flags.existing ?? 'replace-empty', flags['next-sequence']);
  if ('exclude' in alternative) return [...selection, ...formatFlag('exclude', alternative.exclude), ...existing];
  const { before, replace } = alternative;
  return replace === undefined
    ? ['--before', before, ...selection, ...existing]
    : ['--before', before, ...formatFlag('stream', replace), ...replacing];
}

/** Returns the flags for existing streams. A suggested replace never reuses sequences. */
function formatExisting(mode: string, nextSequence = mode.startsWith('replace') ? 'auto' : undefined): string[] {
  return ['--existing', mode, ...formatFlag('next-sequence', nextSequence)];
}

function formatFlag(name: string, value: string | boolean | readonly string[] | undefined): string[] {
  return [value ?? []].flat().flatMap((each) => (typeof each === 'string' ? [`--${name}`, each] : [`--${name}`]));
}

/** Formats a command that also needs the connection flags which the invocation adds to its context. */
function formatConnectedCommand(words: readonly string[], invocation: Invocation, context: string | undefined): string {
  const line = formatToolCommand(words, invocation, context);
  const hasConnectionFlags = Object.keys(invocation.flags).some((name) => Object.hasOwn(connectionFlags, name));
  return context !== undefined && hasConnectionFlags ? `${line} ${formatConnection(undefined)}` : line;
}

function formatToolCommand(words: readonly string[], invocation: Invocation, context: string | undefined): string {
  const { name, directory } = invocation.flags;
  const location = [...(name ? ['--name', name] : []), ...(directory ? ['--directory', invocation.directory] : [])];
  const quoted = [...words, ...location, ...formatStorageFlags(invocation)].map(quote);
  return `jetstream-backup ${quoted.join(' ')} ${formatConnection(context)}`;
}

/** Never repeats the connection flags, which can contain secrets. */
function formatConnection(context: string | undefined): string {
  return context === undefined ? '<CONNECTION OPTIONS>' : `--context ${quote(context)}`;
}

/** Returns the object storage flags that were specified, which the suggested commands need too. */
function formatStorageFlags({ flags }: Invocation): string[] {
  return Object.entries(flags)
    .filter(([name]) => Object.hasOwn(storageFlags, name))
    .flatMap(([name, value]) => formatFlag(name, value));
}

/** Quotes a word for a POSIX shell, because names come from servers. */
function quote(word: string): string {
  return /^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
