import { stepsFieldOf, type Advice } from '../../../../nextStep';
import type { StreamRestoreResult } from '../../../../results/runResults';
import { maxBigint } from '../../../../util/bigintBounds';
import { groupBy } from '../../../../util/groupBy';
import { isInsideFolder } from '../../../../util/paths';
import { closeOperation, findOperations, type UnfinishedOperation } from '../../../journal/findOperations';
import { adviseOn, describeOperation } from '../../../journal/operationWarnings';
import { isFinishedByRepair } from '../../../journal/resolutionsOf';
import { isProvenSameServer } from '../../../server/knownServer';
import { findBackupPath, type PlannedStream, type RestorePlan, type RestoreRequest } from '../restorePlan';
import { readDeletedLastSequence, warnOfDeletedSequences } from './deletedSequences';

type PlanTarget = Pick<RestorePlan, 'server' | 'source' | 'backups'>;
type Request = Pick<RestoreRequest, 'settings' | 'safetyFolder'>;

/** The unfinished operations of a restore's context. A replace that is run again finishes its earlier run. */
export class EarlierOperations {
  private constructor(
    private readonly request: Request,
    private readonly byStream: ReadonlyMap<string, UnfinishedOperation[]>,
    private readonly lastSeqs: ReadonlyMap<string, bigint>,
  ) {}

  /** Reads the records, and the last sequences in their safety backups. Never throws. */
  static async read(request: Request): Promise<EarlierOperations> {
    const { safetyFolder, settings } = request;
    const all = safetyFolder === undefined ? [] : (await findOperations(safetyFolder)).operations;
    const own = all.filter(({ context }) => context === settings.context);
    const lastSeqs = new Map<string, bigint>();
    for (const operation of own) {
      const { lastSeq } = await readDeletedLastSequence(operation);
      lastSeqs.set(operation.stream, maxBigint(lastSeq, lastSeqs.get(operation.stream) ?? 0n));
    }
    return new EarlierOperations(
      request,
      groupBy(own, ({ stream }) => stream),
      lastSeqs,
    );
  }

  /** Returns the last sequence of a stream that an operation may have deleted, or 0. */
  deletedLastSeqOf(stream: string): bigint {
    return this.lastSeqs.get(stream) ?? 0n;
  }

  /** Adds a warning for each operation on a stream, and one for the sequences that its restore uses again. */
  addWarnings(plan: PlanTarget, planned: PlannedStream): PlannedStream {
    const advice = this.byStream.get(planned.name)?.map((operation): Advice => {
      const { text, steps } = adviseOn(operation, this.request.safetyFolder ?? '');
      if (!isRepeated(operation, plan, planned)) return { text, steps };
      const rollbacks = steps.filter((step) => step.kind === 'resolve' && step.resolution === 'roll-back');
      return { text: `${describeOperation(operation)} This restore finishes it.`, steps: rollbacks };
    });
    if (advice === undefined) return planned;
    const unfinished = advice.map(({ text }) => text);
    const reuse = warnOfDeletedSequences(this.deletedLastSeqOf(planned.name), [planned]);
    return {
      ...planned,
      unfinished,
      ...stepsFieldOf([planned, ...advice]),
      warnings: [...unfinished, ...reuse, ...planned.warnings],
      ...(reuse.length > 0 && { advice: [...(planned.advice ?? []), ...reuse.map((text) => ({ text }))] }),
    };
  }

  /** Removes the records of the replaces that a run has finished. Never throws, because a record can still be dismissed. */
  async closeRepeated(plan: RestorePlan, results: readonly StreamRestoreResult[]): Promise<void> {
    const restored = new Set(results.flatMap(({ restoredAs, outcome }) => (outcome === 'restored' ? restoredAs : [])));
    for (const planned of plan.streams.filter(({ name, unfinished }) => unfinished && restored.has(name)))
      for (const operation of this.byStream.get(planned.name) ?? [])
        if (isRepeated(operation, plan, planned)) await closeOperation(operation).catch(() => undefined);
  }
}

/**
 * Returns whether a restore does what an abandoned replace was to do. Any other operation may still need its safety
 * backup, which its record keeps from being pruned.
 */
function isRepeated(operation: UnfinishedOperation, plan: PlanTarget, planned: PlannedStream): boolean {
  const { name, renamedFrom = name, action, upload, merge, isRepair } = planned;
  const { kind, isRunning, replacement, server } = operation;
  if (upload === undefined || action === 'refused' || merge !== undefined || isRepair) return false;
  if (kind !== 'replace' || isRunning || isFinishedByRepair(operation) || replacement?.stream !== renamedFrom)
    return false;
  const { source } = replacement;
  const isSameBackup = source === findBackupPath(plan, upload) || isInsideFolder(source, upload.source.archivePath);
  return isSameBackup && isProvenSameServer(server, plan.server);
}
