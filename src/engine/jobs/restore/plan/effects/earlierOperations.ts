import { isDeepStrictEqual } from 'node:util';
import type { StreamListing } from '../../../../model';
import { stepsFieldOf, type Advice } from '../../../../nextStep';
import type { StreamRestoreResult } from '../../../../results/runResults';
import { maxBigint } from '../../../../util/bigintBounds';
import { isInsideFolder } from '../../../../util/paths';
import { listFences } from '../../../journal/closedStreams';
import { belongsTo } from '../../../journal/fenceState';
import { closeOperation, findOperations, type UnfinishedOperation } from '../../../journal/findOperations';
import { adviseOn, describeOperation } from '../../../journal/operationWarnings';
import { isFinishedByRepair } from '../../../journal/resolutionsOf';
import { compareServers, type KnownServer } from '../../../server/knownServer';
import { isExactNextSequence } from '../../rewrite/nextSequence';
import { findBackupPath, type PlannedStream, type RestorePlan, type RestoreRequest } from '../restorePlan';
import { readDeletedLastSequence, warnOfDeletedSequences } from './deletedSequences';

type DeletedSequence = Awaited<ReturnType<typeof readDeletedLastSequence>>;

/** The unfinished operations on the streams of a restore. A replace that is run again finishes its earlier run. */
export class EarlierOperations {
  private constructor(
    private readonly request: RestoreRequest,
    private readonly byStream: ReadonlyMap<string, UnfinishedOperation[]>,
    private readonly deleted: ReadonlyMap<string, DeletedSequence>,
    private readonly onSameServer: ReadonlySet<UnfinishedOperation>,
  ) {}

  /** Reads the records, and the last sequences in the safety backups that may be from `server`. Never throws. */
  static async read(
    request: RestoreRequest,
    server: KnownServer,
    listing: StreamListing,
    restored: string[],
  ): Promise<EarlierOperations> {
    const { safetyFolder, settings } = request;
    const all = safetyFolder === undefined ? [] : (await findOperations(safetyFolder)).operations;
    const own = all.filter(({ context }) => context === settings.context);
    const deleted = new Map<string, DeletedSequence>();
    const onSameServer = new Set<UnfinishedOperation>();
    const fences = listFences(listing);
    for (const operation of own) {
      const hasOwnFence = fences.some((fence) => belongsTo(fence, operation));
      const comparison = compareServers(operation.server, server, hasOwnFence);
      if (!restored.includes(operation.stream) || comparison === 'different') continue;
      if (comparison === 'same') onSameServer.add(operation);
      const { lastSeq = 0n, warnings = [] } = deleted.get(operation.stream) ?? {};
      const found = await readDeletedLastSequence(operation);
      deleted.set(operation.stream, {
        lastSeq: maxBigint(lastSeq, found.lastSeq),
        warnings: [...warnings, ...found.warnings],
      });
    }
    return new EarlierOperations(
      request,
      Map.groupBy(own, ({ stream }) => stream),
      deleted,
      onSameServer,
    );
  }

  /** Returns the sequence after which a stream must continue, unless the user has specified an exact one. */
  deletedLastSeqOf(stream: string): bigint {
    const { deletedLastSeq, nextSequence } = this.request;
    return deletedLastSeq ?? (isExactNextSequence(nextSequence) ? undefined : this.deleted.get(stream)?.lastSeq) ?? 0n;
  }

  /** Adds the operations that a plan finishes, and the warnings about all of them. */
  addTo(plan: RestorePlan): RestorePlan {
    // A merge restores a missing stream as it is too, but the user expects it to keep the messages of the safety backup.
    const candidates = this.request.existing === 'merge' ? [] : plan.streams;
    const repeated = candidates.flatMap(
      (planned) =>
        this.byStream
          .get(planned.name)
          ?.filter((each) => this.onSameServer.has(each) && isRepeated(each, plan, planned)) ?? [],
    );
    return { ...plan, repeated, streams: plan.streams.map((planned) => this.addWarnings(planned, repeated)) };
  }

  private addWarnings(planned: PlannedStream, repeated: readonly UnfinishedOperation[]): PlannedStream {
    const advice = this.byStream.get(planned.name)?.map((operation): Advice => {
      const { text, steps } = adviseOn(operation, this.request.safetyFolder ?? '');
      if (!repeated.includes(operation)) return { text, steps };
      const rollbacks = steps.filter((step) => step.kind === 'resolve' && step.resolution === 'roll-back');
      return { text: `${describeOperation(operation)} This restore finishes it.`, steps: rollbacks };
    });
    if (advice === undefined) return planned;
    const unfinished = advice.map(({ text }) => text);
    const deleted = takesBackupAsIs(planned) ? this.deleted.get(planned.name) : undefined;
    const reuse = deleted ? [...deleted.warnings, ...warnOfDeletedSequences(deleted.lastSeq, [planned])] : [];
    return {
      ...planned,
      unfinished,
      ...stepsFieldOf([planned, ...advice]),
      warnings: [...unfinished, ...reuse, ...planned.warnings],
      ...(reuse.length > 0 && { advice: [...(planned.advice ?? []), ...reuse.map((text) => ({ text }))] }),
    };
  }
}

/**
 * Removes the records of the replaces that a run has finished, and names their safety backups in its results. Never throws,
 * because a record can still be dismissed.
 */
export async function closeRepeatedReplaces(
  { repeated = [] }: RestorePlan,
  results: readonly StreamRestoreResult[],
): Promise<StreamRestoreResult[]> {
  const operationsOf = ({ restoredAs, outcome }: StreamRestoreResult) =>
    outcome === 'restored' ? repeated.filter(({ stream }) => stream === restoredAs) : [];
  for (const operation of results.flatMap(operationsOf)) await closeOperation(operation).catch(() => undefined);
  return results.map((result) => {
    const advice = operationsOf(result)
      .flatMap(({ original }) => original?.savedIn ?? [])
      .map((savedIn) => ({ text: `The interrupted replacement had backed up the original stream to ${savedIn}` }));
    return advice.length === 0 ? result : { ...result, advice: [...(result.advice ?? []), ...advice] };
  });
}

function takesBackupAsIs({ action, merge }: PlannedStream): boolean {
  return (action === 'restore' || action === 'replace') && merge === undefined;
}

/**
 * Returns whether a restore does what an abandoned replace was to do. Any other operation may still need its safety
 * backup, which its record keeps from being pruned.
 */
function isRepeated(operation: UnfinishedOperation, plan: RestorePlan, planned: PlannedStream): boolean {
  const { name, renamedFrom = name, upload } = planned;
  const { kind, isRunning, replacement, attempts } = operation;
  if (upload === undefined || !takesBackupAsIs(planned) || planned.isRepair) return false;
  // An attempt to resolve the operation can have a safety backup of its own.
  if (kind !== 'replace' || isRunning || isFinishedByRepair(operation) || attempts !== undefined) return false;
  if (replacement?.stream !== renamedFrom) return false;
  const { source } = replacement;
  const { until, subjects } = upload.rewritten?.changes.filter ?? {};
  const end = until && ('seq' in until ? String(until.seq) : until.time);
  return (
    (source === findBackupPath(plan, upload) || isInsideFolder(source, upload.source.archivePath)) &&
    isDeepStrictEqual([replacement.until, replacement.subjects], [end, subjects])
  );
}
