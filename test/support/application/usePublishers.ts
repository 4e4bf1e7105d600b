import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { Ledger } from './ledger';

/** Short enough to hit the few milliseconds in which a server has opened a stream, but not yet added its consumers. */
const intervalMs = 2;

/** Returns a function that starts one retrying publisher for each stream, on `<stream>.live`. Call this inside a `describe`. */
export function usePublishers() {
  let stop: (() => Promise<void>) | undefined;
  afterEach(() => stop?.());

  return async (url: string, streams: readonly string[]) => {
    const nc = await connect({ servers: url });
    const js = nc.jetstream({ timeout: 2000 });
    const ledgers = new Map(streams.map((stream) => [stream, new Ledger()]));
    let isRunning = true;
    const loops = [...ledgers].map(async ([stream, { acknowledged }]) => {
      for (let count = 1; isRunning; count += 1) {
        const payload = `live${count}`;
        const ack = await js.publish(`${stream}.live`, payload).catch(() => undefined);
        if (ack !== undefined) acknowledged.push({ payload, seq: ack.seq });
        // Only the first messages are at risk.
        await delay(acknowledged.length < 100 ? intervalMs : 500);
      }
    });
    stop = async () => {
      isRunning = false;
      await Promise.all(loops);
      await nc.close();
    };
    return {
      /** Stops once every stream accepts messages, and returns the acknowledged payloads by stream. */
      async finish(): Promise<Map<string, string[]>> {
        await Promise.all([...ledgers.values()].map((ledger) => ledger.awaitWrites(1)));
        await stop?.();
        return new Map([...ledgers].map(([name, ledger]) => [name, ledger.acknowledged.map(({ payload }) => payload)]));
      },
    };
  };
}
