import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { copyStreamBackups, type CopyBackupResult, type OperationContext } from '../../../engine';
import { resolvePath, traitsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import { runSequentially } from '../../services/runs/cancellation';
import { chooseFolder } from '../../ui/questions/dialogs';
import { describeStoredSize } from '../../ui/texts/describeSource';
import { countOf, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
import { checkOptionNames, readBooleanOption, readRequiredString } from '../options/readOptions';
import type { Selection } from '../options/selection';
import { readSourceDisplayName } from '../options/sourceNames';
import { chooseLocation } from '../storage/chooseLocation';
import { listFolderLocations } from '../storage/folderLocations';
import { chooseSets } from './chooseSets';

type CopyServices = Pick<Services, 'setManager' | 'backupSets' | 'notifier' | 'runner'>;

/** Creates the command that copies backup sets, or some of their streams, to another location and verifies the copies. */
export function createCopyBackupCommand(services: CopyServices): Command<'copyBackup'> {
  const { setManager, backupSets: sets, notifier } = services;
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['source', 'target', 'full']);
      const source = resolvePath(resolveBackupPath(readRequiredString(raw, 'source')));
      const target = resolvePath(resolveBackupPath(readRequiredString(raw, 'target'), 'target'));
      const full = readBooleanOption(raw, 'full', false);
      return await setManager.copy({ source, target, full }, await readSourceDisplayName(source), readToken(options));
    },
    prompt: async (selection) => {
      const { sources } = selection;
      const isPartial = sources.length > 0 && sources.every(({ streams }) => streams !== undefined);
      const chosen = isPartial ? [] : await chooseSets(selection, sets, t('Copy which backup?'));
      if (chosen === undefined) return;
      const target = await chooseCopyTarget(sets);
      if (target === undefined) return;
      if (isPartial) return await copyStreams(sources, target, services);
      const copies: CopyBackupResult[] = [];
      try {
        await runSequentially(chosen, async (source, token) => {
          copies.push(await setManager.copy({ source, target }, await readSourceDisplayName(source), token));
        });
      } finally {
        reportCopies(copies, target, sets, notifier);
      }
    },
  };
}

/** Prompts for the location of a copy. Returns undefined if the user cancels. */
export async function chooseCopyTarget(sets: BackupSets): Promise<string | undefined> {
  return await chooseLocation(t('Where should the copy be saved?'), {
    localLabel: t('Choose a Folder…'),
    chooseLocal: () => chooseFolder(t('Select the destination folder'), t('Copy Here')),
    folders: await listFolderLocations(sets),
  });
}

async function copyStreams(
  sources: Selection['sources'],
  target: string,
  { runner, backupSets: sets, notifier }: CopyServices,
): Promise<void> {
  const names = new Set(sources.flatMap(({ streams = [] }) => streams.map(({ name }) => name)));
  const label = formatStreamNameOrCount([...names]);
  const copy = async (ctx: OperationContext) => {
    const folders = new Set<string>();
    for (const { source: from, streams = [] } of sources) {
      const { directory } = await copyStreamBackups({ from, streams: streams.map(({ name }) => name), target }, ctx);
      folders.add(directory);
    }
    return [...folders];
  };
  const folders = await runner.run(t('Copying {0}', label), copy).finally(() => sets.refresh([target]));
  const show = async () => {
    for (const folder of folders) await sets.keep(folder);
    sets.show(folders[0] ?? target);
  };
  notifier.info(t('Copied and verified {0}, without the other streams.', label), {
    title: t('Show in Backups'),
    run: show,
  });
}

function reportCopies(copies: readonly CopyBackupResult[], target: string, sets: BackupSets, notifier: Notifier): void {
  const [first] = copies;
  if (first === undefined) return;
  const size = describeStoredSize(
    target,
    copies.reduce((sum, copy) => sum + copy.bytes, 0),
  );
  const showCopies = async () => {
    for (const { directory } of copies) await sets.keep(directory);
    sets.show(first.directory);
  };
  const text = t(
    'Copied {0} to {1} and verified every copied file: {2}.',
    countOf(copies.length, 'backup'),
    target,
    size,
  );
  const ancestorCount = copies.flatMap(({ ancestors = [] }) => ancestors).length;
  const note =
    ancestorCount === 0
      ? []
      : [t('Also copied {0} that the increments need.', countOf(ancestorCount, 'earlier backup'))];
  const show = { title: t('Show in Backups'), run: showCopies };
  if (!traitsOf(target).isOnDisk || !isInRepository(target)) return notifier.info([text, ...note].join(' '), show);
  const ignored = t('Git ignores these files, so export a .tgz file if you want to commit a fixture.');
  const exportTgz = createCommandAction(t('Export as .tgz…'), 'exportTgz', { source: first.directory });
  notifier.info([text, ignored, ...note].join(' '), exportTgz, show);
}

function isInRepository(folder: string): boolean {
  return existsSync(join(folder, '.git')) || (dirname(folder) !== folder && isInRepository(dirname(folder)));
}
