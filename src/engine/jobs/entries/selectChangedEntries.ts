import type { EntryDifference } from '../../results/bucketResults';
import { entryNounOf } from '../../util/bucketNames';
import { matchesPattern } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';
import type { OperationContext } from '../run/operationContext';
import type { BucketClient } from './bucketClient';
import type { CompareBucketRequest, EntryToRestore, MatchingEntries } from './bucketRequests';
import { toPattern } from './findMatchingEntries';

const maxListedNames = 10;

/** A period that includes both of its ends, in milliseconds since 1970. */
export interface Period {
  since: number;
  until: number;
}

/** Selects the matching entries that differ from a backup and were last changed in a period. The notes name the other differences. */
export async function selectChangedEntries(
  client: BucketClient,
  request: CompareBucketRequest,
  { selection }: MatchingEntries,
  { since, until }: Period,
  ctx: OperationContext,
): Promise<{ selected: EntryToRestore[]; notes: string[] }> {
  const { bucket } = request;
  const patterns = selection.map((text) => toPattern(bucket, text));
  const { differences } = await client.compare({ ...request, limit: Number.MAX_SAFE_INTEGER }, ctx);
  const classify = ({ change, server }: EntryDifference) => {
    if (server === undefined) return 'undated';
    const time = Date.parse(server.time);
    if (time < since || time > until) return time > until && change !== 'added' ? 'later' : 'other';
    return change === 'added' ? 'added' : 'selected';
  };
  const groups = Object.groupBy(
    differences.filter(({ name }) => patterns.some((pattern) => matchesPattern(name, pattern))),
    classify,
  );
  const noun = entryNounOf(bucket);
  const describe = (group: EntryDifference[] = [], reason: string) => {
    const names = group.map(({ name }) => JSON.stringify(name));
    return names.length === 0
      ? []
      : `${reason}: ${countOf(names.length, noun)} (${joinFirstNames(names, maxListedNames)}).`;
  };
  const { selected = [] } = groups;
  return {
    // The plan rejects an entry that is changed again in the meantime.
    selected: selected.map(({ name, server }) => ({ name, expectedRevision: server?.revision ?? 0n })),
    notes: [
      selected.length === 0 ? `No selected ${noun} of the backup was last changed in that period.` : [],
      describe(groups.added, 'Added since the backup, and not deleted'),
      describe(groups.later, 'Changed after that period, and kept'),
      describe(groups.undated, 'Missing on the server since an unknown time, and not restored'),
    ].flat(),
  };
}
