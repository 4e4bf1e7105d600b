import { BackupError } from '../errors';
import { findTokenProblem } from './token';
import { optionName } from './userTerms';

/** The server's maximum length for a stream or consumer name, in UTF-8 bytes. */
const maxNameBytes = 255;

/**
 * Returns the reason why no server version accepts this stream or consumer name, as a phrase that completes "because it
 * …". Returns undefined for a valid name. A slash is allowed, because servers before 2.10 accepted it and their streams
 * can be backed up.
 */
export function findExistingNameProblem(name: string): string | undefined {
  const problem = findTokenProblem(name);
  if (problem !== undefined) return problem;
  const size = Buffer.byteLength(name);
  return size > maxNameBytes ? `is ${size} bytes long (the maximum is ${maxNameBytes})` : undefined;
}

/** Returns the reason why a pattern can match no stream name. Each `*` counts as one valid character. */
export function findPatternProblem(pattern: string): string | undefined {
  return findExistingNameProblem(pattern.replaceAll('*', '_'));
}

/**
 * Describes an invalid name as a sentence predicate, such as `has the stream name "A B", which …`. Returns undefined for a
 * valid name.
 */
export function describeInvalidName(
  kind: 'stream' | 'consumer',
  name: string,
  findProblem = findExistingNameProblem,
): string | undefined {
  const problem = findProblem(name);
  if (problem === undefined) return undefined;
  const quotedName = JSON.stringify(name.length > 300 ? `${name.slice(0, 300)}…` : name);
  return `has the ${kind} name ${quotedName}, which is invalid because it ${problem}`;
}

/**
 * Rejects stream names that cannot exist on any server, before a request is sent.
 *
 * @param option Name of the option that contains the stream names.
 * @throws BackupError `invalidOption`
 */
export function checkStreamNames(
  names: readonly string[] | undefined,
  option = 'streams',
  findProblem = findExistingNameProblem,
): void {
  for (const name of names ?? []) {
    const nameProblem = describeInvalidName('stream', name, findProblem);
    if (nameProblem !== undefined)
      throw new BackupError('invalidOption', `The option ${optionName(option)} ${nameProblem}.`, { option });
  }
}

/** Returns whether a value is a list of stream names, in which `*` matches any text. */
export function areStreamPatterns(value: unknown): value is string[] {
  const isPattern = (each: unknown) => typeof each === 'string' && findPatternProblem(each) === undefined;
  return Array.isArray(value) && value.every(isPattern);
}
