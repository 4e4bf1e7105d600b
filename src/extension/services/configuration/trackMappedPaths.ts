import { dirname } from 'node:path';
import { commands, type Disposable } from 'vscode';
import { ConfigurationReader } from '../../../engine';
import { CoalescingRunner, isWithin } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { Disposables } from '../disposables';
import { FolderWatch } from '../folderWatch';
import type { ConfigurationFolders } from './configurationFolders';

/**
 * Maintains the context key that gives mapped folders, and the configuration files and subfolders in them, their menu
 * entries. The key lists every path, because a `when` clause cannot test for a variable prefix. It is false if no
 * folder is mapped.
 */
export function trackMappedPaths(folders: ConfigurationFolders): Disposable {
  const owned = new Disposables();
  const watch = owned.add(new FolderWatch());
  const updates = new CoalescingRunner();
  let readers = new Map<string, ConfigurationReader>();
  const update = async () => {
    readers = new Map(
      folders.listMapped().map(({ path }) => [path, readers.get(path) ?? new ConfigurationReader(path)]),
    );
    watch.watch([...readers.keys()]);
    watch.closeDirectWatchers();
    const paths = await Promise.all([...readers.values()].map((reader) => listPaths(reader, watch)));
    await commands.executeCommand('setContext', contextKeys.mappedPaths, paths.length > 0 && paths.flat());
  };
  const scheduleUpdate = () => void updates.run(update);
  owned.add(folders.onDidChange(scheduleUpdate));
  owned.add(watch.onDidChange(scheduleUpdate));
  scheduleUpdate();
  return owned;
}

async function listPaths(reader: ConfigurationReader, watch: FolderWatch): Promise<string[]> {
  watch.visitWithParents(reader.folder);
  // A folder that cannot be read keeps its menu entries, whose commands report the cause.
  const contents = await reader.read({ visit: (folder) => watch.visit(folder) }).catch(() => undefined);
  const paths = new Set([reader.folder]);
  for (const { file } of [...(contents?.configurations ?? []), ...(contents?.problems ?? [])]) {
    for (let path = file; !paths.has(path) && isWithin(path, reader.folder); path = dirname(path)) paths.add(path);
  }
  return [...paths];
}
