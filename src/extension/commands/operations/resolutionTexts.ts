import { workspace } from 'vscode';
import type { Resolution, ResolutionPlan, UnfinishedOperation } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Returns the button or quick pick item for a resolution. */
export function buildResolutionChoice({ kind }: UnfinishedOperation, resolution: Resolution) {
  if (resolution === 'rollBack') {
    return { label: t('Roll Back…'), detail: t('Return the stream to its state before the operation.') };
  }
  const detail = kind === 'replace' ? t('Replace the stream with the backup.') : t('Delete the stream.');
  return { label: t('Finish…'), detail };
}

/**
 * Builds the texts of the dialog that confirms how an unfinished operation will be resolved. If the plan deletes the
 * stream, the button label says so.
 */
export function buildResolutionDialog(plan: ResolutionPlan, resolution: Resolution) {
  const { operation, restore, deletesStream, warnings } = plan;
  const { stream, context } = operation;
  const isRollback = resolution === 'rollBack';
  const question = isRollback
    ? t('Roll back the operation on stream {0} in {1}?', stream, context)
    : t('Finish the operation on stream {0} in {1}?', stream, context);
  const deleteButton = restore === undefined ? t('Delete') : t('Delete and Replace');
  const button = deletesStream ? deleteButton : isRollback ? t('Roll Back') : t('Finish');
  return { question, detail: [describeResolutionPlan(plan), ...warnings].map(escapeInvisible).join('\n\n'), button };
}

function describeResolutionPlan({ original, restore, deletesStream }: ResolutionPlan): string {
  if (restore !== undefined) {
    const source = workspace.asRelativePath(restore.request.source);
    const messages = restore.plan?.streams[0]?.expected.messages;
    return messages === undefined
      ? t('The stream will be restored from {0}.', source)
      : t('The stream will be restored with {0} from {1}.', countOf(messages, 'message'), source);
  }
  if (deletesStream) return t('The stream will be backed up again and then deleted with its messages and consumers.');
  if (original === undefined)
    return t('The stream has already been deleted. Only the record of the operation will be removed.');
  return original.isPaused
    ? t('The stream was not deleted. Its subjects will be restored, so that it accepts messages again.')
    : t('The stream was not changed. Only the record of the operation will be removed.');
}
