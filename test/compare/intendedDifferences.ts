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

/** Returns whether the changelog announces a difference from a release. A lost message is never intended. */
export function isIntended(release: string, title: string, fault: string, differences = intendedDifferences): boolean {
  return (
    !/ loses | has fewer messages/.test(fault) &&
    differences.some((each) => each.releases.includes(release) && each.title.test(title) && each.fault.test(fault))
  );
}

export const intendedDifferences: readonly IntendedDifference[] = [
  {
    releases: ['0.8.0'],
    // The rollback has no room here. 0.8.0 then removed the record, although the stream lacked the safety backup's messages.
    title: /, merge, just enough streams, a killed replace, /,
    fault: /^(An operation is unfinished|The next status fails)$/,
    sentence: "It keeps that operation's record, and prints the merge of its safety backup.",
  },
  {
    releases: ['0.8.0'],
    title: /^a template .*, its \.json file/,
    fault: /exits with 0 instead|also creates \w+ ORDERS_DEV$|no longer creates \w+ (?!ORDERS_DEV$|BASE$)/,
    sentence: "With 0.8.0, such a file was an error, or was deployed under its placeholder's name.",
  },
  {
    releases: ['0.8.0'],
    title: /^(an edited copy|an invalid copy|saved info), a \.json file with plain values, .*a dollar subject/,
    fault: /exits with 0 instead of 3|also creates \w+ ORDERS_DEV$/,
    sentence: 'An edited copy that adds a subject such as `$EVENTS.>` looks the same, and is skipped too.',
  },
  {
    releases: ['0.8.0'],
    title: /^an equal copy, .* a \w+ comment$/,
    fault: /^(export|drift) exits with 0 instead of 3/,
    sentence: '`export` updates an equal copy that has comments, and keeps them.',
  },
];
