import {
  isChanged,
  isOvertaken,
  needsConfirmation,
  originStreamNamesOf,
  toBackupError,
  unknownDifferences,
  type BackupError,
  type Deployment,
  type MessagesAtStake,
  type PlannedStream,
  type RestorePlan,
  type StreamRepair,
  type StreamDifferences,
} from '../../../../engine';
import type { ReviewMessage, RowAction, RowId } from '../../../../webview/protocol/restoreReview';
import { unfilteredList } from '../../../ui/listView';
import { readChoices, type RowChoice } from './readChoices';
import { ReviewComparisons, type ComparingEngine } from './reviewComparisons';
import { ReviewPlanner, type PlanningEngine, type RowPlan } from './reviewPlanner';
import {
  actionOf,
  configOf,
  isComparable,
  isSkippedAsUnchanged,
  isUpload,
  listActions,
  type ExistingStream,
  type ReviewRow,
  type RowBackup,
} from './reviewRow';

/** The state of the target, read independently of the plans. */
export interface ReviewTarget {
  streams: Map<string, ExistingStream>;
  /** Names of the clusters that host the account's streams. */
  clusters: string[];
  isStandalone?: boolean;
  deployment?: Deployment | undefined;
  /** Descriptions of unfinished replaces and deletes, by stream name. */
  unfinished: ReadonlyMap<string, readonly string[]>;
  /** The current repair plan. Undefined unless the review repairs a loss and has been refreshed. */
  repairs?: readonly StreamRepair[] | undefined;
}

export interface ReviewServices extends PlanningEngine, ComparingEngine {
  readTarget(): Promise<ReviewTarget>;
  /** Returns the names of the rows' streams that equal their backups. */
  findUnchanged(rows: readonly ReviewRow[], signal: AbortSignal): Promise<string[]>;
  /** Called whenever the review must be rendered again. */
  onChange(): void;
}

/** The displayed plan, at the moment when the user pressed the button. */
export interface ApprovedRestore {
  /** Undefined if only configurations are updated. */
  plan: RestorePlan | undefined;
  /** The rows whose configuration is updated after the restore. */
  updates: ReviewRow[];
  /** Display names of the backups that the plan reads. */
  sourceNames: string[];
}

/** Time in milliseconds without a keystroke after which an edited row is planned. */
const typingDelayMs = 700;

/** Maximum number of streams that are compared during the planning. The comparison of more would delay the plan. */
const maxEarlyComparisons = 100;

/** The state of the restore review screen. It does not depend on VS Code. */
export class RestoreReview {
  /** Number that changes with every change to the choices or the plan. */
  revision = 0;
  choices: RowChoice[] = [];
  list = unfilteredList;
  isAllExpanded = false;
  /** The action that was set for all rows, until the user changes a single row. */
  actionForAll: RowAction | undefined;
  /** The server identity and caution from the latest plans. They are kept while rows are planned again. */
  plannedTarget: Pick<RestorePlan, 'server' | 'caution'> | undefined;
  /** `confirming` lasts from {@link approve} until {@link resume}. The plan cannot change during that time. */
  phase: 'editing' | 'refreshing' | 'confirming' | 'closed' = 'editing';
  /** The reason why the last refresh failed. */
  refreshError: BackupError | undefined;
  /** The skipped streams that the last confirmation no longer found unchanged. */
  lateChanges: string[] = [];
  readonly planner: ReviewPlanner;
  readonly comparisons: ReviewComparisons<StreamDifferences>;
  /** The messages that each update of a configuration removes, or else the reason why they could not be counted. */
  readonly removals: ReviewComparisons<readonly MessagesAtStake[] | string>;
  private readonly closing = new AbortController();
  /** The repairs that have caused a refresh, as an action and a stream. None causes a second one. */
  private readonly overtakenRepairs = new Set<string>();

  constructor(
    readonly context: string,
    readonly rows: readonly ReviewRow[],
    public target: ReviewTarget,
    private readonly services: ReviewServices,
    /** Warnings about the restore as a whole. */
    readonly warnings: readonly string[] = [],
  ) {
    this.planner = new ReviewPlanner(services, () => this.onPlanned());
    this.comparisons = new ReviewComparisons(
      services.compare,
      unknownDifferences,
      () => this.listRowsToCompare(),
      () => services.onChange(),
    );
    this.removals = new ReviewComparisons<readonly MessagesAtStake[] | string>(
      services.countRemovals,
      (problem) => problem,
      () => this.choices.flatMap(({ action, row }) => (action === 'update' ? row : [])),
      () => services.onChange(),
    );
    this.replan(0);
  }

  /** Whether every row is valid and planned, and at least one of them changes the server. */
  get canRun(): boolean {
    const isReady = ({ action, row }: RowChoice) => !isUpload(action) || this.planOf(row)?.planned !== undefined;
    const hasWork = ({ action, row }: RowChoice) => action === 'update' || isRunnable(this.planOf(row)?.planned);
    return this.phase === 'editing' && this.choices.every(isReady) && this.choices.some(hasWork);
  }

