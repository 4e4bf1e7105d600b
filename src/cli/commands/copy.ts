import { dirname } from 'node:path';
import {
  contextFolderName,
  copySet,
  copyStandaloneSet,
  reportReadError,
  type CopyBackupResult,
  type OperationContext,
} from '../../engine';
import { countOf, formatBytes, joinPath } from '../../engine/helpers';
import { type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runCopy(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { source = '', target = '', flags } = invocation;
  await assertLocationFlagsApply(invocation, source);
  const request = { source, target, removesLeftovers: true, acceptsExistingCopy: true };
  if (flags.identity !== undefined && flags.full !== true)
    throw usageError('The copy command uses --identity only with --full.');
  try {
    return reportCopy(await (flags.full === true ? copyStandaloneSet : copySet)(request, ctx));
  } catch (error) {
    return reportReadError(error);
  }
}

function reportCopy(result: CopyBackupResult): Outcome {
  const action = result.wasAlreadyCopied ? 'The copy already exists. Verified' : 'Copied and verified';
  const summary = `${action} ${countOf(result.files, 'file')} (${formatBytes(result.bytes)}): ${result.directory}`;
  return {
    status: 'ok',
    details: (result.ancestors ?? []).map((set) => `Also copied ${set}, which the increments need.`),
    summary,
    result,
  };
}

/** Rejects flags that do not select the source, because the user may expect them to affect the copy's path. */
async function assertLocationFlagsApply(invocation: Invocation, source: string): Promise<void> {
  const flag = (['name', 'context', 'directory'] as const).find((each) => invocation.flags[each] !== undefined);
  if (flag === undefined) return;
  const name = await resolveBackupName(invocation).catch(() => undefined);
  if (name !== undefined && dirname(source) === joinPath(invocation.directory, contextFolderName(name))) return;
  throw usageError(`The copy command uses --${flag} only to find a set by its name. Omit it if the source is a path.`);
}
