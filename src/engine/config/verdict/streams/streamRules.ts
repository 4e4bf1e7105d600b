import { createViolation, type RuleInput, type ConfigurationRule, type RuleViolation } from '../server/ruleContext';
import { checkZeroPartitionCrash } from '../server/serverCrashRules';
import { subjectConfigOf } from '../server/accountStreams';
import { mirrorAndSourcesOf } from '../../names/origins';
import { integerField, objectField, stringField, stringArrayField } from '../server/normalForm';
import type { JsonObject } from '../../../model';
import { subjectsOverlap } from '../../names/subjects';
import { isValidSubject } from '../server/subjectChecks';
import { isServerVersionAtLeast } from '../../../util/serverVersion';

/**
 * Rules for creating or updating any stream that server validation does not cover, because they depend on the account's
 * other streams or on the stream's placement. The error code is 10052 unless the message names another.
 */
export const streamRules: readonly ConfigurationRule[] = [
  checkStreamReplicas,
  checkSubjectOverlap,
  checkSourceCycle,
  checkCounterTtl,
  ({ desired, server }) => checkZeroPartitionCrash(desired, server.version),
];

/**
 * Rules that apply only to create requests. A restore can also create sealed streams and streams owned by a template.
 */
export const streamCreateRules: readonly ConfigurationRule[] = [
  ({ desired, server }) =>
    stringField(desired, 'template_owner') !== '' && !isServerVersionAtLeast(server.version, 14)
      ? createViolation(
          'template_owner',
          'Only a template can create a stream with template_owner (10049). Remove the field.',
        )
      : undefined,
  ({ desired }) =>
    desired['sealed'] === true
      ? createViolation(
          'sealed',
          'A stream cannot be created as sealed. Create it unsealed, add its messages, and then seal it.',
        )
      : undefined,
  ({ desired }) =>
    desired['mirror_direct'] === true && objectField(desired, 'mirror') === undefined
      ? createViolation('mirror_direct', 'mirror_direct is for mirrors only. Set it to false.')
      : undefined,
  // Neither an update nor server validation checks these filters.
  ({ desired, server }) => {
    if (!isServerVersionAtLeast(server.version, 10)) return undefined;
    const filters = mirrorAndSourcesOf(desired).map((mirrorOrSource) => stringField(mirrorOrSource, 'filter_subject'));
    const invalidFilter = filters.find((filter) => filter !== '' && !isValidSubject(filter));
    if (invalidFilter === undefined) return undefined;
    return createViolation(
      'sources mirror',
      `${JSON.stringify(invalidFilter)} is not a valid subject (10049). Correct filter_subject.`,
    );
  },
];

function checkStreamReplicas({ desired, live, server }: RuleInput): RuleViolation | undefined {
  // Before 2.14, updates are not checked: the stream stores the new count but still has one replica.
  const isUnchecked = live !== undefined && !isServerVersionAtLeast(server.version, 14);
  const problem = findReplicaCountProblem(integerField(desired, 'num_replicas'), server.clustered || isUnchecked);
  if (problem === undefined) return undefined;
  const { rule, allowed, code } = problem;
  const reason = `${rule.charAt(0).toUpperCase()}${rule.slice(1)} (${code}). Set num_replicas to ${allowed}.`;
  return createViolation('num_replicas', reason);
}

/**
 * Returns why a stream cannot have this replica count. Returns undefined if it can, or if only the cluster can decide.
 *
 * @param replicas Replica count. 0 means 1.
 */
export function findReplicaCountProblem(
  replicas: bigint,
  clustered: boolean,
): { rule: string; allowed: string; code: number } | undefined {
  if (replicas < 0n || replicas > 5n) {
    const code = replicas < 0n ? 10133 : 10052;
    return { rule: 'a stream must have 1 to 5 replicas', allowed: 'a number from 1 to 5', code };
  }
  if (replicas <= 1n || clustered) return undefined;
  return { rule: 'this server is not in a cluster', allowed: '1', code: 10074 };
}

function checkSubjectOverlap({ desired, server: { streams } }: RuleInput): RuleViolation | undefined {
  const overlap = streams.overlapWith(subjectConfigOf(desired));
  if (overlap === undefined) return undefined;
  const reason =
    `Subject ${overlap.subject} overlaps subject ${overlap.taken} of stream ${overlap.stream} (10065). ` +
    `Use different subjects, or change that stream first.`;
  return createViolation('subjects', reason);
}

/**
 * Checks that a counter stream does not have `allow_msg_ttl`. The server enables that field implicitly after
 * validation, and validates again only on update or, in a cluster, also on create.
 */
function checkCounterTtl({ desired, live, server }: RuleInput): RuleViolation | undefined {
  if (live === undefined && !server.clustered) return undefined;
  if (desired['allow_msg_counter'] !== true || desired['allow_msg_ttl'] !== true) return undefined;
  const fields = 'allow_msg_ttl subject_delete_marker_ttl allow_msg_counter';
  const advice =
    integerField(desired, 'subject_delete_marker_ttl') > 0n
      ? 'Remove subject_delete_marker_ttl, which enables it.'
      : 'Set it to false.';
  return createViolation(fields, `A counter stream cannot have allow_msg_ttl. ${advice}`);
}

/** Detects a cycle of mirrors and sources, including streams that the same plan creates. */
function checkSourceCycle({ desired, server }: RuleInput): RuleViolation | undefined {
  const queue = [desired];
  const visited = new Set<string>();
  for (let config = queue.shift(); config !== undefined; config = queue.shift()) {
    visited.add(stringField(config, 'name'));
    for (const mirrorOrSource of mirrorAndSourcesOf(config)) {
      if (objectField(mirrorOrSource, 'external') !== undefined) continue;
      const name = stringField(mirrorOrSource, 'name');
      const filter = stringField(mirrorOrSource, 'filter_subject');
      if (!visited.has(name)) {
        const origin = server.streams.find(name);
        if (origin !== undefined) queue.push(origin);
      } else if (
        mirrorOrSource === objectField(config, 'mirror') ||
        filter === '' ||
        !isServerVersionAtLeast(server.version, 10) ||
        overlapsStreamSubjects(config, filter)
      ) {
        return createViolation(
          'sources mirror',
          `Stream ${name} would receive its own messages through a cycle. Remove one of the sources or mirrors.`,
        );
      }
    }
  }
  return undefined;
}

function overlapsStreamSubjects(config: JsonObject, filter: string): boolean {
  return stringArrayField(config, 'subjects').some((subject) => subjectsOverlap(subject, filter));
}
