import { CancellationTokenSource, commands, ViewColumn, window } from 'vscode';
import type { Catalog, LostStream } from '../../../../engine';
import { findOtherBackups, type OpenedBackup } from '../../../../engine';
import {
  discardRestorePlan,
  isBackupError,
  openBackup,
  type PlanRequest,
  type RestorePlan,
  type SetEncryption,
} from '../../../../engine';
import { onAbort } from '../../../../engine/helpers';
import type { LinkName } from '../../../../webview/protocol/restoreReview';
import { commandId } from '../../../ids';
import type { BackupSets } from '../../../services/backups/backupSets';
import { backupUri } from '../../../services/documents/uris';
import type { ContextRequest } from '../../../services/runs/contextRequest';
import type { Transfers } from '../../../services/runs/transfers';
import type { EncryptionKeys } from '../../../services/storage/encryptionKeys';
import { t } from '../../../ui/l10n';
import type { Notifier } from '../../../ui/notify';
import { withWaitingIndicator } from '../../../ui/progress';
import { endBackNavigation } from '../../../ui/questions/backNavigation';
import { openWebviewPanel } from '../../../ui/webviewPanel';
import type { ContextPrompts } from '../../contexts/contextPrompts';
import { ensurePrivateKey } from '../../storage/privateKeyPrompts';
import { buildReviewView } from './buildReviewView';
import { parseReviewMessage } from './parseReviewMessage';
import { RestoreReview, type ApprovedRestore, type ReviewServices, type ReviewTarget } from './restoreReview';
import type { ExistingStream, RestorePreset, ReviewRow, ReviewSource } from './reviewRow';

/** Settings with which a command opens the review. */
export interface ReviewOptions {
  preset?: RestorePreset;
  /** The streams that have lost data. They are restored or replaced by default. */
  lost?: readonly LostStream[];
  /** Warnings about the restore as a whole. */
  warnings?: readonly string[];
  /** A catalog that the command has just read. The review does not read that context's catalog again. */
  catalog?: Catalog;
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
  ) {}

  /**
   * Prompts for any missing private key, shows the review until the user confirms a plan, then runs it.
   *
   * @returns Undefined if the user closes the screen.
   * @throws BackupError if the backup or the server cannot be read.
   */
  async show<Confirmation, Result>(request: ReviewRequest<Confirmation, Result>): Promise<Result | undefined> {
    const backups = new Map(request.sources.map(({ source, backup }) => [source, openBackup(backup ?? source)]));
    try {
      return await this.showOpened(request, backups);
    } finally {
      for (const backup of backups.values()) backup.release();
    }
  }

  private async showOpened<Confirmation, Result>(
    request: ReviewRequest<Confirmation, Result>,
    backups: ReadonlyMap<string, OpenedBackup>,
  ): Promise<Result | undefined> {
    const { context } = request;
    const { rows, encryptions } = await withWaitingIndicator(
      t('Reading the backup'),
      readRows(request, backups, this.sets),
    );
    for (const encryption of encryptions) if (!(await ensurePrivateKey(this.keys, encryption))) return undefined;
    const target = await this.readTarget(context);
    endBackNavigation();
    const services: ReviewServices = {
      plan: (batch, signal) =>
        this.plan({ ...batch, context, source: backups.get(batch.source) ?? batch.source }, signal),
      discard: discardRestorePlan,
      readTarget: () => {
        // The user may have repaired the backup too.
        for (const backup of backups.values()) backup.reload();
        return this.readTarget(context);
      },
      onChange: () => panel.render(),
    };
    const review = new RestoreReview(context, rows, target, services, request.warnings);
    let isOpen = true;
    let settle: (approved: ApprovedRestore | undefined) => void = () => undefined;
    const panel = openWebviewPanel({
      page: 'restoreReview',
      title: t('Restore into {0}', context),
      buildView: () => buildReviewView(review),
      onMessage: (message) => {
        const approved = this.handleMessage(review, message);
        if (approved !== undefined) settle(approved);
      },
      onClose: () => {
        isOpen = false;
        settle(undefined);
      },
    });
    try {
      while (isOpen) {
        const approved = await new Promise<ApprovedRestore | undefined>((resolve) => (settle = resolve));
        const confirmation = approved && (await request.confirm(approved));
        if (isOpen && approved !== undefined && confirmation !== undefined) {
          panel.dispose();
          return await request.run(approved, confirmation);
        }
        review.resume();
      }
      return undefined;
    } finally {
      panel.dispose();
      await review.close();
    }
  }

  /** Handles a message from the page. Returns the plan if the message approves it. */
  private handleMessage(review: RestoreReview, received: unknown): ApprovedRestore | undefined {
    const message = parseReviewMessage(received, review.rows.length);
    if (message === undefined) return undefined;
    if (message.kind === 'run') return review.approve(message.revision);
    if (message.kind === 'refresh') void review.refresh();
    else if (message.kind !== 'link') review.apply(message);
    else {
      const [row] = review.rowsOf(message.row);
      if (row) followLink(review, row, message.link).catch((error) => this.notifier.error(message.link, error));
    }
    return undefined;
  }

  private async plan(request: ContextRequest<PlanRequest>, signal: AbortSignal): Promise<RestorePlan> {
    const cancellation = new CancellationTokenSource();
    const stopListening = onAbort(signal, () => cancellation.cancel());
    try {
      const plan = await this.transfers.planRestore(request, cancellation.token);
      this.transfers.prestartWorker('restore');
      return plan;
    } finally {
      stopListening();
      cancellation.dispose();
    }
  }

  private async readTarget(context: string): Promise<ReviewTarget> {
    const { streams, missing } = await this.contexts.readStreamListing(context).catch(ignoreDeniedListing);
    return {
      streams: new Map<string, ExistingStream>([
        ...streams.map(({ config, state }) => [config.name, { config, state }] as const),
        ...missing.map((name) => [name, { isLost: true }] as const),
      ]),
      clusters: [...new Set(streams.flatMap(({ cluster }) => cluster?.name ?? []))].sort(),
      unfinished: await this.transfers.describeUnfinishedOperations(context),
    };
  }
}

