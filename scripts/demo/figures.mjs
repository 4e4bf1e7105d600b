// Formats command results and stream state as one-line summaries.

/**
 * @typedef {import('../../src/engine/results/runResults.js').StreamBackupResult} StreamBackupResult
 * @typedef {import('../../src/engine/results/runResults.js').VerifiedArchive} VerifiedArchive
 * @typedef {import('../../src/engine/results/runResults.js').StreamRestoreResult} StreamRestoreResult
 */

const numberFormat = new Intl.NumberFormat('en');

/** @param {StreamBackupResult} stream */
export function formatBackupLine({ name, outcome, error, ...stream }) {
  if (error !== undefined) return `${name}: ${outcome}: ${error.message}`;
  const size = `${formatCount(stream.messages, 'message')}, ${formatCount(stream.bytes, 'byte')}`;
  const archive = `a ${stream.format} archive of ${formatCount(stream.archiveBytes, 'byte')}`;
  return `${name}: ${size} in ${archive}, ${stream.verified ? 'verified' : 'NOT verified'}`;
}

/** @param {VerifiedArchive} archive */
export function formatArchiveLine({ stream, messages, firstSeq, lastSeq, consumers, problems }) {
  const contentSummary = `${formatCount(messages, 'message')}, sequences ${firstSeq} to ${lastSeq}, ${formatCount(consumers, 'consumer')}`;
  return `${stream}: ${contentSummary}: ${problems.map((problem) => problem.message).join('; ') || 'intact'}`;
}

/** @param {StreamRestoreResult} stream */
export function formatRestoreLine({ name, outcome, expected, actual, differences, error }) {
  if (error !== undefined) return `${name}: ${outcome}: ${error.message}`;
  const messages = `${numberFormat.format(actual?.messages ?? 0)} of ${formatCount(expected.messages, 'message')}`;
  const differenceTexts = differences.map(
    ({ what, expected: expectedValue, actual: actualValue }) => `${what} is ${actualValue}, not ${expectedValue}`,
  );
  return `${name}: ${outcome}, ${messages}, ${differenceTexts.join('; ') || 'no differences'}`;
}

/** @param {import('./fingerprint.mjs').Fingerprint} stream */
export function formatFingerprintLine({ messages, bytes, firstSeq, lastSeq, sha256 }) {
  const size = `${formatCount(messages, 'message')}, ${formatCount(bytes, 'byte')}`;
  return `${size}, sequences ${firstSeq} to ${lastSeq}, SHA-256 ${sha256.slice(0, 16)}…`;
}

/**
 * @param {number} number
 * @param {string} noun
 */
function formatCount(number, noun) {
  return `${numberFormat.format(number)} ${noun}${number === 1 ? '' : 's'}`;
}
