import { redactedJson } from '../../engine';

/** Items of a list that are told; an agent asks for the rest by name. */
const mostItems = 50;

/** A result as an agent reads it: JSON without secrets, in which long lists say how much they leave out. */
export function answerText(answer: unknown): string {
  return redactedJson(answer, shortened);
}

/** Brings what is wrong to the front of a list, where it is not cut off for all that is fine. */
export function troubleFirst<T>(items: readonly T[], isTrouble: (item: T) => boolean): T[] {
  return [...items.filter(isTrouble), ...items.filter((item) => !isTrouble(item))];
}

function shortened(list: unknown[]): unknown[] {
  return list.length <= mostItems ? list : [...list.slice(0, mostItems), { leftOut: list.length - mostItems }];
}
