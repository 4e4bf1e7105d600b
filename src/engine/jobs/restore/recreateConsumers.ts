import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { messageOf } from '../../errors';
import type { ConsumerConfig, ConsumerSnapshot, JsonObject, JsonValue, StreamConfig } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

/** Deliver policies that begin at the same message of a restored stream, and that a reset goes by. */
const steady = new Set<JsonValue>(['all', 'by_start_sequence', 'by_start_time']);

/**
 * Creates the consumers that a snapshot had left out, each to go on after its ack floor: what was acknowledged above the
 * floor will be delivered again. Where the server can put a consumer at a sequence (2.14+) it is created as it was. Else
 * its start is set, which nobody can change back. All are created before the first is moved: on an interest stream the
 * messages go that no consumer wants any more.
 *
 * @returns what a person should know of each
 */
export async function recreateConsumers(
  api: JetStreamApi,
  stream: StreamConfig,
  missing: readonly ConsumerSnapshot[],
): Promise<string[]> {
  const notes: string[] = [];
  const toMove: ConsumerSnapshot[] = [];
  for (const consumer of missing) {
    const which = `Consumer ${consumer.name} of ${stream.name} was not in the archive`;
    const way = wayOf(api, stream, consumer);
    const [config, words] = configFor(consumer, way);
    try {
      await api.createConsumer(stream.name, config);
      if (way === 'move') toMove.push(consumer);
      notes.push(`${which} and is created anew, to go on ${words}.`);
    } catch (error) {
      notes.push(`${which} and could not be created: ${messageOf(error)}`);
    }
  }
  for (const consumer of toMove) {
    try {
      const { state } = await api.streamInfo(stream.name);
      // It begins there by itself where a limit removed what it had still to get.
      if (startOf(consumer) > state.firstSeq) {
        await api.resetConsumer(stream.name, consumer.name, startOf(consumer));
      }
    } catch (error) {
      notes.push(`Consumer ${consumer.name} of ${stream.name} begins with the first message: ${messageOf(error)}`);
    }
  }
  return notes;
}

export function isWorkQueue({ retention }: StreamConfig): boolean {
  return retention === 'workqueue';
}

type Way = 'workQueue' | 'asItWas' | 'move' | 'start';

function wayOf({ rules }: JetStreamApi, stream: StreamConfig, { config, position }: ConsumerSnapshot): Way {
  if (isWorkQueue(stream)) return 'workQueue';
  if (!steady.has(config['deliver_policy'] ?? 'all')) return 'start';
  // It was made after the stream was saved: what is published after the restore up to its start would be skipped.
  if (firstWanted(config) > position.delivered.stream + 1n) return 'start';
  if (position.delivered.consumer === 0n) return 'asItWas';
  // One that pushes would deliver all that it has before it can be moved.
  return rules.consumerResets && config['deliver_subject'] === undefined ? 'move' : 'start';
}

/** The configuration to create it with, and where it goes on then, in words. */
function configFor(consumer: ConsumerSnapshot, way: Way): [ConsumerConfig, string] {
  const config = withoutServerMetadata(consumer.config);
  const start = startOf(consumer);
  if (way === 'asItWas') return [config, 'where it began, as nobody had used it'];
  if (way === 'move') return [config, `at sequence ${start}`];
  const rest: JsonObject = { ...config };
  delete rest['opt_start_time'];
  delete rest['opt_start_seq'];
  // A work queue takes no consumer with a start (10101), and needs none: what was acknowledged is no longer in it.
  if (way === 'workQueue') return [{ ...rest, deliver_policy: 'all' }, 'with what is left in the work queue'];
  return [{ ...rest, deliver_policy: 'by_start_sequence', opt_start_seq: start }, `at sequence ${start}`];
}

function startOf(consumer: ConsumerSnapshot): bigint {
  return goesOnAfter(consumer) + 1n;
}

/**
 * The sequence after which a consumer that is created anew goes on: what was delivered above it and not acknowledged is
 * delivered again. 2.9.10 tells an ack floor of 0 until the first acknowledgement; then its start counts, as far as it is
 * known.
 */
export function goesOnAfter({ config, position }: ConsumerSnapshot): bigint {
  const { delivered, ackFloor } = position;
  const isUnused = delivered.consumer === 0n;
  // Such a one begins with the first message, whichever that is by now.
  if (isUnused && (config['deliver_policy'] ?? 'all') === 'all') return 0n;
  const beforeStart = firstWanted(config) - 1n;
  const done = beforeStart > ackFloor.stream ? beforeStart : ackFloor.stream;
  return isUnused || done > delivered.stream ? delivered.stream : done;
}

/** The sequence that a configuration begins with; 1 where it names none. */
export function firstWanted({ deliver_policy: policy, opt_start_seq: start }: ConsumerConfig): bigint {
  const named = policy === 'by_start_sequence' && (typeof start === 'number' || typeof start === 'bigint');
  return named ? BigInt(start) : 1n;
}
