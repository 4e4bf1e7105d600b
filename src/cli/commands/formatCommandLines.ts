import { basename } from 'node:path';
import type { RecoveryReport, RestoreAlternative, RunbookCommand } from '../../engine';
import { groupBy } from '../../engine/helpers';
import { storageFlags } from '../flags';
import type { Invocation } from '../readArguments';

/** Maximum number of command lines for one step. The next assessment shows more. */
const maxLines = 5;

interface Assessment {
  invocation: Invocation;
  /** Undefined if flags or variables specified the server. */
  context: string | undefined;
  report: RecoveryReport;
}

/** Returns the command lines that perform a runbook step. The tool cannot remove a peer, so that step uses the NATS CLI. */
export function formatCommandLines(
  { id, targets, elsewhere }: RunbookCommand,
  { invocation, context, report }: Assessment,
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
        .map(([source, group]) => tool('restore', source, ...flagEach('--stream', group), '--existing', 'replace'));
    case 'promoteMirror':
      return first.flatMap(({ stream }) => {
        const { command, mirrors = [] } = report.streams.find((each) => each.name === stream) ?? {};
        const candidates = command?.id === 'promoteMirror' ? [command.options.stream] : mirrors;
        return candidates.map((mirror) => tool('restore', '--from-mirror', mirror));
      });
    case 'removePeer':
      return first.flatMap(({ stream, server = '' }) =>
        stream === undefined ? [] : `nats stream cluster peer-remove ${quote(stream)} ${quote(server)} ${connection}`,
      );
    default:
      return [];
  }
}

/** Returns a sentence and a command line for another way to restore from the location of an invocation. */
export function describeAlternative(invocation: Invocation, alternative: RestoreAlternative): string[] {
  const goal =
    'source' in alternative
      ? `stream ${alternative.stream} from ${basename(alternative.source)} instead`
      : 'before' in alternative
        ? 'the state from before the latest loss'
        : 'only the other streams';
  return [`To restore ${goal}, run:`, `  ${formatRestoreCommand(invocation, alternative)}`];
}

function formatRestoreCommand(invocation: Invocation, alternative: RestoreAlternative): string {
  const { flags, streams = [], exclude = [] } = invocation;
  const context = flags.server === undefined ? flags.context : undefined;
  if ('source' in alternative) {
    const { source, stream } = alternative;
    return formatToolCommand(['restore', source, '--stream', stream, '--existing', 'replace'], invocation, context);
  }
  const excluded = 'exclude' in alternative ? [...exclude, ...alternative.exclude] : exclude;
  const words = [
    'restore',
    ...('before' in alternative ? ['--before', alternative.before] : []),
    ...streams.flatMap((each) => ['--stream', each]),
    ...excluded.flatMap((each) => ['--exclude', each]),
    '--existing',
    flags.existing ?? 'replace-empty',
  ];
  return formatToolCommand(words, invocation, context);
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
    .flatMap(([name, value]) => (typeof value === 'string' ? [`--${name}`, value] : [`--${name}`]));
}

/** Quotes a word for a POSIX shell, because names come from servers. */
function quote(word: string): string {
  return /^[\w./:-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
