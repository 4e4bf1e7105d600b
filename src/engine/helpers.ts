/** General-purpose helpers that the front ends share with the engine. None of them is an operation. */
export { canWriteToFolder } from './disk/canWriteToFolder';
export { createPrivateFolder } from './disk/privateFile';
export { readFileFingerprint } from './disk/readFileFingerprint';
export { descriptorOf } from './disk/readFileOrPipe';
export { readJsonObject } from './disk/readJson';
export { replaceFile } from './disk/replaceFile';
export { resolveLinks } from './disk/resolveLinks';
export { expandUserPath, findUnsupportedVariable, resolveUserPath, type PathBase } from './disk/userPath';
export { redact, redactName, rememberSecrets } from './redact';
export {
  asOfTimeOf,
  isWithin,
  joinPath,
  parentOf,
  parseAddress,
  parseS3Address,
  resolvePath,
  traitsOf,
  withAsOf,
} from './storage/address';
export { describeInvalidProxy, readProxySetting } from './storage/proxySetting';
export { isServerSideEncryption } from './storage/s3Settings';
export { onAbort, withTimeout } from './util/async/abort';
export { CoalescingRunner } from './util/async/coalescingRunner';
export { inParallel } from './util/async/inParallel';
export { poll } from './util/async/retry';
export { EventLoopYielder, mapYielding } from './util/async/eventLoopYielder';
export { bucketOf, bucketSubjectsOf, entryNounOf, streamNameOf } from './util/bucketNames';
export { dayMs } from './util/dayMs';
export { areStreamPatterns, checkStreamNames, findPatternProblem } from './util/existingName';
export { isInsideFolder } from './util/paths';
export { isLeaderless } from './util/isLeaderless';
export { isObject } from './util/isObject';
export { JsoncSyntaxError, parseJsonc } from './util/json/jsonc';
export { parseJson, stringifyJson, tryParseJson } from './util/json/losslessJson';
export { RepeatedNameError } from './util/json/repeatedName';
export { stringifyRedacted, stringifyRedactedInParts } from './util/json/stringifyRedacted';
export { filterLazily } from './util/lazyList';
export { isRfc3339Timestamp, isSequence, parseMessagePosition } from './util/parseMessagePosition';
export { parseUserTime, toUtcTime } from './util/parseUserTime';
export { isPlainVersion } from './util/serverVersion';
export { isStreamSelected, matchesPattern, onlyNamedStreamOf } from './util/streamSelection';
export { isSubjectFilter } from './util/subjectFilter';
export {
  countOf,
  formatAge,
  formatBytes,
  formatDuration,
  groupDigits,
  joinFirstNames,
  joinNames,
  withFinalPeriod,
} from './util/text/format';
export { escapeInvisible, escapeMarkdown } from './util/text/escape';
export {
  buildNatsCommand,
  connectionPlaceholder,
  quoteInSentence,
  ShellCommand,
  toContextFlags,
  type ShellWord,
} from './util/text/shellCommand';
export { foldCase } from './util/text/foldCase';
export { isLoopbackAddress } from './util/isLoopbackAddress';
export { setRemoteMachineName, withOptionNames } from './util/userTerms';
export { ignoreClosedPipe, writeToStream } from './util/async/writeToStream';
export { findClosestNames } from './util/text/findClosestNames';
