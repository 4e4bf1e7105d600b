import { describeTemporaryValues } from '../../config/fields/temporaryValue';
import type { StreamInfo } from '../../model';
import type { Advice } from '../../nextStep';
import { findInterruptedUploads, findOperations, hasRecord, type UnfinishedOperation } from './findOperations';
import { resolutionsOf } from './resolutionsOf';
import { findUnfinishedRestoreError } from './unfinishedRestores';

const operationNouns = { replace: 'replacement', merge: 'merge', delete: 'deletion', restore: 'restore' };

/**
 * Returns the warnings about the unfinished operations of a context, by stream name. Never throws.
 *
 * @param location Absolute path of the folder that holds the safety backups. If undefined, there are no warnings.
 */
export async function findOperationWarnings(
  location: string | undefined,
  context: string,
): Promise<Map<string, Advice[]>> {
  const warnings = new Map<string, Advice[]>();
  if (location === undefined) return warnings;
  for (const operation of (await findOperations(location)).operations) {
    if (operation.context !== context) continue;
    const { stream } = operation;
    warnings.set(stream, [...(warnings.get(stream) ?? []), adviseOn(operation, location)]);
  }
  return warnings;
}

/** Describes an operation whose record is in `location`, with the steps that resolve it. */
export function adviseOn(operation: UnfinishedOperation, location: string): Required<Advice> {
  const description = describeOperation(operation);
  const resolutions = resolutionsOf(operation).map((each) => (each === 'finish' ? each : 'roll-back'));
  const advice = operation.isRunning
    ? 'Wait for it to finish. If its process has died, resolving it takes over after a minute.'
    : resolutions.length > 1
      ? 'Roll it back or finish it.'
      : resolutions[0] === 'finish'
        ? 'Finish it.'
        : 'Roll it back.';
  return {
    text: `${description} ${advice}`,
    steps: resolutions.map((resolution) => ({ kind: 'resolve', stream: operation.stream, resolution, location })),
  };
}

/** Returns a backup's warnings about the streams that still have the temporary limits of an upload, by name. Never throws. */
export async function findTemporaryLimitWarnings(
  location: string,
  context: string,
  streams: readonly StreamInfo[],
): Promise<Map<string, Required<Advice>>> {
  const warnings = new Map<string, Required<Advice>>();
  const advise = (stream: string, text: string) =>
    warnings.set(stream, { text, steps: [{ kind: 'resolve', stream, resolution: 'finish', location }] });
  // A server before 2.10 stores no mark.
  for (const { stream, limits = [] } of await findInterruptedUploads(location, context)) {
    const live = streams.find(({ config }) => config.name === stream);
    const saved = limits.filter(({ field, relaxed }) => live?.config[field] === relaxed);
    if (saved.length === 0) continue;
    const problem = `The backup of stream ${stream} has ${describeTemporaryValues(saved)}, because a restore of that stream did not finish.`;
    advise(stream, `${problem} Finish that restore, then back it up again.`);
  }
  for (const { config } of streams) {
    const error = findUnfinishedRestoreError(config);
    if (error !== undefined) advise(config.name, error.message);
  }
  return warnings;
}

/** Describes an operation from its record alone, including the state that it may have left the stream in. */
export function describeOperation(operation: UnfinishedOperation): string {
  const { kind, stream, context, startedAt, original, limits = [], isDeleted, isRunning } = operation;
  const started = startedAt.replace(/\.\d+Z$/, 'Z');
  const noun = operation.isRecreation
    ? 'recreation'
    : kind === 'replace' && operation.isRepair
      ? 'repair'
      : operationNouns[kind];
  const subject = `The ${noun} of stream ${stream} in ${context}`;
  if (!hasRecord(operation))
    return `${subject} is in progress elsewhere, or did not finish.${limits.length === 0 ? '' : ` The stream has ${describeTemporaryValues(limits)}.`}`;
  if (isRunning) return `${subject} has been in progress since ${started}.`;
  const limitNote = limits.length === 0 ? '' : ` The stream may have ${describeTemporaryValues(limits)}.`;
  const opening = `${subject}, started at ${started}, did not finish.${limitNote}`;
  if (kind === 'restore') return opening;
  // Any other stream is deleted only after its safety backup has been recorded.
  if (!isDeleted && original !== undefined && original.savedIn === undefined)
    return `${opening} The stream may reject publishers. It was not deleted, unless it was empty or you accepted it as damaged.`;
  const state = !isDeleted
    ? 'The stream may be missing or reject publishers.'
    : kind !== 'delete'
      ? 'The stream may be missing or incomplete.'
      : 'The stream was deleted.';
  const backup =
    original?.savedIn === undefined ? 'It has no safety backup.' : `Its safety backup is ${original.savedIn}.`;
  return `${opening} ${state} ${backup}`;
}
