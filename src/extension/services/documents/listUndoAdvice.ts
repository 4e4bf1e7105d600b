import type { Advice } from '../../../engine';
import type { PlanPage } from './planPages';

/** Returns what remains to be done after a page's plan, if that is an undo. */
export function listUndoAdvice({ plan: { undo }, merged = [] }: PlanPage): Advice[] {
  const done = new Set(undo?.merges.flatMap(({ stream, advice }) => (merged.includes(stream) ? advice : [])));
  return (undo?.advice ?? []).filter((each) => !done.has(each));
}
