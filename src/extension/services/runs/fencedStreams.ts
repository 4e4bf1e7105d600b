import { EventEmitter, type Disposable, type Event } from 'vscode';
import {
  findFence,
  heartbeatOf,
  isKnownAbandoned,
  listClosedStreams,
  listFences,
  type FoundFence,
  type StreamListing,
} from '../../../engine';
import type { Connections } from '../contexts/connections';

/** Interval in milliseconds between readings of a fence. Its owner writes a heartbeat every five seconds. */
const pollIntervalMs = 5000;

/** Number of readings without a new heartbeat after which an operation no longer counts as in progress. */
const maxSilentReadings = 3;

/** A stream that is closed behind a fence. */
export interface FencedStream {
  description: string;
  /** `abandoned` if its operation is known to have ended. A window outlives its failed restore, which is then only `silent`. */
  state: 'running' | 'silent' | 'abandoned';
  heartbeat: string;
  silentReadings: number;
}

/** Keeps the closed streams of the latest listing of each context, and follows the heartbeats of their operations. */
export class FencedStreams implements Disposable {
  private readonly byContext = new Map<string, Map<string, FencedStream>>();
  private readonly changeEmitter = new EventEmitter<string>();
  /** Fires with the name of a context whose streams or states have changed. */
  readonly onDidChange: Event<string> = this.changeEmitter.event;
  private timer: NodeJS.Timeout | undefined;
  private isDisposed = false;

  constructor(private readonly connections: Pick<Connections, 'useInBackground'>) {}

  get contexts(): string[] {
    return [...this.byContext.keys()];
  }

  of(context: string): ReadonlyMap<string, FencedStream> {
    return this.byContext.get(context) ?? new Map();
  }

  recordListing(context: string, listing: StreamListing): void {
    const closed = listClosedStreams(listing);
    const entries = listFences(listing).flatMap((fence) => {
      const { stream } = fence.state;
      const description = closed.get(stream)?.message;
      return description === undefined
        ? []
        : [[stream, follow(this.of(context).get(stream), fence, description)] as const];
    });
    this.update(context, new Map(entries));
  }

  forget(context: string, streams: readonly string[]): void {
    this.update(context, new Map([...this.of(context)].filter(([name]) => !streams.includes(name))));
  }

  dispose(): void {
    this.isDisposed = true;
    clearTimeout(this.timer);
    this.changeEmitter.dispose();
  }

  private update(context: string, streams: Map<string, FencedStream>): void {
    const summarize = () =>
      JSON.stringify([...this.of(context)].map(([name, each]) => [name, each.state, each.description]));
    const before = summarize();
    this.byContext.set(context, streams);
    if (summarize() !== before) this.changeEmitter.fire(context);
    this.schedulePoll();
  }

  private schedulePoll(): void {
    if (this.isDisposed || this.timer !== undefined || this.listRunning().length === 0) return;
    this.timer = setTimeout(() => {
      void Promise.all(this.listRunning().map(([context, stream]) => this.poll(context, stream))).finally(() => {
        this.timer = undefined;
        this.schedulePoll();
      });
    }, pollIntervalMs);
  }

  private listRunning(): [context: string, stream: string][] {
    return this.contexts.flatMap((context) =>
      [...this.of(context)].flatMap(([stream, { state }]): [string, string][] =>
        state === 'running' ? [[context, stream]] : [],
      ),
    );
  }

  /** Counts a fence that cannot be read as silent. */
  private async poll(context: string, stream: string): Promise<void> {
    const fence = await this.connections.useInBackground(context, (api) => findFence(api, stream)).catch(() => null);
    const known = this.of(context).get(stream);
    if (known === undefined) return;
    if (fence === undefined) return this.forget(context, [stream]);
    const counted = { ...known, silentReadings: known.silentReadings + 1 };
    this.update(context, new Map(this.of(context)).set(stream, follow(counted, fence, known.description)));
  }
}

function follow(known: FencedStream | undefined, fence: FoundFence | null, description: string): FencedStream {
  const heartbeat = fence === null ? (known?.heartbeat ?? '') : heartbeatOf(fence);
  const silentReadings = heartbeat === known?.heartbeat ? known.silentReadings : 0;
  const liveState = silentReadings < maxSilentReadings ? 'running' : 'silent';
  return { description, heartbeat, silentReadings, state: fence && isKnownAbandoned(fence) ? 'abandoned' : liveState };
}
