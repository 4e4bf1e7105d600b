import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { CopyBackupResult } from '../../../engine';
import { resolvePath, traitsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import { runSequentially } from '../../services/runs/cancellation';
import { chooseFolder } from '../../ui/questions/dialogs';
import { describeStoredSize } from '../../ui/texts/describeSource';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
import { checkOptionNames, readBooleanOption, readRequiredString } from '../options/readOptions';
import { readSourceDisplayName } from '../options/sourceNames';
import { chooseLocation } from '../storage/chooseLocation';
import { listFolderLocations } from '../storage/folderLocations';
import { chooseSets } from './chooseSets';

/** Creates the command that copies backup sets to another location and verifies the copies. */
export function createCopyBackupCommand({
  setManager,
  backupSets: sets,
  notifier,
}: Pick<Services, 'setManager' | 'backupSets' | 'notifier'>): Command<'copyBackup'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['source', 'target', 'full']);
      const source = resolvePath(resolveBackupPath(readRequiredString(raw, 'source')));
      const target = resolvePath(resolveBackupPath(readRequiredString(raw, 'target'), 'target'));
      const full = readBooleanOption(raw, 'full', false);
      return await setManager.copy({ source, target, full }, await readSourceDisplayName(source), readToken(options));
    },
    prompt: async (selection) => {
      const chosen = await chooseSets(selection, sets, t('Copy which backup?'));
      if (chosen === undefined) return;
      const target = await chooseLocation(t('Where should the copy be saved?'), {
        localLabel: t('Choose a Folder…'),
        chooseLocal: () => chooseFolder(t('Select the destination folder'), t('Copy Here')),
        folders: await listFolderLocations(sets),
      });
      if (target === undefined) return;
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
