import type { RunProgress } from '../../progress';
import type { OperationContext } from '../run/operationContext';
import { maxUnfinishedFraction, weightOf } from '../run/runMeter';
import { needsOwnOperation, type PlannedStream } from './plan/restorePlan';

interface Workload {
  streams: number;
  weight: number;
}

/** Turns the progress of each step of a plan, such as a safety backup or an upload, into that of the whole plan. */
export class PlanMeter {
  private readonly total: Workload;
  private readonly done: Workload = { streams: 0, weight: 0 };

  constructor(streams: readonly PlannedStream[]) {
    this.total = measureWorkload(streams);
  }

  /** Runs the work for some streams with a context that reports the plan's progress. Calls may overlap. */
  async track<T>(
    batch: readonly PlannedStream[],
    ctx: OperationContext,
    work: (ctx: OperationContext) => Promise<T>,
  ): Promise<T> {
    const { done, total } = this;
    const own = measureWorkload(batch);
    const counted: Workload = { streams: 0, weight: 0 };
    const advanceTo = (reached: Workload) => {
      for (const unit of ['streams', 'weight'] as const) {
        const added = Math.max(0, reached[unit] - counted[unit]);
        counted[unit] += added;
        done[unit] += added;
      }
    };
    const isReplacement = batch.some((planned) => planned.exists && needsOwnOperation(planned));
    const toPlanProgress = ({ phase, fraction = 0, streamsDone, bytesPerSecond, active }: RunProgress): RunProgress => {
      // The safety backup is the first half of a replacement. Any other step, such as a rollback, holds the bar.
      const isUpload = phase === 'upload' || phase === 'recover';
      const halves = isUpload ? 1 + fraction : phase === 'backup' || phase === 'store' ? fraction : 0;
      advanceTo({
        streams: isUpload || !isReplacement ? Math.min(own.streams, streamsDone) : 0,
        weight: own.weight * (isReplacement ? halves / 2 : fraction),
      });
      return {
        phase,
        fraction: Math.min(maxUnfinishedFraction, done.weight / total.weight),
        streamsDone: done.streams,
        streamsTotal: total.streams,
        // The bytes of one step would contradict the percentage.
        bytes: 0,
        total: 0,
        bytesPerSecond,
        active,
      };
    };
    return await work({
      ...ctx,
      emit: (event) =>
        ctx.emit(event.kind === 'progress' ? { ...event, progress: toPlanProgress(event.progress) } : event),
    }).finally(() => advanceTo(own));
  }
}

function measureWorkload(streams: readonly PlannedStream[]): Workload {
  const written = streams.filter((planned) => planned.action === 'restore' || needsOwnOperation(planned));
  const weights = written.map(({ upload, merge }) =>
    weightOf(upload?.summary.archiveBytes ?? merge?.source.archiveBytes ?? 0),
  );
  return { streams: written.length, weight: weights.reduce((sum, weight) => sum + weight, 0) };
}
