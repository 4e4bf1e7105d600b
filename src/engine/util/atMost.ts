/** Lets so much work go on at once; the rest waits, first come, first served. */
export class AtMost {
  private readonly waiting: { share: number; begin: () => void }[] = [];
  private free: number;

  constructor(private most: number) {
    this.free = most;
  }

  /** Whether anything waits. */
  get hasWaiting(): boolean {
    return this.waiting.length > 0;
  }

  /** @param share what this work takes of the whole; one that is larger than that goes alone */
  async run<T>(work: () => Promise<T>, share = 1): Promise<T> {
    const leave = await this.enter(share);
    try {
      return await work();
    } finally {
      leave();
    }
  }

  /** The same for work that does not end where it begins. The returned function ends it, and may be called again. */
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

  /** Work under way goes on. @param most no less than any share */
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
