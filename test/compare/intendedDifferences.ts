/** A case that ends differently than with earlier releases on purpose. */
export interface IntendedDifference {
  /** The versions of the releases that behave differently. */
  releases: readonly string[];
  /** Matches the titles of the cases. */
  title: RegExp;
  /** Matches the names of the faults that the comparison would report. */
  fault: RegExp;
}

/** Returns whether a difference from a release is listed as intended. A lost message is never intended. */
export function isIntended(release: string, title: string, fault: string, differences = intendedDifferences): boolean {
  return (
    !/ loses | has fewer messages/.test(fault) &&
    differences.some((each) => each.releases.includes(release) && each.title.test(title) && each.fault.test(fault))
  );
}

export const intendedDifferences: readonly IntendedDifference[] = [
  // An interest stream that cannot be closed exits with 3 if a message arrives during its upload.
  {
    releases: ['0.10.0'],
    title: /, (restore|repair), (the documented role|that role|a leaf node|just enough).*, running publishers/,
    fault: /^The command( after the kill)? fails at first$/,
  },
  // A copy exits with 3 if the only backup of the other job's stream is archived, and so cannot be copied.
  { releases: ['0.10.0'], title: /two jobs, .*an archived first set/, fault: /^copy now fails$/ },
  // A repair exits with 3 if a killed restore has left out a consumer, and prints its restore.
  { releases: ['0.11.0'], title: /, repair, .*a killed restore/, fault: /^The command after the kill fails at first$/ },
];
