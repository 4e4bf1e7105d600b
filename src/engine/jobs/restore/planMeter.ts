import type { Phase, RunProgress } from '../../progress';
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
    const replacement = batch.find((planned) => planned.exists && needsOwnOperation(planned));
    const toPlanProgress = ({ phase, fraction = 0, streamsDone, bytesPerSecond, active }: RunProgress): RunProgress => {
      const isUpload = phase === 'upload' || phase === 'recover';
      advanceTo({
        streams: isUpload || replacement === undefined ? Math.min(own.streams, streamsDone) : 0,
        weight: own.weight * (replacement === undefined ? fraction : measureReplacement(replacement, phase, fraction)),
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

/**
 * Returns the completed part of a replace or merge, from 0 to 1. Returns 0 for an unexpected phase, which holds the bar.
 *
 * @param fraction Completed part of the phase.
 */
function measureReplacement(planned: PlannedStream, phase: Phase, fraction: number): number {
  const { upload, merge, replaces, emptyOriginal, unanswered } = planned;
  // A bucket that is merged in place only receives entries.
  if (upload === undefined) return phase === 'upload' ? fraction : 0;
  const saved = emptyOriginal || unanswered ? 0 : weightOf((merge?.live ?? replaces)?.state.bytes ?? 0);
  const sent = weightOf(upload.summary.bytes);
  // Each factor is the step's typical time for a byte, relative to a transfer.
  const steps: { phases: Phase[]; weight: number }[] = [
    { phases: ['backup', 'store'], weight: saved },
    { phases: ['verify'], weight: 0.5 * saved },
    { phases: ['merge'], weight: merge ? 3 * sent : 0 },
    { phases: ['upload', 'recover'], weight: sent },
  ];
  let done = 0;
  let total = 0;
  for (const { phases, weight } of steps) {
    if (phases.includes(phase)) done = total + weight * fraction;
    total += weight;
  }
  return done / total;
}

function measureWorkload(streams: readonly PlannedStream[]): Workload {
  const written = streams.filter((planned) => planned.action === 'restore' || needsOwnOperation(planned));
  const weights = written.map(({ upload, merge }) =>
    weightOf(upload?.summary.archiveBytes ?? merge?.source.archiveBytes ?? 0),
  );
  return { streams: written.length, weight: weights.reduce((sum, weight) => sum + weight, 0) };
}
