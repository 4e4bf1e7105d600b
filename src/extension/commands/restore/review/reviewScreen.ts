import { CancellationTokenSource, commands, ViewColumn, window, type CancellationToken } from 'vscode';
import {
  discardRestorePlan,
  findUnchangedStreams,
  isBackupError,
  isSavedFirst,
  listUploadsOfPlainRestores,
  summarizeDifferences,
  type Catalog,
  type PlanRequest,
  type RestorePlan,
  type RunStep,
  type SetEncryption,
  type StreamListing,
  type StreamRepair,
} from '../../../../engine';
import { onAbort, withOptionNames } from '../../../../engine/helpers';
import type { LinkName, RowAction } from '../../../../webview/protocol/restoreReview';
import { commandId } from '../../../ids';
import type { BackupSets } from '../../../services/backups/backupSets';
import type { Comparisons } from '../../../services/configuration/comparisons';
import { isDisposableContext } from '../../../services/disposableContexts';
import { backupUri } from '../../../services/documents/uris';
import type { RefreshRequests } from '../../../services/refreshRequests';
import type { ContextRequest } from '../../../services/runs/runner';
import type { Transfers } from '../../../services/runs/transfers';
import type { EncryptionKeys } from '../../../services/storage/encryptionKeys';
import { t } from '../../../ui/l10n';
import type { Notifier } from '../../../ui/notify';
import { withWaitingIndicator } from '../../../ui/progress';
import { endBackNavigation } from '../../../ui/questions/backNavigation';
import { actionOfStep } from '../../../ui/stepButtons';
import { openWebviewPanel } from '../../../ui/webviewPanel';
import type { ContextPrompts } from '../../contexts/contextPrompts';
import { ensurePrivateKey, ensureSafetyKey } from '../../storage/encryptionPrompts';
import { buildReviewView } from './buildReviewView';
import { describeExtraConsumers } from './describeDifferences';
import { optionLabels } from './describeFields';
import { copyDeleteCommands } from './copyDeleteCommands';
import { parseReviewMessage } from './parseReviewMessage';
import { RestoreReview, type ApprovedRestore, type ReviewServices, type ReviewTarget } from './restoreReview';
import { ReviewBackups, toReviewSource } from './reviewBackups';
import type { ExistingStream, RestorePreset, ReviewRow, ReviewSource } from './reviewRow';
import { toRowInput } from './toRowInput';

/** Settings with which a command opens the review. */
export interface ReviewOptions {
  preset?: RestorePreset;
  /** The initial text of each row's field for further changes. */
  config?: string | undefined;
  /** The repair plan, which determines the default actions. */
  repair?: { plan: readonly StreamRepair[]; planAgain(): Promise<readonly StreamRepair[]> };
  /** The steps that continue an interrupted run. Their streams start with its actions and options. */
  steps?: readonly RunStep[] | undefined;
  /** The action to preselect for the streams that offer it. */
  action?: RowAction | undefined;
  /** Whether the review starts as if the user had chosen _Replace_ for all streams. Default: false. */
  replacesAll?: boolean;
  /** Warnings about the restore as a whole. */
  warnings?: readonly string[];
  /** Sentences about data that the chosen backups may lack. They are warnings, and make the result incomplete. */
  gaps?: readonly string[];
  /** A catalog that the command has just read. The review does not read that context's catalog again. */
  catalog?: Catalog;
  /** Returns a newer snapshot for all rows, if the streams that are being copied have changed. */
  renewSource?: () => Promise<ReviewSource | undefined>;
}

interface ReviewRequest<Confirmation, Result> extends ReviewOptions {
  context: string;
  sources: readonly (ReviewSource & { streams: readonly string[] })[];
  /** Prompts after the user has pressed the button. If it returns undefined, the review continues. */
  confirm: (approved: ApprovedRestore) => Promise<Confirmation | undefined>;
  /** Runs the plan after the screen has closed. */
  run: (approved: ApprovedRestore, confirmation: Confirmation) => Promise<Result>;
}

/** Shows a {@link RestoreReview} in a webview. */
export class ReviewScreen {
  constructor(
    private readonly transfers: Transfers,
    private readonly sets: Pick<BackupSets, 'readCatalog'>,
    private readonly contexts: ContextPrompts,
    private readonly keys: EncryptionKeys,
    private readonly notifier: Notifier,
    private readonly comparisons: Comparisons,
    private readonly requests: RefreshRequests,
  ) {}

