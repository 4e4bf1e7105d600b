import type { RunOptions } from '../../../../engine';
import { isObject, parseJsonc, stringifyJson } from '../../../../engine/helpers';
import type { ReviewRow } from './reviewRow';

/** Returns the texts of a row's fields for the options of an interrupted run. */
export function toRowInput(options: RunOptions, name: string | undefined): ReviewRow['typed'] {
  const parsed = parseJsonc(options.config ?? '{}');
  // These fields have their own input.
  const { subjects, num_replicas: replicas, ...config } = isObject(parsed) ? parsed : {};
  const texts: Partial<Record<keyof ReviewRow['typed'], string | undefined>> = {
    name,
    subjects: Array.isArray(subjects) ? subjects.filter((each) => typeof each === 'string').join(' ') : undefined,
    replicas: options.replicas ?? (typeof replicas === 'number' ? String(replicas) : undefined),
    cluster: options.cluster,
    tags: options.tags?.join(' '),
    config: Object.keys(config).length > 0 ? stringifyJson(config) : undefined,
    until: options.until,
    filter: options.subjects?.join(' '),
    nextSequence: options.nextSequence,
    outputs: options.outputs,
  };
  return Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== undefined));
}
