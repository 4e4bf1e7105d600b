import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isSetFolderName } from '../../engine';
import { joinNames } from '../../engine/helpers';
import { commandTable, isCommand, listAcceptedFlags, type CommandName } from '../commandTable';
import { findContext } from '../findContext';
import { flags, type FlagName, type FlagValues } from '../flags';
import { hideSecrets, quote, repeatFlags } from '../formatFlags';
import { unnamedServer } from '../resolveConnection';
import { remotePrefixPattern } from './interpretFlags';

/** The commands for the words that restic and other tools use. */
const commandSynonyms = new Map<string, CommandName>([
  ['snapshots', 'list'],
  ['ls', 'list'],
  ['forget', 'prune'],
  ['check', 'verify'],
  ['validate', 'verify'],
  ['dump', 'get'],
  ['diff', 'drift'],
  ['snapshot', 'backup'],
]);

const flagSynonyms = new Map<string, FlagName>([
  ['r', 'directory'],
  ['repo', 'directory'],
  ['f', 'yes'],
  ['force', 'yes'],
  ['n', 'dry-run'],
  ['e', 'exclude'],
  ['include', 'stream'],
  ['url', 'server'],
  ['overwrite', 'existing'],
]);

/** Returns the lines that suggest what an invalid command line may have meant. Never throws. */
export async function suggestCorrection(args: string[]): Promise<string[]> {
  const translation = await translateNatsCommand(args);
  if (translation !== undefined) return translation;
  const { tokens, positionals } = parseArgs({ args, options: flags, strict: false, tokens: true });
  const options = tokens.filter((token) => token.kind === 'option');
  // The value of an unknown flag can precede the command.
  const hasUnknownFlag = options.some(({ name }) => !Object.hasOwn(flags, name));
  const command = (hasUnknownFlag ? positionals.find(isCommand) : undefined) ?? positionals[0] ?? '';
  if (command === 'init') return ['A backup location needs no setup. The first backup creates it.'];
  if (!isCommand(command))
    return formatQuestion(findSimilar(command, [...Object.keys(commandTable), 'help', 'completion'], commandSynonyms));
  const accepted: readonly string[] = listAcceptedFlags(command);
  // The parser takes `-stream` for `-s tream`.
  const typed = options.map(({ name, index }) => /^-([a-z][a-z-]{2,})(=|$)/.exec(args[index] ?? '')?.[1] ?? name);
  const mistyped = typed.find((name, index) => !accepted.includes(name) || name !== options[index]?.name) ?? '';
  return formatQuestion(findSimilar(mistyped, accepted, flagSynonyms).map((name) => `--${name}`));
}

function formatQuestion(candidates: readonly string[]): string[] {
  return candidates.length === 0 ? [] : [`Did you mean ${candidates.join(' or ')}?`];
}

/** Returns the word's synonym, or else the closest names, or else those that start with it. */
function findSimilar(typed: string, names: readonly string[], synonyms: ReadonlyMap<string, string>): string[] {
  const word = typed.toLowerCase();
  const synonym = synonyms.get(word);
  if (synonym !== undefined && names.includes(synonym)) return [synonym];
  if (word.length < 3) return [];
  const distances = names.map((name) => countEdits(word, name));
  const limit = Math.min(word.length < 6 ? 1 : 2, ...distances);
  const closest = names.filter((_, index) => distances[index] === limit);
  return closest.length > 0 ? closest : names.filter((name) => name.startsWith(word));
}

/** Counts the insertions, deletions, substitutions and swaps of adjacent characters that turn one word into another. */
function countEdits(from: string, to: string): number {
  const rows: number[][] = [];
  const at = (i: number, j: number) => rows[i]?.[j] ?? Math.max(i, j) + 1;
  for (let i = 0; i < from.length; i++) {
    const row: number[] = [];
    rows.push(row);
    for (let j = 0; j < to.length; j++) {
      const substitution = at(i - 1, j - 1) + (from[i] === to[j] ? 0 : 1);
      const swap = from[i] === to[j - 1] && from[i - 1] === to[j] ? at(i - 2, j - 2) + 1 : Infinity;
      row.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, substitution, swap));
    }
  }
  return at(from.length - 1, to.length - 1);
}

/** Flags of the NATS CLI that ask for what this tool does by default. */
const impliedFlags = {
  data: { type: 'boolean' },
  consumers: { type: 'boolean' },
  progress: { type: 'boolean' },
  force: { type: 'boolean', short: 'f' },
  'critical-warnings': { type: 'boolean', short: 'w' },
} as const;

const unsupportedFlags = {
  'chunk-size': { type: 'string' },
  timeout: { type: 'string' },
  'connection-name': { type: 'string' },
  'js-event-prefix': { type: 'string' },
  trace: { type: 'boolean' },
} as const;

type Operation = 'backUpStream' | 'backUpAccount' | 'restore' | 'validate';

