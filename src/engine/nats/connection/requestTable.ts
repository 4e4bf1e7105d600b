import { ErrorCode, NatsError } from 'nats/lib/nats-base-client/core';
import { MuxSubscription } from 'nats/lib/nats-base-client/muxsubscription';
import type { ServerRequest } from './serverRequest';

/**
 * The requests of one client that wait for a reply. It replaces the client's `Map`, whose outgrown tables keep finished requests
 * alive until a full garbage collection. A restore of keys sends a request for each.
 */
export class RequestTable extends MuxSubscription {
  private readonly slots: (ServerRequest | undefined)[] = [];
  private readonly freeSlots: number[] = [];
  private addedCount = 0;

  override size(): number {
    return this.slots.length - this.freeSlots.length;
  }

  /** Gives the request its token, which starts with its slot and is never reused. */
  override add(request: ServerRequest): void {
    const slot = this.freeSlots.pop() ?? this.slots.length;
    request.token = `${slot}-${++this.addedCount}`;
    this.slots[slot] = request;
  }

  override get(token: string): ServerRequest | undefined {
    const request = this.slots[Number.parseInt(token)];
    return request?.token === token ? request : undefined;
  }

  override cancel({ token }: ServerRequest): void {
    if (this.get(token) === undefined) return;
    const slot = Number.parseInt(token);
    this.slots[slot] = undefined;
    this.freeSlots.push(slot);
  }

  /** Returns the requests in the order in which they were sent, because a denial applies to the first one for its subject. */
  override all(): ServerRequest[] {
    const numberOf = ({ token }: ServerRequest) => Number(token.slice(token.indexOf('-') + 1));
    return this.slots.filter((each) => each !== undefined).sort((a, b) => numberOf(a) - numberOf(b));
  }

  override close(): void {
    for (const request of this.all()) request.cancel(NatsError.errorForCode(ErrorCode.Timeout));
  }
}
