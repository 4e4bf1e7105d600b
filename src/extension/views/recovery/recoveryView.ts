import { commands, type Disposable } from 'vscode';
import { describeOperation, findDataLosses } from '../../../engine';
import type { Services } from '../../createServices';
import { contextKeys, viewIds } from '../../ids';
import { Disposables } from '../../services/disposables';
import type { ShownRecovery } from '../../services/recovery/contextRecovery';
import type { Operations } from '../../services/runs/operations';
import { t } from '../../ui/l10n';
import { toStepButtons } from '../../ui/stepButtons';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import { ResolveOperationRow } from '../resolveOperationRow';
import type { Row } from '../row';
import { ErrorRow, InfoRow } from '../noteRows';
import { createRowView, RowTree } from '../rowTree';
import { LoadedStreamRow } from './loadedStreamRow';
import { createRecoveryBadge } from './recoveryBadge';
import { buildRecoveryRows } from './recoveryRows';

/** The services that provide the view's data and trigger its refreshes. */
type RecoveryServices = Pick<
  Services,
  'recoveries' | 'followedRecovery' | 'lastBackups' | 'losses' | 'operations' | 'requests' | 'guard'
>;

/**
 * Creates the Recovery view, which shows whether each stream of one context would survive a server loss. Its badge
 * counts the streams that need attention. Like the Recovery maps, it refreshes after a change in the context, when the
 * backups change, and periodically while it is visible.
 */
export function createRecoveryView(services: RecoveryServices): Disposable {
  const { recoveries, followedRecovery, lastBackups, losses, operations, requests, guard } = services;
  const owned = new Disposables();
  const rows = () => [
    ...buildOperationRows(operations, recoveries.shown),
    ...buildRecoveryRows(recoveries.shown, recoveries.order),
  ];
  const tree = owned.add(new RowTree(() => Promise.resolve(rows())));
  const view = owned.add(createRowView(viewIds.recovery, tree));
  followedRecovery.setViewVisible(view.visible);
  owned.add(view.onDidChangeVisibility(({ visible }) => followedRecovery.setViewVisible(visible)));
  const updateBadge = () => {
    const { shown } = recoveries;
    const lost = shown && losses.allOf(shown.context);
    view.badge = createRecoveryBadge(shown, lastBackups.allOverdue(), operations.interrupted.length, lost);
  };
  owned.add(losses.onDidChange(updateBadge));
  owned.add(lastBackups.onDidChange(updateBadge));
  owned.add(
    operations.onDidChange(() => {
      updateBadge();
      tree.redraw();
    }),
  );
  owned.add(
    recoveries.onDidChange(({ context, isSignificant }) => {
      // Rendering a row again closes its open context menu.
      if (!isSignificant || context !== recoveries.shown?.context) return;
      updateBadge();
      updateContextKey(recoveries.shown);
      tree.redraw();
    }),
  );
  owned.add(
    recoveries.onDidChange(({ context, isSignificant }) => {
      // An assessment can find a loss while the context is collapsed in the tree.
      const report = recoveries.find(context)?.shown.report;
      if (isSignificant && report && findDataLosses(report).length !== losses.allOf(context).size)
        losses.refresh(context);
    }),
  );
  owned.add(
    requests.onDidRequest(({ context }) => {
      for (const recovery of recoveries.list()) {
        const isAffected =
          context === undefined ? guard.canAutoConnect(recovery.context) : context === recovery.context;
        if (isAffected) void recovery.refresh();
      }
    }),
  );
  return owned;
}

/** Sets the context key that enables the view's commands in the Command Palette. */
function updateContextKey(shown: ShownRecovery | undefined): void {
  const state = shown?.report === undefined ? undefined : shown.supposed.length === 0 ? 'is' : 'supposed';
  void commands.executeCommand('setContext', contextKeys.recovery, state);
  if (state !== undefined) completeWalkthroughStep('recovery');
}

/** Returns a row for each context that has unfinished operations, for each loaded stream, and for each record that cannot be read. */
function buildOperationRows(operations: Operations, shown: ShownRecovery | undefined): Row[] {
  const { interrupted, problems } = operations;
  const { context: shownContext = '', report } = shown ?? {};
  const marked = report?.streams.flatMap((each) =>
    each.unfinishedRestore ? { ...each.unfinishedRestore, name: each.name } : [],
  );
  const closed = [...(report?.closedStreams ?? []), ...(marked ?? [])]
    .filter(({ name: stream }) => !operations.isRunning(shownContext, stream))
    .map(({ name: stream, text, steps = [] }) => {
      // A loaded stream has no operation to resolve. A restore opens it.
      const [opening] = toStepButtons(
        steps.filter(({ kind }) => kind === 'restore'),
        shownContext,
      );
      return { context: shownContext, stream, text, opening, hasSteps: steps.length > 0 };
    });
  const recorded = interrupted.map((operation) => ({ ...operation, text: describeOperation(operation) }));
  const resolvable = closed.filter(({ opening, hasSteps }) => hasSteps && !opening);
  const contexts = Map.groupBy([...resolvable, ...recorded], ({ context }) => context);
  return [
    ...[...contexts].map(
      ([context, group]) =>
        new ResolveOperationRow(undefined, context, new Map(group.map(({ stream, text }) => [stream, text]))),
    ),
    ...closed.flatMap(({ context, opening, text }) => (opening ? new LoadedStreamRow(context, opening, text) : [])),
    // Only the next apply opens a stream that an apply has closed.
    ...closed.flatMap(({ stream, text, hasSteps }) =>
      hasSteps ? [] : new InfoRow(undefined, t('Unfinished apply to {0}', stream), 'warning', text),
    ),
    ...problems.map((problem) => new ErrorRow(undefined, problem)),
  ];
}
