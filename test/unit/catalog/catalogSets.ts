import { writeBackupJson } from '../../../src/engine/backupSet/read/backupJson';
import { openArchiveFile } from '../../../src/engine/backupSet/write/openArchiveFile';
import { createRemoteSet } from '../../../src/engine/backupSet/location/s3/writeRemoteSet';
import { createSet } from '../../../src/engine/backupSet/write/writeSet';
import { encodeSample } from '../../../src/engine/catalog/streamSample';
import type { JsonObject, StreamInfo } from '../../../src/engine/model';
import { toStreamInfo } from '../../../src/engine/nats/api/replies';
import type { SafetyReason } from '../../../src/engine/results/recoveryResults';
import { isRemote } from '../../../src/engine/storage/address';
import { archiveBytes, buildManifestContent } from '../backupSet/sampleSet';

export const dayMs = 24 * 60 * 60 * 1000;

/** A stream that holds the sequences `first` to `last`. Message N was published N milliseconds after `created`. */
export interface FakeStream {
  first: number;
  last: number;
  created?: number;
  /** Number of messages. Default: one for each sequence from `first` to `last`. */
  messages?: number;
  config?: JsonObject;
  state?: JsonObject;
  isPartial?: boolean;
  wasNotCompared?: boolean;
}

export interface SetOptions {
  context?: string;
  data?: boolean;
  consumers?: boolean;
  verified?: boolean;
  safety?: SafetyReason;
  /** Public keys that the manifest names. The archives are not encrypted. */
  recipients?: string[] | undefined;
  /** Content of each archive. */
  archive?: Buffer;
  /** Whether to write the manifest in the format of release 0.1.0, without state samples. */
  isOldFormat?: boolean;
  /** Whether the set leaves the comparison to its readers, as a canceled backup of release 0.3.0 does. */
  isDeferred?: boolean;
  /** Whether the samples record when their streams were created. */
  hasCreationTimes?: boolean;
}

/** Returns the state that a server would report for the stream. */
export function buildStreamState({
  first,
  last,
  created = Date.UTC(2026, 0, 1),
  messages = last - first + 1,
  state,
}: FakeStream) {
  const timeOf = (seq: number) => new Date(created + seq).toISOString().replace(/\.?0*Z$/, 'Z');
  const zeroTime = '0001-01-01T00:00:00Z';
  const times = { first_ts: messages > 0 ? timeOf(first) : zeroTime, last_ts: last > 0 ? timeOf(last) : zeroTime };
  return { messages, bytes: 40 * messages, first_seq: first, last_seq: last, ...times, ...state };
}

export const liveDeployment = { addresses: ['nats.invalid:4222'], apiPrefix: '$JS.API', name: 'n1', serverId: 'ID' };

/** Returns the information that a server would report for the stream. */
export function buildLiveInfo(name: string, stream: FakeStream): StreamInfo {
  const created = new Date(stream.created ?? Date.UTC(2026, 0, 1)).toISOString();
  return toStreamInfo({ config: { name, ...stream.config }, state: buildStreamState(stream), created });
}

/** Writes a set without a server and returns its path. Its archives match the manifest but cannot be restored. */
export async function writeSet(
  backupFolder: string,
  time: number | string,
  streams: Record<string, FakeStream>,
  setOptions: SetOptions = {},
): Promise<string> {
  const {
    context = 'test',
    data = true,
    consumers = true,
    verified = true,
    safety,
    isOldFormat,
    recipients,
  } = setOptions;
  const startedAt = new Date(time);
  const started = startedAt.toISOString();
  const request = { backupFolder, context, startedAt, streams: Object.keys(streams) };
  const set = await (isRemote(backupFolder)
    ? createRemoteSet(request, new AbortController().signal)
    : createSet(request));
  const entries = [];
  for (const [name, stream] of Object.entries(streams)) {
    const config = { name, ...stream.config };
    const state = buildStreamState(stream);
    await set.writeConfiguration(name, config, []);
    const [entry] = buildManifestContent([name], data ? {} : { [name]: 'configurationOnly' }).streams;
    if (data) {
      const folder = await set.createStreamFolder(name);
      set.addDataFile(name, writeBackupJson(folder, { config, state }, { shouldFlush: false }));
      const archive = await openArchiveFile(folder);
      archive.write(setOptions.archive ?? archiveBytes);
      set.addDataFile(name, await archive.finish('v1'));
      await set.uploadStream?.(name, () => undefined);
    }
    const created = setOptions.hasCreationTimes && { created: buildLiveInfo(name, stream).created };
    entries.push({
      ...entry!,
      messages: state.messages,
      bytes: state.bytes,
      firstSeq: `${stream.first}`,
      lastSeq: `${stream.last}`,
      verified,
      takenAt: started,
      consumers: consumers ? 1 : 0,
      ...(stream.isPartial && { error: { code: 'timeout' as const, message: 'A consumer did not answer.' } }),
      ...(stream.wasNotCompared && { compared: 'notCompared' as const }),
      ...(!isOldFormat && { sample: { ...encodeSample(config, state), ...created } }),
    });
  }
  const options = { data, consumers, ...(safety && { streams: Object.keys(streams) }) };
  return await set.finish({
    ...buildManifestContent([]),
    context,
    started,
    finished: started,
    options,
    streams: entries,
    ...(safety && { safety }),
    ...(setOptions.isDeferred && { verdict: { deployment: liveDeployment, findings: [], acceptances: [] } }),
    ...(recipients && data && { encryption: { format: 'age', recipients } }),
  });
}
