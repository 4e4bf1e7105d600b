import { optionName } from './userTerms';

/** Streams that a user selected by name or pattern. `*` matches any text; no stream name contains it. */
export interface StreamSelection {
  /** Names and patterns of the streams to include. Default: all streams. */
  streams?: readonly string[] | undefined;
  /** Names and patterns of the streams to omit. They take precedence over `streams`. */
  exclude?: readonly string[] | undefined;
}

export function isStreamPattern(text: string): boolean {
  return text.includes('*');
}

/** Returns whether the selected streams can be determined only from a list of the available ones. */
export function hasPatternsOrExclusions({ streams = [], exclude = [] }: StreamSelection): boolean {
  return exclude.length > 0 || streams.some(isStreamPattern);
}

/** Returns the stream's name if the user named exactly one stream, without a pattern. */
export function onlyNamedStreamOf({ streams = [] }: StreamSelection): string | undefined {
  return streams.length === 1 ? streams.find((name) => !isStreamPattern(name)) : undefined;
}

export function isStreamSelected(name: string, { streams, exclude = [] }: StreamSelection): boolean {
  const matchesName = (pattern: string) => matchesPattern(name, pattern);
  return (streams?.some(matchesName) ?? true) && !exclude.some(matchesName);
}

/**
 * Returns the selected streams. A stream that is named without a pattern is included even if it is not available, so that
 * the caller reports it as missing.
 */
export function selectStreams(available: Iterable<string>, selection: StreamSelection): string[] {
  const named = selection.streams?.filter((each) => !isStreamPattern(each)) ?? [];
  return [...new Set([...available, ...named])].filter((name) => isStreamSelected(name, selection));
}

/** Removes the exact names that are not among `kept` from a selection, and keeps its patterns and exclusions. */
export function restrictNames({ streams, exclude }: StreamSelection, kept: readonly string[]): StreamSelection {
  return { streams: streams?.filter((each) => isStreamPattern(each) || kept.includes(each)), exclude };
}

/** Returns a warning for each pattern that matches none of the selected streams. */
export function describeUnmatchedPatterns({ streams = [] }: StreamSelection, selected: readonly string[]): string[] {
  return streams
    .filter((pattern) => isStreamPattern(pattern) && !selected.some((name) => matchesPattern(name, pattern)))
    .map((pattern) => `${optionName('streams')} ${pattern} selects no stream.`);
}

/** Returns a warning for each exclusion that matches none of the available streams. */
export function describeUnmatchedExclusions({ exclude = [] }: StreamSelection, available: readonly string[]): string[] {
  return exclude
    .filter((pattern) => !available.some((name) => matchesPattern(name, pattern)))
    .map((pattern) => `${optionName('exclude')} ${pattern} matches no stream, so it excludes nothing.`);
}

/** Returns whether a name matches a pattern in which `*` stands for any text. */
export function matchesPattern(name: string, pattern: string): boolean {
  const [prefix = '', ...parts] = pattern.split('*');
  const suffix = parts.pop();
  if (suffix === undefined) return name === pattern;
  if (!name.startsWith(prefix)) return false;
  let position = prefix.length;
  for (const part of parts) {
    const index = name.indexOf(part, position);
    if (index < 0) return false;
    position = index + part.length;
  }
  return name.length - suffix.length >= position && name.endsWith(suffix);
}
