import type { LiveState } from '../../../results/configurationResults';
import type { LiveComparison } from './compareLive';

/** How an existing stream and its durable consumers differ from their configurations in a backup. */
export interface StreamDifferences {
  /** Names of the stream's own fields that differ. */
  fields: string[];
  changedConsumers: string[];
  /** The consumers that are only in the backup. */
  missingConsumers: string[];
  /** The consumers that are only on the server. An update keeps them. */
  extraConsumers: string[];
  /** The reason why there may be further differences. Undefined if everything was compared. */
  problem: string | undefined;
}

/** Returns the differences of each of the given streams, by name. */
export function summarizeDifferences(
  { pairs, problems, source }: LiveComparison,
  streams: readonly string[],
): Map<string, StreamDifferences> {
  const byStream = Map.groupBy(
    pairs.map(({ compared }) => compared),
    ({ stream }) => stream,
  );
  const reasons = new Map([
    ...source.problems.map(({ stream, defines, error }) => [stream ?? defines?.stream, error.message] as const),
    ...problems.flatMap(({ file, stream, message }) => (file === undefined ? [[stream, message] as const] : [])),
  ]);
  const summarize = (stream: string): StreamDifferences => {
    const items = byStream.get(stream) ?? [];
    const own = items.find(({ kind }) => kind === 'stream');
    // A problem without a stream can affect any stream.
    const problem = reasons.get(stream) ?? reasons.get(undefined);
    if (own?.state !== 'same' && own?.state !== 'differs') {
      const side = own?.state === 'onlyInBackup' ? 'on the server' : 'in the backup';
      return unknownDifferences(problem ?? `The configuration of ${stream} was not found ${side}.`);
    }
    const consumersWith = (wanted: LiveState) =>
      items.flatMap(({ consumer, state }) => (consumer !== undefined && state === wanted ? consumer : []));
    return {
      fields: own.changes.map(({ field }) => field),
      changedConsumers: consumersWith('differs'),
      missingConsumers: consumersWith('onlyInBackup'),
      extraConsumers: consumersWith('onlyLive'),
      problem,
    };
  };
  return new Map(streams.map((stream) => [stream, summarize(stream)]));
}

/** Returns the differences of a stream that could not be compared. */
export function unknownDifferences(problem: string): StreamDifferences {
  return { fields: [], changedConsumers: [], missingConsumers: [], extraConsumers: [], problem };
}

/** Returns whether an update from the backup may change a stream or its consumers. It may if they were not compared. */
export function mayNeedUpdate(differences: StreamDifferences | undefined): boolean {
  if (differences === undefined || differences.problem !== undefined) return true;
  const { fields, changedConsumers, missingConsumers } = differences;
  return fields.length + changedConsumers.length + missingConsumers.length > 0;
}
