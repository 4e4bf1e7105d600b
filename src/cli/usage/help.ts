import { parseArgs } from 'node:util';
import type { CommandMode, CommandSpec } from '../commandSpec';
import { commandTable, isCommand, type CommandName } from '../commandTable';
import { flags, type Flag, type FlagName } from '../flags';
import { readVersion } from '../installation';
import { wrapText } from '../wrapText';
import { completionScripts } from './completionScripts';
import { helpTopics } from './helpTopics';

const toolName = 'jetstream-backup';
const maxLineLength = 80;
const flagColumnWidth = 28;

/** The common flags that the help of every command lists. The others are in the topics. */
const mainCommonFlags = ['context', 'directory', 'name'] as const;

/** The help of the flags that select several accounts. */
const selectorHelp = {
  context: 'NATS CLI context, .json context file, or folder of such files; * matches any text',
  name: `${flags.name.help}; * matches any text`,
};

const exitCodeRows: Row[] = [
  ['0    ok', 'The command completed; run status to check for data loss'],
  ['1    failed', 'The command failed without a result'],
  ['2    invalid', 'An option or a confirmation is missing, unknown or invalid'],
  ['3    incomplete', 'Part of the result is missing or unverified'],
  ['4    damaged', 'The backup is damaged, or failed a drill'],
  ['5    drifted', 'The server, files or backups differ'],
  ['6    overdue', 'A stream has no good backup, or none that is recent enough'],
  ['7    reset', 'A data loss is neither repaired nor accepted'],
  ['8    degraded', 'A stream is lost or needs an action'],
  ['9    incompatible', 'A drill failed on another server version'],
  ['130  cancelled', 'Stopped by Ctrl-C or SIGTERM; completed streams are kept'],
];

type Row = readonly [left: string, right: string];

/**
 * Returns the help, the version or a completion script if the arguments ask for it. Otherwise returns undefined. Needs no
 * engine code, so it is fast.
 */
export function findRequestedText(args: string[]): string | undefined {
  const { values, positionals } = parseArgs({ args, options: flags, strict: false });
  const [first = '', second = ''] = positionals;
  if (first === 'help') return formatHelp(second, values);
  // In `restore --consumer --help`, the parser takes the last word for a value.
  if (values['help'] === true || (args.at(-1) === '--help' && !args.includes('--'))) return formatHelp(first, values);
  if (first === 'completion') return args.length === 2 ? completionScripts.get(second)?.() : undefined;
  return values['version'] === true || first === 'version' ? `${readVersion()}\n` : undefined;
}

/** Returns the list of commands. */
export function formatOverview(): string {
  const commands = Object.entries(commandTable).map(([name, { summary }]): Row => [name, summary]);
  return joinSections([
    formatParagraph('Backs up and restores NATS JetStream. Only restore, repair and apply write to a server.'),
    `Usage: ${toolName} <command> [options]`,
    formatTable('Commands', [...commands, ['completion', 'Print a completion script for bash, zsh or fish']]),
    formatTable('More help', [
      ['help <command>', "A command's options and examples"],
      ...[...helpTopics.keys()].map((topic): Row => [`help ${topic}`, `The ${topic} options that commands share`]),
      ['--version', flags.version.help],
    ]),
    formatTable('Exit codes', exitCodeRows),
  ]);
}

export function formatCompletionHelp(): string {
  return joinSections([
    `Usage: ${toolName} completion <${[...completionScripts.keys()].join('|')}>`,
    'Prints a script that completes commands, options, context names and paths.',
    formatTable("To load it, add a line to the shell's startup file", [
      ['~/.bashrc', `eval "$(${toolName} completion bash)"`],
      ['~/.zshrc, after compinit', `source <(${toolName} completion zsh)`],
      ['~/.config/fish/config.fish', `${toolName} completion fish | source`],
    ]),
  ]);
}

