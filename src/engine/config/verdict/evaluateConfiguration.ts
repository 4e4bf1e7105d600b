import type { ConfigurationKind, FieldChange, Verdict } from '../../results/configurationResults';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import { isServerVersionAtLeast, minorVersionOf } from '../../util/serverVersion';
import { describeShortDuration } from '../fields/describeShortDuration';
import { explainUnknownField, findIntendedField } from '../fields/findIntendedField';
import { accountCreateRules, accountRules, describeMissingTier } from './server/accountRules';
import { toUserConfiguration } from '../text/canonicalJson';
import { consumerCreateRules, consumerRules, consumerUpdateRules } from './consumers/consumerRules';
import { filterSubjectsOf } from '../fields/consumerSettings';
import { diffConfigurations, type FieldDifference } from '../fields/differences';
import { checkFieldType } from '../fields/fieldTypes';
import { createViolation, type RuleContext, type ConfigurationRule, type RuleViolation } from './server/ruleContext';
import { fieldsOf, memberFields } from '../fields/knownFields';
import { describeOmittedLists } from './omittedLists';
import { toNormalForm } from './server/normalForm';
import { isIrreversibleField } from './server/rulesFromUpdateTable';
import { toPlainValue } from '../fields/toPlainValue';
import {
  isNewerThanFieldTable,
  newestKnownVersion,
  splitUnknownFields,
  omitPaths,
  type UnknownField,
} from '../fields/serverFields';
import { valueAt } from '../fields/valueAt';
import { withConsumerDefaults, predictStoredConsumer } from './consumers/storedConsumer';
import { withStreamDefaults, predictStoredStream, type StoredConfiguration } from './streams/storedStream';
import { streamCreateRules, streamRules } from './streams/streamRules';
import { streamUpdateRules } from './streams/streamUpdateRules';
import { validatedStreamRules } from './streams/validatedStreamRules';

export type { RuleContext, ServerValidation } from './server/ruleContext';

/**
 * Predicts how the server handles each changed field of an existing stream if `desired` is sent as its complete
 * configuration. An omitted field is treated as set to its default. Returns an empty array if nothing changes.
 */
export function evaluateStreamUpdate(live: StreamConfig, desired: StreamConfig, server: RuleContext): FieldChange[] {
  return evaluateChanges('stream', live, desired, server);
}

/**
 * Predicts how the server handles each changed field of an existing consumer if `desired` is sent as its complete
 * configuration.
 */
export function evaluateConsumerUpdate(
  live: ConsumerConfig,
  desired: ConsumerConfig,
  server: RuleContext,
): FieldChange[] {
  return evaluateChanges('consumer', live, desired, server);
}

/** Returns the fields that the server rejects or ignores when a stream or consumer is created from `desired`. */
export function evaluateCreate(kind: ConfigurationKind, desired: JsonObject, server: RuleContext): FieldChange[] {
  return evaluateChanges(kind, undefined, desired, server).filter(({ verdict }) => verdict !== 'applies');
}

/**
 * Returns the fields that the server rejects or ignores when a stream or consumer is restored. Some rules apply only to
 * create requests.
 */
export function evaluateRestore(kind: ConfigurationKind, desired: JsonObject, server: RuleContext): FieldChange[] {
  return evaluateCreate(kind, desired, { ...server, restores: true });
}

/**
 * Returns the configuration to send. Omits the server's own metadata, added starts, null fields, and unsupported fields
 * that have their default value.
 */
export function configurationToSend<T extends JsonObject>(kind: ConfigurationKind, desired: T, version: string): T {
  return splitConfigurationToSend(kind, desired, version).config;
}

/** Returns the result of {@link configurationToSend}, and the unsupported fields that it still has. */
export function splitConfigurationToSend<T extends JsonObject>(
  kind: ConfigurationKind,
  desired: T,
  version: string,
): { config: T; unknown: UnknownField[] } {
  const nonNullEntries = Object.entries(toUserConfiguration(desired)).filter(([, value]) => value !== null);
  return splitUnknownFields(kind, Object.fromEntries(nonNullEntries) as T, version);
}

/**
 * Removes all unsupported fields if the cluster has a member older than 2.12. The old member would silently drop the
 * fields while a newer member might accept them, and a stream replicated on both would go offline.
 */
