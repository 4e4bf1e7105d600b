import { parseArgs } from 'node:util';
import type { Line } from '../output';
import { commandTable, isCommand, listAcceptedFlags, type CommandName } from '../commandTable';
import { flags, type FlagName } from '../flags';
import { translateNatsCommand } from './translateNatsCommand';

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
export async function suggestCorrection(args: string[]): Promise<Line[]> {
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
