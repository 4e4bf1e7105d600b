import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { filterSubjectsOf } from '../../fields/consumerSettings';
import { mirrorAndSourcesOf } from '../../names/origins';
import { effectiveSubjects } from '../../names/subjects';
import { checkConsumerTier } from '../server/accountRules';
import { integerField, objectField, stringField } from '../server/normalForm';
import {
  collectViolations,
  createViolation,
  type ConfigurationRule,
  type RuleInput,
  type RuleViolation,
} from '../server/ruleContext';
import { rulesFromUpdateTable } from '../server/rulesFromUpdateTable';
import { checkMaxWaitingCrash } from '../server/serverCrashRules';
import { isLiteralSubject, isSubjectSubset, isValidSubject } from '../server/subjectChecks';
import {
  checkAccountMaxAckPending,
  checkConsumerCount,
  checkStreamConsumerLimits,
  checkConsumerReplicas,
  checkReplicasMatchStream,
} from './consumerLimitRules';
import { checkWorkQueueConsumerUpdate, checkWorkQueueConsumer } from './consumerWorkQueue';
import { newerConsumerRules } from './newerConsumerRules';

/**
 * Rules for creating or updating any consumer, applied if the server did not validate the configuration itself, as in
 * every restore. They cannot cover the limits in the server's configuration file, which clients cannot read.
 */
export const consumerRules: readonly ConfigurationRule[] = [
  checkConsumerReplicas,
  checkReplicasMatchStream,
  checkConsumerTier,
  checkLegacyBackoff,
  ...newerConsumerRules,
  ({ desired }) =>
    Buffer.byteLength(stringField(desired, 'description')) > 4096
      ? createViolation('description', 'description is longer than 4,096 bytes (10107). Shorten it.')
      : undefined,
  (input) =>
    stringField(input.desired, 'deliver_subject') === '' ? checkPullConsumer(input) : checkPushConsumer(input),
  checkAccountMaxAckPending,
  checkStreamConsumerLimits,
  checkLegacyFilter,
  checkDeliverPolicy,
  ({ desired }) =>
    /^(\+?\d+%?)?$/.test(stringField(desired, 'sample_freq'))
      ? undefined
      : createViolation('sample_freq', 'sample_freq must be a percentage such as "100" or "30%" (10095). Correct it.'),
];

/** Rules that apply only when a consumer is created. */
export const consumerCreateRules: readonly ConfigurationRule[] = [
  checkNamesMatch,
  checkConsumerCount,
  checkWorkQueueConsumer,
  ({ desired, server }) => checkMaxWaitingCrash(desired, server.version),
];

/**
 * Rules for updating an existing consumer: those from the version-dependent table of updatable fields, plus rules that
 * the table cannot express.
 */
export const consumerUpdateRules: readonly ConfigurationRule[] = [
  checkNamesMatch,
  ...rulesFromUpdateTable('consumer'),
  checkWorkQueueConsumerUpdate,
];

/**
 * Checks that `name` and `durable_name` match. The server cannot validate this, because a validation request uses a
 * different consumer name.
 */
function checkNamesMatch({ desired }: RuleInput): RuleViolation | undefined {
  if (['', stringField(desired, 'name')].includes(stringField(desired, 'durable_name'))) return undefined;
  return createViolation('name durable_name', 'name and durable_name must be the same (10132). Remove name.');
}

/** Checks the rules for push consumers. */
function checkPushConsumer({ desired, server: { stream } }: RuleInput): RuleViolation[] {
  const deliverSubject = stringField(desired, 'deliver_subject');
  const heartbeat = integerField(desired, 'idle_heartbeat');
  const cyclicSubject =
    stream === undefined ? undefined : effectiveSubjects(stream).find((each) => isSubjectSubset(deliverSubject, each));
  return collectViolations([
    [
      !isLiteralSubject(deliverSubject),
      'deliver_subject',
      'deliver_subject must not contain wildcards (10079). Correct it.',
    ],
    [!isValidSubject(deliverSubject), 'deliver_subject', 'deliver_subject is not a valid subject (10112). Correct it.'],
    [
      cyclicSubject !== undefined,
      'deliver_subject',
      `Delivering to ${deliverSubject} would create a cycle, because the stream listens on ${cyclicSubject} (10081). ` +
        `Choose another subject.`,
    ],
    [
      integerField(desired, 'max_waiting') !== 0n,
      'max_waiting deliver_subject',
      'max_waiting is for pull consumers only (10080). Remove it.',
    ],
    [
      integerField(desired, 'max_ack_pending') > 0n && desired['ack_policy'] === 'none',
      'max_ack_pending ack_policy',
      'max_ack_pending requires an ack_policy other than "none" (10082). Set max_ack_pending to -1.',
    ],
    [
      heartbeat > 0n && heartbeat < 100_000_000n,
      'idle_heartbeat',
      'idle_heartbeat must be at least 100 ms (10083). Set it to 100000000 or more.',
    ],
    [
      desired['flow_control'] === true && heartbeat === 0n,
      'flow_control idle_heartbeat',
      'flow_control requires idle_heartbeat (10108). Set idle_heartbeat, for example to 5000000000.',
    ],
    [
      desired['direct'] === true && stringField(desired, 'durable_name') !== '',
      'direct',
      "direct is reserved for the server's internal consumers (10091). Remove it.",
    ],
  ]);
}

