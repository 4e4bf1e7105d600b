/** Frees the capacity of a transfer. `hasArrived` is true if its bytes count for the measured throughput. */
type ReleaseCapacity = (hasArrived: boolean) => void;

/**
 * One stream's share of the network. The stream holds it while its bytes move, but not while it waits for a server's timer.
 * Acquire it before the server lock, or two streams could wait for each other.
 */
export class TransferSlot {
  private releaseCapacity: ReleaseCapacity | undefined;
  private hasStarted = false;

  constructor(private readonly acquireCapacity: (isUrgent: boolean) => Promise<ReleaseCapacity>) {}

  /** Returns immediately if the slot is held. A rollback or a repeated upload goes before the streams that have not started. */
  async acquire(): Promise<void> {
    this.releaseCapacity ??= await this.acquireCapacity(this.hasStarted);
    this.hasStarted = true;
  }

  /** Does nothing if the slot is not held. */
  release({ hasArrived = false } = {}): void {
    this.releaseCapacity?.(hasArrived);
    this.releaseCapacity = undefined;
  }
}