export function dropFieldsUnknownToCluster<T extends JsonObject>(
  kind: ConfigurationKind,
  toSend: T,
  { version, clustered }: Pick<RuleContext, 'version' | 'clustered'>,
): T {
  if (!clustered || isServerVersionAtLeast(version, 12)) return toSend;
  const { config, unknown } = splitUnknownFields(kind, toSend, version);
  return omitPaths(
    config,
    unknown.map(({ field }) => field),
  );
}

/**
 * Returns whether the server can decode every value. An undecodable value can crash the server: 2.9 to 2.11 crash on
 * `storage: "any"`.
 */
export function isDecodableByServer(kind: ConfigurationKind, desired: JsonObject, version: string): boolean {
  return findTypeErrors(kind, desired, version).length === 0;
}

/** The server's `err_code` for a request that it cannot decode. */
const invalidJsonCode = 10025;

/** The normal forms that every creation is compared with. */
const emptyForms: Partial<Record<ConfigurationKind, JsonObject>> = {};

function evaluateChanges(
  kind: ConfigurationKind,
  live: JsonObject | undefined,
  desired: JsonObject,
  server: RuleContext,
): FieldChange[] {
  // The server's own report outranks the rules, which cannot know every release.
  if (live !== undefined && diffConfigurations(toNormalForm(kind, live), toNormalForm(kind, desired)).length === 0)
    return [];
  const { config, unknown } = splitConfigurationToSend(kind, desired, server.version);
  const supportedConfig = omitPaths(
    config,
    unknown.map(({ field }) => field),
  );
  const isCreate = live === undefined;
  const before = isCreate ? (emptyForms[kind] ??= toNormalForm(kind, {})) : withDefaults(kind, live, server.version);
  const typeErrors = findTypeErrors(kind, supportedConfig, server.version);
  const decodableConfig = omitPaths(
    supportedConfig,
    typeErrors.flatMap(({ fields }) => fields),
  );
  const stored =
    kind === 'stream'
      ? predictStoredStream(decodableConfig, server, isCreate)
      : predictStoredConsumer(decodableConfig, live, server);
  const requested = [
    ...computeFieldChanges(before, stored, decodableConfig, kind, isCreate, server),
    ...typeErrors.map(({ fields: [field = ''] }) =>
      toAcceptedChange({ field, from: valueAt(before, field), to: valueAt(supportedConfig, field) }),
    ),
    ...unknown.map((each) => evaluateUnknownField(kind, each, before, server)),
  ];
  // If nothing changes, no request is sent, so no rule can be violated.
  if (requested.length === 0 && !isCreate) return [];
  if (server.skipsIneffectiveUpdate && requested.every(({ verdict }) => verdict === 'ignored')) return requested;
  // The rules see the default in place of a value that cannot be decoded.
  const undecodable = typeErrors.flatMap(({ fields }) => fields);
  const violations = [
    ...typeErrors,
    ...findViolations(kind, isCreate ? undefined : before, stored.checked, server).filter(
      ({ fields }) => !undecodable.some((each) => fields.some((field) => isWithinField(each, field))),
    ),
  ];
  // The rules are certain only for the server versions that they were verified against.
  const ruleVerdict = isNewerThanFieldTable(server.version) ? 'probablyRefused' : 'refused';
  const serverVerdict =
    server.answer?.valid === false && server.answer.changing === true ? 'probablyRefused' : 'refused';
  const marked = markViolations(violations, ruleVerdict, requested, before, stored.config);
  return markViolations(serverViolations(server), serverVerdict, marked, before, stored.config).map((change) =>
    withUnitAdvice(kind, change),
  );
}

/** Adds the number to write to the reason of a rejected duration of less than 100 ms. */
function withUnitAdvice(kind: ConfigurationKind, change: FieldChange): FieldChange {
  const { field, to: value, verdict, reason } = change;
  const advice = isRejection(verdict) ? describeShortDuration(kind, { field, value }, true) : undefined;
  return advice === undefined ? change : { ...change, reason: `${reason} ${advice}` };
}

/** Returns the violations that the server reported, with its own error text. */
function serverViolations({ answer, version }: RuleContext): RuleViolation[] {
  if (answer?.valid !== false) return [];
  return answer.fields.map((field) =>
    createViolation(field, `nats-server ${version}: ${answer.text} (${answer.code}).`),
  );
}

function withDefaults(kind: ConfigurationKind, live: JsonObject, version: string): JsonObject {
  return kind === 'stream' ? withStreamDefaults(live, version) : withConsumerDefaults(live);
}

