/** A weighted semaphore that limits concurrent work. Waiters are served in FIFO order. */
export class AtMost {
  private readonly waiting: { share: number; begin: () => void }[] = [];
  private free: number;

  constructor(private most: number) {
    this.free = most;
  }

  /** Whether any caller is waiting. */
  get hasWaiting(): boolean {
    return this.waiting.length > 0;
  }

  /**
   * Runs `work` once enough capacity is free.
   *
   * @param share Capacity that the work uses. Work that exceeds the total capacity runs alone.
   */
  async run<T>(work: () => Promise<T>, share = 1): Promise<T> {
    const leave = await this.enter(share);
    try {
      return await work();
    } finally {
      leave();
    }
  }

  /**
   * Acquires capacity for work that does not fit into one callback. Returns a release function that is safe to call
   * more than once.
   */
  async enter(share = 1): Promise<() => void> {
    const taken = Math.min(share, this.most);
    if (this.waiting.length === 0 && this.free >= taken) this.free -= taken;
    else await new Promise<void>((begin) => this.waiting.push({ share: taken, begin }));
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.free += taken;
      this.beginNext();
    };
  }

  /**
   * Changes the capacity without affecting work in progress.
   *
   * @param most New capacity. Must be at least as large as every share.
   */
  resize(most: number): void {
    this.free += most - this.most;
    this.most = most;
    this.beginNext();
  }

  private beginNext(): void {
    for (let next = this.waiting[0]; next !== undefined && this.free >= next.share; next = this.waiting[0]) {
      this.waiting.shift();
      this.free -= next.share;
      next.begin();
    }
  }
}
