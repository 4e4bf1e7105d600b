import { assessCopiedSets, copyAllSets } from '../../../engine';
import type { Services } from '../../createServices';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { pickOne } from '../../ui/questions/ask';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import { chooseCopyTarget } from './copyBackup';
import { requireLocationOf } from './requireLocationOf';

/** Creates the command that copies every set of a context to another location, without its forgotten messages. */
export function createCopyAllBackupsCommand({
  runner,
  notifier,
  backupSets: sets,
  keys,
}: Pick<Services, 'runner' | 'notifier' | 'backupSets' | 'keys'>): RowCommand {
  return async (selection) => {
    const context = getSingleContext(selection);
    const [folder] = selection.paths;
    if (context === undefined || folder === undefined) return;
    const location = requireLocationOf(folder, context);
    const target = await chooseCopyTarget(sets);
    if (target === undefined) return;
    const recipients = await chooseRecipients(await keys.recipients());
    if (recipients === undefined) return;
    const result = await runner
      .run(t('Copying the backups of {0}', context), (ctx) =>
        copyAllSets({ location, context, target, recipients }, ctx),
      )
      .finally(() => sets.refresh([target]));
    const copied = t(
      'Copied and verified {0} of {1}.',
      countOf(result.copied.length + result.existing.length, 'backup'),
      context,
    );
    const { details } = assessCopiedSets(result);
    const show = {
      title: t('Show in Backups'),
      run: () => sets.keep(result.directory).then(() => sets.show(result.directory)),
    };
    notifier.report({ text: [copied, ...details].join(' '), headline: copied, needsAttention: false }, show);
  };
}

async function chooseRecipients(configured: string[]): Promise<string[] | undefined> {
  if (configured.length === 0) return [];
  return await pickOne(t('Copy All Backups'), t('Which keys should open the copies?'), [
    { label: t('The same keys as now'), detail: t('An unencrypted backup stays unencrypted.'), value: [] },
    {
      label: t('Only the keys of new backups'),
      detail: t('Encrypts every backup again. Needs the old private keys and a new one.'),
      value: configured,
    },
  ]);
}
