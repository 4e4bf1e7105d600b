import type { BucketEntry, EntryState, PlannedEntry, RestoredEntry } from '../../../results/bucketResults';
import { mapLazily, type LazyList } from '../../../util/lazyList';
import { normalizeTime } from '../../../util/serverTime';
import type { PackedPlan, PackedRequests, PackedResults, RequestedEntry } from '../../threads/bucketTasks';

const actions: readonly PlannedEntry['action'][] = ['create', 'overwrite', 'none', 'reject'];
/** The first item stands for a missing revision. */
const states: readonly (EntryState | undefined)[] = [undefined, 'present', 'deleted', 'purged', 'expired'];

/** Offsets in the record of a revision, and its size, in bytes. The time is text, because formatting it would dominate each pass over a plan. */
const revisionLayout = { state: 0, revision: 1, size: 9, time: 15, end: 45 };
const sizeBytes = revisionLayout.time - revisionLayout.size;
export const revisionBytes = revisionLayout.end;
/** Offsets in the record of a planned entry, and its size, in bytes. */
const entryLayout = { action: 0, backup: 1, server: 1 + revisionLayout.end, end: 1 + 2 * revisionLayout.end };

export function packRequests(entries: LazyList<RequestedEntry>): PackedRequests {
  return Array.from(entries, (each) => ((each.revision ?? each.expectedRevision) === undefined ? each.name : each));
}

export function unpackRequests(entries: PackedRequests): LazyList<RequestedEntry> {
  return mapLazily(entries, (each) => (typeof each === 'string' ? { name: each } : each));
}

/** Creates a plan whose records all threads share, so that it is never copied. */
export function createPackedPlan(length: number): PackedPlan {
  return { records: Buffer.from(new SharedArrayBuffer(length * entryLayout.end)), others: new Map() };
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
  records[at + entryLayout.action] = actions.indexOf(action);
  if (backup !== undefined) packRevision(records, at + entryLayout.backup, backup);
  if (server !== undefined) packRevision(records, at + entryLayout.server, server);
}

export function unpackPlan({ records, others }: PackedPlan, names: LazyList<string>): LazyList<PlannedEntry> {
  // A buffer loses its class when it crosses threads.
  const plan = { records: Buffer.from(records.buffer), others };
  return mapLazily(names, (name, index) => unpackEntry(plan, index, name));
}

function unpackEntry({ records, others }: PackedPlan, index: number, name: string): PlannedEntry {
  const other = others.get(index);
  if (other !== undefined) return other;
  const at = index * entryLayout.end;
  const action = actions[records[at + entryLayout.action]!]!;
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

export function packRevision(records: Buffer, at: number, { state, revision, time, size }: BucketEntry): void {
  records[at + revisionLayout.state] = states.indexOf(state);
  records.writeBigUInt64BE(revision, at + revisionLayout.revision);
  records.writeUIntBE(size, at + revisionLayout.size, sizeBytes);
  records.write(normalizeTime(time), at + revisionLayout.time, 'latin1');
}

export function unpackRevision(records: Buffer, at: number, name: string): BucketEntry | undefined {
  const state = states[records[at + revisionLayout.state]!];
  if (state === undefined) return undefined;
  return {
    name,
    revision: records.readBigUInt64BE(at + revisionLayout.revision),
    time: records.toString('latin1', at + revisionLayout.time, at + revisionLayout.end),
    state,
    size: records.readUIntBE(at + revisionLayout.size, sizeBytes),
  };
}