  /**
   * Prompts for any missing private key, shows the review until the user confirms a plan, then runs it.
   *
   * @returns Undefined if the user closes the screen.
   * @throws BackupError if the backup or the server cannot be read.
   */
  async show<Confirmation, Result>(request: ReviewRequest<Confirmation, Result>): Promise<Result | undefined> {
    const backups = new ReviewBackups(this.sets, request.catalog, isDisposableContext);
    try {
      return await this.showOpened(request, backups);
    } finally {
      backups.release();
    }
  }

  private async showOpened<Confirmation, Result>(
    request: ReviewRequest<Confirmation, Result>,
    backups: ReviewBackups,
  ): Promise<Result | undefined> {
    const { context, gaps = [], warnings = [] } = request;
    const { rows, encryptions } = await withWaitingIndicator(t('Reading the backup'), readRows(request, backups));
    for (const encryption of encryptions) if (!(await ensurePrivateKey(this.keys, encryption))) return undefined;
    const target = await this.readTarget(context);
    endBackNavigation();
    const services: ReviewServices = {
      plan: (batch, signal) => this.plan({ ...batch, context, source: backups.open(batch) }, signal),
      discard: discardRestorePlan,
      findUnchanged: (compared, signal) => this.findUnchanged(context, compared, backups, signal),
      compare: (source, streams, signal) =>
        withToken(signal, async (token) =>
          summarizeDifferences(await this.comparisons.compareSilently({ context, source, streams }, token), streams),
        ),
      countRemovals: (source, streams, signal) =>
        withToken(signal, (token) => this.comparisons.countUpdateRemovals({ context, source, streams }, token)),
      readTarget: async () => {
        // The user may have repaired the backup too.
        backups.reload();
        const renewed = await readRenewed(request, backups);
        if (renewed !== undefined) for (const row of rows) Object.assign(row, renewed(row));
        const current = await this.readTarget(context);
        const repairs = await request.repair?.planAgain();
        await this.followPlan(review, backups, repairs ?? []);
        return { ...current, repairs };
      },
      onChange: () => panel.render(),
    };
    const review: RestoreReview = new RestoreReview(context, rows, target, services, [...gaps, ...warnings]);
    // An Apply from a row's diff changes the server while the review is open.
    const changes = this.requests.onDidRequest((change) => {
      if (change.context !== context || change.stream !== undefined) return;
      review.comparisons.repeat();
      review.removals.repeat();
    });
    let isOpen = true;
    let settle: (approved: ApprovedRestore | undefined) => void = () => undefined;
    const panel = openWebviewPanel({
      page: 'restoreReview',
      title: request.renewSource ? t('Copy into {0}', context) : t('Restore into {0}', context),
      buildView: () => buildReviewView(review),
      onMessage: (message) => {
        const approved = this.handleMessage(review, backups, message);
        if (approved !== undefined) settle(approved);
      },
      onClose: () => {
        isOpen = false;
        changes.dispose();
        // A restore may need the comparison's connection.
        review.comparisons.clear();
        settle(undefined);
      },
    });
    // A stream that does not respond would be replaced without a safety backup.
    if (request.replacesAll && !rows.some(({ stream }) => target.streams.get(stream)?.isLost))
      review.apply({ kind: 'action', row: 'all', value: 'replace' });
    void review.refreshIfOvertaken();
    try {
      while (isOpen) {
        const approved = await new Promise<ApprovedRestore | undefined>((resolve) => (settle = resolve));
        if (approved === undefined || !(await review.confirmUnchanged()) || !isOpen) continue;
        const confirmation = (await this.ensureKeyFor(approved)) ? await request.confirm(approved) : undefined;
        // The prompt can stay open for a long time too.
        if (confirmation !== undefined && (await review.confirmUnchanged()) && isOpen) {
          const renewed = await readRenewed(request, backups);
          const current = renewed ? await review.approveAgain(approved, renewed) : approved;
          if (current !== undefined && isOpen) {
            panel.dispose();
            return await withOptionNames(optionLabels, () => request.run(current, confirmation));
          }
          if (isOpen)
            this.notifier.warn(
              t('Nothing was copied yet, because the new snapshot changed the plan. Review it again.'),
            );
        }
        review.resume();
      }
      return undefined;
    } finally {
      panel.dispose();
      await review.close();
    }
  }

