import { BackupError } from '../../errors';
import type { RunEvent } from '../../progress';
import { planRestore } from '../restore/planRestore';
import { restore } from '../restore/restore';
import type { RestoreRequest } from '../restore/restorePlan';
import { follow } from '../run/follow';
import { untilAnswered } from './untilAnswered';
import type { Target } from './withApi';

/** How a stream gets to its server. */
type WayBackRequest = Target & Pick<RestoreRequest, 'parallel' | 'workerFile'>;

type Emit = (event: RunEvent<never>) => void;

/** An archive can be whole, and no server takes it: that has to be known while the stream is there. @throws BackupError */
export async function assertWayBack(
  request: WayBackRequest,
  savedIn: string,
  stream: string,
  emit: Emit,
  signal: AbortSignal,
): Promise<void> {
  const way = { ...wayBack(request, savedIn, stream), existing: 'replace' as const };
  const [planned] = (await follow(planRestore(way, signal), emit)).streams;
  if (planned?.error !== undefined) throw notReplaced(stream, 'could not be restored', planned.error.message);
}

export function notReplaced(stream: string, why: string, because = ''): BackupError {
  const text = `Stream ${stream} is left as it is, because the backup that was made of it before ${why}. ${because}`;
  return new BackupError('notSupported', text.trimEnd());
}

/**
 * Restores what was saved of a stream that is deleted by now. Also after a cancel: nobody wants to be without the stream.
 * A server that went away has time to come back.
 */
export async function putBack(request: WayBackRequest, source: string, stream: string, emit: Emit): Promise<void> {
  const never = new AbortController().signal;
  const again = wayBack(request, source, stream);
  await untilAnswered(request, `Stream ${stream} is put back`, emit, async () => {
    const plan = await follow(planRestore(again, never), emit);
    const [result] = (await follow(restore(again, { ...plan, server: request.server ?? plan.server }, never), emit))
      .streams;
    if (result?.outcome === 'restored') return;
    const { code = 'internal', message = `Stream ${stream} was not restored.` } = result?.error ?? {};
    throw new BackupError(code, message, result?.error);
  });
}

/** The restore of what was saved, as it was. */
export function wayBack(
  { settings, parallel, workerFile }: WayBackRequest,
  source: string,
  stream: string,
): RestoreRequest {
  const how = { settings, parallel, workerFile, askServer: false };
  return { ...how, source, streams: [stream], existing: 'fail', overrides: {}, cleanUp: [stream] };
}
