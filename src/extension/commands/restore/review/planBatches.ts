import { originStreamNamesOf, type RestoreRequest, type StreamConfig, type StreamRepair } from '../../../../engine';
import { stringifyJson } from '../../../../engine/helpers';

/** The restore that one row requests. */
export interface StreamRequest {
  id: number;
  /** Name of the stream in the backup. */
  stream: string;
  /** Name that the stream is restored under. */
  name: string;
  config: StreamConfig;
  /** The stream's part of the repair plan, if the row follows it. */
  repair?: StreamRepair | undefined;
  /** The options that a request to the engine applies to all of its streams. */
  options: Pick<
    RestoreRequest,
    | 'source'
    | 'existing'
    | 'overrides'
    | 'inactive'
    | 'renameBuckets'
    | 'filter'
    | 'nextSequence'
    | 'isRepair'
    | 'fromMirror'
  >;
}

/** A restore request without the values that the window adds. */
export type BatchRequest = StreamRequest['options'] &
  Pick<RestoreRequest, 'streams' | 'plannedEarlier' | 'renameTo' | 'confirmedDeletions' | 'assumeLost' | 'repairs'>;

/** Returns a text that is equal for two requests only if they restore a row in the same way. */
export function keyOf({ name, options }: StreamRequest): string {
  return stringifyJson({ name, options });
}

export function buildBatchRequest([first, ...others]: [StreamRequest, ...StreamRequest[]]): BatchRequest {
  const batch = [first, ...others];
  const renamed = batch.filter(({ stream, name }) => stream !== name);
  const replaced = first.options.existing === 'replace' ? batch.map(({ name }) => name) : [];
  return {
    ...first.options,
    streams: batch.map(({ stream }) => stream),
    confirmedDeletions: replaced,
    // Plan as if any existing stream may be assumed lost. `confirmAssumedLost` then asks the user about the streams for
    // which the plan relies on that assumption.
    assumeLost: replaced,
    ...(first.options.isRepair && { repairs: new Map(batch.map(({ name, repair = {} }) => [name, repair])) }),
    ...(renamed.length > 0 && { renameTo: Object.fromEntries(renamed.map(({ stream, name }) => [stream, name])) }),
  };
}

/** Returns the rows of `changed` and of all requests that are connected to them through mirrors and sources. */
export function findConnectedRows(changed: readonly StreamRequest[], all: readonly StreamRequest[]): Set<number> {
  const byName = Map.groupBy(all, ({ name }) => name);
  const readers = Map.groupBy(
    all.flatMap((reader) => originStreamNamesOf(reader.config).map((origin) => ({ origin, reader }))),
    ({ origin }) => origin,
  );
  const connected = new Set(changed);
  for (const request of connected) {
    for (const origin of originStreamNamesOf(request.config))
      for (const each of byName.get(origin) ?? []) connected.add(each);
    for (const { reader } of readers.get(request.name) ?? []) connected.add(reader);
  }
  return new Set([...connected].map(({ id }) => id));
}