/** @param specified The flags on the command line, which can select a mode. */
function formatHelp(subject: string, specified: object): string {
  if (isCommand(subject)) {
    const spec: CommandSpec = commandTable[subject];
    const mode = spec.modes?.find(({ flag }) => flag in specified);
    return mode === undefined ? formatCommandHelp(subject, spec) : formatCommandHelp(subject, narrowToMode(spec, mode));
  }
  const topic = helpTopics.get(subject);
  if (topic === undefined) return subject === 'completion' ? formatCompletionHelp() : formatOverview();
  return joinSections([formatParagraph(topic.description), formatFlags('Options', topic.flags)]);
}

function narrowToMode(spec: CommandSpec, mode: CommandMode): CommandSpec {
  const { flag, ownFlags = [], description, examples, flagHelp = {} } = mode;
  return {
    ...spec,
    arguments: [...(mode.acceptsSource ? spec.arguments : []), formatFlagSyntax(flag)],
    flags: [flag, ...ownFlags, ...mode.flags],
    flagGroups: {},
    modes: [],
    description,
    examples,
    flagHelp,
  };
}

function formatCommandHelp(name: CommandName, spec: CommandSpec): string {
  const { flagGroups = {}, modes = [] } = spec;
  const groups = { ...flagGroups, 'Other operations (add --help for their options)': modes.map(({ flag }) => flag) };
  const grouped = [...Object.values(groups).flat(), ...modes.flatMap(({ ownFlags = [] }) => ownFlags)];
  const others = [...spec.flags.filter((flag) => !grouped.includes(flag)), ...mainCommonFlags, 'json' as const];
  const topics = [...(spec.connects ? ['connection'] : []), ...(spec.isLocal ? [] : ['storage']), 'output'];
  const hasLists = spec.selectsAccounts !== undefined || spec.flags.some((flag) => 'multiple' in flags[flag]);
  return joinSections([
    `Usage: ${[toolName, name, ...spec.arguments].join(' ')} [options]`,
    formatParagraph(spec.description),
    ['Examples:', ...spec.examples.map(formatExample)].join('\n'),
    ...Object.entries({ ...groups, Options: others })
      .filter(([, names]) => names.length > 0)
      .map(([title, names]) => formatFlags(title, names, spec)),
    [
      ...(hasLists ? ['An option with "..." may be repeated.'] : []),
      `More options: ${toolName} ${topics.map((topic) => `help ${topic}`).join(', ')}`,
    ].join('\n'),
  ]);
}

/** Continues a long example on the next line before a flag, as a POSIX shell allows. */
function formatExample(example: string): string {
  const text = `  ${toolName} ${example}`;
  if (text.length <= maxLineLength) return text;
  const flagStart = text.lastIndexOf(' --', maxLineLength - 2);
  const end = flagStart < 0 ? text.lastIndexOf(' ', maxLineLength - 2) : flagStart;
  return `${text.slice(0, end)} \\\n     ${text.slice(end)}`;
}

function formatFlags(
  title: string,
  names: readonly FlagName[],
  { flagHelp = {}, selectsAccounts = [] }: Partial<CommandSpec> = {},
): string {
  const rows = names.map((name): Row => {
    const selector = selectsAccounts.find((each) => each === name);
    return selector
      ? [`${formatFlagSyntax(name)}...`, selectorHelp[selector]]
      : [formatFlagSyntax(name), flagHelp[name] ?? flags[name].help];
  });
  return formatTable(title, rows, flagColumnWidth);
}

function formatFlagSyntax(name: FlagName): string {
  const { short, value, multiple }: Flag = flags[name];
  return [short && `-${short}, `, `--${name}`, value && ` <${value}>`, multiple && '...'].join('');
}

function formatTable(
  title: string,
  rows: readonly Row[],
  leftWidth = Math.max(...rows.map(([left]) => left.length)) + 2,
): string {
  const lines = rows.flatMap(([left, right]) => {
    const texts = [...(left.length < leftWidth ? [] : ['']), ...wrapText(right, maxLineLength - leftWidth - 2)];
    return texts.map((text, index) => `  ${(index === 0 ? left : '').padEnd(leftWidth)}${text}`.trimEnd());
  });
  return [`${title}:`, ...lines].join('\n');
}

function formatParagraph(text: string): string {
  return wrapText(text, maxLineLength).join('\n');
}

function joinSections(sections: readonly string[]): string {
  return `${sections.join('\n\n')}\n`;
}
