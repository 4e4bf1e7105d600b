import type { NextStep } from '../../nextStep';
import { isObject } from '../../util/isObject';

/** A step that repeats the part of a run in which some streams have the same backup and options. */
export type RunStep = NextStep & { kind: 'restore' | 'repair'; streams: string[] };

/** Returns the names that the streams of a step get on the server. */
export function restoredNamesOf(step: RunStep): string[] {
  return step.kind === 'restore' && step.renameTo !== undefined ? [step.renameTo] : step.streams;
}

/** Removes streams from steps, by the names that they get on the server. Drops the steps that have none left. */
export function withoutStreams(steps: readonly RunStep[], names: ReadonlySet<unknown>): RunStep[] {
  return steps.flatMap((step) => {
    const restored = restoredNamesOf(step);
    const streams = step.streams.filter((_, index) => !names.has(restored[index]));
    return streams.length === 0 ? [] : { ...step, streams };
  });
}

/** Checks a stored step, whose values become the words of a command. */
export function isRunStep(value: unknown): value is RunStep {
  if (!isObject(value)) return false;
  const { kind, streams, options, ...others } = value;
  const isText = (each: unknown) => typeof each === 'string';
  const isList = (each: unknown) => Array.isArray(each) && each.every(isText);
  return (
    (kind === 'restore' || kind === 'repair') &&
    isList(streams) &&
    Object.entries(others).every(([key, each]) => ['source', 'existing', 'renameTo'].includes(key) && isText(each)) &&
    isObject(options) &&
    Object.entries(options).every(([key, each]) => (key === 'tags' || key === 'subjects' ? isList(each) : isText(each)))
  );
}
