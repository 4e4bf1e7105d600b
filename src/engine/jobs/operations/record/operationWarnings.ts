import { resolveCommandName } from '../../../util/userTerms';
import { findOperations, type UnfinishedOperation } from './findOperations';

const operationNouns = { replace: 'replacement', delete: 'deletion', restore: 'restore' };

/**
 * Returns a plan's warnings about the unfinished operations of a context, by stream name. Never throws.
 *
 * @param location Absolute path of the folder that holds the safety backups. If undefined, there are no warnings.
 */
export async function findOperationWarnings(
  location: string | undefined,
  context: string,
): Promise<Map<string, string[]>> {
  const warnings = new Map<string, string[]>();
  if (location === undefined) return warnings;
  for (const operation of (await findOperations(location)).operations) {
    if (operation.context !== context) continue;
    const advice = operation.isRunning
      ? 'Wait for it to finish.'
      : `Run ${resolveCommandName()} to finish or roll it back.`;
    const { stream } = operation;
    warnings.set(stream, [...(warnings.get(stream) ?? []), `${describeOperation(operation)} ${advice}`]);
  }
  return warnings;
}

/** Describes an operation from its record alone, including the state that it may have left the stream in. */
export function describeOperation(operation: UnfinishedOperation): string {
  const { kind, stream, context, startedAt, original, limits = [], isDeleted, isRunning } = operation;
  const started = startedAt.replace(/\.\d+Z$/, 'Z');
  const subject = `The ${operationNouns[kind]} of stream ${stream} in ${context}`;
  if (isRunning) return `${subject} has been in progress since ${started}.`;
  if (kind === 'restore') {
    const values = limits.map(({ field, relaxed, planned }) => `${field} ${relaxed} instead of ${planned}`);
    return `${subject}, started at ${started}, did not finish. The stream may have ${values.join(' and ')}.`;
  }
  const state = !isDeleted
    ? 'The stream may be missing or reject publishers.'
    : kind === 'replace'
      ? 'The stream may be missing or incomplete.'
      : 'The stream was deleted.';
  const backup =
    original?.savedIn === undefined ? 'It has no safety backup.' : `Its safety backup is ${original.savedIn}.`;
  return `${subject}, started at ${started}, did not finish. ${state} ${backup}`;
}
