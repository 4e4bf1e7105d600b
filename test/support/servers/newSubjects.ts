import { setTimeout as delay } from 'node:timers/promises';
import { ErrorCode, NatsError, type NatsConnection } from 'nats';

/** Time within which every server of a cluster knows a new subject. */
const propagationMs = 5000;

/**
 * Makes a request to a stream's subject wait until the connected server knows it. A cluster can confirm the stream earlier,
 * because the reply and the subscription take different routes. A subject that no stream has still fails at once.
 */
export function guardAgainstSubjectRace(nc: NatsConnection): void {
  if (nc.info?.cluster === undefined) return;
  const request = nc.request.bind(nc);
  const hasStream = (subject: string): Promise<boolean> =>
    request('$JS.API.STREAM.NAMES', JSON.stringify({ subject }), { timeout: propagationMs }).then(
      (reply) => Boolean(reply.json<{ total?: number }>().total),
      () => false,
    );
  nc.request = async (subject, data, options) => {
    const deadline = performance.now() + propagationMs;
    for (;;) {
      try {
        return await request(subject, data, options);
      } catch (error) {
        const isUnknown = error instanceof NatsError && error.code === (ErrorCode.NoResponders as string);
        if (!isUnknown || performance.now() > deadline || !(await hasStream(subject))) throw error;
        await delay(20);
      }
    }
  };
}
