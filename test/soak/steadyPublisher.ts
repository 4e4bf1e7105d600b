import { setTimeout as delay } from 'node:timers/promises';
import { connect, type NatsConnection } from 'nats';

const publishIntervalMs = 50;

/** Publishes each message once, on a subject of its own, and records those that the server acknowledges. */
export class SteadyPublisher {
  readonly acknowledgedSubjects: string[] = [];
  private isStopped = false;
  private readonly finished: Promise<void>;

  private constructor(nc: NatsConnection, prefix: string) {
    this.finished = this.publish(nc, prefix).finally(() => nc.close());
  }

  static async start(url: string, prefix: string): Promise<SteadyPublisher> {
    return new SteadyPublisher(await connect({ servers: url, maxReconnectAttempts: -1 }), prefix);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.finished;
  }

  private async publish(nc: NatsConnection, prefix: string): Promise<void> {
    for (let count = 0; !this.isStopped; count++) {
      const subject = `${prefix}${count}`;
      const [attempt] = await Promise.allSettled([nc.jetstream().publish(subject)]);
      if (attempt.status === 'fulfilled') this.acknowledgedSubjects.push(subject);
      await delay(publishIntervalMs);
    }
  }
}