  get unchangedRows(): ReviewRow[] {
    return this.rows.filter(isSkippedAsUnchanged);
  }

  planOf({ id }: ReviewRow): RowPlan | undefined {
    return this.planner.find(id);
  }

  /** Applies the user's input. */
  apply(message: Extract<ReviewMessage, { kind: 'action' | 'edit' | 'toggle' | 'list' }>): void {
    if (this.phase === 'confirming' || this.phase === 'closed') return;
    if (message.kind === 'list') {
      this.list = message;
    } else if (message.kind === 'toggle') {
      if (message.row === 'all') this.isAllExpanded = !this.isAllExpanded;
      else for (const row of this.rowsOf(message.row)) row.isExpanded = !row.isExpanded;
    } else if (message.kind === 'edit') {
      for (const row of this.rowsOf(message.row)) row.typed[message.field] = message.value;
      this.replan(typingDelayMs);
    } else {
      this.actionForAll = message.row === 'all' ? message.value : undefined;
      for (const row of this.rowsOf(message.row)) {
        if (!listActions(row, this.target.streams).includes(message.value)) continue;
        if (message.value !== actionOf(row, this.target.streams)) forgetCopyOptions(row);
        row.chosenAction = message.value;
        row.skipsIfUnchanged =
          this.actionForAll === 'replace' && row.repair === undefined && row.preset.config === undefined;
        if (message.value === 'rename') row.isExpanded = true;
      }
      if (this.actionForAll === 'replace') void this.skipUnchanged();
      this.replan(0);
    }
    this.services.onChange();
  }

  /** Restores a row's stream from another backup. */
  switchBackup(row: ReviewRow, backup: RowBackup): void {
    if (this.phase === 'confirming' || this.phase === 'closed') return;
    Object.assign(row, backup, { isUnchanged: false });
    this.replan(0);
    this.services.onChange();
  }

  /** Refreshes if an application has created or used a stream since its repair was planned. Never throws. */
  async refreshIfOvertaken(): Promise<void> {
    const count = this.overtakenRepairs.size;
    for (const { row, action } of this.choices) {
      const planned = row.repair?.action ?? 'none';
      if (planned === 'none' || row.chosenAction !== undefined) continue;
      if (action !== planned || isOvertaken(this.planOf(row)?.planned ?? {}))
        this.overtakenRepairs.add(`${planned} ${row.stream}`);
    }
    if (this.overtakenRepairs.size > count) await this.refresh();
  }

  /** Reads the server again and plans every row again. Never throws. */
  async refresh(): Promise<void> {
    if (this.phase !== 'editing') return;
    this.comparisons.clear();
    this.removals.clear();
    this.setPhase('refreshing');
    await this.planner.clear();
    try {
      this.target = await this.services.readTarget();
      this.refreshError = undefined;
      const repairs = new Map(this.target.repairs?.map((repair) => [repair.name, repair]));
      for (const row of this.rows) row.repair = repairs.get(row.stream);
    } catch (error) {
      this.refreshError = toBackupError(error);
    }
    await this.compareAndResume();
  }

  /**
   * Compares the streams that are skipped as unchanged once more, because a review can stay open for hours. If one has changed,
   * withdraws the approval, plans again and returns false.
   */
  async confirmUnchanged(): Promise<boolean> {
    const rows = this.unchangedRows;
    const unchanged = await this.findUnchanged(rows);
    this.lateChanges = rows.map(({ stream }) => stream).filter((name) => !unchanged.has(name));
    if (this.lateChanges.length === 0) return true;
    this.resume();
    void this.refresh();
    return false;
  }

  private async skipUnchanged(): Promise<void> {
    if (this.phase !== 'editing' || !this.rows.some(({ skipsIfUnchanged }) => skipsIfUnchanged)) return;
    this.phase = 'refreshing';
    await this.compareAndResume();
  }

  /** Returns no stream if the comparison fails. The plan of their replace then reports the cause. */
  private async findUnchanged(rows: readonly ReviewRow[]): Promise<Set<string>> {
    return new Set(
      rows.length === 0 ? [] : await this.services.findUnchanged(rows, this.closing.signal).catch(() => []),
    );
  }

  private async compareAndResume(): Promise<void> {
    const isCompared = ({ skipsIfUnchanged, stream }: ReviewRow) =>
      skipsIfUnchanged && !this.target.streams.get(stream)?.isLost;
    const unchanged = await this.findUnchanged(this.rows.filter(isCompared));
    for (const row of this.rows) row.isUnchanged = unchanged.has(row.stream);
    if (this.isClosed) return;
    this.phase = 'editing';
    this.replan(0);
    this.services.onChange();
  }

  get isClosed(): boolean {
    return this.phase === 'closed';
  }

