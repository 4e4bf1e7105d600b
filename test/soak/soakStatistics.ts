import type { ViolationKind } from './finding';
import type { ScenarioOutcome } from './runScenario';

const violationKinds: readonly ViolationKind[] = [
  'false success',
  'lost messages',
  'repeated messages',
  'stream of others deleted',
  'lost set',
  'no result',
  'left-over',
  'aftermath',
];

/** Statistics of a soak run. */
export class SoakStatistics {
  private runs = 0;
  private faults = 0;
  private harnessErrors = 0;
  private crashes = 0;
  private slowestFinish = { seconds: 0, after: 'nothing' };
  private readonly broken = new Map<ViolationKind, number>(violationKinds.map((column) => [column, 0]));

  add({ injectedFaults, summaries, findings, secondsAfterFirstFault: endSeconds, crash }: ScenarioOutcome): void {
    this.runs += summaries.length;
    this.faults += injectedFaults.filter(({ kind: what }) => what !== 'nothing').length;
    if (crash !== undefined) this.crashes += 1;
    for (const { broken } of findings) this.broken.set(broken, (this.broken.get(broken) ?? 0) + 1);
    if (endSeconds <= this.slowestFinish.seconds) return;
    this.slowestFinish = { seconds: endSeconds, after: injectedFaults.map(({ kind: what }) => what).join(' and ') };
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
      ['longest end', `${this.slowestFinish.seconds.toFixed(1)} s after: ${this.slowestFinish.after}`],
      ['server crashes', this.crashes],
      ['scenarios that could not be run', this.harnessErrors],
    ];
    const width = Math.max(...rows.map(([name]) => name.length));
    return rows.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join('\n');
  }
}
