import { connect, NatsError, type ConnectionOptions, type JetStreamManager, type NatsConnection } from 'nats';
import { setTimeout as delay } from 'node:timers/promises';
import { waitForStoreCleanup } from './natsServer';
import { guardAgainstSubjectRace } from './newSubjects';
import { waitTimeoutMs } from '../waitTimeout';

/** Request timeout in milliseconds. A cluster never replies to a request that arrives while it has no leader. */
const requestTimeoutMs = 30_000;

/**
 * The error that occurs while the server is still removing the folder of a deleted stream with the same name, or the
 * account folder. It has no code of its own, because the API reports it as a general failure to create a stream (10049).
 */
const storeFailureText = 'error creating store for stream';

/**
 * Connects a client for test setup and assertions. It uses long timeouts for busy servers instead of the library's 5 s.
 * It also works around two races: that of {@link guardAgainstSubjectRace}, and a server that confirms a stream deletion
 * before the folder is removed, and rejects the name until then.
 */
export async function connectTestClient(options: ConnectionOptions): Promise<NatsConnection> {
  // A reconnect that reaches a stopping server can hang until this timeout, so it must be shorter than a test's wait.
  const nc = await connect({ timeout: requestTimeoutMs, ...options });
  guardAgainstSubjectRace(nc);
  const jetstream = nc.jetstream.bind(nc);
  const manager = nc.jetstreamManager.bind(nc);
  nc.jetstream = (overrides) => jetstream({ timeout: requestTimeoutMs, ...overrides });
  nc.jetstreamManager = async (overrides) => {
    const jsm = await manager({ timeout: requestTimeoutMs, ...overrides });
    guardAgainstDeletionRace(jsm, Number(new URL(`nats://${nc.getServer()}`).port));
    return jsm;
  };
  return nc;
}

function guardAgainstDeletionRace({ streams }: JetStreamManager, port: number): void {
  const add = streams.add.bind(streams);
  const remove = streams.delete.bind(streams);
  streams.delete = async (name) => {
    const deleted = await remove(name);
    await waitForStoreCleanup(port, name);
    return deleted;
  };
  streams.add = async (config) => {
    const deadline = Date.now() + waitTimeoutMs;
    for (;;) {
      try {
        return await add(config);
      } catch (error) {
        const isTransient = error instanceof NatsError && error.message === storeFailureText;
        if (!isTransient || Date.now() > deadline) throw error;
        await delay(20);
      }
    }
  };
}