  /** Returns whether the user could decrypt the plan's safety backups. Never throws, so that the review keeps its choices. */
  private async ensureKeyFor({ plan }: ApprovedRestore): Promise<boolean> {
    if (plan?.streams.some(isSavedFirst) !== true) return true;
    return await ensureSafetyKey(this.keys).catch((error: unknown) => {
      this.notifier.error('restoreStream', error);
      return false;
    });
  }

  /** Handles a message from the page. Returns the plan if the message approves it. */
  private handleMessage(review: RestoreReview, backups: ReviewBackups, received: unknown): ApprovedRestore | undefined {
    const message = parseReviewMessage(received, review.rows.length);
    if (message === undefined) return undefined;
    if (message.kind === 'run') return review.approve(message.revision);
    if (message.kind === 'refresh') void review.refresh();
    else if (message.kind !== 'link') review.apply(message);
    else {
      const [row] = review.rowsOf(message.row);
      const { link } = message;
      const followed =
        row &&
        (typeof link === 'number'
          ? this.switchBackup(review, backups, row, row.sources?.[link])
          : link === 'compare'
            ? this.openDiff(review, row)
            : followLink(review, row, link));
      followed?.catch((error) => this.notifier.error('restoreStream', error));
    }
    return undefined;
  }

  /** Opens a row's diff. Its comparison is newer and may be more complete, so the row shows that result too. */
  private async openDiff(review: RestoreReview, { stream, from: { source } }: ReviewRow): Promise<void> {
    const streams = [stream];
    const request = { context: review.context, source, streams };
    const comparison = await this.comparisons.compareWithLive(request, undefined, false);
    // The diff would show a consumer that is only on the server as deleted.
    const pairs = comparison.pairs.filter(
      ({ compared }) => compared.consumer === undefined || compared.state !== 'onlyLive',
    );
    await this.comparisons.openLiveDiffs(request, { ...comparison, pairs });
    const differences = summarizeDifferences(comparison, streams);
    review.comparisons.record(source, differences);
    const { problem, extraConsumers = [] } = differences.get(stream) ?? {};
    if (problem !== undefined) this.notifier.warn(t('Some items could not be compared. {0}', problem));
    else if (extraConsumers.length > 0) this.notifier.info(describeExtraConsumers(extraConsumers));
    else if (pairs.every(({ compared }) => compared.state === 'same'))
      this.notifier.info(t('{0} and its durable consumers are configured as in the backup.', stream));
  }

  /** Gives the rows the backups and offers of a new repair plan. A backup that the user has chosen is kept. */
  private async followPlan(
    review: RestoreReview,
    backups: ReviewBackups,
    repairs: readonly StreamRepair[],
  ): Promise<void> {
    const rows = new Map(review.rows.map((row) => [row.stream, row]));
    for (const repair of repairs) {
      const row = rows.get(repair.name);
      if (row === undefined || repair.backup === undefined) continue;
      const from = toReviewSource(repair.backup);
      const { sources = [] } = row;
      const offered = [from, ...repair.offers.map(({ backup }) => toReviewSource(backup))];
      row.sources = [...sources, ...offered.filter(({ source }) => sources.every((each) => each.source !== source))];
      if (row.from.source === from.source) row.offers = repair.offers;
      else if (row.from.source === row.repair?.backup?.directory)
        await this.switchBackup(review, backups, row, from, repair);
    }
  }

  private async switchBackup(
    review: RestoreReview,
    backups: ReviewBackups,
    row: ReviewRow,
    from: ReviewSource | undefined,
    repair = row.repair,
  ): Promise<void> {
    if (from === undefined) return;
    const { encryption, describe } = await withWaitingIndicator(t('Reading the backup'), backups.read(from));
    if (encryption === undefined || (await ensurePrivateKey(this.keys, encryption)))
      review.switchBackup(row, describe(row.stream, repair));
  }

  private async plan(request: ContextRequest<PlanRequest>, signal: AbortSignal): Promise<RestorePlan> {
    const plan = await withToken(signal, (token) =>
      withOptionNames(optionLabels, () => this.transfers.planRestore(request, token)),
    );
    this.transfers.prestartWorker('restore');
    return plan;
  }

