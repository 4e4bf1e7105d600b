import { isBackupError } from '../../../engine';
import type { BucketTarget } from '../../ids';
import { t } from '../../ui/l10n';
import { confirm } from '../../ui/questions/ask';

/**
 * Runs a read. If the engine rejects it because a large reply could close a leaf node connection, prompts the user and
 * repeats it with `force`. Returns undefined if the user declines.
 */
export async function withLeafNodeConsent<Target extends BucketTarget, Result>(
  target: Target,
  read: (target: Target) => Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await read(target);
  } catch (error) {
    if (!isBackupError(error) || error.option !== 'force') throw error;
    const question = t('Reading this bucket may disconnect a leaf node. Read it anyway?');
    return (await confirm(question, error.message, t('Read Anyway')))
      ? await read({ ...target, force: true })
      : undefined;
  }
}
