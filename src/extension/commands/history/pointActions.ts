import type { ActionName } from '../../../webview/protocol/backupHistory';
import type { ApiCommandName } from '../../ids';
import { createCommandTarget } from '../../ui/commandTarget';
import { t } from '../../ui/l10n';
import type { SelectedPoint } from './historyState';

export const actions: Readonly<Record<ActionName, { command: ApiCommandName; label: () => string }>> = {
  restore: { command: 'restoreStream', label: () => t('Restore…') },
  restoreConfiguration: { command: 'restoreConfiguration', label: () => t('Apply Configuration…') },
  browse: { command: 'showMessages', label: () => t('Browse Messages') },
  compareWithLive: { command: 'compareWithLive', label: () => t('Diff with Server') },
  compareBackups: { command: 'compareBackups', label: () => t('Diff with Backup…') },
  verify: { command: 'verifyBackup', label: () => t('Verify') },
};

export const actionNames = Object.keys(actions) as ActionName[];

/** The backup behind a point, and what the user can do with it. */
interface PointBackup {
  source: string;
  /** Undefined means all streams of the set. */
  streams?: readonly string[];
  actions: ActionName[];
}

/** Returns the backup behind a point, or undefined if there is none. For a reset, it is the last good one before it. */
export function findPointBackup({ event, stream }: SelectedPoint): PointBackup | undefined {
  if (stream !== undefined) {
    const { directory, contents, condition } = stream.points.find((point) => point.event === event.id) ?? {};
    if (directory === undefined) return undefined;
    return { source: directory, streams: [stream.name], actions: listActions(contents !== undefined, condition) };
  }
  if (event.kind === 'reset') {
    const { before: source, streams } = event;
    if (source === undefined) return undefined;
    return { source, streams, actions: listActions(true).filter((name) => streams.length === 1 || name === 'restore') };
  }
  if (event.kind !== 'set' || event.contents === undefined || event.contents.streams === 0) return undefined;
  return { source: event.directory, actions: listActions(event.contents.hasMessages, event.condition) };
}

function listActions(hasMessages: boolean, condition?: string): ActionName[] {
  return [
    ...(hasMessages ? (['restore', 'browse'] as const) : (['restoreConfiguration'] as const)),
    ...(['compareWithLive', 'compareBackups'] as const),
    ...(condition === 'damaged' || condition === 'unverified' ? (['verify'] as const) : []),
  ];
}

/** Returns the arguments that VS Code would pass to a command if the backup's rows were selected. */
export function toCommandArguments({ source, streams }: PointBackup): unknown[] {
  const targets = (streams ?? [undefined]).map((stream) => createCommandTarget({ source, stream }));
  return [targets[0], targets];
}
