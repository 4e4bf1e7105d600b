import { parseArgs } from 'node:util';
import { commandTable, isCommand, type CommandName, type CommandSpec } from './commandTable';
import { commonFlags, connectionFlags, flags, storageFlags, type Flag, type FlagName } from './flags';
import { readVersion } from './installation';

const toolName = 'jetstream-backup';
const maxLineLength = 100;
const leftColumnWidth = 31;

const exitCodeRows: Row[] = [
  ['0    ok', 'The command completed and found no problems'],
  ['1    failed', 'The command failed without a result'],
  ['2    invalid', 'An option or a confirmation is missing, unknown or invalid'],
  ['3    incomplete', 'Part of the result is missing or unverified'],
  ['4    damaged', 'The backup is damaged, or failed a drill'],
  ['5    drifted', 'The server differs from the files'],
  ['6    overdue', 'A stream has no good backup, or none that is recent enough'],
  ['7    reset', 'A stream lost messages, and the loss is neither restored nor accepted'],
  ['8    degraded', 'A stream is lost or needs an action'],
  ['9    incompatible', 'A drill failed on another server version'],
  ['130  cancelled', 'Interrupted by Ctrl-C or SIGTERM; completed streams are kept'],
];

type Row = readonly [left: string, right: string];

/**
 * Returns the help or the version if the arguments ask for it. Otherwise returns undefined. Needs no engine code, so
 * it is fast.
 */
export function findRequestedText(args: string[]): string | undefined {
  const { values, positionals } = parseArgs({ args, options: flags, strict: false });
  const [first = '', second = ''] = positionals;
  if (first === 'help') return isCommand(second) ? formatCommandHelp(second) : formatOverview();
  if (values['help'] === true) return isCommand(first) ? formatCommandHelp(first) : formatOverview();
  return values['version'] === true ? `${readVersion()}\n` : undefined;
}

/** Returns the list of commands. */
export function formatOverview(): string {
  const commands = Object.entries(commandTable).map(([name, spec]): Row => [formatSyntax(name, spec), spec.summary]);
  return joinSections([
    'Backs up and restores NATS JetStream. Only restore and apply write to a server.',
    `Usage: ${toolName} <command> [options]`,
    formatTable('Commands', commands),
    formatTable('Exit codes', exitCodeRows),
    `Run "${toolName} <command> --help" for a command's options and examples,\nand "${toolName} --version" for the version.`,
  ]);
}

function formatCommandHelp(name: CommandName): string {
  const spec: CommandSpec = commandTable[name];
  const formatFlags = (title: string, names: readonly string[]) =>
    names.length === 0
      ? []
      : [
          formatTable(
            title,
            (names as FlagName[]).map((each) => toFlagRow(each, spec)),
          ),
        ];
  return joinSections([
    `Usage: ${toolName} ${formatSyntax(name, spec)} [options]`,
    wrap(spec.description, maxLineLength).join('\n'),
    ['Examples:', ...spec.examples.map((example) => `  ${toolName} ${example}`)].join('\n'),
    ...formatFlags('Options', spec.flags),
    ...formatFlags('Common options', Object.keys(commonFlags)),
    ...formatFlags('Connection', spec.connects ? Object.keys(connectionFlags) : []),
    ...formatFlags('Object storage', spec.isLocal ? [] : Object.keys(storageFlags)),
  ]);
}

function toFlagRow(name: FlagName, { flagHelp }: CommandSpec): Row {
  const { short, value }: Flag = flags[name];
  const help = flagHelp?.[name] ?? flags[name].help;
  return [`${short === undefined ? '' : `-${short}, `}--${name}${value === undefined ? '' : ` <${value}>`}`, help];
}

function formatSyntax(name: string, spec: CommandSpec): string {
  return [name, ...spec.arguments].join(' ');
}

function formatTable(title: string, rows: readonly Row[]): string {
  const lines = rows.flatMap(([left, right]) =>
    wrap(right, maxLineLength - leftColumnWidth).map(
      (line, index) => `  ${index === 0 ? left : ''}`.padEnd(leftColumnWidth) + line,
    ),
  );
  return [`${title}:`, ...lines].join('\n');
}

function wrap(text: string, width: number): string[] {
  return text.match(new RegExp(`\\S.{0,${width - 1}}(?=\\s|$)`, 'g')) ?? [];
}

function joinSections(sections: readonly string[]): string {
  return `${sections.join('\n\n')}\n`;
}
