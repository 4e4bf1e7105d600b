/** General-purpose helpers that the front ends share with the engine. None of them is an operation. */
export { canWriteToFolder } from './disk/canWriteToFolder';
export { descriptorOf } from './disk/readFileOrPipe';
export { readJsonObject } from './disk/readJson';
export { readFileFingerprint } from './disk/readFileFingerprint';
export { createPrivateFolder, flush, writePrivateFile } from './disk/privateFile';
export { replaceFile } from './disk/replaceFile';
export { resolveLinks } from './disk/resolveLinks';
export {
  expandUserPath,
  findUnexpandedPath,
  findUnsupportedVariable,
  resolveUserPath,
  type PathBase,
} from './disk/userPath';
export { redact, redactName, rememberSecrets } from './redact';
export {
  asOfTimeOf,
  withAsOf,
  isWithin,
  joinPath,
  parentOf,
  parseAddress,
  parseS3Address,
  resolvePath,
} from './storage/address';
export { isServerSideEncryption } from './storage/s3Settings';
export { traitsOf } from './storage/traits';
export { onAbort } from './util/async/abort';
export { CoalescingRunner } from './util/async/coalescingRunner';
export { countOf } from './util/text/countOf';
export { dayMs } from './util/dayMs';
export { escapeInvisible } from './util/text/escapeInvisible';
export { escapeMarkdown } from './util/text/escapeMarkdown';
export { mapYielding, EventLoopYielder } from './util/async/eventLoopYielder';
export { areStreamPatterns, checkStreamNames } from './util/existingName';
export { formatBytes } from './util/text/formatBytes';
export { formatDuration, spellDuration } from './util/text/formatDuration';
export { groupBy } from './util/groupBy';
export { groupDigits } from './util/text/groupDigits';
export { inParallel } from './util/async/inParallel';
export { isInsideFolder } from './util/isInsideFolder';
export { isLeaderless } from './util/isLeaderless';
export { isObject } from './util/isObject';
export { joinNames } from './util/text/joinNames';
export { withFinalPeriod } from './util/text/withFinalPeriod';
export { JsoncSyntaxError, parseJsonc } from './util/json/jsonc';
export { parseJson, stringifyJson } from './util/json/losslessJson';
export { stringifyRedacted } from './util/json/stringifyRedacted';
export { RepeatedNameError } from './util/json/repeatedName';
export { parseUserTime, toUtcTime } from './util/parseUserTime';
export { isPlainVersion } from './util/serverVersion';
export { isSubjectFilter } from './util/subjectFilter';
export {
  hasPatternsOrExclusions,
  isStreamPattern,
  isStreamSelected,
  onlyNamedStreamOf,
  selectStreams,
} from './util/streamSelection';
export { bucketOf, bucketSubjectsOf, entryNounOf, streamNameOf } from './util/bucketNames';
export { isRfc3339Timestamp, isSequence, parseMessagePosition } from './util/parseMessagePosition';
export { withOptionNames } from './util/userTerms';
