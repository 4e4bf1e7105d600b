import type { BucketEntry, EntryState, PlannedEntry, RestoredEntry } from '../../../results/bucketResults';
import { mapLazily, type LazyList } from '../../../util/lazyList';
import { formatNanosecondTime, parseTimeToNanoseconds } from '../../../util/serverTime';
import type { PackedPlan, PackedResults } from '../../threads/bucketTasks';

const actions: readonly PlannedEntry['action'][] = ['create', 'overwrite', 'none', 'reject'];
/** The first item stands for a missing revision. */
const states: readonly (EntryState | undefined)[] = [undefined, 'present', 'deleted', 'purged', 'expired'];

/** Offsets in the record of a revision, and its size, in bytes. */
const revisionLayout = { state: 0, revision: 1, time: 9, size: 17, end: 25 };
/** Offsets in the record of a planned entry, and its size, in bytes. */
const entryLayout = { action: 0, backup: 1, server: 1 + revisionLayout.end, end: 1 + 2 * revisionLayout.end };

/** Creates a plan whose records all threads share, so that it is never copied. */
export function createPackedPlan(length: number): PackedPlan {
  return { records: new DataView(new SharedArrayBuffer(length * entryLayout.end)), others: new Map() };
}

export function packPlan(entries: LazyList<PlannedEntry>): PackedPlan {
  const plan = createPackedPlan(entries.length);
  for (let index = 0; index < entries.length; index++) packEntry(plan, index, entries.at(index)!);
  return plan;
}

export function packEntry({ records, others }: PackedPlan, index: number, entry: PlannedEntry): void {
  const { name, action, backup, server, error } = entry;
  if (error !== undefined || !fitsRecord(name, backup) || !fitsRecord(name, server)) {
    others.set(index, entry);
    return;
  }
  const at = index * entryLayout.end;
  records.setUint8(at + entryLayout.action, actions.indexOf(action));
  if (backup !== undefined) packRevision(records, at + entryLayout.backup, backup);
  if (server !== undefined) packRevision(records, at + entryLayout.server, server);
}

export function unpackPlan(plan: PackedPlan, names: LazyList<string>): LazyList<PlannedEntry> {
  return mapLazily(names, (name, index) => unpackEntry(plan, index, name));
}

function unpackEntry({ records, others }: PackedPlan, index: number, name: string): PlannedEntry {
  const other = others.get(index);
  if (other !== undefined) return other;
  const at = index * entryLayout.end;
  const action = actions[records.getUint8(at + entryLayout.action)]!;
  // Only a rejected entry can lack a revision in the backup.
  const backup = unpackRevision(records, at + entryLayout.backup, name)!;
  const server = unpackRevision(records, at + entryLayout.server, name);
  // V8 stores a literal without spread properties in less memory.
  return server === undefined ? { name, backup, action } : { name, backup, server, action };
}

export function unpackResult(results: PackedResults, index: number, planned: PlannedEntry): RestoredEntry {
  const { name, action, server, error } = planned;
  if (action === 'reject') return { name, outcome: 'failed', ...(error && { error }) };
  const problem = results.finished[index] === 1 ? results.problems.get(index) : results.remainder;
  const overwritten = server?.state === 'present' ? server.revision : undefined;
  if (problem !== undefined)
    return { name, ...problem, ...(problem.outcome === 'restored' && overwritten !== undefined && { overwritten }) };
  if (action === 'none') return { name, outcome: 'unchanged' };
  const revision = results.revisions[index]!;
  return overwritten === undefined
    ? { name, outcome: 'restored', revision }
    : { name, outcome: 'restored', revision, overwritten };
}

function fitsRecord(name: string, entry: BucketEntry | undefined): boolean {
  return entry === undefined || (entry.name === name && (entry.digest ?? entry.link ?? entry.problem) === undefined);
}

function packRevision(records: DataView, at: number, { state, revision, time, size }: BucketEntry): void {
  records.setUint8(at + revisionLayout.state, states.indexOf(state));
  records.setBigUint64(at + revisionLayout.revision, revision);
  records.setBigInt64(at + revisionLayout.time, parseTimeToNanoseconds(time));
  records.setBigUint64(at + revisionLayout.size, BigInt(size));
}

function unpackRevision(records: DataView, at: number, name: string): BucketEntry | undefined {
  const state = states[records.getUint8(at + revisionLayout.state)];
  if (state === undefined) return undefined;
  return {
    name,
    revision: records.getBigUint64(at + revisionLayout.revision),
    time: formatNanosecondTime(records.getBigInt64(at + revisionLayout.time)),
    state,
    size: Number(records.getBigUint64(at + revisionLayout.size)),
  };
}