function findViolations(
  kind: ConfigurationKind,
  live: JsonObject | undefined,
  desired: JsonObject,
  server: RuleContext,
): RuleViolation[] {
  const input = { ...(live === undefined ? {} : { live }), desired, server };
  return selectRules(kind, live === undefined, server).flatMap((rule) => rule(input) ?? []);
}

/**
 * Returns the rules to check locally. Those that server validation covers are included unless the server has accepted the
 * configuration, because it reports only the first mistake. For a consumer, they also apply if the plan changes its stream first.
 */
function selectRules(
  kind: ConfigurationKind,
  isCreate: boolean,
  { answer, restores }: RuleContext,
): readonly ConfigurationRule[] {
  if (kind === 'stream') {
    const createRules = restores === true ? accountCreateRules : [...streamCreateRules, ...accountCreateRules];
    const operationRules = isCreate ? createRules : streamUpdateRules;
    // A restore has an archive that a server has already accepted, and adapts it to the target itself.
    const validatedRules = answer?.valid !== true && restores !== true ? validatedStreamRules : [];
    return [...streamRules, ...accountRules, ...operationRules, ...validatedRules];
  }
  const operationRules = isCreate ? consumerCreateRules : consumerUpdateRules;
  const isUndecided = answer?.valid !== true || answer.changing === true;
  return isUndecided ? [...consumerRules, ...operationRules] : operationRules;
}

function findTypeErrors(kind: ConfigurationKind, config: JsonObject, version: string): RuleViolation[] {
  if (isNewerThanFieldTable(version)) return [];
  const check = (object: JsonObject, fields: ReturnType<typeof fieldsOf>, path: string): RuleViolation[] =>
    Object.entries(object).flatMap(([name, value]) => {
      const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
      if (field === undefined) return [];
      const reason = checkFieldType(field.type, value, version);
      if (reason !== undefined) return [{ fields: [`${path}${name}`], reason }];
      const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
      if (members === undefined) return [];
      const nestedViolations = (Array.isArray(value) ? value : [value]).flatMap((each) =>
        check((each ?? {}) as JsonObject, members, `${path}${name}.`),
      );
      // Arrays are compared as a single value, so report the array itself.
      return Array.isArray(value)
        ? nestedViolations.map(({ reason: why }) => ({ fields: [`${path}${name}`], reason: why }))
        : nestedViolations;
    });
  return check(config, fieldsOf(kind), '');
}

/**
 * Returns the differences between the current configuration and the one the server would store, plus the requested
 * values that the server would override.
 */
function computeFieldChanges(
  before: JsonObject,
  stored: StoredConfiguration,
  sent: JsonObject,
  kind: ConfigurationKind,
  isCreate: boolean,
  server: RuleContext,
): FieldChange[] {
  const overrides = new Map(stored.overrides.map(({ field, reason }) => [field, reason]));
  const changes = diffConfigurations(before, stored.config).map((difference): FieldChange => {
    const { field, from } = difference;
    const note =
      describeAcceptedChange(kind, difference, isCreate, server) ??
      (isCreate ? undefined : describeOmittedLists(field, from, sent));
    const reason = overrides.get(field) ?? note;
    return { ...toAcceptedChange(difference), ...(reason === undefined ? {} : { reason }) };
  });
  if (overrides.size === 0) return changes;
  const requested = toNormalForm(kind, sent);
  for (const [field, reason] of overrides) {
    const overridden =
      Object.hasOwn(sent, field) &&
      diffConfigurations({ [field]: stored.config[field] }, { [field]: requested[field] });
    if (!overridden || overridden.length === 0) continue;
    const index = changes.findIndex((change) => change.field === field);
    // An update lists the value that the server stores, with the reason. A creation lists no accepted values.
    if (index !== -1 && !isCreate) continue;
    changes[index === -1 ? changes.length : index] = {
      field,
      from: toPlainValue(before[field]),
      to: toPlainValue(requested[field]),
      verdict: 'ignored',
      reason,
    };
  }
  return changes;
}

