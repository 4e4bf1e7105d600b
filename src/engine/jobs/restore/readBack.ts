import { setTimeout as delay } from 'node:timers/promises';
import type { ConsumerInfo, ConsumerPosition, ConsumerSnapshot, SequencePair, StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { toStreamState } from '../../nats/api/replies';
import type { Difference, Explained, StreamFigures } from '../../results';
import { judgeMessages, type RestoredStream } from './messageCauses';
import { firstWanted, goesOnAfter, isWorkQueue } from './recreateConsumers';
import type { PlannedUpload } from './restorePlan';
import { forgetsSequences } from '../run/announced';
import { hasNoConsumers } from '../run/hasNoConsumers';
import { figuresOfState } from '../verify/archiveFigures';

/**
 * A cluster proposes restored consumers one by one after its success reply, and each shows no position before it has a
 * leader: so long may nothing of that change.
 */
const consumersSettleMs = 10_000;

/** What the server answered when it had restored a stream. */
export interface RestoreAnswer {
  state: StreamState;
  /** The server's clock is so many milliseconds ahead of ours. */
  clockAhead: number;
}

interface ReadBack {
  actual: StreamFigures;
  differences: Difference[];
  explained: Explained[];
  /** The server's own answer already lacked messages, and nothing explains it. */
  lost: boolean;
  /** Consumers that were created anew, begin before their start, and that nobody has used yet. */
  early: ConsumerSnapshot[];
}

/** Reads a restored stream and compares it with its backup: figures, consumers and where they stand. */
export async function readBack(
  api: JetStreamApi,
  expected: StreamFigures,
  upload: PlannedUpload,
  answer: RestoreAnswer,
): Promise<ReadBack> {
  let least = Infinity;
  let deadline = Infinity;
  for (;;) {
    // A listing waits 4 s for a consumer that has no leader yet, so its result is as old as its start.
    const startedAt = performance.now();
    const { unsettled, ...found } = await readOnce(api, expected, upload, answer);
    if (unsettled === 0 || !api.clustered) return found;
    if (unsettled < least) {
      least = unsettled;
      deadline = performance.now() + consumersSettleMs;
    }
    if (startedAt > deadline) return found;
    await delay(200);
  }
}

/** `unsettled` counts the differences that a cluster may still put right. */
async function readOnce(
  api: JetStreamApi,
  expected: StreamFigures,
  upload: PlannedUpload,
  answer: RestoreAnswer,
): Promise<ReadBack & { unsettled: number }> {
  const { source, summary, config: sent } = upload;
  const recreated = source.missingConsumers;
  // In this order, so that a message that is gone by now is one that the consumers tell of.
  const { state, config } = await api.streamInfo(sent.name);
  const consumers = hasNoConsumers(api, { state }) ? [] : await api.listConsumers(sent.name);
  const actual = figuresOfState(state, consumers.length);
  const live = new Map(consumers.map((consumer) => [consumer.name, consumer]));
  const positions = summary.consumers.map((saved) => {
    const found = live.get(saved.name);
    const because = found === undefined ? undefined : whyElsewhere(saved.position, found.position, state.firstSeq);
    return { because, differences: comparePosition(saved, found, state.firstSeq) };
  });
  const restored = [
    ...positions.flatMap(({ because, differences }) => (because === undefined ? differences : [])),
    ...recreated.flatMap((saved) => compareStart(saved, live.get(saved.name), state.firstSeq, isWorkQueue(config))),
  ];
  const further = positions.flatMap(({ because, differences }) =>
    because === undefined ? [] : differences.map((each) => ({ ...each, because })),
  );
  const known = new Set([...summary.consumers, ...recreated].map(({ name }) => name));
  const others = consumers.filter(({ name }) => !known.has(name));
  const judged = { summary, sent, consumers, now: Date.now() + answer.clockAhead, rules: api.rules };
  const messages = compareMessages(judged, expected, answer.state, state);
  const differences = [
    ...messages.differences,
    ...difference('consumers', expected.consumers, actual.consumers),
    ...restored,
    ...others.flatMap(({ name }) => difference(`consumer ${name}`, 'missing', 'present')),
  ];
  const explained = [...messages.explained, ...forgottenSequences(upload, state), ...further];
  const early = recreated.filter((saved) => {
    const started = compareStart(saved, live.get(saved.name), state.firstSeq, isWorkQueue(config));
    return live.has(saved.name) && started.some((each) => BigInt(each.actual) < BigInt(each.expected));
  });
  return { actual, differences, explained, lost: messages.lost, early, unsettled: restored.length };
}

/** What the server had when it was done, and what it has now, each with its own causes: later messages hide no loss. */
function compareMessages(stream: RestoredStream, expected: StreamFigures, answered: StreamState, state: StreamState) {
  const figures = compareFigures(expected, figuresOfState(state), comparableFigures(stream.sent.storage === 'memory'));
  const first = judgeMessages(stream, expected, answered);
  const now = judgeMessages(stream, expected, state);
  const lost = !first.same && first.why === undefined;
  const atOnce = lost ? difference('messages when it was restored', expected.messages, answered.messages) : [];
  const because = now.same ? undefined : now.why;
  if (because !== undefined) {
    return { lost, differences: atOnce, explained: figures.map((each) => ({ ...each, because })) };
  }
  // Of such an archive sizes and the first sequence are only nearly known.
  const known = now.same && !stream.summary.exact ? [] : figures;
  return { lost, differences: [...known, ...(known.length === 0 ? atOnce : [])], explained: [] };
}

/** A stream in memory counts its bytes otherwise than an archive does. */
function comparableFigures(inMemory: boolean): readonly (keyof StreamFigures)[] {
  return inMemory ? ['messages', 'firstSeq', 'lastSeq'] : ['messages', 'bytes', 'firstSeq', 'lastSeq'];
}

function compareFigures(
  expected: StreamFigures,
  actual: StreamFigures,
  fields: readonly (keyof StreamFigures)[],
): Difference[] {
  // A stream that never had a message begins at 0 or at 1, as the server likes (2.15.2 restores it with 1).
  const unused = expected.lastSeq === '0' && actual.lastSeq === '0';
  const compared = unused ? fields.filter((field) => field !== 'firstSeq') : fields;
  return compared.flatMap((field) => difference(field, expected[field], actual[field]));
}

function comparePosition(saved: ConsumerSnapshot, live: ConsumerInfo | undefined, firstSeq: bigint): Difference[] {
  if (live === undefined) return difference(`consumer ${saved.name}`, 'present', 'missing');
  if (isMovedToFirst(saved, live, firstSeq)) return [];
  // A server may tell a place before the first message as any of them (seen of unused consumers with three replicas).
  const place = ({ consumer, stream }: SequencePair) => `${consumer} ${stream < firstSeq ? firstSeq - 1n : stream}`;
  const compare = (what: string, expected: SequencePair, actual: SequencePair) =>
    place(expected) === place(actual)
      ? []
      : difference(`consumer ${saved.name}: ${what}`, pair(expected), pair(actual));
  return [
    ...compare('ack floor', saved.position.ackFloor, live.position.ackFloor),
    ...compare('delivered', saved.position.delivered, live.position.delivered),
    ...difference(`consumer ${saved.name}: ack pending`, saved.position.ackPending, live.position.ackPending),
  ];
}

/** Why a consumer is not where the backup has it; undefined where nothing explains that. */
function whyElsewhere(saved: ConsumerPosition, live: ConsumerPosition, firstSeq: bigint): string | undefined {
  if (live.delivered.consumer > saved.delivered.consumer) return 'it is in use since';
  // Measured on 2.15.2: what it had above the floor is delivered once more.
  const beginsAgain = live.delivered.consumer === 0n && live.delivered.stream < firstSeq;
  if (beginsAgain && saved.ackFloor.stream < firstSeq - 1n) {
    return 'its ack floor was before the first message, with which the server has it begin again';
  }
  const isThere = live.delivered.consumer === saved.delivered.consumer;
  const waits = live.ackFloor.consumer < saved.ackFloor.consumer || live.ackPending > saved.ackPending;
  if (!isThere || waits) return undefined;
  // Servers save that a consumer waits for an answer also of messages that are no more.
  return live.ackPending < saved.ackPending ? 'what it waited for is acknowledged or gone' : undefined;
}

function forgottenSequences({ source, summary }: PlannedUpload, state: StreamState): Explained[] {
  const announced = toStreamState(source.state);
  if (!forgetsSequences(summary, announced) || state.lastSeq >= announced.lastSeq) return [];
  const [lost] = difference('lastSeq', String(announced.lastSeq), String(state.lastSeq));
  return lost === undefined ? [] : [{ ...lost, because: 'the server of the backup had not saved it' }];
}

/** A consumer that stood before the oldest message is moved to it by the server, and counts anew (measured 2.15.2). */
function isMovedToFirst(saved: ConsumerSnapshot, live: ConsumerInfo, firstSeq: bigint): boolean {
  const beforeFirst = firstSeq - 1n;
  const { delivered, ackFloor } = live.position;
  return saved.position.delivered.stream < beforeFirst && delivered.stream < firstSeq && ackFloor.stream < firstSeq;
}

/**
 * A consumer that was created anew counts its own sequence from zero, and its ack floor may be told as 0 until the first
 * acknowledgement (measured 2.9.10, 2.14.9): where it goes on is told by what counts as delivered. Once a client took
 * messages of it there is nothing to compare any more.
 */
export function compareStart(
  saved: ConsumerSnapshot,
  live: ConsumerInfo | undefined,
  firstSeq: bigint,
  workQueue: boolean,
): Difference[] {
  if (live === undefined) return difference(`consumer ${saved.name}`, 'present', 'missing');
  const { delivered } = live.position;
  if (workQueue || delivered.consumer > 0n) return [];
  // Every place before the first message is the same.
  const place = (seq: bigint) => String(seq < firstSeq ? firstSeq - 1n : seq);
  // One that was never given a message may have gone past some that its filter leaves out: at its start it misses nothing.
  const beforeStart = firstWanted(saved.config) - 1n;
  const { consumer: given, stream: passed } = saved.position.delivered;
  const onlyPassed = given === 0n && saved.config['deliver_policy'] === 'by_start_sequence' && passed >= beforeStart;
  if (onlyPassed && place(delivered.stream) === place(beforeStart)) return [];
  return difference(`consumer ${saved.name}: goes on after`, place(goesOnAfter(saved)), place(delivered.stream));
}

function difference(what: string, expected: string | number, actual: string | number): Difference[] {
  return expected === actual ? [] : [{ what, expected: String(expected), actual: String(actual) }];
}

function pair(position: SequencePair): string {
  return `consumer sequence ${position.consumer}, stream sequence ${position.stream}`;
}
