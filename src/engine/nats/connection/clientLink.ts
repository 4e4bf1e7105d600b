import type { NatsConnection, Status } from 'nats';
import type { NatsConnectionImpl } from 'nats/lib/nats-base-client/internal_mod';
import type { Credentials } from '../../model';
import { Semaphore } from '../../util/async/semaphore';
import { isSubscriptionLimit, subscriptionsPerTransfer } from './accountLimits';
import { RequestTable } from './requestTable';
import type { Subject } from './subject';

/** Maximum number of concurrent transfers on one connection. */
export const maxTransfersPerConnection = 64;

export interface LinkUser {
  onStatus(status: Status): void;
  /** Called if the server has dropped a subscription. It does not report which one. */
  onSubscriptionLimit(): void;
  onClosed(error: unknown): void;
}

/** One client, as the server counts it. Several `ServerConnection`s can use it, and it closes with the last of them. */
export class ClientLink {
  /** Subjects of optional subscriptions, whose permission errors are ignored. */
  readonly optionalSubjects = new Set<string>();
  readonly requests = new RequestTable();
  private readonly users = new Set<LinkUser>();
  private readonly transfers = new Semaphore(1);
  private subscriptionLimit: Promise<number> | undefined;
  /** Present while the subscription limit is being measured. */
  private probe: { rejections: number } | undefined;

  /**
   * @param lifetime Aborted when the client closes, which also stops a dial in progress.
   * @param login The credentials of the latest dial.
   */
  constructor(
    readonly client: NatsConnection,
    private readonly lifetime: AbortController,
    readonly login: { readonly credentials: Credentials },
  ) {
    this.protocol.muxSubscriptions = this.requests;
    this.interceptSubscriptionLimit();
    void this.forwardStatus();
    void client.closed().then((error) => {
      lifetime.abort();
      for (const user of this.users) user.onClosed(error);
    });
  }

  get protocol(): NatsConnectionImpl['protocol'] {
    return (this.client as NatsConnectionImpl).protocol;
  }

  /** Adds a user. Returns a function that removes it. */
  join(user: LinkUser): () => Promise<void> {
    this.users.add(user);
    return async () => {
      this.users.delete(user);
      if (this.users.size > 0) return;
      this.lifetime.abort();
      await this.client.close();
    };
  }

  /** Runs a transfer once its subscriptions fit. The limit is measured when a second transfer has to wait. */
  runTransfer<T>(inbox: Subject, transfer: () => Promise<T>): Promise<T> {
    const result = this.transfers.run(transfer);
    if (this.transfers.hasWaiters) this.readSubscriptionLimit(inbox).catch(() => undefined);
    return result;
  }

  /** Returns the number of subscriptions that the server allows, up to as many as the transfers can use. */
  readSubscriptionLimit(inbox: Subject): Promise<number> {
    return (this.subscriptionLimit ??= this.measureSubscriptionLimit(inbox).then((limit) => {
      this.transfers.resize(Math.max(1, Math.floor((limit - 1) / subscriptionsPerTransfer)));
      // The measurement has then also counted the rejections of a running transfer.
      if (limit < subscriptionsPerTransfer) this.reportSubscriptionLimit();
      return limit;
    }));
  }

  /** Subscribes and unsubscribes in one write, so that no real subscription can find its place taken. */
  private async measureSubscriptionLimit(inbox: Subject): Promise<number> {
    const wanted = maxTransfersPerConnection * subscriptionsPerTransfer + 1;
    const ids = Array.from({ length: wanted - this.protocol.subscriptions.size() }, (_, index) => `probe${index}`);
    const probe = (this.probe = { rejections: 0 });
    this.optionalSubjects.add(inbox);
    this.protocol.sendCommand(
      [...ids.map((id) => `SUB ${inbox} ${id}\r\n`), ...ids.map((id) => `UNSUB ${id}\r\n`)].join(''),
    );
    await this.client.flush().finally(() => (this.probe = undefined));
    return wanted - probe.rejections;
  }

  /** The client's status event for this error lacks the server's text. */
  private interceptSubscriptionLimit(): void {
    const processError = this.protocol.processError.bind(this.protocol);
    this.protocol.processError = (bytes) => {
      if (!isSubscriptionLimit({ serverText: Buffer.from(bytes).toString() })) processError(bytes);
      else if (this.probe === undefined) this.reportSubscriptionLimit();
      else this.probe.rejections += 1;
    };
  }

  private reportSubscriptionLimit(): void {
    for (const user of this.users) user.onSubscriptionLimit();
  }

  private async forwardStatus(): Promise<void> {
    for await (const status of this.client.status()) for (const user of this.users) user.onStatus(status);
  }
}
