import { dirname } from 'node:path';
import { assessCopy, contextFolderName, copySets, reportReadError, type OperationContext } from '../../engine';
import { joinPath } from '../../engine/helpers';
import { runForAccounts } from '../accounts/runForAccounts';
import { warnOfResult, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runCopy(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  return (await runForAccounts(invocation, ctx, { success: 'Copied', run: copyAccount })).outcome;
}

async function copyAccount(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { source = '', target = '', extraSets = [], flags } = invocation;
  await assertLocationFlagsApply(invocation, source);
  const full = flags.full === true;
  const request = { source, extraSets, target, full, removesLeftovers: true, acceptsExistingCopy: true };
  if (flags.identity !== undefined && !full) throw usageError('The copy command uses --identity only with --full.');
  if (invocation.exclude !== undefined && !invocation.isLatest)
    throw usageError(
      'The copy command uses --exclude only to choose the sets for latest. A set is always copied as a whole.',
    );
  try {
    const result = await copySets(request, ctx);
    const { status, summary, findings } = assessCopy(result);
    const details: string[] = [];
    for (const { severity, text } of findings) {
      if (severity === 'warning') warnOfResult(invocation, text);
      else details.push(text);
    }
    return { status, details, summary, result };
  } catch (error) {
    return reportReadError(error);
  }
}

/** Rejects flags that do not select the source, because the user may expect them to affect the copy's path. */
async function assertLocationFlagsApply(invocation: Invocation, source: string): Promise<void> {
  const flag = (['name', 'context', 'directory'] as const).find((each) => invocation.flags[each] !== undefined);
  if (flag === undefined) return;
  const name = await resolveBackupName(invocation).catch(() => undefined);
  if (name !== undefined && dirname(source) === joinPath(invocation.directory, contextFolderName(name))) return;
  throw usageError(`The copy command uses --${flag} only to find a set by its name. Omit it if the source is a path.`);
}
