import { BackupError, toBackupError } from '../../errors';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { stringifyJson } from '../../util/json/losslessJson';
import type { RunEvent } from '../../progress';
import { giveUp } from './giveUp';
import type { RestoreRequest } from '../restore/restorePlan';
import { ServerTurns } from '../run/serverTurns';
import { ServerWatch } from '../run/serverWatch';
import { untilAnswered } from './untilAnswered';

/** Whose stream it is. */
type Asked = Pick<RestoreRequest, 'settings' | 'serverAwayMs'>;

/** A stream may be deleted, and nobody answers who could tell. */
export class DeletionUnknown extends BackupError {}

/**
 * What of a stream must be the same when it is deleted as it was before its backup: which one it is, its last message, its
 * configuration and that of its durable consumers.
 *
 * @throws BackupError `streamNotFound`, and why the server cannot be asked
 */
export async function lookAt(request: Asked, stream: string, signal: AbortSignal): Promise<string> {
  return await withApi(request, signal, (api) => describe(api, stream));
}

async function describe(api: JetStreamApi, stream: string): Promise<string> {
  const consumers = (await api.listConsumers(stream)).map(({ config }) => config);
  const durable = consumers
    .filter(({ durable_name: name }) => name !== undefined)
    .map((config) => stringifyJson(config));
  // Last, so that no message comes unseen while consumers are listed.
  const { created, config, state } = await api.streamInfo(stream);
  return [created, String(state.lastSeq), stringifyJson(config), ...durable.sort()].join('\n');
}

/**
 * Deletes a stream if it is as it was.
 *
 * @param before what {@link lookAt} said of it; undefined where it is to go however it is by now
 * @returns false where it was changed, and is still there
 * @throws BackupError where the stream is still there, {@link DeletionUnknown} where nobody can tell; never once it is deleted
 */
export async function deleteUnchanged(
  request: Asked,
  stream: string,
  before: string | undefined,
  emit: (event: RunEvent<never>) => void,
  signal: AbortSignal,
): Promise<boolean> {
  return await withApi(request, signal, async (api) => {
    const turns = new ServerTurns(api, emit, signal);
    return await turns.take(
      `Deleting stream ${stream}`,
      () => undefined,
      async () => {
        if (before !== undefined && (await describe(api, stream)) !== before) return false;
        await remove(api, request, stream, emit);
        return true;
      },
    );
  });
}

/**
 * Deletes a stream that no server answers for; see {@link giveUp}.
 *
 * @throws BackupError where it is still there
 */
export async function deleteUnanswered(
  request: Asked,
  stream: string,
  emit: (event: RunEvent<never>) => void,
  signal: AbortSignal,
): Promise<void> {
  await withApi(request, signal, async (api) => {
    const turns = new ServerTurns(api, emit, signal);
    await turns.take(
      `Deleting stream ${stream}`,
      () => undefined,
      () => giveUp(api, stream, signal),
    );
  });
}

/** What is not answered may be done all the same: the server is asked for the stream until it says, also after a cancel. */
async function remove(
  api: JetStreamApi,
  request: Asked,
  stream: string,
  emit: (event: RunEvent<never>) => void,
): Promise<void> {
  try {
    await api.deleteStream(stream);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (await isThere(request, stream, emit)) throw new BackupError(error.code, error.message, error);
  }
}

async function isThere(request: Asked, stream: string, emit: (event: RunEvent<never>) => void): Promise<boolean> {
  const never = new AbortController().signal;
  const ask = () => withApi(request, never, async (api) => (await api.findStream(stream)) !== undefined);
  try {
    return await untilAnswered(request, `Whether stream ${stream} is deleted is known`, emit, ask);
  } catch (thrown) {
    const { code, message } = toBackupError(thrown);
    const text = `Nobody answers whether stream ${stream} was deleted. Look at it once the server is back. ${message}`;
    throw new DeletionUnknown(code, text, { cause: thrown });
  }
}

/** Asks and changes something over a connection of its own. */
export async function withApi<T>(
  request: Asked,
  signal: AbortSignal,
  ask: (api: JetStreamApi) => Promise<T>,
): Promise<T> {
  const watch = await ServerWatch.connect(request, signal, { changes: true });
  try {
    return await ask(await JetStreamApi.open(watch.connection));
  } finally {
    await watch.close();
  }
}
