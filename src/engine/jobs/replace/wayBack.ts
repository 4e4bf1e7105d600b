import { BackupError } from '../../errors';
import type { RunEvent } from '../../progress';
import { planRestore } from '../restore/planRestore';
import { restore } from '../restore/restore';
import type { RestoreRequest } from '../restore/restorePlan';
import { follow } from '../run/follow';
import { untilAnswered } from './untilAnswered';
import type { Target } from './withApi';

/** Connection and upload options for a rollback. */
type WayBackRequest = Target & Pick<RestoreRequest, 'parallel' | 'workerFile'>;

type Emit = (event: RunEvent<never>) => void;

/**
 * Checks that the safety backup can be restored. A server can reject even an intact archive, and that must be detected
 * while the stream still exists.
 *
 * @throws BackupError if the restore would fail.
 */
export async function assertWayBack(
  request: WayBackRequest,
  savedIn: string,
  stream: string,
  emit: Emit,
  signal: AbortSignal,
): Promise<void> {
  const way = { ...wayBack(request, savedIn, stream), existing: 'replace' as const };
  const [planned] = (await follow(planRestore(way, signal), emit)).streams;
  if (planned?.error !== undefined) throw notReplaced(stream, 'would fail to restore', planned.error.message);
}

export function notReplaced(stream: string, why: string, because = ''): BackupError {
  const text = `Stream ${stream} is unchanged, because its safety backup ${why}. ${because}`;
  return new BackupError('notSupported', text.trimEnd());
}

/**
 * Restores a deleted stream from its safety backup. Ignores cancellation, so that the user is not left without the
 * stream, and waits for an unreachable server to return.
 */
export async function putBack(request: WayBackRequest, source: string, stream: string, emit: Emit): Promise<void> {
  const never = new AbortController().signal;
  const again = wayBack(request, source, stream);
  await untilAnswered(request, `Stream ${stream} will be rolled back`, emit, async () => {
    const plan = await follow(planRestore(again, never), emit);
    const [result] = (await follow(restore(again, { ...plan, server: request.server ?? plan.server }, never), emit))
      .streams;
    if (result?.outcome === 'restored') return;
    const { code = 'internal', message = `Stream ${stream} was not restored.` } = result?.error ?? {};
    throw new BackupError(code, message, result?.error);
  });
}

/** Returns a request that restores a stream from its safety backup without overrides. */
export function wayBack(
  { settings, parallel, workerFile }: WayBackRequest,
  source: string,
  stream: string,
): RestoreRequest {
  const how = { settings, parallel, workerFile, askServer: false };
  return { ...how, source, streams: [stream], existing: 'fail', overrides: {}, cleanUp: [stream] };
}
