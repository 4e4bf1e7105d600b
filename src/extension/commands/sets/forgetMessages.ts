import { BackupError, describeErasure, identifySource, planErasure, undoErasure } from '../../../engine';
import { isSubjectFilter, parentOf, streamNameOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { confirm, promptForText, runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import type { RowCommand } from '../options/command';
import type { Selection } from '../options/selection';
import { requireLocationOf } from './requireLocationOf';

/** Creates the command that keeps erased messages of a backed-up stream from being restored or read. */
export function createForgetMessagesCommand({
  runner,
  notifier,
  undoFolders,
  requests,
}: Pick<Services, 'runner' | 'notifier' | 'undoFolders' | 'requests'>): RowCommand {
  return async (selection) => {
    const title = t('Forget Messages');
    const { source, stream, keys } = readSelection(selection);
    const { set } = await identifySource(source);
    if (set === undefined)
      throw new BackupError('invalidOption', t('{0} is not a backup set. Select a backup.', source));
    const location = requireLocationOf(parentOf(set.path), set.context);
    const place = { location, context: set.context, otherLocations: undoFolders.operationLocations() };
    const subjects = keys.length > 0 ? [] : await promptForSubject(title);
    if (subjects === undefined) return;
    // The plan is used after its run has ended, which is safe because recording it needs no thread.
    const plan = await runner.run(t('Searching the backups of {0}', stream), (ctx) =>
      planErasure({ ...place, streams: [stream], keys, subjects: [subjects].flat() }, ctx),
    );
    if (plan.isRecorded) return notifier.info(t('These messages are already forgotten.'));
    const remark = t(
      'No restore returns them afterward. The files keep them until a prune, or until you copy all backups.',
    );
    const detail = [...describeErasure(plan), '', remark].join('\n');
    if (!(await confirm(t('Forget these messages in the backups of {0}?', set.context), detail, t('Forget')))) return;
    const destroyed = plan.streams.flatMap(({ name, lastCopies }) => (lastCopies.length > 0 ? name : []));
    const steps = createTypedConfirmationSteps(
      destroyed,
      (name) => t('This changes the last copy of {0} before a loss or deletion. Type its name to confirm.', name),
      t('This changes the last copies of {0}.', countOf(destroyed.length, 'stream')),
    );
    if (!(await runPromptSteps(title, () => steps))) return;
    await plan.run().finally(() => requests.request());
    const undo = { title: t('Undo'), run: () => undoErasure(place, plan.id).finally(() => requests.request()) };
    notifier.info(t('Recorded erasure {0}. No backup set returns these messages.', plan.id), undo);
  };
}

/** @throws BackupError `invalidOption` unless the selection is one backed-up stream, or entries of one. */
function readSelection({ sources, entries = [] }: Selection): { source: string; stream: string; keys: string[] } {
  const selected = [
    ...entries.map(({ source, bucket }) => ({ source, stream: streamNameOf(bucket) })),
    ...sources.flatMap(({ source, streams = [] }) => streams.map(({ name }) => ({ source, stream: name }))),
  ];
  const [first] = selected;
  if (
    first?.source === undefined ||
    selected.some(({ source, stream }) => source !== first.source || stream !== first.stream)
  )
    throw new BackupError('invalidOption', t('Select one stream in a backup, or some of its entries.'));
  return { source: first.source, stream: first.stream, keys: entries.map(({ name }) => name) };
}

async function promptForSubject(title: string): Promise<string | undefined> {
  return await promptForText(title, {
    prompt: t('Enter the subject that you have purged on the server before the latest backup (* and > are wildcards)'),
    value: '',
    validate: (text) =>
      isSubjectFilter(text) ? undefined : t('Type a subject such as orders.new, orders.* or orders.>.'),
  });
}
