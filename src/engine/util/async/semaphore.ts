/** A weighted semaphore that limits concurrent work. Waiters are served in FIFO order, the urgent ones first. */
export class Semaphore {
  private readonly waiting: { share: number; isUrgent: boolean; begin: (acquiredShare: number) => void }[] = [];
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
  async acquire(share = 1, isUrgent = false): Promise<() => void> {
    const acquiredShare = await new Promise<number>((begin) => {
      const position = isUrgent ? this.waiting.findLastIndex((each) => each.isUrgent) + 1 : this.waiting.length;
      this.waiting.splice(position, 0, { share, isUrgent, begin });
      this.admitWaiters();
    });
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
      this.freeCapacity += acquiredShare;
      this.admitWaiters();
    };
  }

  /** Returns a function like {@link acquire}, whose callers use one unit of capacity together until the last releases it. */
  createGroup(): () => Promise<() => void> {
    const members = new Set<symbol>();
    let acquiring: Promise<() => void> | undefined;
    return async () => {
      const member = Symbol();
      members.add(member);
      const release = await (acquiring ??= this.acquire());
      return () => {
        if (!members.delete(member) || members.size > 0) return;
        acquiring = undefined;
        release();
      };
    };
  }

  /** Changes the capacity without affecting work in progress. */
  resize(capacity: number): void {
    this.freeCapacity += capacity - this.capacity;
    this.capacity = capacity;
    this.admitWaiters();
  }

  private admitWaiters(): void {
    for (let next = this.waiting[0]; next !== undefined; next = this.waiting[0]) {
      const share = Math.min(next.share, this.capacity);
      if (share > this.freeCapacity) return;
      this.waiting.shift();
      this.freeCapacity -= share;
      next.begin(share);
    }
  }
}
