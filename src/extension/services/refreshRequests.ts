import { EventEmitter, type Disposable, type Event } from 'vscode';

/** The scope of a refresh: a stream, a context, or everything. */
export interface RefreshRequest {
  context?: string;
  /** Name of the stream to refresh within `context`. If omitted, the entire context is refreshed. */
  stream?: string;
  /** Whether messages in `context` may have been replaced, so that open messages documents must be reloaded. */
  hasChangedMessages?: true;
  /** The contexts in which a backup has just found a data loss. */
  lossContexts?: readonly string[];
}

/** Event channel through which operations ask views to refresh after a change. */
export class RefreshRequests implements Disposable {
  private readonly emitter = new EventEmitter<RefreshRequest>();
  readonly onDidRequest: Event<RefreshRequest> = this.emitter.event;

  request(refreshRequest: RefreshRequest = {}): void {
    this.emitter.fire(refreshRequest);
  }

  dispose(): void {
    this.emitter.dispose();
  }
}
