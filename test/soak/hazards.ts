import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { streamNameOnServer } from './fill';
import { addR1Consumer, findLeader, killStreamLeader } from './outages';
import type { Deployment } from './deployment';
import type { Scenario } from './scenario';

/** Number of keys that are rewritten in a busy bucket. */
const hotKeyCount = 50;

/**
 * Applies a scenario's hazard to its first stream: a busy KV bucket, an offline consumer or a leader election. Does
 * nothing if the scenario has no hazard.
 */
export class HazardDriver {
  private readonly stream: string;
  private consumerServer = 0;
  private isWriting = false;
  private writeLoop: Promise<void> | undefined;

  constructor(
    private readonly scenario: Scenario,
    private readonly deployment: Deployment,
  ) {
    this.stream = scenario.streams.map(streamNameOnServer)[0] ?? '';
  }

  /**
   * Creates the R1 consumer for the `offline-consumer` hazard. Call this before reading the account's initial state.
   */
  async prepare(): Promise<void> {
    if (this.scenario.hazard?.kind !== 'offline-consumer') return;
    this.consumerServer = await addR1Consumer(this.deployment.url, this.stream);
  }

  /**
   * Starts rewriting keys or takes a server down, depending on the hazard. Call this immediately before the operation
   * under test.
   */
  async start(): Promise<void> {
    const { deployment, stream } = this;
    const { hazard } = this.scenario;
    switch (hazard?.kind) {
      case undefined:
        return;
      case 'busy-bucket':
        this.isWriting = true;
        this.writeLoop = this.rewriteKeys(hazard.writeIntervalMs);
        return;
      case 'offline-consumer':
        await deployment.takeDown(this.consumerServer, hazard.isGraceful);
        return void (await findLeader(deployment.url, stream));
      case 'election':
        if (hazard.isBeforePlan) await killStreamLeader(deployment, stream);
    }
  }

  /** Stops writing to the busy bucket. Servers stay down until `Deployment.recover` restarts them. */
  async stop(): Promise<void> {
    this.isWriting = false;
    await this.writeLoop;
  }

  private async rewriteKeys(intervalMs: number): Promise<void> {
    // Faults also hit this client, so failed connections and writes are expected.
    const nc = await connect({ servers: this.deployment.url, maxReconnectAttempts: -1 }).catch(() => undefined);
    if (nc === undefined) return;
    const bucket = this.scenario.streams[0]?.name ?? '';
    for (let count = 0; this.isWriting; count += 1) {
      await nc.request(`$KV.${bucket}.key-${count % hotKeyCount}`, randomBytes(32)).catch(() => undefined);
      await delay(intervalMs);
    }
    await nc.close();
  }
}
