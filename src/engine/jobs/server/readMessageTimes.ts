import type { Catalog } from '../../catalog/catalog';
import type { TimedState } from '../../catalog/judgement/compareStates';
import type { LiveAccount } from '../../catalog/liveState';
import { listSequencesToCheck } from '../../catalog/queries/listSequencesToCheck';
import { listUncheckedStreams } from '../../catalog/queries/listUncheckedStreams';
import { toLiveSample, type KnownMessage, type MessageTimes } from '../../catalog/streamSample';
import { toBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import { requestMessage } from '../../nats/api/apiRequest';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { canReadMessages } from '../../nats/api/leafNodeLimits';
import { textOf } from '../../nats/api/replies';
import { throwIfAborted } from '../../util/async/abort';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import { Semaphore } from '../../util/async/semaphore';
import { isLeaderless } from '../../util/isLeaderless';
import { isServerTime } from '../../util/serverTime';

/** Maximum number of streams read concurrently. Network latency dominates these requests. */
const maxConcurrentStreams = 512;
/** Maximum estimated size of the messages in flight. A reply has the entire message, and must not time out behind others. */
const maxBytesInFlight = 512 * 1024;
/** Maximum size of a block. The server loads an entire block from its disk to read one message. */
const maxBlockBytes = 8 * 1024 * 1024;

interface RewindEvidence {
  /** The times of the messages, by stream name. */
  times: Map<string, MessageTimes>;
  /** The streams that could not be checked, but are unlikely to have been rewound. */
  precautions: Set<string>;
}

/**
 * Reads from the leaders the times of the messages that show whether streams were rewound. Omits a message
 * that was removed or may not be read, because that is no evidence.
 *
 * @param streams `replacing` is a message that an increment has already read.
 * @param repeat Sends a request, and repeats it after an outage. Default: one attempt.
 * @throws BackupError `cancelled`
 */
export async function readMessageTimes(
  api: JetStreamApi,
  catalog: Catalog,
  streams: readonly (TimedState & { info: StreamInfo; replacing?: KnownMessage | undefined })[],
  signal: AbortSignal,
  repeat: <T>(send: () => Promise<T>) => Promise<T> = (send) => send(),
): Promise<RewindEvidence> {
  const inFlight = new Semaphore(maxBytesInFlight);
  const readTime = async (stream: string, seq: string) => {
    throwIfAborted(signal, 'The comparison');
    const request = repeat(() =>
      requestMessage(api.connection, stream, `Reading stream ${stream}`, { seq: BigInt(seq) }),
    );
    return await request.then(
      (message) => textOf(message?.['time']),
      (error: unknown) => (['permissionDenied', 'streamNotFound'].includes(toBackupError(error).code) ? '' : undefined),
    );
  };
  const found = new Map<string, MessageTimes>();
  await inParallel(streams, maxConcurrentStreams, async ({ info, replacing, ...state }) => {
    const { name } = info.config;
    const { messages, bytes } = state.sample;
    const sequences = listSequencesToCheck(catalog, name, state);
    // If there are further sequences, their messages may show that a repair from another machine replaced this one.
    if (replacing && sequences.length === 1 && sequences[0] === replacing.seq) {
      found.set(name, new Map([[replacing.seq, replacing.time]]));
      return;
    }
    if (sequences.length === 0 || !(await canReadMessages(api, { ...info, state: { ...info.state, messages, bytes } })))
      return;
    const blockShare = Math.min(1, bytes / maxBlockBytes) / maxConcurrentApiRequests;
    const cost = Math.ceil(Math.max(bytes / messages, blockShare * maxBytesInFlight));
    const times = new Map<string, string | undefined>();
    for (const seq of sequences) {
      const time = await inFlight.run(() => readTime(name, seq), cost);
      if (time === undefined || isServerTime(time)) times.set(seq, time);
    }
    found.set(name, times);
  });
  const states = new Map(
    streams.map(({ info: { config }, sample }) => [config.name, { ...sample, messageTimes: found.get(config.name) }]),
  );
  const precautions = new Set<string>();
  for (const { name, isPrecaution } of listUncheckedStreams(catalog, states)) {
    const seq = catalog.histories.get(name)?.latest?.sample.lastSeq ?? '0';
    if (isPrecaution) precautions.add(name);
    else found.set(name, new Map([[seq, undefined], ...(found.get(name) ?? [])]));
  }
  return { times: found, precautions };
}

/**
 * Adds the result of {@link readMessageTimes} to the state of an account. It covers every stream, because the loss of a busy
 * queue shows only in the rewind of another stream.
 */
export async function addMessageTimes(
  api: JetStreamApi,
  catalog: Catalog,
  live: LiveAccount,
  signal: AbortSignal,
): Promise<LiveAccount> {
  const states = await mapYielding(live.streams, ([, info]) =>
    info && !isLeaderless(info) ? { info, sample: toLiveSample(info), time: live.time } : [],
  );
  const { times } = await readMessageTimes(api, catalog, states.flat(), signal);
  return { ...live, messageTimes: times };
}
