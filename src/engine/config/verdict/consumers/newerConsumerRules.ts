import { isServerVersionAtLeast, isServerPatchAtLeast } from '../../../util/serverVersion';
import { subjectsOverlap } from '../../names/subjects';
import { integerField, objectField, stringArrayField, stringField } from '../server/normalForm';
import { collectViolations, type ConfigurationRule, type RuleInput, type RuleViolation } from '../server/ruleContext';
import { isSubjectSubset, isValidSubject } from '../server/subjectChecks';
import { filterSubjectsOf } from '../../fields/consumerSettings';
import { maxFlowControlHeartbeatNanos, minFlowControlHeartbeatNanos } from './storedConsumer';

/**
 * Consumer rules that servers 2.10 and later added. A consumer that an older server accepted can violate them, and then
 * fails the restore of its entire stream.
 */
export const newerConsumerRules: readonly ConfigurationRule[] = [
  checkFilters,
  checkDelays,
  checkPriorityGroups,
  checkFlowControlPolicy,
  checkReservedDestination,
  checkMetadataSize,
];

const maxMetadataBytes = 128 * 1024;

function checkFilters({ desired, server: { version } }: RuleInput): RuleViolation[] {
  if (!isServerVersionAtLeast(version, 10)) return [];
  const filters = filterSubjectsOf(desired);
  const invalid = filters.find((filter) => filter !== '' && !isValidSubject(filter));
  // Other versions reject a filter only if another filter contains all of it.
  const rejectsAnyOverlap = isServerVersionAtLeast(version, 10, 29) && !isServerVersionAtLeast(version, 12, 1);
  const conflicts = rejectsAnyOverlap ? subjectsOverlap : isSubjectSubset;
  const overlapping = filters.find((a, index) => filters.some((b, other) => other !== index && conflicts(a, b)));
  return collectViolations([
    [
      stringField(desired, 'filter_subject') !== '' && stringArrayField(desired, 'filter_subjects').length > 0,
      'filter_subject filter_subjects',
      'A consumer cannot have both filter_subject and filter_subjects (10136). Remove one of them.',
    ],
    [filters.includes(''), 'filter_subjects', 'filter_subjects contains an empty filter (10139). Remove that filter.'],
    [
      invalid !== undefined,
      'filter_subject filter_subjects',
      `${JSON.stringify(invalid)} is not a valid subject (10052). Correct the filter.`,
    ],
    [
      overlapping !== undefined,
      'filter_subjects',
      `Filter ${overlapping} overlaps another filter of this consumer (10138). Use filters that do not overlap.`,
    ],
  ]);
}

function checkDelays({ desired, server: { version } }: RuleInput): RuleViolation[] {
  const backoff = Array.isArray(desired['backoff']) ? desired['backoff'] : [];
  const maxDeliver = integerField(desired, 'max_deliver');
  const rejectsNegative = isServerVersionAtLeast(version, 12);
  return collectViolations([
    [
      rejectsNegative && backoff.some((delay) => Number(delay) < 0),
      'backoff',
      'A backoff delay must not be negative (10184). Correct it.',
    ],
    [
      rejectsNegative && integerField(desired, 'ack_wait') < 0n,
      'ack_wait',
      'ack_wait must not be negative (10183). Remove it to use the default.',
    ],
    [
      isServerVersionAtLeast(version, 10) && maxDeliver > 0n && BigInt(backoff.length) > maxDeliver,
      'backoff max_deliver',
      `max_deliver is below the number of backoff delays, which is ${backoff.length} (10116). Increase max_deliver.`,
    ],
  ]);
}

function checkPriorityGroups({ desired, server: { version } }: RuleInput): RuleViolation[] {
  const groups = stringArrayField(desired, 'priority_groups');
  if (desired['priority_policy'] === 'none') {
    if (!isServerVersionAtLeast(version, 12)) return [];
    const needsPolicy = (field: string, code: number) =>
      `Servers 2.12 and later reject ${field} without a priority_policy (${code}). Remove ${field}.`;
    return collectViolations([
      [groups.length > 0, 'priority_groups priority_policy', needsPolicy('priority_groups', 10196)],
      [
        integerField(desired, 'priority_timeout') > 0n,
        'priority_timeout priority_policy',
        needsPolicy('priority_timeout', 10197),
      ],
    ]);
  }
  const invalid = groups.find((group) => !/^[\w/=-]{1,16}$/.test(group));
  return collectViolations([
    [
      stringField(desired, 'deliver_subject') !== '' && isServerVersionAtLeast(version, 11, 17),
      'priority_policy deliver_subject',
      'Priority groups are for pull consumers only (10178). Remove priority_policy and priority_groups.',
    ],
    [
      groups.length === 0,
      'priority_groups priority_policy',
      'priority_policy requires a priority group (10159). Set priority_groups.',
    ],
    [
      invalid !== undefined,
      'priority_groups',
      `A priority group name must have 1 to 16 letters, digits or the characters "-_/=" ` +
        `(${invalid === '' ? 10161 : 10162}). Correct ${JSON.stringify(invalid)}.`,
    ],
  ]);
}

function checkFlowControlPolicy({ desired }: RuleInput): RuleViolation[] {
  if (desired['ack_policy'] !== 'flow_control') return [];
  const policy = 'ack_policy "flow_control"';
  const heartbeat = integerField(desired, 'idle_heartbeat');
  return collectViolations([
    [
      stringField(desired, 'deliver_subject') === '',
      'ack_policy deliver_subject',
      `${policy} is for push consumers only (10218). Set deliver_subject.`,
    ],
    [
      heartbeat < minFlowControlHeartbeatNanos || heartbeat > maxFlowControlHeartbeatNanos,
      'idle_heartbeat ack_policy',
      `${policy} requires an idle_heartbeat between 1 s and 1 min (10052). Remove idle_heartbeat to use 1 s.`,
    ],
    [
      integerField(desired, 'max_ack_pending') <= 0n,
      'max_ack_pending ack_policy',
      `${policy} requires a limit on pending messages (10220). Remove max_ack_pending to use the default.`,
    ],
    [
      integerField(desired, 'ack_wait') !== 0n,
      'ack_wait backoff ack_policy',
      `${policy} does not allow ack_wait or backoff (10221). Remove them.`,
    ],
    [
      integerField(desired, 'max_deliver') > 0n,
      'max_deliver ack_policy',
      `${policy} does not allow max_deliver (10222). Remove it.`,
    ],
  ]);
}

/** Checks for delivery to a JetStream control subject, or to a service or gateway reply (2.14.10+ and 2.15.3+). */
function checkReservedDestination({ desired, server: { version } }: RuleInput): RuleViolation[] {
  const subject = stringField(desired, 'deliver_subject');
  const isReserved = /^(\$JS\.(API|ACK|FC|SNAPSHOT|EVENT|[^.]+\.API)(\.|$)|(_R_|_GR_|\$GR)\.)/.test(subject);
  return collectViolations([
    [
      isReserved && isServerPatchAtLeast(version, [14, 10], [15, 3]),
      'deliver_subject',
      `The server reserves the subject ${subject} (10112). Choose another deliver_subject.`,
    ],
  ]);
}

function checkMetadataSize({ desired }: RuleInput): RuleViolation[] {
  const texts = Object.entries(objectField(desired, 'metadata') ?? {}).flat();
  const bytes = Buffer.byteLength(texts.filter((text) => typeof text === 'string').join(''));
  return collectViolations([
    [bytes > maxMetadataBytes, 'metadata', 'metadata is larger than 128 KiB (10135). Shorten it.'],
  ]);
}