  private async findUnchanged(
    context: string,
    rows: readonly ReviewRow[],
    backups: ReviewBackups,
    signal: AbortSignal,
  ): Promise<string[]> {
    const sources = [...Map.groupBy(rows, ({ from }) => backups.open(from))].map(([backup, group]) => ({
      backup,
      streams: group.map(({ stream }) => stream),
    }));
    const title = t('Comparing {0} with the backup', context);
    return await withToken(signal, (token) =>
      this.transfers.run(context, { title, token }, ({ settings }, ctx) =>
        findUnchangedStreams({ settings, sources }, ctx),
      ),
    );
  }

  private async readTarget(context: string): Promise<ReviewTarget> {
    const listing = await this.contexts.readStreamListing(context).catch(ignoreDeniedListing);
    const uploads = listUploadsOfPlainRestores(listing);
    const streams = listing.streams.filter(({ config }) => !uploads.includes(config.name));
    return {
      streams: new Map<string, ExistingStream>([
        ...streams.map(({ config, state }) => [config.name, { config, state }] as const),
        ...listing.missing.map((name) => [name, { isLost: true }] as const),
      ]),
      clusters: [...new Set(streams.flatMap(({ cluster }) => cluster?.name ?? []))].sort(),
      isStandalone: await this.contexts.isStandalone(context),
      deployment: await this.contexts.identifyDeployment(context),
      unfinished: await this.transfers.describeUnfinishedOperations(context),
    };
  }
}

async function withToken<T>(signal: AbortSignal, run: (token: CancellationToken) => Promise<T>): Promise<T> {
  const cancellation = new CancellationTokenSource();
  const stopListening = onAbort(signal, () => cancellation.cancel());
  try {
    return await run(cancellation.token);
  } finally {
    stopListening();
    cancellation.dispose();
  }
}

async function readRows(request: ReviewOptions & Pick<ReviewRequest<never, never>, 'sources'>, backups: ReviewBackups) {
  const { preset = {}, action: chosenAction, config } = request;
  const repairs = new Map(request.repair?.plan.map((repair) => [repair.name, repair]));
  const steps = new Map(request.steps?.flatMap((step) => step.streams.map((stream) => [stream, step] as const)));
  const rows: ReviewRow[] = [];
  const encryptions: SetEncryption[] = [];
  // A command that fills in a field shows it.
  const isExpanded = config !== undefined && request.sources.flatMap(({ streams }) => streams).length === 1;
  for (const from of request.sources) {
    const { encryption, describe } = await backups.read(from);
    if (encryption !== undefined) encryptions.push(encryption);
    for (const stream of from.streams) {
      const repair = repairs.get(stream);
      const backup = describe(stream, repair);
      const step = steps.get(stream);
      const restore = step?.kind === 'restore' ? step : undefined;
      const sources = [from, ...(backup.offers ?? []).map((offer) => toReviewSource(offer.backup))];
      rows.push({
        id: rows.length,
        stream,
        ...backup,
        sources,
        preset,
        repair,
        chosenAction: restore ? actionOfStep(restore) : chosenAction,
        typed: step?.options ? toRowInput(step.options, restore?.renameTo) : config ? { config } : {},
        isExpanded,
      });
    }
  }
  return { rows, encryptions };
}

/** Returns the function that gives a row its part of a newer snapshot, if there is one. */
async function readRenewed({ renewSource }: ReviewOptions, backups: ReviewBackups) {
  const source = await renewSource?.();
  if (source === undefined) return undefined;
  const { describe } = await backups.read(source);
  return (row: ReviewRow) => ({ ...describe(row.stream, undefined), sources: [source] });
}

/** Returns an empty listing if the user may not list streams. The plan then finds each existing stream. */
function ignoreDeniedListing(error: unknown): StreamListing {
  if (isBackupError(error) && error.code === 'permissionDenied') return { streams: [], missing: [], offline: [] };
  throw error;
}

async function followLink(review: RestoreReview, row: ReviewRow, link: Exclude<LinkName, 'compare' | number>) {
  const { stream } = row;
  const { source } = row.from;
  if (link === 'copyDeleteCommands') {
    await copyDeleteCommands(review.planOf(row)?.planned?.steps ?? [], review.context);
  } else if (link === 'showConfiguration') {
    await window.showTextDocument(backupUri({ source, stream }, t('backup')), { viewColumn: ViewColumn.Beside });
  } else {
    await commands.executeCommand(commandId('resolveOperation'));
    await review.refresh();
  }
}
