import { parseArgs } from 'node:util';
import { findClosestNames } from '../../engine/helpers';
import type { Line } from '../output';
import { commandTable, isCommand, listAcceptedFlags, type CommandName } from '../commandTable';
import { flags, type FlagName } from '../flags';
import { translateNatsCommand } from './translateNatsCommand';

/** The commands for the words that restic and other tools use. */
const commandSynonyms = new Map<string, CommandName>([
  ['snapshots', 'list'],
  ['ls', 'list'],
  ['check', 'verify'],
  ['validate', 'verify'],
  ['dump', 'get'],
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
  const closest = findClosestNames(word, names);
  return closest.length > 0 ? closest : names.filter((name) => name.startsWith(word));
}
