/** A case that ends differently than with earlier releases on purpose. */
export interface IntendedDifference {
  /** The versions of the releases that behave differently. */
  releases: readonly string[];
  /** Matches the titles of the cases. */
  title: RegExp;
  /** Matches the names of the faults that the comparison would report. */
  fault: RegExp;
  /** The sentence of CHANGELOG.md that announces the difference. */
  sentence: string;
}

export const intendedDifferences: readonly IntendedDifference[] = [];