/** Returns a note for the user about a change that the server accepts. */
function describeAcceptedChange(
  kind: ConfigurationKind,
  { field, from, to }: FieldDifference,
  isCreate: boolean,
  server: RuleContext,
): string | undefined {
  if (isCreate) return undefined;
  if (kind === 'consumer' && field.startsWith('filter_subject') && filterSubjectsOf({ [field]: to }).join() === '>')
    return 'This filter stands for none. An application that declares this consumer must use it too, because the server would otherwise stop delivering.';
  if (kind === 'stream' && field === 'first_seq')
    return 'Sequence numbers are unchanged, because first_seq applies only when a stream is created.';
  if (isIrreversibleField(kind, field) && to === true) return 'Once enabled, this setting cannot be disabled.';
  if (kind === 'stream' && field === 'mirror')
    return 'The mirror is promoted to a regular stream and stops receiving messages from its origin.';
  const noteForTier = kind === 'stream' ? describeMissingTier(field, to, server) : undefined;
  if (noteForTier !== undefined) return noteForTier;
  const addsReplicas = field === 'num_replicas' && kind === 'stream' && Number(to) > Number(from);
  if (server.clustered && (isWithinField(field, 'placement') || addsReplicas)) {
    return 'The cluster will check whether enough servers have free space and the required tags.';
  }
  if (kind === 'consumer' && field === 'deliver_subject' && from !== '') {
    return 'This change succeeds only if the current deliver_subject has no subscribers (10013).';
  }
  if (kind === 'consumer' && field === 'inactive_threshold' && Number(to) > 0) {
    return 'If the consumer is inactive for this long, the server deletes it and its position is lost.';
  }
  return undefined;
}

function toAcceptedChange({ field, from, to }: FieldDifference): FieldChange {
  return { field, from: toPlainValue(from), to: toPlainValue(to), verdict: 'applies' };
}

function evaluateUnknownField(
  kind: ConfigurationKind,
  { field, value, since, until }: UnknownField,
  before: JsonObject,
  server: RuleContext,
): FieldChange {
  const change = { field, from: toPlainValue(valueAt(before, field)), to: toPlainValue(value) };
  const intended = server.restores ? undefined : findIntendedField(kind, field);
  // A server before 2.12 would apply the rest, without the limit or the subjects that the field was meant to set.
  if (intended !== undefined && !(isServerVersionAtLeast(server.version, 12) && server.answer?.valid === true))
    return { ...change, verdict: 'refused', reason: `Unknown field. Did you mean "${intended}"?` };
  const subject =
    since !== undefined
      ? `This field requires server 2.${since} or later`
      : until !== undefined
        ? `This field was removed in server 2.${until}`
        : `This field is unknown to servers 2.9 through 2.${minorVersionOf(newestKnownVersion)}`;
  const isRejected = isServerVersionAtLeast(server.version, 12);
  // Only a newer server can have accepted the field. During a rolling upgrade, the leader responds while older servers
  // still host streams.
  const isMixedVersionCluster = isRejected && since !== undefined && server.answer?.valid === true;
  // The server's own validation takes precedence over the field table, but its JSON error names only the first field.
  const isUndecodable = server.answer?.valid === false && server.answer.code === invalidJsonCode;
  if (isRejected && server.answer !== undefined && !isMixedVersionCluster && !isUndecodable)
    return { ...change, verdict: 'applies' };
  const consequence = isMixedVersionCluster
    ? `a replica on nats-server ${server.version} would go offline. Omit the field until the entire cluster is upgraded`
    : isRejected
      ? `nats-server ${server.version} rejects it (${invalidJsonCode}). Correct or remove it`
      : `nats-server ${server.version} silently ignores it`;
  return {
    ...change,
    verdict: isRejected ? 'refused' : 'ignored',
    reason: [`${subject}; ${consequence}.`, explainUnknownField(kind, field) ?? []].flat().join(' '),
  };
}

/**
 * Marks each change that violates a rule as rejected, and adds an entry for a violation that matches no change. If a
 * change violates several rules, the first violation is reported.
 */
function markViolations(
  violations: RuleViolation[],
  verdict: 'refused' | 'probablyRefused',
  changes: FieldChange[],
  before: JsonObject,
  after: JsonObject,
): FieldChange[] {
  const marked = [...changes];
  for (const { fields, reason } of violations) {
    const index = fields
      .map((field) => marked.findIndex((change) => isWithinField(change.field, field)))
      .find((each) => each >= 0);
    const change = index === undefined ? undefined : marked[index];
    if (index !== undefined && change !== undefined) {
      if (!isRejection(change.verdict)) marked[index] = { ...change, verdict, reason };
      continue;
    }
    const field = fields[0] ?? '';
    const from = toPlainValue(valueAt(before, field));
    const to = toPlainValue(valueAt(after, field));
    marked.push({ field, from, to, verdict, reason });
  }
  return marked;
}

function isRejection(verdict: Verdict): boolean {
  return verdict === 'refused' || verdict === 'probablyRefused';
}

function isWithinField(changed: string, field: string): boolean {
  return changed === field || changed.startsWith(`${field}.`);
}
