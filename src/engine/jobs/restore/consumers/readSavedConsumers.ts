import type { SourceStream } from '../../../backupSet/read/source';
import { findRewind } from '../../../catalog/judgement/compareStates';
import { findConsumerBackups } from '../../../catalog/queries/findConsumerBackups';
import { decodeSample, toLiveSample } from '../../../catalog/streamSample';
import { isOnHold } from '../../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { BackupError } from '../../../errors';
import type { ConsumerSnapshot, StreamInfo } from '../../../model';
import type { MessageRange } from '../../../results/recoveryResults';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { isStreamSelected } from '../../../util/streamSelection';
import { joinNames } from '../../../util/text/format';
import type { OperationContext } from '../../run/operationContext';
import { openBackup } from '../../source/openBackup';
import { verifySources } from '../plan/verifySources';
import type { ConsumerRestoreRequest } from './consumerRestorePlan';

/** Number of backups in which the consumers are sought. That is more than a week of hourly backups. */
const maxSearchedBackups = 200;

/** The durable consumers in a verified backup of a stream. */
export interface StreamWithSavedConsumers {
  source: string;
  consumers: ConsumerSnapshot[];
  state: MessageRange;
  notes: string[];
}

/** Returns the patterns that match none of the names. */
export function findUnmatched(patterns: readonly string[], names: readonly string[]): string[] {
  return patterns.filter((pattern) => !names.some((name) => isStreamSelected(name, { streams: [pattern] })));
}

/**
 * Reads the consumers from the request's source, or else from the latest backup that has the needed ones.
 *
 * @param needed Names and patterns, each of which the default backup must match.
 * @throws BackupError if there is no such backup, or it is damaged or needs a key.
 */
export async function readSavedConsumers(
  request: ConsumerRestoreRequest,
  needed: readonly string[],
  live: StreamInfo,
  ctx: OperationContext,
): Promise<StreamWithSavedConsumers> {
  const { stream } = request;
  const { source, notes } =
    request.source === undefined
      ? await chooseBackup(request, needed, live, ctx.signal)
      : { source: request.source, notes: [] };
  const backup = openBackup(source, request.backups.manifests);
  const verify = async (saved: SourceStream) => {
    const [verified] = await withWorkers(ctx, 'verify', (pool) =>
      verifySources([saved], { backup, pool, overrides: {}, parallel: 1 }, ctx),
    );
    if (verified === undefined || 'error' in verified)
      throw verified?.error ?? new BackupError('internal', 'Nothing was verified.');
    return verified;
  };
  const read = async (): Promise<StreamWithSavedConsumers> => {
    const saved = (await backup.inspect([stream], ctx.signal)).streams.find(({ name }) => name === stream);
    if (saved === undefined) {
      const text = `${source} has no messages of stream ${stream}, so it has no positions of its consumers. Choose another backup.`;
      throw new BackupError('streamNotFound', text);
    }
    const {
      source: { state },
      found: { summary },
    } = await verify(saved);
    const { messages, bytes, firstSeq, lastSeq } = summary;
    return {
      source,
      consumers: [...summary.consumers, ...saved.missingConsumers].filter(
        ({ config }) => isUsersDurableConsumer(config) && !isOnHold(config),
      ),
      state: decodeSample(state, { messages, bytes, firstSeq: String(firstSeq), lastSeq: String(lastSeq) }),
      notes,
    };
  };
  return await backup.read(read, ctx.signal).finally(() => backup.close());
}

/**
 * Returns the consumers that match the request and are in one of the stream's recent backups, but not among `known`.
 *
 * @throws BackupError if the object store fails.
 */
export async function findOtherSavedConsumers(
  { stream, consumers: patterns, backups, before }: ConsumerRestoreRequest,
  known: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<string[]> {
  const names = new Set<string>();
  const catalog = await backups.readCatalog(signal);
  for await (const { consumers } of findConsumerBackups(catalog, backups.manifests, stream, { before }))
    for (const name of consumers.keys())
      if (!known.has(name) && isStreamSelected(name, { streams: patterns })) names.add(name);
  return [...names].sort();
}

/** Prefers a backup that the live stream continues. Without one, the caller explains why the latest cannot be used. */
async function chooseBackup(
  { stream, backups, before }: ConsumerRestoreRequest,
  needed: readonly string[],
  live: StreamInfo,
  signal: AbortSignal,
): Promise<{ source: string; notes: string[] }> {
  const catalog = await backups.readCatalog(signal);
  const { latest } = catalog.histories.get(stream) ?? {};
  let diverged: string | undefined;
  for await (const { point, consumers } of findConsumerBackups(catalog, backups.manifests, stream, {
    before,
    max: maxSearchedBackups,
  })) {
    if (findUnmatched(needed, [...consumers.keys()]).length > 0) continue;
    const source = point.set.directory;
    if (findRewind(point.sample, toLiveSample(live)) !== undefined) {
      diverged ??= source;
      continue;
    }
    if (point === latest || before !== undefined) return { source, notes: [] };
    const reason =
      diverged === undefined
        ? 'lack a selected consumer or are damaged'
        : 'are of other messages than the stream has now';
    return { source, notes: [`An older backup is used, because the newer ones ${reason}.`] };
  }
  if (diverged !== undefined) return { source: diverged, notes: [] };
  const { context } = catalog.input;
  const problem = catalog.histories.has(stream)
    ? `No good backup of stream ${stream} in ${context}${before === undefined ? '' : ` from before ${new Date(before).toISOString()}`} has ${needed.length === 1 ? 'a consumer' : 'all of the consumers'} ${joinNames(needed)}. Up to ${maxSearchedBackups} of the latest were searched. Check the names${before === undefined ? '' : ', specify a later time'}`
    : `There is no backup of stream ${stream} in ${context}. Check the location and the name of the backups`;
  throw new BackupError('notABackup', `${problem}, or specify a backup as the source.`);
}
