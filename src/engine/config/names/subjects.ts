/**
 * Returns whether any subject matches both patterns. `*` matches one token, and `>` matches one or more trailing
 * tokens. The server rejects a stream whose subjects overlap those of another stream (10065).
 */
export function subjectsOverlap(a: string, b: string): boolean {
  if (differBeforeWildcard(a, b)) return false;
  const left = a.split('.');
  const right = b.split('.');
  for (let index = 0; ; index += 1) {
    const x = left[index];
    const y = right[index];
    if (x === undefined || y === undefined) return x === y;
    if (x === '>' || y === '>') return true;
    if (x !== y && x !== '*' && y !== '*') return false;
  }
}

/** Decides nearly all pairs of an account's subjects or a stream's filters, without splitting them. */
function differBeforeWildcard(a: string, b: string): boolean {
  for (let index = 0; index < Math.max(a.length, b.length); index += 1) {
    const x = a[index];
    const y = b[index];
    if (x === '*' || x === '>' || y === '*' || y === '>') return false;
    if (x !== y) return true;
  }
  return false;
}

/** The configuration fields that determine which subjects a stream listens on. */
export interface SubjectConfig {
  name: string;
  subjects?: string[];
  mirror?: object;
  sources?: object[];
}

/**
 * Returns the subjects that a stream listens on. If none are configured, this is the stream name, unless the stream is
 * a mirror or has sources.
 */
export function effectiveSubjects(config: SubjectConfig): string[] {
  if (config.subjects !== undefined && config.subjects.length > 0) return config.subjects;
  const hasMirrorOrSources = config.mirror !== undefined || (config.sources?.length ?? 0) > 0;
  return hasMirrorOrSources ? [] : [config.name];
}

/** Returns whether a subject can match both lists of filters. An empty list matches every subject. */
export function filtersOverlap(one: readonly string[], other: readonly string[]): boolean {
  return one.length === 0 || other.length === 0 || one.some((a) => other.some((b) => subjectsOverlap(a, b)));
}

/** Returns the patterns for the subjects that match both lists. */
export function intersectFilters(one: readonly string[], other: readonly string[]): string[] {
  return one.flatMap((a) => other.filter((b) => subjectsOverlap(a, b)).map((b) => intersectSubjects(a, b)));
}

/** Returns the pattern for exactly those subjects that match both patterns, which must overlap. */
function intersectSubjects(a: string, b: string): string {
  const left = a.split('.');
  const right = b.split('.');
  const tokens = Array.from({ length: Math.max(left.length, right.length) }, (_, index) => {
    const x = left[index] ?? '>';
    const y = right[index] ?? '>';
    return x === '>' || (x === '*' && y !== '>') ? y : x;
  });
  return tokens.join('.');
}
