import type { JsonObject } from '../../model';
import { isServerVersionAtLeast } from '../../util/serverVersion';
import { filterSubjectsOf } from './consumerSettings';

/**
 * Gives a consumer the filter `>` instead of none if it has a filter on the server. From 2.10, a server no longer signals
 * new messages to a consumer whose filter was removed (`swapSigSubs`), and an interest stream discards them.
 * The filter is a list, because clients that bind with a subject reject any other `filter_subject`. A live `>` keeps its spelling.
 */
export function withWildcardFilter<T extends JsonObject>(config: T, live: JsonObject | undefined, version: string): T {
  const losesFilter = live !== undefined && filterSubjectsOf(live).length > 0 && filterSubjectsOf(config).length === 0;
  // A filter of the wrong type must still be reported.
  const { filter_subject: single, filter_subjects: list } = config;
  const isOmitted = (single ?? '') === '' && JSON.stringify(list ?? []) === '[]';
  if (!losesFilter || !isOmitted || !isServerVersionAtLeast(version, 10)) return config;
  return { ...config, ...(live['filter_subject'] === '>' ? { filter_subject: '>' } : { filter_subjects: ['>'] }) };
}
