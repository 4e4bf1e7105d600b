import { containsKey, redact } from '../../redact';
import { replaceInvisible } from './escape';

/** A word of a command. A placeholder is printed without quotes, so that a shell rejects the command until it is filled in. */
export type ShellWord = string | { placeholder: string };

export const connectionPlaceholder: ShellWord = { placeholder: 'CONNECTION OPTIONS' };

/**
 * A command for the user to paste into a POSIX shell. It stays a list of words until it is printed, and nothing may edit the printed
 * line: redacting it could remove a quote, after which the shell would run a name that came from a server.
 */
export class ShellCommand {
  /** @param indent Number of spaces before the command. */
  constructor(
    readonly words: readonly ShellWord[],
    private readonly indent = 0,
  ) {}

  indented(spaces: number): ShellCommand {
    return new ShellCommand(this.words, this.indent + spaces);
  }

  /** Returns the line, which has no secret and no invisible character. */
  toString(): string {
    const words = this.words.map((word) => (typeof word === 'string' ? quote(hide(word)) : `<${word.placeholder}>`));
    return ' '.repeat(this.indent) + words.join(' ');
  }
}

/**
 * Builds a command of the NATS CLI.
 *
 * @param operands Names, which follow all flags if the CLI would take one for a flag or a file of arguments.
 */
export function buildNatsCommand(
  subcommand: string,
  operands: readonly string[],
  flags: readonly ShellWord[],
): ShellCommand {
  const rest = operands.some((each) => /^[-@]/.test(each)) ? [...flags, '--', ...operands] : [...operands, ...flags];
  return new ShellCommand(['nats', ...subcommand.split(' '), ...rest]);
}

/** Returns the flags of the NATS CLI for a context. An empty name means that other flags have specified the connection. */
export function toContextFlags(context: string): ShellWord[] {
  return context === '' ? [connectionPlaceholder] : ['--context', context];
}

/**
 * Quotes a word that a sentence advises the user to add to a command. Sentences are redacted, so this returns undefined for a word that
 * would change, or that would do harm without its quotes.
 */
export function quoteInSentence(word: string): string | undefined {
  return /^[\p{L}\p{N} _.,/\\:@+-]+$/u.test(word) && redact(word) === word ? quote(word) : undefined;
}

/** A name may equal a password, so only keys and the credentials of URLs are hidden. The caller replaces the values of secret flags. */
function hide(word: string): string {
  if (containsKey(word)) return '<KEY>';
  if (/:\/\/.*@/s.test(word) && redact(word) !== word) return '<URL>';
  // The command prompt of Windows ignores single quotes.
  return process.platform === 'win32' && /[&|]/.test(word) ? '<NAME>' : word;
}

function quote(word: string): string {
  if (/^[\w./][\w./:-]*$|^-[\w./:-]*$/.test(word)) return word;
  const toBytes = (text: string) =>
    [...Buffer.from(text)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  // Unlike a backslash, double quotes also protect a quote in PowerShell, where the typographic ones end a string too.
  const quoted = word.replace(/['\u2018-\u201b]/g, `'"$&"'`);
  return `'${replaceInvisible(quoted, (character) => `'$'${toBytes(character)}''`)}'`;
}
