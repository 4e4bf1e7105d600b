import { commands, Disposable } from 'vscode';
import type { Services } from '../createServices';
import { contextKeys } from '../ids';

/** Sets the context keys that add the commands for clusters and for unfinished operations to the Command Palette. */
export function trackPaletteConditions(
  services: Pick<Services, 'connections' | 'recoveries' | 'operations'>,
): Disposable {
  const { connections, recoveries, operations } = services;
  const values = new Map<string, boolean>();
  const setKey = (key: string, value: boolean) => {
    if (values.get(key) !== value) void commands.executeCommand('setContext', key, value);
    values.set(key, value);
  };
  return Disposable.from(
    operations.onDidChange(() => setKey(contextKeys.hasUnfinishedOperations, operations.abandoned.size > 0)),
    connections.onDidUseCluster(() => setKey(contextKeys.hasCluster, true)),
    // An assessment has its own connection.
    recoveries.onDidChange(({ context }) => {
      if ((recoveries.find(context)?.shown.report?.servers.length ?? 0) > 1) setKey(contextKeys.hasCluster, true);
    }),
  );
}
