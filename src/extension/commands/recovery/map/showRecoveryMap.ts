import { commands } from 'vscode';
import type { Services } from '../../../createServices';
import { commandId } from '../../../ids';
import { Disposables } from '../../../services/disposables';
import type { ContextRecovery } from '../../../services/recovery/contextRecovery';
import { createCommandTarget } from '../../../ui/commandTarget';
import { t } from '../../../ui/l10n';
import { openWebviewPanel } from '../../../ui/webviewPanel';
import type { ContextPrompts } from '../../contexts/contextPrompts';
import type { RowCommand } from '../../options/command';
import { getSingleContext } from '../../options/selection';
import type { MapAction } from './mapActions';
import { RecoveryMap } from './recoveryMap';

type MapServices = Pick<Services, 'recoveries' | 'followedRecovery' | 'notifier'>;

/** Brings an open map to the front, and selects a stream if one is given. */
type Reveal = (stream: string | undefined) => void;

/** Creates the command that opens the Recovery map of a context, and assesses the context if it has no current report. */
export function createShowRecoveryMapCommand(services: MapServices, contexts: ContextPrompts): RowCommand {
  const openMaps = new Map<string, Reveal>();
  return async (selection) => {
    const title = t('Show the recovery map of which context?');
    const context = await contexts.chooseContextToConnect(getSingleContext(selection), title);
    if (context === undefined) return;
    const recovery = services.recoveries.select(context);
    const reveal = openMaps.get(context) ?? openMap(recovery, services, () => openMaps.delete(context));
    openMaps.set(context, reveal);
    reveal(selection.contexts[0]?.streams?.[0]);
    const { report, error } = recovery.shown;
    if ((report === undefined || error !== undefined) && !recovery.isAssessing) await refresh(recovery, services);
  };
}

/** Opens a map. The Recovery view follows the map that the user works in, so that both show the same state. */
function openMap(recovery: ContextRecovery, services: MapServices, onClose: () => void): Reveal {
  const { recoveries, followedRecovery, notifier } = services;
  const { context } = recovery;
  const owned = new Disposables();
  const map = new RecoveryMap(recovery, (action) => runAction(recovery, action, services));
  const buildTitle = () =>
    recovery.shown.supposed.length === 0 ? t('Recovery: {0}', context) : t('Recovery: {0} (simulation)', context);
  const panel = openWebviewPanel({
    page: 'recoveryMap',
    title: buildTitle(),
    buildView: () => map.buildView(),
    onMessage: (message) => {
      recoveries.select(context);
      map.handleMessage(message).catch((error: unknown) => notifier.error('showRecoveryMap', error));
      panel.render();
    },
    onViewState: ({ visible, active }) => {
      followedRecovery.setMapVisible(context, visible);
      if (active) recoveries.select(context);
      // The ages of the backups have changed while the map was hidden.
      if (visible) panel.render();
    },
    onClose: () => {
      followedRecovery.setMapVisible(context, false);
      owned.dispose();
      onClose();
    },
  });
  owned.add(recoveries.hold(recovery));
  owned.add(
    recoveries.onDidChange((change) => {
      if (change.context !== context) return;
      panel.setTitle(buildTitle());
      panel.render();
    }),
  );
  followedRecovery.setMapVisible(context, true);
  return (stream) => {
    if (stream !== undefined) map.reveal(stream);
    panel.reveal();
    panel.render();
  };
}

async function runAction(recovery: ContextRecovery, { name, target }: MapAction, services: MapServices): Promise<void> {
  if (name === 'refresh') await refresh(recovery, services);
  else await commands.executeCommand(commandId(name), createCommandTarget({ context: recovery.context, ...target }));
}

async function refresh(recovery: ContextRecovery, { recoveries }: MapServices): Promise<void> {
  recoveries.reloadRemoteBackups();
  await recovery.refresh();
}
