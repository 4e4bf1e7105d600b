import type { JsonObject } from '../../../model';
import { effectiveFiltersOf } from '../../fields/consumerSettings';

/** Returns whether the server accepts a subject: no empty tokens, no whitespace, and `>` only as the last token. */
export function isValidSubject(subject: string): boolean {
  const tokens = subject.split('.');
  return tokens.every(
    (token, index) => token !== '' && !/[\t\n\f\r ]/.test(token) && (token !== '>' || index === tokens.length - 1),
  );
}

/** Returns whether a subject has no wildcards. */
export function isLiteralSubject(subject: string): boolean {
  return !subject.split('.').some((token) => token === '*' || token === '>');
}

/** Returns whether `b` matches every subject that `a` matches. */
export function isSubjectSubset(a: string, b: string): boolean {
  const left = a.split('.');
  const right = b.split('.');
  for (const [index, token] of right.entries()) {
    const leftToken = left[index];
    if (token === '>') return leftToken !== undefined;
    if (leftToken === undefined || leftToken === '>') return false;
    if (token !== '*' && token !== leftToken) return false;
    if (token !== '*' && leftToken === '*') return false;
  }
  return left.length === right.length;
}

/** Returns the subjects that no single subject of `covering` contains. */
export function findUncoveredSubjects(subjects: readonly string[], covering: readonly string[]): string[] {
  const literal = new Set(covering);
  return subjects.filter((each) => !literal.has(each) && !covering.some((other) => isSubjectSubset(each, other)));
}

/** Returns whether a consumer is new, or its new filters match a subject that the live ones do not. */
export function gainsSubjects({ live, wanted }: { live?: JsonObject | undefined; wanted: JsonObject }): boolean {
  return live === undefined || findUncoveredSubjects(effectiveFiltersOf(wanted), effectiveFiltersOf(live)).length > 0;
}
