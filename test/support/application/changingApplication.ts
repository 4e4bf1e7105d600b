import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { ConsumerInfo, JsMsg, NatsConnection } from 'nats';
import { effectiveFiltersOf } from '../../../src/engine/config/fields/consumerSettings';
import { subjectsOverlap } from '../../../src/engine/config/names/subjects';
import type { ConsumerConfig, StreamConfig } from '../../../src/engine/model';
import { eventually } from '../eventually';
import { requestApi } from '../streams/consumerClients';

/** The files of a stream and its consumers. */
export interface Commit {
  stream: StreamConfig;
  consumers: Record<string, ConsumerConfig>;
}

const intervalMs = 50;
/** Before 2.15, a scale-down can keep a consumer's replica that lacks the latest acknowledgments. A lost position repeats hundreds. */
const maxRepeats = 10;

/**
 * The publishers and workers of a stream whose configuration changes. The publishers of a new subject are already trying before it
 * is applied. The consumer `worker` keeps up. The others have a backlog, of which `idle` has received a message without acknowledging it.
 */
export class ChangingApplication {
  /** The subjects of the acknowledged messages that each consumer has yet to receive, by their payloads. */
  private readonly owed = new Map<string, Map<string, string>>();
  private readonly received = new Set<string>();
  private readonly finished = new Set<string>();
  private readonly repeated: string[] = [];
  private next: Commit;
  private loops: Promise<void>[] = [];
  private isRunning = true;

  private constructor(
    private readonly client: NatsConnection,
    public current: Commit,
  ) {
    this.next = current;
  }

  /** Starts the clients of a stream that exists, and builds up the backlog. */
  static async start(client: NatsConnection, commit: Commit): Promise<ChangingApplication> {
    const application = new ChangingApplication(client, commit);
    await eventually(() => application.publish());
    for (let count = 0; count < 10; count += 1) await application.publish();
    await eventually(async () => assert.equal((await application.fetch('idle', 1)).length, 1));
    application.loops = [() => application.publish(), () => application.work('worker')].map(async (step) => {
      while (application.isRunning) await Promise.all([step().catch(() => undefined), delay(intervalMs)]);
    });
    return application;
  }

  /** Runs `apply`, which returns whether the commit was applied. */
  async deploy(commit: Commit, apply: () => Promise<boolean>): Promise<void> {
    this.next = commit;
    if (await apply()) this.current = commit;
    this.next = this.current;
    for (const [consumer, messages] of this.owed)
      for (const [payload, subject] of messages)
        if (!matches(this.current, consumer, subject)) messages.delete(payload);
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await Promise.all(this.loops);
  }

  /**
   * Stops the clients and drains the consumers. Returns the messages that were lost, or delivered again after their acknowledgment.
   *
   * @param maxMissedInFlight Number of messages that the running worker may miss.
   */
  async listFaults(maxMissedInFlight = 0): Promise<string[]> {
    await this.stop();
    const { stream, consumers } = this.current;
    for (const consumer of Object.keys(consumers))
      await eventually(async () => {
        await this.work(consumer);
        const info = await requestApi<ConsumerInfo>(this.client, `CONSUMER.INFO.${stream.name}.${consumer}`);
        assert.equal(info.num_pending + info.num_ack_pending, 0, `${stream.name}.${consumer} is not drained`);
      });
    const lost = [...this.owed].flatMap(([consumer, messages]) => {
      const missing = [...messages].filter(([payload]) => !this.received.has(`${consumer} ${payload}`));
      return missing.length <= (consumer === 'worker' ? maxMissedInFlight : 0)
        ? []
        : `${consumer} lost ${missing.length} of ${messages.size}: ${missing[0]?.join(' ')}`;
    });
    return this.repeated.length <= maxRepeats
      ? lost
      : [...lost, `${this.repeated.length} repeats: ${this.repeated[0]}`];
  }

  private async publish(): Promise<void> {
    const { current, next } = this;
    const publications = (next.stream.subjects ?? []).map(async (subject) => {
      const { seq } = await this.client.jetstream({ timeout: 2000 }).publish(subject, '');
      // During a commit, a message is owed only to the consumers that it concerns both before and afterward, unless its subject is new.
      const isNew = !current.stream.subjects?.includes(subject);
      const commits = [next, this.next, ...(isNew ? [] : [current])];
      for (const consumer of Object.keys(next.consumers))
        if (commits.every((commit) => matches(commit, consumer, subject)))
          this.owed.set(consumer, (this.owed.get(consumer) ?? new Map<string, string>()).set(String(seq), subject));
    });
    await Promise.all(publications);
  }

  private async work(consumer: string): Promise<void> {
    const acknowledgments = (await this.fetch(consumer, 1000)).map(async (message) => {
      const key = `${consumer} ${message.seq}`;
      if (this.finished.has(key)) this.repeated.push(key);
      this.received.add(key);
      if (await message.ackAck().catch(() => false)) this.finished.add(key);
    });
    await Promise.all(acknowledgments);
  }

  private async fetch(consumer: string, batch: number): Promise<JsMsg[]> {
    const messages: JsMsg[] = [];
    const options = { batch, no_wait: true, expires: 1000 };
    for await (const message of this.client.jetstream().fetch(this.current.stream.name, consumer, options))
      messages.push(message);
    return messages;
  }
}

function matches({ consumers }: Commit, consumer: string, subject: string): boolean {
  const config = consumers[consumer];
  return config !== undefined && effectiveFiltersOf(config).some((filter) => subjectsOverlap(filter, subject));
}
