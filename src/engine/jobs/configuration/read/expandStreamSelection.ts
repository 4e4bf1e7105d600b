import { readConfigurations } from '../../../backupSet/sources/readConfigurations';
import { BackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isFenceName } from '../../../util/fenceName';
import { hasPatternsOrExclusions, selectStreams, type StreamSelection } from '../../../util/streamSelection';
import type { OperationContext } from '../../run/operationContext';
import { reportUnmatchedSelection } from '../../run/reportUnmatchedSelection';
import { connectForRun } from '../../server/connectForRun';
import { createStreamHints } from './createStreamHints';

interface StreamOrigins {
  /** The server whose streams can be selected. */
  settings?: ConnectionSettings;
  source?: string;
  /** The server that the source is meant for. Default: that of `settings`. */
  target?: ConnectionSettings;
}

/**
 * Returns the names of the selected streams among those of a server, of a configuration source, or of both. Returns
 * undefined if all streams are selected.
 *
 * @throws BackupError `streamNotFound` if no stream is selected, or the error that prevented reading the names.
 */
export async function expandStreamSelection(
  selection: StreamSelection,
  { settings, source, target = settings }: StreamOrigins,
  { signal, emit }: Pick<OperationContext, 'signal' | 'emit'>,
): Promise<string[] | undefined> {
  if (!hasPatternsOrExclusions(selection)) return selection.streams && [...selection.streams];
  const inSource = source === undefined ? [] : await readSourceStreamNames(source, target, signal);
  const onServer = settings === undefined ? [] : await readServerStreamNames(settings, signal);
  const streams = selectStreams([...inSource, ...onServer], selection);
  if (streams.length === 0)
    throw new BackupError('streamNotFound', 'No stream matches the selected names and patterns.');
  reportUnmatchedSelection(selection, [...inSource, ...onServer], emit);
  return streams;
}

async function readSourceStreamNames(
  source: string,
  settings: ConnectionSettings | undefined,
  signal: AbortSignal,
): Promise<string[]> {
  const hints = createStreamHints({ settings }, signal);
  const { configurations, archives, problems } = await readConfigurations(source, signal, undefined, hints);
  return [...configurations, ...archives, ...problems.flatMap(({ defines }) => defines ?? [])].flatMap(
    ({ stream }) => stream ?? [],
  );
}

async function readServerStreamNames(settings: ConnectionSettings, signal: AbortSignal): Promise<string[]> {
  const connection = await connectForRun(settings, signal);
  try {
    return (await (await JetStreamApi.open(connection)).streamNames()).filter((name) => !isFenceName(name));
  } finally {
    await connection.close();
  }
}