/** The commands of the NATS CLI, with their aliases. Its newer versions start all of them with `backup`. */
const natsCommands: readonly [words: RegExp, operation: Operation][] = [
  [/^((stream|str|st|s) (backup|snapshot)|backup stream)(?= |$)/, 'backUpStream'],
  [/^((account|a) (backup|snapshot)|backup account)(?= |$)/, 'backUpAccount'],
  [/^((stream|str|st|s|account|a) restore|backup restore (stream|account))(?= |$)/, 'restore'],
  [/^backup validate(?= |$)/, 'validate'],
];

interface Translation {
  command: CommandName;
  source?: string;
  values: FlagValues;
}

/** Returns lines with the equivalent of a command line of the NATS CLI, or undefined if it is not one. Never throws. */
async function translateNatsCommand(args: string[]): Promise<string[] | undefined> {
  const parsed = parseNatsCommand(args[0] === 'nats' ? args.slice(1) : args);
  if (parsed === undefined) return undefined;
  // The location of another tool would be rejected, and can contain a password.
  const operands = parsed.operands.map((word) => (remotePrefixPattern.test(word) ? '<FOLDER>' : word));
  const { command, source, values } = translate(parsed.operation, operands, parsed.values);
  const context = await findContext({ context: values.context, flags: values }).catch(() => undefined);
  if (command === 'backup' && context === undefined) values.name ??= unnamedServer;
  const accepted = listAcceptedFlags(command);
  const words = [command, ...(source === undefined ? [] : [source]), ...repeatFlags(hideSecrets(values), accepted)];
  const omitted = Object.keys(values).filter(
    (name) => !(name in impliedFlags) && !accepted.some((each) => each === name),
  );
  return [
    'The equivalent of this NATS CLI command is:',
    `  jetstream-backup ${words.map(quote).join(' ')}`,
    ...(omitted.length === 0 ? [] : [`There is no equivalent of ${joinNames(omitted.map((name) => `--${name}`))}.`]),
  ];
}

function parseNatsCommand(
  args: string[],
): { operation: Operation; operands: string[]; values: FlagValues } | undefined {
  let parsed;
  try {
    parsed = parseArgs({ args, options: { ...flags, ...impliedFlags, ...unsupportedFlags }, allowPositionals: true });
  } catch {
    return undefined;
  }
  const { positionals, values } = parsed;
  for (const [pattern, operation] of natsCommands) {
    const [words] = pattern.exec(positionals.join(' ')) ?? [];
    if (words !== undefined) return { operation, operands: positionals.slice(words.split(' ').length), values };
  }
  // Until 2022, the commands for an account had no prefix. The name of a stream has no dot or slash.
  const [command, ...operands] = positionals;
  if (operands.length !== 1) return undefined;
  if (command === 'backup' && (values.data || /[./\\]/.test(operands.join())))
    return { operation: 'backUpAccount', operands, values };
  return command === 'restore' && values['update-streams'] ? { operation: 'restore', operands, values } : undefined;
}

function translate(operation: Operation, operands: readonly string[], values: FlagValues): Translation {
  const [first, second] = operands;
  const folder = operands.at(-1) ?? '<FOLDER>';
  switch (operation) {
    case 'backUpStream':
      return {
        command: 'backup',
        values: { ...values, stream: [first ?? '<STREAM>'], directory: second ?? '<FOLDER>' },
      };
    case 'backUpAccount':
      return { command: 'backup', values: { ...values, directory: folder } };
    case 'validate':
      return readFrom(folder, 'verify', values);
    case 'restore': {
      if (hasOnlyConfigurations(folder)) return { command: 'apply', source: folder, values };
      const { 'update-streams': updatesStreams, ...others } = values;
      return readFrom(folder, 'restore', {
        ...others,
        // Older versions have the stream's name before the folder.
        ...(first !== undefined && second !== undefined && { stream: [first] }),
        ...(updatesStreams && { existing: 'update' }),
      });
    }
  }
}

/** Uses a folder as the source, unless it is a backup location, as it is after a translated backup. */
function readFrom(folder: string, command: CommandName, values: FlagValues): Translation {
  const [name, ...others] = listNames(folder).filter((each) => listNames(join(folder, each)).some(isSetFolderName));
  if (name === undefined) return { command, source: folder, values };
  // A name with other characters is encoded in the folder's name.
  const isNameKnown = others.length === 0 && /^[\w.-]+$/.test(name);
  return { command, values: { ...(isNameKnown && { name }), ...values, directory: folder } };
}

function hasOnlyConfigurations(folder: string): boolean {
  const names = listNames(folder);
  const hasArchive = (each: readonly string[]) => each.some((name) => /\.(s2|tgz|gz|age)$/.test(name));
  if (!names.some((name) => /^stream_.*\.json$/.test(name)) || hasArchive(names)) return false;
  return !names.some((name) => hasArchive(listNames(join(folder, name))));
}

function listNames(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
