import { isServerPatchAtLeast, isServerVersionAtLeast } from '../../../util/serverVersion';
import { formatDuration, formatFirstNames } from '../../../util/text/format';
import { mirrorAndSourcesOf } from '../../names/origins';
import { subjectsOverlap } from '../../names/subjects';
import { integerField, objectArrayField, objectField, stringArrayField, stringField } from '../server/normalForm';
import { collectViolations, type ConfigurationRule, type RuleInput, type RuleViolation } from '../server/ruleContext';
import { isLiteralSubject, isValidSubject } from '../server/subjectChecks';

/**
 * The common rules of the server's own validation (`checkStreamCfg`), which reports only one mistake, and which a user may be denied.
 * The error code is 10052 unless the message names another.
 */
export const validatedStreamRules: readonly ConfigurationRule[] = [
  checkDurations,
  checkDiscardAndPurge,
  checkCounter,
  checkAsyncPersistence,
  checkMirror,
  checkOrigins,
  checkSubjects,
];

const minDurationNanos = 100_000_000n;
const minMarkerTtlNanos = 1_000_000_000n;

function checkDurations({ desired, server: { version } }: RuleInput): RuleViolation[] {
  const age = integerField(desired, 'max_age');
  const window = integerField(desired, 'duplicate_window');
  const markerTtl = integerField(desired, 'subject_delete_marker_ttl');
  return collectViolations([
    [age !== 0n && age < minDurationNanos, 'max_age', 'max_age must be 0 or at least 100 ms.'],
    [
      age >= minDurationNanos && window > age,
      'max_age duplicate_window',
      `duplicate_window (${formatDuration(window)}) must not exceed max_age (10052). Lower duplicate_window too, or remove it.`,
    ],
    [
      window !== 0n && window !== age && window < minDurationNanos,
      'duplicate_window',
      'duplicate_window must be 0 or at least 100 ms.',
    ],
    [
      markerTtl !== 0n && markerTtl < minMarkerTtlNanos && isServerVersionAtLeast(version, 12),
      'subject_delete_marker_ttl',
      'subject_delete_marker_ttl must be 0 or at least 1 s.',
    ],
  ]);
}

function checkDiscardAndPurge({ desired, server: { version } }: RuleInput): RuleViolation[] {
  const discardsNew = desired['discard'] === 'new';
  return collectViolations([
    [
      desired['discard_new_per_subject'] === true &&
        (!discardsNew || integerField(desired, 'max_msgs_per_subject') <= 0n),
      'discard_new_per_subject discard max_msgs_per_subject',
      'discard_new_per_subject requires discard "new" and a max_msgs_per_subject. Set both, or disable it.',
    ],
    [
      desired['deny_purge'] === true && desired['allow_rollup_hdrs'] === true,
      'deny_purge allow_rollup_hdrs',
      'A rollup purges messages, so allow_rollup_hdrs cannot be combined with deny_purge. Disable one of them.',
    ],
    [
      desired['allow_msg_schedules'] === true && discardsNew && isServerPatchAtLeast(version, [14, 11], [15, 2]),
      'allow_msg_schedules discard',
      'A stream with allow_msg_schedules cannot have discard "new". Set discard to "old".',
    ],
  ]);
}

function checkCounter({ desired, server: { version } }: RuleInput): RuleViolation[] {
  if (desired['allow_msg_counter'] !== true) return [];
  const rule = (isBroken: boolean, field: string, setting: string): [boolean, string, string] => [
    isBroken,
    `${field} allow_msg_counter`,
    `A counter stream cannot have ${setting}. Change ${field}.`,
  ];
  return collectViolations([
    rule(desired['discard'] === 'new', 'discard', 'discard "new"'),
    rule(desired['retention'] !== 'limits', 'retention', 'another retention than "limits"'),
    rule(
      desired['allow_msg_ttl'] === true && integerField(desired, 'subject_delete_marker_ttl') === 0n,
      'allow_msg_ttl',
      'message TTLs',
    ),
    rule(
      desired['allow_msg_schedules'] === true && isServerPatchAtLeast(version, [14, 11], [15, 2]),
      'allow_msg_schedules',
      'schedules',
    ),
  ]);
}

