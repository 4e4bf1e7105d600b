import { affectsVersions, limitations } from './knownLimitations';

/** Number of runs that can cause a limitation, after which it must have occurred. */
const maxRunsWithoutUse = { common: 500, rare: 10_000 };

/** Counts the differences that each known limitation has explained, to find entries that are no longer needed. */
export class LimitationTally {
  private readonly entries = limitations.map((limitation) => ({ limitation, runs: 0, differences: 0 }));

  /** Adds one run. `accepted` has the name of a limitation for each difference that it explained. */
  addRun(run: { origin: string; targets: readonly string[]; chains: boolean }, accepted: readonly string[]): void {
    for (const entry of this.entries) {
      const { limitation } = entry;
      const isAffected = run.targets.some((target) => affectsVersions(limitation, run.origin, target));
      if (isAffected && !(run.chains && limitation.isAbsentFromChains === true)) entry.runs += 1;
      entry.differences += accepted.filter((name) => name === limitation.name).length;
    }
  }

  /** Returns a line with the counts of each limitation that the runs could cause. */
  describe(): string[] {
    return this.entries
      .filter(({ runs, differences }) => runs + differences > 0)
      .map(({ limitation, runs, differences }) => `accepted ${differences} in ${runs} runs: ${limitation.name}`);
  }

  /** Returns the names of the limitations that should have occurred in this many runs, but did not. */
  findUnused(): string[] {
    return this.entries
      .filter(
        ({ limitation, runs, differences }) =>
          differences === 0 && runs >= maxRunsWithoutUse[limitation.isRare === true ? 'rare' : 'common'],
      )
      .map(({ limitation }) => limitation.name);
  }
}
