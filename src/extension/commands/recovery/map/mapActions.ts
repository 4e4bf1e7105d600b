import { findDataLosses, restorableBackupOf } from '../../../../engine';
import type { Action } from '../../../../webview/protocol/recoveryMap';
import type { ApiCommandName, RowCommandName } from '../../../ids';
import type { ShownRecovery } from '../../../services/recovery/contextRecovery';
import { t } from '../../../ui/l10n';
import { isLive, type MapEntry } from './mapEntries';

/** A button of the map. It runs the command of its name as a row would, with all of its prompts and guards. */
export interface MapAction extends Action {
  name: ApiCommandName | RowCommandName;
  /** The selection within the context. Default: the whole context. */
  target?: { stream: string; source?: string; restoreAction?: 'replace' };
}

export const stopSimulationAction: MapAction = { name: 'endSupposition', label: t('Stop Simulation') };

const runbookAction: MapAction = { name: 'openRunbook', label: t('Open Runbook') };

/** Lists the actions for the whole context. A simulation has no runbook, because the runbook shows the actual state. */
export function listContextActions({ report, supposed }: ShownRecovery): MapAction[] {
  const lacksSystemContext = report !== undefined && report.clustered && !report.allServers;
  const hasLoss = report !== undefined && supposed.length === 0 && findDataLosses(report).length > 0;
  const actions: (MapAction | false)[] = [
    hasLoss && { name: 'restoreLostStreams', label: t('Restore Lost Streams…'), isPrimary: true },
    { name: 'refresh', label: t('Refresh') },
    supposed.length === 0 && runbookAction,
    report !== undefined && { name: 'openRecoveryReport', label: t('Open Report…') },
    lacksSystemContext && { name: 'chooseSystemContext', label: t('Choose System Context…') },
  ];
  return actions.filter((action) => action !== false);
}

/**
 * Lists the actions for a stream, with the one that the assessment recommends first. A simulation offers only a backup,
 * because there is no failure to repair.
 */
export function listStreamActions(
  entry: MapEntry,
  { report, supposed }: Pick<ShownRecovery, 'report' | 'supposed'>,
): MapAction[] {
  const isSimulated = supposed.length > 0;
  const { name: stream, lastVerifiedBackup, repair } = entry;
  const backup = repair?.backup ?? restorableBackupOf(lastVerifiedBackup);
  const live = isLive(entry) ? entry : undefined;
  const { command, verdict } = live ?? {};
  const canBackUp = live?.holds !== undefined && (isSimulated || live.conditions.quorum.state === 'met');
  const backUp: MapAction | false = canBackUp && { name: 'backupStream', label: t('Back Up…'), target: { stream } };
  if (isSimulated) return backUp ? [backUp] : [];
  // Without a source, the command prompts for the backup.
  const source = command?.id === 'restoreStream' ? command.options.source : live ? undefined : backup?.directory;
  const restoreTarget = { stream, ...(source !== undefined && { source }) };
  // The review skips an existing stream by default, even if it does not respond.
  const restore: MapAction =
    verdict === 'restoreFromBackup' || verdict === 'leftByRestore'
      ? {
          name: 'restoreStream',
          label: t('Replace with Backup…'),
          target: { ...restoreTarget, restoreAction: 'replace' },
        }
      : { name: 'restoreStream', label: t('Restore…'), target: restoreTarget };
  // The repair of a deleted stream also returns the later messages of its mirror.
  const canRepair = repair !== undefined && repair.actionIfNamed !== 'none' && (repair.loss !== undefined || !live);
  const actions: (MapAction | false)[] = [
    backUp,
    report?.clustered === true &&
      live?.verdict === 'healthy' &&
      live.replicas === 1 && { name: 'scaleReplicas', label: t('Scale Replicas…'), target: { stream } },
    canRepair && { name: 'restoreLostStreams', label: t('Restore Lost Stream…'), target: { stream } },
    backup !== undefined && restore,
    command?.id === 'promoteMirror' && { name: 'promoteMirror', label: t('Promote Mirror…'), target: { stream } },
    command?.id === 'restoreConsumers' && {
      name: 'restoreConsumers',
      label: t('Restore Consumer…'),
      target: { stream },
    },
    command?.id === 'removePeer' && { name: 'removePeer', label: t('Remove Peer…'), target: { stream } },
    verdict === 'leftByRestore' && { name: 'cleanUpRestore', label: t('Clean Up Failed Restore…'), target: { stream } },
    lastVerifiedBackup?.reset !== undefined && {
      name: 'acceptReset',
      label: t('Accept Data Loss…'),
      target: { stream },
    },
    live !== undefined && (verdict !== 'healthy' || live.resetConsumers !== undefined) && runbookAction,
  ];
  const recommended = canRepair ? 'restoreLostStreams' : command?.id;
  return actions
    .filter((action) => action !== false)
    .map((action) => ({ ...action, isPrimary: action.name === recommended }))
    .sort((a, b) => Number(b.isPrimary) - Number(a.isPrimary));
}

/** Removes the target, which the page must not need. */
export function toPageAction({ name, label, isPrimary = false }: MapAction): Action {
  return { name, label, isPrimary };
}
