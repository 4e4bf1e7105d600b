import { setTimeout as delay } from 'node:timers/promises';
import {
  isCancelled,
  keepMqttTogether,
  mergeRestorePlans,
  selectNextBatch,
  toBackupError,
  type BackupError,
  type PlannedStream,
  type RestorePlan,
} from '../../../../engine';
import { stringifyJson } from '../../../../engine/helpers';
import { buildBatchRequest, findConnectedRows, keyOf, type BatchRequest, type StreamRequest } from './planBatches';

export interface PlanningEngine {
  plan(request: BatchRequest, signal: AbortSignal): Promise<RestorePlan>;
  /** Releases the temporary files of planned streams. Must not throw. */
  discard(plan: Pick<RestorePlan, 'streams'>): Promise<void>;
}

/** The planned stream of a row and the plan that it is part of, or the reason why no plan could be created. */
export type RowPlan =
  | { planned: PlannedStream; plan: RestorePlan; error?: never }
  | { planned?: never; error: BackupError };

/**
 * Keeps a plan for each row while the user edits. Planning verifies archives, so a row is planned again only if its
 * request has changed or its plan depends on a row that has.
 */
export class ReviewPlanner {
  private requests = new Map<number, { request: StreamRequest; key: string }>();
  /** The results by row, in the order in which they were planned and must be restored. */
  private readonly results = new Map<number, RowPlan>();
  private readonly undiscarded = new Set<PlannedStream>();
  private controller = new AbortController();
  private work: Promise<void> = Promise.resolve();

  /** @param onPlanned Called whenever more rows have a result. */
  constructor(
    private readonly engine: PlanningEngine,
    private readonly onPlanned: () => void,
  ) {}

  /** Number of rows that are waiting for their plan. */
  get pendingCount(): number {
    return this.requests.size - this.results.size;
  }

  /** The plans that are in use, oldest first. */
  get plans(): RestorePlan[] {
    return [...new Set([...this.results.values()].flatMap((result) => (result.planned ? result.plan : [])))];
  }

  find(row: number): RowPlan | undefined {
    return this.results.get(row);
  }

  /** Combines the current results into the plan to run. */
  merge(): RestorePlan {
    const plan = mergeRestorePlans(this.plans);
    const streams = this.listPlannedStreams();
    return { ...plan, streams: plan.isRepair ? keepMqttTogether(streams) : streams };
  }

  /**
   * Drops the results that no longer match the requests, and plans the rows without a result.
   *
   * @param delayMs Time to wait for further changes before planning.
   * @param isIndependent Returns whether the other rows' plans remain valid without this planned stream.
   */
  update(
    requests: readonly StreamRequest[],
    delayMs: number,
    isIndependent: (planned: PlannedStream) => boolean,
  ): void {
    const previous = this.requests;
    this.requests = new Map(requests.map((request) => [request.id, { request, key: keyOf(request) }]));
    const changed = [...previous.values(), ...this.requests.values()]
      .map(({ request }) => request)
      .filter(({ id }) => previous.get(id)?.key !== this.requests.get(id)?.key);
    if (changed.length === 0) return;
    const outdated = findConnectedRows(changed, requests);
    const affectsAll = [...outdated].some((id) => {
      const planned = this.results.get(id)?.planned;
      return planned !== undefined && !isIndependent(planned);
    });
    // A stream may have been rejected because of another row, for example for overlapping subjects.
    const retried = requests.filter(({ id }) => isWorthRetrying(this.results.get(id)));
    for (const id of [...outdated, ...findConnectedRows(retried, requests)]) this.results.delete(id);
    if (affectsAll) this.results.clear();
    this.restart(delayMs);
  }

  /** Resolves when every requested row has a result, unless the requests change first. */
  async settle(): Promise<void> {
    await this.work;
  }

  /** Cancels planning and drops all requests and results. Resolves when their plans are discarded. */
  async clear(): Promise<void> {
    this.requests = new Map();
    this.results.clear();
    this.restart(0);
    await this.work;
  }

  private restart(delayMs: number): void {
    this.controller.abort();
    const { signal } = (this.controller = new AbortController());
    this.work = this.work.then(async () => {
      if (delayMs > 0) await delay(delayMs, undefined, { signal }).catch(() => undefined);
      await this.discardUnused();
      while (!signal.aborted && this.pendingCount > 0) await this.planNextBatch(signal);
    });
  }

  private async planNextBatch(signal: AbortSignal): Promise<void> {
    const pending = [...this.requests.values()].flatMap(({ request }) => (this.results.has(request.id) ? [] : request));
    const [first, ...others] = selectNextBatch(pending, ({ options }) => stringifyJson(options));
    if (first === undefined) return;
    const batch: [StreamRequest, ...StreamRequest[]] = [first, ...others];
    try {
      const plan = await this.engine.plan(
        { ...buildBatchRequest(batch), plannedEarlier: this.listPlannedStreams() },
        signal,
      );
      for (const planned of plan.streams) this.undiscarded.add(planned);
      if (signal.aborted) return;
      for (const [id, planned] of matchRows(batch, plan)) this.results.set(id, { planned, plan });
    } catch (thrown) {
      if (signal.aborted) return;
      const error = toBackupError(thrown);
      // The user can cancel from the progress notification, which must also stop the remaining batches.
      for (const { id } of isCancelled(error) ? pending : batch) this.results.set(id, { error });
    }
    this.onPlanned();
  }

  private listPlannedStreams(): PlannedStream[] {
    return [...this.results.values()].flatMap(({ planned }) => planned ?? []);
  }

  private async discardUnused(): Promise<void> {
    const used = new Set(this.listPlannedStreams());
    const streams = [...this.undiscarded].filter((planned) => !used.has(planned));
    for (const planned of streams) this.undiscarded.delete(planned);
    await this.engine.discard({ streams });
  }
}

function isWorthRetrying(result: RowPlan | undefined): boolean {
  if (result?.planned === undefined) return result !== undefined;
  return result.planned.action === 'refused' && result.planned.upload !== undefined;
}

/** Pairs each planned stream with its row, in the plan's order. */
function matchRows(batch: readonly StreamRequest[], { streams }: RestorePlan): [number, PlannedStream][] {
  const rows = new Map(batch.map(({ stream, id }) => [stream, id]));
  const matches = streams.flatMap((planned): [number, PlannedStream][] => {
    const id = rows.get(planned.renamedFrom ?? planned.name);
    return id === undefined ? [] : [[id, planned]];
  });
  if (new Map(matches).size !== batch.length || streams.length !== batch.length)
    throw new Error('The plan does not have the requested streams.');
  return matches;
}
