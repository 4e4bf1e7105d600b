import type { ViolationKind } from './finding';
import type { Outcome } from './runScenario';

const columns: readonly ViolationKind[] = [
  'false success',
  'lost messages',
  'stream of others deleted',
  'lost set',
  'no result',
  'left-over',
];

/** Statistics of a soak run. */
export class Tally {
  private runs = 0;
  private faults = 0;
  private harnessErrors = 0;
  private crashes = 0;
  private longest = { seconds: 0, after: 'nothing' };
  private readonly broken = new Map<ViolationKind, number>(columns.map((column) => [column, 0]));

  add({ injectedFaults: happened, summaries, findings, endSeconds, crash }: Outcome): void {
    this.runs += summaries.length;
    this.faults += happened.filter(({ what }) => what !== 'nothing').length;
    if (crash !== undefined) this.crashes += 1;
    for (const { broken } of findings) this.broken.set(broken, (this.broken.get(broken) ?? 0) + 1);
    if (endSeconds <= this.longest.seconds) return;
    this.longest = { seconds: endSeconds, after: happened.map(({ what }) => what).join(' and ') };
  }

  /** Counts a scenario that the test harness could not run. */
  addHarnessError(): void {
    this.harnessErrors += 1;
  }

  /** Whether at least one operation ran and no invariant was violated. */
  get hasPassed(): boolean {
    return [...this.broken.values()].every((count) => count === 0) && this.runs > 0;
  }

  toString(): string {
    const rows: [string, string | number][] = [
      ['runs', this.runs],
      ['faults', this.faults],
      ...this.broken,
      ['longest end', `${this.longest.seconds.toFixed(1)} s after: ${this.longest.after}`],
      ['server crashes', this.crashes],
      ['scenarios that could not be run', this.harnessErrors],
    ];
    const width = Math.max(...rows.map(([name]) => name.length));
    return rows.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join('\n');
  }
}
