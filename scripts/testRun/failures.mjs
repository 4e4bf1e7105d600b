/**
 * @typedef {object} Failure
 * @property {string} title
 * @property {string} error Error message and stack trace.
 * @property {string} evidence State of the resources that the test used.
 */

/** Maximum number of failures to report in full. A single bug can fail many tests. */
const maxDetailedFailures = 12;
const maxErrorLines = 25;
const maxEvidenceLines = 80;

/**
 * Formats each failure with the details needed to diagnose it, truncated to limit the output size.
 * @param {{ name: string, failures: Failure[] }[]} results Results of test files.
 * @returns {string[]}
 */
export function describeFailures(results) {
  const failures = results.flatMap(({ name, failures }) => failures.map((failure) => ({ ...failure, file: name })));
  return failures.map(({ file, title, error, evidence }, index) => {
    const name = `${title} (${file})`;
    if (index >= maxDetailedFailures) return `${name}: ${takeFirstLines(error, 1)}`;
    return [name, takeFirstLines(error, maxErrorLines), takeFirstLines(evidence, maxEvidenceLines)]
      .filter(Boolean)
      .join('\n');
  });
}

/**
 * @param {string} text
 * @param {number} count Maximum number of lines.
 */
function takeFirstLines(text, count) {
  const lines = text.trimEnd().split('\n');
  return lines
    .slice(0, count)
    .map((line) => line.slice(0, 400))
    .join('\n');
}