async function readRows(
  { sources, preset = {}, lost = [], catalog: known }: ReviewOptions & Pick<ReviewRequest<never, never>, 'sources'>,
  backups: ReadonlyMap<string, OpenedBackup>,
  sets: Pick<BackupSets, 'readCatalog'>,
) {
  const catalogs = new Map<string, Catalog>(known && [[known.input.context, known]]);
  const losses = new Map(lost.map((loss) => [loss.name, loss]));
  const rows: ReviewRow[] = [];
  const encryptions: SetEncryption[] = [];
  const isExpanded = sources.flatMap(({ streams }) => streams).length === 1;
  for (const from of sources) {
    const { streams, manifest } = await openBackup(backups.get(from.source) ?? from.source).inspect();
    const contents = new Map(streams.map((each) => [each.name, each]));
    if (manifest?.encryption !== undefined) encryptions.push(manifest.encryption);
    const catalog = manifest && (catalogs.get(manifest.context) ?? (await readCatalog(sets, manifest.context)));
    if (catalog !== undefined) catalogs.set(catalog.input.context, catalog);
    for (const stream of from.streams) {
      const otherBackups = catalog && findOtherBackups(catalog, stream, from.source);
      const backedUp = contents.get(stream);
      const loss = losses.get(stream);
      rows.push({ id: rows.length, stream, from, backedUp, otherBackups, preset, loss, typed: {}, isExpanded });
    }
  }
  return { rows, encryptions };
}

/** Returns undefined if the catalog cannot be read. It only adds warnings, and must not prevent a restore. */
async function readCatalog(sets: Pick<BackupSets, 'readCatalog'>, context: string): Promise<Catalog | undefined> {
  return (await sets.readCatalog(context).catch(() => undefined))?.catalog;
}

/** Returns an empty listing if the user may not list streams. The plan then finds each existing stream. */
function ignoreDeniedListing(error: unknown): { streams: never[]; missing: string[] } {
  if (isBackupError(error) && error.code === 'permissionDenied') return { streams: [], missing: [] };
  throw error;
}

async function followLink(review: RestoreReview, { stream, from: { source } }: ReviewRow, link: LinkName) {
  if (link === 'compare') {
    await commands.executeCommand(commandId('compareWithLive'), { context: review.context, source, streams: [stream] });
  } else if (link === 'showConfiguration') {
    await window.showTextDocument(backupUri({ source, stream }, t('backup')), { viewColumn: ViewColumn.Beside });
  } else {
    await commands.executeCommand(commandId('resolveOperation'));
    await review.refresh();
  }
}
