import { toPlainError, type ErrorCode } from '../../errors';
import type { RunEvent } from '../../progress';
import type { RemovedFrom, RemoveResult } from '../../results';
import { throwIfAborted } from '../../util/abort';
import { runEvents } from '../run/runEvents';
import { deleteUnchanged, DeletionUnknown, withApi } from './deleteUnchanged';
import { removeWithin, type RemovalWithin } from './removeWithin';
import { saveAndDelete, type SaveRequest } from './saveFirst';

/** What of a stream is to go: all of it, its messages, one of them, or a consumer. */
export type Removal = { kind: 'stream' } | RemovalWithin;

export interface RemoveRequest extends SaveRequest {
  streams: string[];
  removal: Removal;
  /** Of each stream a verified backup is made first, and where that cannot be done nothing of it is deleted. */
  backUpFirst: boolean;
}

type Emit = (event: RunEvent<never>) => void;

/**
 * Deletes streams, or something in them, one after the other. Messages that came after the backup of their stream stay, and so
 * does a stream that is changed each time it is saved. One that fails does not stop the others.
 */
export function removeFromStreams(
  request: RemoveRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RemoveResult>, void> {
  return runEvents(async (emit) => {
    const begin = performance.now();
    const streams: RemovedFrom[] = [];
    for (const name of request.streams) streams.push(await removeOne(request, name, emit, signal));
    return { streams, seconds: (performance.now() - begin) / 1000 };
  });
}

async function removeOne(request: RemoveRequest, name: string, emit: Emit, signal: AbortSignal): Promise<RemovedFrom> {
  let savedIn = '';
  const saved = (directory: string) => (savedIn = directory);
  const done = (rest: Omit<RemovedFrom, 'name'>) => ({ name, ...rest, ...(savedIn === '' ? {} : { savedIn }) });
  try {
    throwIfAborted(signal, `Deleting in stream ${name}`);
    const { removal, backUpFirst } = request;
    if (removal.kind !== 'stream') {
      return done({ outcome: 'removed', ...(await removeWithin({ ...request, removal }, name, saved, emit, signal)) });
    }
    // A stream that is not there would count as deleted.
    await withApi(request, signal, (api) => api.streamInfo(name));
    if (backUpFirst) await saveAndDelete(request, name, (_, work) => work(), saved, emit, signal);
    else await deleteUnchanged(request, name, undefined, emit, signal);
    return done({ outcome: 'removed' });
  } catch (thrown) {
    const isKnown = !(thrown instanceof DeletionUnknown);
    const told = toPlainError(thrown);
    const error = isKnown ? { ...told, message: `${told.message} ${asItWas(name, told.code)}` } : told;
    emit({ kind: 'message', level: 'error', text: error.message });
    if (!isKnown) return done({ outcome: 'unknown', error });
    return done({ outcome: error.code === 'cancelled' ? 'cancelled' : 'failed', error });
  }
}

/** What cannot be saved may still be deleted, by who knows that nobody needs it. */
function asItWas(stream: string, code: ErrorCode): string {
  if (code === 'streamNotFound') return 'Nothing was deleted.';
  const next = code === 'notSupported' ? ' Delete without a backup if nobody needs what is there.' : '';
  return `Nothing of ${stream} was deleted.${next}`;
}
