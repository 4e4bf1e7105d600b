import { whileRead } from '../../backupSet/manifest/readSigns';
import { BackupError, toPlainError, type PlainError } from '../../errors';
import type { RunEvent } from '../../progress';
import type { ReplacementStep, RestoreResult, StreamRestoreResult } from '../../results';
import { restore } from '../restore/restore';
import { notRestored, type PlannedStream, type RestorePlan, type RestoreRequest } from '../restore/restorePlan';
import { follow } from '../run/follow';
import { runEvents } from '../run/runEvents';
import { deleteUnanswered, DeletionUnknown } from './deleteUnchanged';
import { saveAndDelete, type SaveRequest } from './saveFirst';
import { putBack } from './wayBack';

export type ReplaceRequest = RestoreRequest & SaveRequest;

type Emit = (event: RunEvent<RestoreResult>) => void;

/**
 * Carries out a plan, also where streams of the backup replace those that are there. Each of these is backed up and
 * verified, deleted, and restored from the plan's backup. Where that fails, it is restored from the backup that was just
 * made: at every moment the stream is on the server or in a verified backup that the result names.
 *
 * Only streams are replaced whose names the request confirms (`cleanUp`).
 *
 * @throws BackupError as {@link restore}
 */
export function replaceStreams(
  request: ReplaceRequest,
  plan: RestorePlan,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RestoreResult>, void> {
  // What is deleted on the way may be in this backup alone.
  return runEvents((emit) => whileRead(plan.source, () => carryOut(request, plan, emit, signal), signal));
}

async function carryOut(
  request: ReplaceRequest,
  plan: RestorePlan,
  emit: Emit,
  signal: AbortSignal,
): Promise<RestoreResult> {
  const begin = performance.now();
  const streams: StreamRestoreResult[] = [];
  const planned = { ...plan, server: withoutReplaced(plan) };
  // In the plan's order, so that origins are there before what reads them.
  for (const part of partsOf(plan.streams)) {
    const [first] = part;
    if (first?.action === 'replace') streams.push(await replaceOne(request, planned, first, emit, signal));
    else streams.push(...(await follow(restore(request, { ...planned, streams: part }, signal), emit)).streams);
  }
  return { streams, seconds: (performance.now() - begin) / 1000 };
}

/** A server is not known again by streams that are made anew on the way. */
function withoutReplaced({ server, streams }: RestorePlan): RestorePlan['server'] {
  const replaced = new Set(streams.flatMap(({ action, name }) => (action === 'replace' ? [name] : [])));
  return { ...server, created: new Map([...server.created].filter(([name]) => !replaced.has(name))) };
}

/** Each stream that replaces one by itself, the others together as they follow each other. */
function partsOf(streams: readonly PlannedStream[]): PlannedStream[][] {
  const parts: PlannedStream[][] = [];
  for (const planned of streams) {
    const last = parts.at(-1);
    if (planned.action === 'replace' || last === undefined || last[0]?.action === 'replace') parts.push([planned]);
    else last.push(planned);
  }
  return parts;
}

async function replaceOne(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  emit: Emit,
  signal: AbortSignal,
): Promise<StreamRestoreResult> {
  const { name } = planned;
  const steps: ReplacementStep[] = [];
  const step = async <T>(what: ReplacementStep['step'], work: () => Promise<T>): Promise<T> => {
    try {
      const result = await work();
      steps.push({ step: what });
      return result;
    } catch (thrown) {
      steps.push({ step: what, error: toPlainError(thrown) });
      throw thrown;
    }
  };
  let savedIn = '';
  try {
    if (!request.cleanUp.includes(name)) throw notConfirmed(name);
    if (planned.unanswered === true) await step('delete', () => deleteUnanswered(request, name, emit, signal));
    else await saveAndDelete(request, name, step, (directory) => (savedIn = directory), emit, signal);
  } catch (thrown) {
    const error = toPlainError(thrown);
    const now = thrown instanceof DeletionUnknown ? 'unknown' : 'asItWas';
    const text = now === 'asItWas' ? `${error.message} Stream ${name} is as it was.` : error.message;
    emit({ kind: 'message', level: 'error', text });
    const kept = savedIn === '' ? {} : { savedIn };
    return { ...notRestored(planned), outcome: outcomeOf(error), error, replaced: { steps, now, ...kept } };
  }
  const alone = { ...plan, streams: [{ ...planned, action: 'restore' as const }] };
  const [result = notRestored(planned)] = await restored(request, alone, emit, signal);
  steps.push({ step: 'restore', ...(result.error === undefined ? {} : { error: result.error }) });
  // One that the server said yes to stays, whatever differs: the result tells.
  if (result.outcome === 'restored' || result.actual !== undefined) {
    return { ...result, replaced: { steps, now: 'replaced', ...(savedIn === '' ? {} : { savedIn }) } };
  }
  // Of a stream that was given up only the backup is left that was to be restored.
  if (savedIn === '') return { ...result, replaced: { steps, now: 'onlyInBackup', savedIn: plan.source } };
  try {
    await step('putBack', () => putBack(request, savedIn, name, emit));
    emit({ kind: 'message', level: 'warning', text: `Stream ${name} is there again as it was before.` });
    return { ...result, leftBehind: 'nothing', replaced: { steps, now: 'putBack', savedIn } };
  } catch (thrown) {
    const text = `The stream ${name} that was there is only in ${savedIn} now: restore it from there. ${toPlainError(thrown).message}`;
    emit({ kind: 'message', level: 'error', text });
    return { ...result, replaced: { steps, now: 'onlyInBackup', savedIn } };
  }
}

async function restored(
  request: ReplaceRequest,
  plan: RestorePlan,
  emit: Emit,
  signal: AbortSignal,
): Promise<StreamRestoreResult[]> {
  try {
    return (await follow(restore(request, plan, signal), emit)).streams;
  } catch (thrown) {
    const error = toPlainError(thrown);
    return plan.streams.map((planned) => ({ ...notRestored(planned), outcome: outcomeOf(error), error }));
  }
}

function outcomeOf({ code }: PlainError): 'cancelled' | 'failed' {
  return code === 'cancelled' ? 'cancelled' : 'failed';
}

function notConfirmed(stream: string): BackupError {
  const text = `Replacing stream ${stream} deletes it first, which needs the option "confirm" with its name.`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