/** Checks the rules for pull consumers. */
function checkPullConsumer({ desired, server: { stream } }: RuleInput): RuleViolation[] {
  const expires = integerField(desired, 'max_expires');
  const pushOnlyRule = (field: string, code: number, isSet: boolean): [boolean, string, string] => [
    isSet,
    field,
    `${field} is for push consumers only (${code}). Remove it.`,
  ];
  return collectViolations([
    [
      desired['ack_policy'] === 'none' && stream?.['retention'] === 'workqueue',
      'ack_policy',
      'A pull consumer on a work queue stream must acknowledge messages (10084). Set ack_policy to "explicit".',
    ],
    pushOnlyRule('rate_limit_bps', 10086, integerField(desired, 'rate_limit_bps') > 0n),
    [
      integerField(desired, 'max_waiting') < 0n,
      'max_waiting',
      'max_waiting must not be negative (10087). Remove it to use the default.',
    ],
    pushOnlyRule('idle_heartbeat', 10088, integerField(desired, 'idle_heartbeat') > 0n),
    pushOnlyRule('flow_control', 10089, desired['flow_control'] === true),
    [
      integerField(desired, 'max_batch') < 0n,
      'max_batch',
      'max_batch must not be negative (10114). Remove it for no limit.',
    ],
    [
      expires !== 0n && expires < 1_000_000n,
      'max_expires',
      'max_expires must be at least 1 ms (10115). Set it to 1000000 or more, or to 0 for no limit.',
    ],
    pushOnlyRule('direct', 10090, desired['direct'] === true),
  ]);
}

/** Checks that the start position and filter are consistent with `deliver_policy`. */
function checkDeliverPolicy({ desired }: RuleInput): RuleViolation[] {
  const policy = stringField(desired, 'deliver_policy');
  const rows = [
    ['opt_start_seq', integerField(desired, 'opt_start_seq') > 0n, policy === 'by_start_sequence'],
    ['opt_start_time', (desired['opt_start_time'] ?? null) !== null, policy === 'by_start_time'],
    ['filter_subject', filterSubjectsOf(desired).length > 0, policy === 'last_per_subject' || undefined],
  ] as const;
  return collectViolations(
    rows.map(([field, isSet, isRequired]) => [
      isRequired !== undefined && isSet !== isRequired,
      `${field} deliver_policy`,
      `deliver_policy "${policy}" ${isRequired ? 'requires' : 'does not allow'} ${field} (10094). ` +
        `${isRequired ? 'Set' : 'Remove'} ${field}.`,
    ]),
  );
}

/** Checks that `max_deliver` exceeds the number of backoff delays, as servers before 2.10 require. */
function checkLegacyBackoff({ desired, server }: RuleInput): RuleViolation | undefined {
  const backoffCount = Array.isArray(desired['backoff']) ? desired['backoff'].length : 0;
  if (
    isServerVersionAtLeast(server.version, 10) ||
    backoffCount === 0 ||
    integerField(desired, 'max_deliver') > BigInt(backoffCount)
  )
    return undefined;
  return createViolation(
    'backoff max_deliver',
    `Servers before 2.10 require max_deliver to exceed the number of backoff delays, which is ${backoffCount} (10116). ` +
      `Increase max_deliver.`,
  );
}

/** Checks that the filter matches a subject of the stream or of its origins, as servers before 2.10 require. */
function checkLegacyFilter({ desired, server: { version, stream, streams } }: RuleInput): RuleViolation | undefined {
  const filter = stringField(desired, 'filter_subject');
  if (isServerVersionAtLeast(version, 10) || filter === '' || stream === undefined) return undefined;
  const mirrorAndSources = mirrorAndSourcesOf(stream);
  if (mirrorAndSources.some((mirrorOrSource) => objectField(mirrorOrSource, 'external') !== undefined))
    return undefined;
  const origins = mirrorAndSources.map((mirrorOrSource) => streams.find(stringField(mirrorOrSource, 'name')));
  const subjects = [stream, ...origins.filter((each) => each !== undefined)].flatMap(effectiveSubjects);
  const matches = (subject: string) =>
    isSubjectSubset(filter, subject) || (!isLiteralSubject(filter) && isSubjectSubset(subject, filter));
  if (isValidSubject(filter) && subjects.some(matches)) return undefined;
  return createViolation(
    'filter_subject',
    `Filter ${filter} does not match any of the stream's subjects, so servers before 2.10 reject it (10093). ` +
      `Correct the filter.`,
  );
}
