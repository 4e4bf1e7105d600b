/** A weighted semaphore that limits concurrent work. Waiters are served in FIFO order. */
export class Semaphore {
  private readonly waiting: { share: number; begin: () => void }[] = [];
  private freeCapacity: number;

  constructor(private capacity: number) {
    this.freeCapacity = capacity;
  }

  /** Whether any caller is waiting. */
  get hasWaiters(): boolean {
    return this.waiting.length > 0;
  }

  /**
   * Runs `work` once enough capacity is free.
   *
   * @param share Capacity that the work uses. Work that exceeds the total capacity runs alone.
   */
  async run<T>(work: () => Promise<T>, share = 1): Promise<T> {
    const release = await this.acquire(share);
    try {
      return await work();
    } finally {
      release();
    }
  }

  /**
   * Acquires capacity for work that does not fit into one callback. Returns a release function that is safe to call
   * more than once.
   */
  async acquire(share = 1): Promise<() => void> {
    const acquiredShare = Math.min(share, this.capacity);
    if (this.waiting.length === 0 && this.freeCapacity >= acquiredShare) this.freeCapacity -= acquiredShare;
    else await new Promise<void>((begin) => this.waiting.push({ share: acquiredShare, begin }));
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
      this.freeCapacity += acquiredShare;
      this.admitWaiters();
    };
  }

  /**
   * Changes the capacity without affecting work in progress.
   *
   * @param capacity New capacity. Must be at least as large as every share.
   */
  resize(capacity: number): void {
    this.freeCapacity += capacity - this.capacity;
    this.capacity = capacity;
    this.admitWaiters();
  }

  private admitWaiters(): void {
    for (let next = this.waiting[0]; next !== undefined && this.freeCapacity >= next.share; next = this.waiting[0]) {
      this.waiting.shift();
      this.freeCapacity -= next.share;
      next.begin();
    }
  }
}
