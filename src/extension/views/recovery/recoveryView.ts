import { commands, type Disposable } from 'vscode';
import { contextKeys, viewIds } from '../../ids';
import { Disposables } from '../../services/disposables';
import type { LastBackups } from '../../services/backups/lastBackups';
import type { ContextGuard } from '../../services/contexts/contextGuard';
import type { RecoveryRefresher } from '../../services/recovery/recoveryRefresher';
import type { Recoveries, ShownRecovery } from '../../services/recovery/recoveries';
import type { RefreshRequests } from '../../services/refreshRequests';
import type { Operations } from '../../services/runs/operations';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import { createRowView, RowTree } from '../rowTree';
import { buildOperationRows } from './operationRows';
import { createRecoveryBadge } from './recoveryBadge';
import { buildRecoveryRows } from './recoveryRows';

/** The services that provide the view's data and trigger its refreshes. */
interface RecoveryServices {
  recoveries: Recoveries;
  followedRecovery: RecoveryRefresher;
  lastBackups: LastBackups;
  operations: Operations;
  requests: RefreshRequests;
  guard: ContextGuard;
}

/**
 * Creates the Recovery view, which shows whether each stream of one context would survive a server loss. Its badge
 * counts the streams that need attention. It refreshes after a change in the context, when the backups change, and
 * periodically while it is visible.
 */
export function createRecoveryView(services: RecoveryServices): Disposable {
  const { recoveries, followedRecovery, lastBackups, operations, requests, guard } = services;
  const owned = new Disposables();
  const rows = () => [...buildOperationRows(operations), ...buildRecoveryRows(recoveries.shown, recoveries.order)];
  const tree = owned.add(new RowTree(() => Promise.resolve(rows())));
  const view = owned.add(createRowView(viewIds.recovery, tree));
  followedRecovery.setVisible(view.visible);
  owned.add(view.onDidChangeVisibility(({ visible }) => followedRecovery.setVisible(visible)));
  const updateBadge = () =>
    (view.badge = createRecoveryBadge(recoveries.shown, lastBackups.allOverdue(), operations.interrupted.length));
  owned.add(lastBackups.onDidChange(updateBadge));
  owned.add(
    operations.onDidChange(() => {
      updateBadge();
      tree.redraw();
    }),
  );
  owned.add(
    recoveries.onDidChange(() => {
      updateBadge();
      updateContextKey(recoveries.shown);
      tree.redraw();
    }),
  );
  owned.add(
    requests.onDidRequest(({ context }) => {
      const { shown } = recoveries;
      if (shown === undefined || shown.supposed.length > 0) return;
      if (context === shown.context || (context === undefined && guard.canAutoConnect(shown.context))) {
        void recoveries.show(shown.context);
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
