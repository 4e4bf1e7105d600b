import { inspectSource } from '../../../../backupSet/read/inspectSource';
import type { SourceStream } from '../../../../backupSet/read/source';
import { createTemporaryFolder, type TemporaryEntry } from '../../../../disk/temporary/temporaryFolder';
import { isCancelled } from '../../../../errors';
import type { StreamInfo } from '../../../../model';
import { maxConcurrentApiRequests } from '../../../../nats/api/jetstreamApi';
import { inParallel } from '../../../../util/async/inParallel';
import { bucketOf } from '../../../../util/bucketNames';
import type { OperationContext } from '../../../run/operationContext';
import type { RestoreRequest } from '../restorePlan';
import { isSmallMerge, type MergePlanning } from './mergePlanning';
import { planMerges } from './planMerges';
import { takeTemporaryBackup } from './withPlanningBackup';

type PlannedMerges = Awaited<ReturnType<typeof planMerges>>;

/** Runs {@link planMerges} for small streams concurrently, and for the others one at a time. Keeps the order of `sources`. */
export async function scheduleMergePlans(
  sources: readonly SourceStream[],
  existing: readonly StreamInfo[],
  planning: MergePlanning,
  ctx: OperationContext,
): Promise<PlannedMerges> {
  const { request, pool } = planning;
  const liveByName = new Map(existing.map((live) => [live.config.name, live]));
  const pairs = sources.flatMap((source) => {
    const live = liveByName.get(source.name);
    return live === undefined ? [] : { source, live };
  });
  const small = pairs.filter(({ source, live }) => isSmallMerge(source, live.state.bytes));
  const planned = new Map<SourceStream, PlannedMerges>();
  const planSmall = (shared: OperationContext) =>
    withSnapshots(
      request,
      small.map(({ source }) => source.name),
      shared,
      async (snapshots) => {
        const plan = async ({ source, live }: (typeof pairs)[number]) =>
          void planned.set(source, await planMerges([source], [live], { ...planning, snapshots }, shared));
        await inParallel(
          small.filter(({ source }) => snapshots.has(source.name)),
          maxConcurrentApiRequests,
          plan,
        );
        // These plans transfer messages, and could together overload a slow network.
        for (const pair of small) if (!planned.has(pair.source)) await plan(pair);
      },
    );
  const parts: PlannedMerges[] = [];
  // A worker of this pool may have the account's last free connection, so no plan uses another pool.
  await pool.share(ctx, async (shared) => {
    await planSmall(shared);
    for (const { source, live } of pairs)
      parts.push(planned.get(source) ?? (await planMerges([source], [live], planning, shared)));
  });
  return {
    names: new Set(parts.flatMap(({ names }) => [...names])),
    archives: parts.flatMap(({ archives }) => archives),
    finished: parts.flatMap(({ finished }) => finished),
  };
}

/** Runs `body` with one temporary backup of several streams. A stream that it lacks gets its own, which reports the error. */
async function withSnapshots(
  { settings }: RestoreRequest,
  names: readonly string[],
  ctx: OperationContext,
  body: (snapshots: ReadonlyMap<string, SourceStream>) => Promise<void>,
): Promise<void> {
  // Most buckets are merged in place, without a snapshot.
  const selected = names.filter((name) => bucketOf(name) === undefined);
  const snapshots = new Map<string, SourceStream>();
  if (selected.length < 2) return await body(snapshots);
  let folder: TemporaryEntry | undefined;
  const takeSnapshots = async () => {
    folder = await createTemporaryFolder('rewritten', 'write a temporary backup');
    const { directory, streams } = await takeTemporaryBackup(settings, selected, folder.path, ctx);
    if (directory === undefined) return;
    const complete = new Set(streams.filter(({ verified, error }) => verified && !error).map(({ name }) => name));
    for (const stream of (await inspectSource(directory, ctx.signal)).streams)
      if (complete.has(stream.name)) snapshots.set(stream.name, stream);
  };
  try {
    await takeSnapshots().catch((error: unknown) => {
      if (isCancelled(error)) throw error;
    });
    await body(snapshots);
  } finally {
    await folder?.remove();
  }
}