  /** Locks the review and returns its plan, unless the plan cannot run or has changed since `revision` was displayed. */
  approve(revision: number): ApprovedRestore | undefined {
    if (revision !== this.revision || !this.canRun) return undefined;
    this.setPhase('confirming');
    const hasUploads = this.rows.some((row) => isRunnable(this.planOf(row)?.planned));
    const updates = this.choices.flatMap(({ action, row }) => (action === 'update' ? row : []));
    const sourceNames = [
      ...new Set(this.choices.flatMap(({ action, row }) => (isUpload(action) ? row.from.name : []))),
    ];
    return { plan: hasUploads ? this.planner.merge() : undefined, updates, sourceNames };
  }

  /**
   * Plans an approved review again with other backups, and keeps it locked meanwhile. Returns undefined and unlocks it unless the
   * new plan has the same actions, and needs no other confirmation.
   */
  async approveAgain(
    { plan }: ApprovedRestore,
    describe: (row: ReviewRow) => RowBackup,
  ): Promise<ApprovedRestore | undefined> {
    const summarize = (each: RestorePlan | undefined) =>
      each?.streams
        .map((stream) => [stream.name, stream.action, needsConfirmation(stream), stream.unanswered].join())
        .sort()
        .join();
    for (const row of this.rows) Object.assign(row, describe(row));
    this.choices = readChoices(this.rows, this.target.streams, this.target.isStandalone);
    this.planner.update(
      this.choices.flatMap(({ request }) => request ?? []),
      0,
      () => false,
    );
    await this.planner.settle();
    this.resume();
    const approved = this.approve(this.revision);
    if (summarize(approved?.plan) === summarize(plan)) return approved;
    this.resume();
    return undefined;
  }

  /** Unlocks the review after the user has declined a confirmation. */
  resume(): void {
    if (this.phase === 'confirming') this.setPhase('editing');
  }

  /** Cancels planning and discards all plans. Call this only after an approved plan has run. */
  async close(): Promise<void> {
    this.phase = 'closed';
    this.closing.abort();
    this.comparisons.clear();
    this.removals.clear();
    await this.planner.clear();
  }

  /** Returns the row with this ID, or all rows. */
  rowsOf(id: RowId): readonly ReviewRow[] {
    return id === 'all' ? this.rows : this.rows.slice(id, id + 1);
  }

  private setPhase(phase: RestoreReview['phase']): void {
    this.phase = phase;
    this.revision += 1;
    this.services.onChange();
  }

  private replan(delayMs: number): void {
    this.revision += 1;
    this.choices = readChoices(this.rows, this.target.streams, this.target.isStandalone);
    // A follower must go back with its origin, whichever choice restores that origin.
    const uploaded = new Set(this.choices.flatMap(({ action, name }) => (isUpload(action) ? name : [])));
    const followers = this.unchangedRows.filter((row) =>
      originStreamNamesOf(configOf(row)).some((origin) => uploaded.has(origin)),
    );
    for (const row of followers) row.isUnchanged = false;
    if (followers.length > 0) return this.replan(delayMs);
    if (this.phase !== 'editing') return;
    const requests = this.choices.flatMap(({ request }) => request ?? []);
    this.planner.update(requests, delayMs, (planned) => !this.freesSubjects(planned));
    this.comparisons.update();
    this.removals.update();
  }

  private listRowsToCompare(): ReviewRow[] {
    if (this.phase === 'refreshing') return [];
    const rows = this.rows.filter((row) => isComparable(row, this.target.streams));
    return rows.length > maxEarlyComparisons && this.planner.pendingCount > 0 ? [] : rows;
  }

  /** Returns whether a replace changes the subjects of the existing stream, which another row may then use. */
  private freesSubjects({ action, name, upload }: PlannedStream): boolean {
    const before = this.target.streams.get(name)?.config?.subjects ?? [];
    return action === 'replace' && before.some((subject) => upload?.config.subjects?.includes(subject) !== true);
  }

  /** Adopts what the plans found, because a plan is newer than the listing and also reads the archive. */
  private onPlanned(): void {
    const { streams } = this.target;
    if (this.planner.plans.length > 0) this.plannedTarget = this.planner.merge();
    for (const row of this.rows) {
      const planned = this.planOf(row)?.planned;
      if (planned === undefined) continue;
      row.plannedOutputs = planned.outputs;
      if (planned.action === 'restore') streams.delete(planned.name);
      else if (planned.exists && !streams.has(planned.name)) streams.set(planned.name, {});
      if (row.backedUp?.config === undefined && planned.upload !== undefined) row.backedUp = planned.upload.source;
    }
    this.replan(0);
    this.services.onChange();
    void this.refreshIfOvertaken();
  }
}

/** Resets the options that suit a copy, because they would break the original stream if they applied to a replace. */
function forgetCopyOptions(row: ReviewRow): void {
  for (const field of ['name', 'subjects', 'outputs'] as const) delete row.typed[field];
  row.plannedOutputs = undefined;
}

export function isRestorable(planned: PlannedStream | undefined): boolean {
  return planned !== undefined && planned.action !== 'update' && isChanged(planned);
}

/** A merge that returns no message still runs, because it closes the stream's data loss. */
function isRunnable(planned: PlannedStream | undefined): boolean {
  return isRestorable(planned) || (planned?.action === 'skip' && planned.merge !== undefined);
}
