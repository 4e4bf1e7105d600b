import { setTimeout as delay } from 'node:timers/promises';
import { connect, StorageType, type NatsConnection } from 'nats';
import type { StreamContents } from './streamContents';
import { indexOfServer } from './outages';

/** An unrelated client application that uses the same account. */
export class OtherClient {
  /** Creation time of each stream that this client created and has not deleted. */
  private readonly ownStreams = new Map<string, string>();

  constructor(private readonly url: () => string) {}

  /** Creates a stream with one message. Returns whether it succeeded. */
  async tryCreateStream(name: string): Promise<boolean> {
    return (await this.tryWithConnection((nc) => this.createStream(nc, name))) ?? false;
  }

  /** Creates and deletes streams, and publishes to `subject`, for the given duration. */
  async generateLoad(milliseconds: number, subject: string): Promise<void> {
    const end = Date.now() + milliseconds;
    await this.tryWithConnection(async (nc) => {
      const jsm = await nc.jetstreamManager();
      for (let count = 0; Date.now() < end; count += 1) {
        const name = `OTHER-${count}`;
        if (!(await this.createStream(nc, name))) return;
        await nc
          .jetstream()
          .publish(subject, `more ${crypto.randomUUID()}`)
          .catch(() => undefined);
        if (count % 2 === 0) {
          this.ownStreams.delete(name);
          await jsm.streams.delete(name);
        }
        await delay(20);
      }
    });
  }

  async deleteStream(name: string): Promise<void> {
    await this.tryWithConnection(async (nc) => void (await (await nc.jetstreamManager()).streams.delete(name)));
  }

  async moveLeader(name: string, consumers: readonly string[] = []): Promise<void> {
    await this.tryWithConnection(async (nc) => {
      for (const consumer of consumers)
        nc.publish(`$JS.API.CONSUMER.LEADER.STEPDOWN.${name}.${consumer}`, '', { reply: 'ignored' });
      await nc.request(`$JS.API.STREAM.LEADER.STEPDOWN.${name}`, undefined, { timeout: 5000 });
    });
  }

  /** Returns the index of the server that leads a stream, or undefined if none does. */
  async findLeader(name: string): Promise<number | undefined> {
    const info = await this.tryWithConnection(async (nc) =>
      (await nc.jetstreamManager({ timeout: 1000 })).streams.info(name),
    );
    return info?.cluster?.leader ? indexOfServer(info.cluster.leader) : undefined;
  }

  owns(name: string): boolean {
    return this.ownStreams.has(name);
  }

  /** Returns the names of this client's streams that were deleted, recreated or emptied in the account. */
  findLostStreams(account: ReadonlyMap<string, StreamContents | undefined>): string[] {
    return [...this.ownStreams].flatMap(([name, created]) => {
      const found = account.get(name);
      return found?.created === created && found.messages.size > 0 ? [] : [name];
    });
  }

  private async createStream(nc: NatsConnection, name: string): Promise<boolean> {
    const jsm = await nc.jetstreamManager();
    const subject = `other.${name}`;
    const info = await jsm.streams.add({ name, subjects: [subject], storage: StorageType.File, description: 'other' });
    await nc.jetstream().publish(subject, 'mine');
    this.ownStreams.set(name, info.created);
    return true;
  }

  /**
   * Runs `body` on a short-lived connection. Returns undefined on any error, because faults also affect this client.
   */
  private async tryWithConnection<T>(body: (nc: NatsConnection) => Promise<T>): Promise<T | undefined> {
    const nc = await connect({ servers: this.url(), timeout: 10_000, reconnect: false }).catch(() => undefined);
    try {
      return nc === undefined ? undefined : await body(nc);
    } catch {
      return undefined;
    } finally {
      await nc?.close();
    }
  }
}