function checkAsyncPersistence({ desired }: RuleInput): RuleViolation[] {
  const isUnfit =
    desired['storage'] !== 'file' || integerField(desired, 'num_replicas') > 1n || desired['allow_atomic'] === true;
  return collectViolations([
    [
      desired['persist_mode'] === 'async' && isUnfit,
      'persist_mode storage num_replicas allow_atomic',
      'persist_mode "async" requires file storage, one replica and no allow_atomic. Remove persist_mode.',
    ],
  ]);
}

function checkMirror({ desired }: RuleInput): RuleViolation[] {
  if (objectField(desired, 'mirror') === undefined) return [];
  const excluded = [
    ...(['subjects', 'sources'] as const).filter((field) => Array.isArray(desired[field]) && desired[field].length > 0),
    ...['first_seq', 'subject_delete_marker_ttl'].filter((field) => integerField(desired, field) > 0n),
    ...['allow_msg_counter', 'allow_atomic', 'allow_batched', 'allow_msg_schedules'].filter(
      (field) => desired[field] === true,
    ),
  ];
  return collectViolations(
    excluded.map((field) => [true, `${field} mirror`, `A mirror cannot have ${field}. Remove that field.`]),
  );
}

function checkOrigins({ desired, server: { streams } }: RuleInput): RuleViolation[] {
  const limit = integerField(desired, 'max_msg_size');
  const origins = mirrorAndSourcesOf(desired);
  const larger = origins
    .filter((origin) => objectField(origin, 'external') === undefined)
    .map((origin) => stringField(origin, 'name'))
    .find((name) => limit > 0n && integerField(streams.find(name) ?? {}, 'max_msg_size') > limit);
  return collectViolations([
    [
      larger !== undefined,
      'max_msg_size sources mirror',
      `max_msg_size must not be below that of the origin ${larger}. Raise it.`,
    ],
    [
      origins.some(
        (each) => stringField(each, 'filter_subject') !== '' && objectArrayField(each, 'subject_transforms').length > 0,
      ),
      'sources mirror',
      'A mirror or source cannot have both filter_subject and subject_transforms. Remove one of them.',
    ],
    [
      objectArrayField(desired, 'sources').length > 0 && desired['allow_msg_schedules'] === true,
      'allow_msg_schedules sources',
      'A stream with sources cannot have allow_msg_schedules. Remove one of them.',
    ],
  ]);
}

function checkSubjects({ desired, server: { version } }: RuleInput): RuleViolation[] {
  const subjects = stringArrayField(desired, 'subjects');
  const invalid = subjects.filter((subject) => !isValidSubject(subject));
  // A stream can have thousands of literal subjects, which only overlap if they are equal.
  const patterns = subjects.filter((subject) => !isLiteralSubject(subject));
  const seen = new Set<string>();
  const overlapping = subjects.find(
    (subject) =>
      seen.size === seen.add(subject).size ||
      patterns.some((other) => other !== subject && subjectsOverlap(other, subject)),
  );
  const destination = stringField(objectField(desired, 'republish') ?? {}, 'dest');
  return collectViolations([
    [invalid.length > 0, 'subjects', describeInvalidSubjects(invalid)],
    [
      overlapping !== undefined,
      'subjects',
      `Subject ${overlapping} overlaps another subject of this stream. Remove one of them.`,
    ],
    [
      subjects.includes('>') && desired['no_ack'] !== true && isServerVersionAtLeast(version, 10, 29),
      'subjects no_ack',
      'The subject > includes the JetStream API, so it requires no_ack. Use a narrower subject.',
    ],
    [
      destination !== '' && subjects.some((subject) => subjectsOverlap(subject, destination)),
      'republish subjects',
      `The stream would store its own republished messages, because ${destination} overlaps its subjects. Choose another dest.`,
    ],
  ]);
}

function describeInvalidSubjects(subjects: readonly string[]): string {
  const names = formatFirstNames(
    subjects.map((each) => JSON.stringify(each)),
    5,
  );
  const problem = subjects.length === 1 ? 'is not a valid subject' : 'are not valid subjects';
  return `${names} ${problem}. A subject has no spaces or empty tokens, and > only as its last token.`;
}
