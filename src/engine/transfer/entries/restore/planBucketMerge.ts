import { lifetimeOf } from '../../../archive/bytes/messageTtl';
import { createMessageFilter } from '../../../archive/messages/messageFilter';
import { withWholeBatches } from '../../../archive/messages/withWholeBatches';
import { MessageRecord } from '../../../archive/messages/messageSource';
import type { MessageFilter, StreamConfig } from '../../../model';
import type { PlannedEntry } from '../../../results/bucketResults';
import type { MergeReport } from '../../../results/runResults';
import { entryNounOf } from '../../../util/bucketNames';
import { parseTimeToNanoseconds } from '../../../util/serverTime';
import type { BucketResultsByKind } from '../../threads/bucketTasks';
import type { ArchivedBucket } from '../archivedBucket';
import {
  haveSameContent,
  headerOf,
  readRevisions,
  toHashedRevision,
  writeTimeOf,
  type HashedRevision,
} from '../revisions';
import type { TaskContext } from '../taskContext';
import { unpackPlan } from './packedEntries';
import { keysPerBatch, planEntries } from './planEntries';
import { ttlHeader, type WritableBucket } from './writableBucket';

const maxListedNames = 10;

interface MergeOptions {
  /** The bucket's configuration in the backup. */
  config: StreamConfig;
  filter: MessageFilter;
  /** Whether the bucket is the backed-up one after a rewind, so that no standby can have written its older values. */
  isRewound: boolean;
}

/**
 * Plans the restore of the entries that have no message on the server, or only an older one, so that newer values and markers win. Also plans
 * the objects that have kept their metadata but lost chunks, as after a purge of the oldest messages. The key of a rewound bucket
 * gets its lost marker again. Any other lost deletion is only reported, because a standby may have written the older value for itself.
 */
export async function planBucketMerge(
  backup: ArchivedBucket,
  target: WritableBucket,
  options: MergeOptions,
  context: TaskContext,
): Promise<BucketResultsByKind['planBucketMerge']> {
  const { server } = target;
  const { filter, batchStart } = await withWholeBatches(options.filter, backup.archive.index.sections, (range) =>
    backup.readRange(range),
  );
  const isSelected = createRevisionFilter(backup, filter);
  const omitted = { filtered: 0, superseded: 0, expired: 0 };
  let behindMarkers = 0;
  const supersededNames: string[] = [];
  const undeleted = new Set<string>();
  const deletions: PlannedEntry[] = [];
  /** The server's revision of each entry to check, by name. */
  const candidates = new Map<string, bigint | undefined>();
  const known = { saved: new Map<string, HashedRevision>(), live: new Map<string, HashedRevision>() };
  const addCandidate = (saved: HashedRevision, live: HashedRevision | undefined) => {
    candidates.set(saved.entry.name, live?.entry.revision);
    known.saved.set(saved.id, saved);
    if (live !== undefined) known.live.set(saved.id, live);
  };
  const classify = (saved: HashedRevision, live: HashedRevision | undefined) => {
    const isSame = live !== undefined && haveSameContent(saved, live);
    if (saved.entry.state !== 'present') {
      if (live?.entry.state !== 'present' || writeTimeOf(live) >= writeTimeOf(saved) || !isSelected(saved)) return;
      const { name } = live.entry;
      if (!options.isRewound || backup.bucket.kind !== 'kv') undeleted.add(name);
      else deletions.push({ name, action: 'overwrite', backup: saved.entry, server: live.entry });
    } else if (hasExpired(saved, options.config) && hasExpired(saved, server.info.config)) {
      omitted.expired++;
    } else if (live !== undefined && !isSame && writeTimeOf(live) >= writeTimeOf(saved)) {
      if (omitted.superseded++ < maxListedNames) supersededNames.push(saved.entry.name);
      if (live.entry.state !== 'present') behindMarkers++;
    } else if (!isSame || saved.object !== undefined) {
      if (isSelected(saved)) addCandidate(saved, live);
      else omitted.filtered++;
    }
  };
  const batch: HashedRevision[] = [];
  const classifyBatch = async () => {
    const live = await readRevisions(
      server,
      batch.map(({ id, entry }) => ({ id, expectedBytes: entry.size })),
    );
    for (const saved of batch.splice(0)) classify(saved, live.get(saved.id));
  };
  for await (const message of backup.readLatest(() => true)) {
    if (batch.push(toHashedRevision(backup, message)) === keysPerBatch) await classifyBatch();
  }
  await classifyBatch();
  const names = [...candidates.keys()];
  const { plan, warnings } = await planEntries(
    backup,
    target,
    names.map((name) => ({ name })),
    context,
    // An object can have metadata under several IDs, of which the plan chooses one.
    backup.bucket.kind === 'kv' ? known : undefined,
  );
  // A client may have written an entry since it was classified.
  const entries = [...unpackPlan(plan, names)].filter(
    ({ name, action, server: live }) =>
      action !== 'none' && (live === undefined || live.revision === candidates.get(name)),
  );
  const report: MergeReport = {
    unit: entryNounOf(backup.bucket),
    returned: entries.filter(({ action }) => action !== 'reject').length,
    kept: server.info.state.messages,
    omitted,
    ...(batchStart !== undefined && { batchStart: String(batchStart) }),
    behindMarkers,
    supersededNames,
    // An object that is deleted under one of its IDs can be present under another.
    undeletedNames: [...undeleted].filter((name) => !candidates.has(name)),
    ...(deletions.length > 0 && { deletedNames: deletions.map(({ name }) => name) }),
    redelivered: 0,
  };
  return { entries: [...deletions, ...entries], warnings, report };
}

function createRevisionFilter(
  { subjects }: ArchivedBucket,
  filter: MessageFilter,
): (revision: HashedRevision) => boolean {
  const matches = createMessageFilter(filter);
  const empty = new Uint8Array();
  return ({ id, entry: { revision: seq, time } }) => {
    const subject = Buffer.from(subjects.subjectOf(id));
    return matches(
      MessageRecord.from({ seq, nanoseconds: parseTimeToNanoseconds(time), subject, headers: empty, body: empty }),
    );
  };
}

/** Returns whether an entry has outlived its TTL. Writing it again would bring back an expired lock or session. */
function hasExpired({ entry, headers }: HashedRevision, config: StreamConfig): boolean {
  const ttl = headerOf({ headers }, ttlHeader);
  return (Date.now() - Date.parse(entry.time)) * 1e6 >= lifetimeOf(config, ttl);
}
