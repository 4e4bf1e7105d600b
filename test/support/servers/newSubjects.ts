import { setTimeout as delay } from 'node:timers/promises';
import { ErrorCode, NatsError, type NatsConnection, type StreamInfo } from 'nats';
import { subjectsOverlap } from '../../../src/engine/config/names/subjects';

/** Time within which every server of a cluster knows a new subject. After that, a request without responders fails at once. */
const propagationMs = 5000;

/** The subjects that a test client has given a stream, and that no request has reached yet, with the end of that time. */
const deadlines = new Map<string, number>();

/**
 * Makes the first request to a stream's subject wait until the connected server knows it. A cluster can confirm the stream
 * earlier, because the reply and the subscription take different routes.
 */
export function guardAgainstSubjectRace(nc: NatsConnection): void {
  if (nc.info?.cluster === undefined) return;
  const request = nc.request.bind(nc);
  nc.request = async (subject, data, options) => {
    const filters = [...deadlines.keys()].filter((filter) => subjectsOverlap(filter, subject));
    const deadline = Math.max(0, ...filters.map((filter) => deadlines.get(filter) ?? 0));
    for (;;) {
      try {
        const reply = await request(subject, data, options);
        for (const filter of filters) deadlines.delete(filter);
        if (/\.STREAM\.(CREATE|UPDATE)\./.test(subject))
          for (const filter of reply.json<Partial<StreamInfo>>().config?.subjects ?? [])
            deadlines.set(filter, performance.now() + propagationMs);
        return reply;
      } catch (error) {
        const isUnknown = error instanceof NatsError && error.code === (ErrorCode.NoResponders as string);
        if (!isUnknown || performance.now() > deadline) throw error;
        await delay(20);
      }
    }
  };
}
