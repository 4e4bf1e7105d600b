import { configuredStartSequence } from '../../../config/fields/consumerSettings';
import { fieldsOf } from '../../../config/fields/knownFields';
import { isFieldSupported } from '../../../config/fields/serverFields';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { integerField, objectField, stringField } from '../../../config/verdict/server/normalForm';
import { findReplicaCountProblem } from '../../../config/verdict/streams/streamRules';
import { BackupError } from '../../../errors';
import type { ConsumerSnapshot, StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import type { RestoreStep } from '../../../nextStep';
import { countOf, formatDuration } from '../../../util/text/format';
import {
  assertNoPublishedCommands,
  assertNoRollupRisk,
  describeDeliveriesToStreams,
} from '../../configuration/plan/commandChecks';
import { describeMalformedMessages } from '../../sets/verify/compareArchive';
import { describeOmittedBlock } from '../../source/describeOmittedBlock';
import { findNotRestorableReason } from '../../source/notRestorable';
import { buildReappearingMessageWarnings, checkArchive } from './archiveChecks';
import { buildStateMismatchWarnings } from './buildStateMismatchWarnings';
import { checkConfiguration } from './checkConfiguration';
import { checkPlacement } from './checkPlacement';
import { checkQuota, listV1Variants } from './checkQuota';
import { checkSubjects } from './checkSubjects';
import { describeRelaxedLimit, findRelaxedLimits } from './findRelaxedLimits';
import { describeLimitRemovals, predictLimitRemovals } from './limitRemovals';
import type { UploadVariant } from './listUploadVariants';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Checks a stream for anything that the server would reject, possibly only after the entire upload, or would accept and
 * then lose.
 *
 * @throws BackupError if the stream cannot be restored.
 * @returns Warnings for the user, whether the stream's limits will remove messages of the backup, and the ways to upload
 * the stream that the account allows.
 */
export async function checkAgainstServer(
  stream: StreamToRestore,
  server: TargetServer,
): Promise<{ warnings: string[]; trimmed: boolean; variants: UploadVariant[]; v1Variants: UploadVariant[] }> {
  const { config, summary, state, missingConsumers } = stream;
  const consumers = [...summary.consumers, ...missingConsumers];
  checkArchive(config, summary, server.rules);
  checkConsumerStarts(stream, server.rules);
  assertNoPublishedCommands(config, consumers, server.apiPrefix);
  assertNoRollupRisk(config, consumers, server);
  checkReplicas(config, server);
  checkSubjects(config, server.streams, stream.isRepair);
  const variants = checkQuota(stream, server);
  checkMessages(stream, server);
  const configWarnings = await checkConfiguration(stream, server);
  const limitedArchive = { summary, sent: config, now: server.now.getTime(), rules: server.rules };
  const relaxed = findRelaxedLimits(stream, server);
  const relaxedLimits = [...relaxed, ...(variants[0]?.limits ?? [])];
  const limitWarnings = describeLimitRemovals({ ...limitedArchive, relaxedLimits });
  const warnings = [
    ...configWarnings,
    ...checkPlacement(config, server),
    ...describeDeliveriesToStreams(config, consumers, server),
    ...describeOmittedBlock(summary),
    ...buildReappearingMessageWarnings(config, summary, server.rules),
    ...buildStateMismatchWarnings(summary, state, predictLimitRemovals(limitedArchive)),
    ...(summary.oddMessages === undefined ? [] : [`The archive ${describeMalformedMessages(summary.oddMessages)}`]),
    ...(stream.isRecreation ? [] : limitWarnings),
    ...relaxed.map(describeRelaxedLimit),
    ...describeLaterEffects(stream, server),
  ];
  return { warnings, trimmed: limitWarnings.length > 0, variants, v1Variants: listV1Variants(stream, server) };
}

function checkReplicas(config: StreamConfig, server: TargetServer): void {
  const replicas = config.num_replicas ?? 1;
  const problem = findReplicaCountProblem(BigInt(replicas), server.clustered);
  if (problem === undefined) return;
  const text = `Stream ${config.name} has ${countOf(replicas, 'replica')}, but ${problem.rule}. Restore it with replicas set to ${problem.allowed}.`;
  const step: RestoreStep = { kind: 'restore', streams: [config.name], replicas: 1, isAlternative: true };
  const details = { option: 'replicas', serverCode: problem.code };
  throw new BackupError('notSupported', text, server.clustered ? details : { ...details, steps: [step] });
}

/**
 * Checks that the server will not purge an interest stream while it restores a V2 archive. If a consumer's
 * `opt_start_seq` is beyond the next sequence, the server removes every message, including those that other consumers
 * need, and reports success (measured on 2.15.2).
 *
 * @throws BackupError `notSupported`
 */
function checkConsumerStarts({ config, summary }: StreamToRestore, rules: ServerRules): void {
  if (rules.keepsMessagesBeforeLateConsumer) return;
  const { format, consumers, messages, lastSeq } = summary;
  if (format !== 'v2' || config.retention !== 'interest' || messages === 0) return;
  const late = consumers.find((consumer) => configuredStartSequence(consumer.config) > lastSeq + 1n);
  const isNeeded = consumers.some(({ position }) => position.delivered.stream < lastSeq || position.ackPending > 0);
  if (late === undefined || !isNeeded) return;
  const text =
    `Stream ${config.name}: nats-server ${rules.version} would remove all of its messages during the restore, because ` +
    `it has interest retention and the opt_start_seq of consumer ${late.name} is after its last message. Restore it ` +
    'to 2.15.3 or later. Alternatively, restore it with retention "limits", delete that consumer, and change the retention back.';
  throw new BackupError('notSupported', text);
}

/**
 * Checks for individual messages that would abort the restore of a V2 archive after all earlier messages are already
 * stored. V1 archives need no check, because servers accept their blocks as they are.
 *
 * @throws BackupError `notSupported`
 */
function checkMessages({ config, summary }: StreamToRestore, { maxPayload }: TargetServer): void {
  const reason = findNotRestorableReason(summary, { config, maxPayload });
  if (reason !== undefined) throw new BackupError('notSupported', `Stream ${config.name}: ${reason}`);
}

/** Returns warnings about messages and durable consumers that expire or stay paused after the restore. */
function describeLaterEffects(stream: StreamToRestore, server: Pick<TargetServer, 'now' | 'rules'>): string[] {
  const { config, summary, missingConsumers } = stream;
  const consumers = [...summary.consumers, ...missingConsumers].filter((each) => isUsersDurableConsumer(each.config));
  const canPause = isFieldSupported(fieldsOf('consumer')['pause_until'], server.rules.version);
  return [
    ...describeExpiringMessages(stream),
    ...describeExpiringConsumers(
      consumers,
      integerField(objectField(config, 'consumer_limits') ?? {}, 'inactive_threshold'),
    ),
    ...(canPause ? describePausedConsumers(consumers, server.now) : []),
  ];
}

function describeExpiringMessages({ config, summary: { expiring } }: StreamToRestore): string[] {
  if (expiring === undefined || config['allow_msg_ttl'] !== true) return [];
  return [
    `A message's own TTL (Nats-TTL) counts from when it was first stored, so up to ${countOf(expiring, 'message')} ` +
      `may expire during or after the restore.`,
  ];
}

/** @param inherited The threshold of the stream's `consumer_limits`, which applies to consumers without their own. */
function describeExpiringConsumers(consumers: readonly ConsumerSnapshot[], inherited: bigint): string[] {
  const [first, ...others] = consumers
    .map(({ name, config }) => ({ name, threshold: integerField(config, 'inactive_threshold') || inherited }))
    .filter(({ threshold }) => threshold > 0n)
    .sort((a, b) => Number(a.threshold - b.threshold));
  if (first === undefined) return [];
  return [
    `The server deletes consumer ${first.name} and its position if no client uses it within ` +
      `${formatDuration(first.threshold)} of the restore (inactive_threshold).${describeOthers(others, 'can also expire')}`,
  ];
}

function describePausedConsumers(consumers: readonly ConsumerSnapshot[], now: Date): string[] {
  const [first, ...others] = consumers.filter(({ config }) => new Date(stringField(config, 'pause_until')) > now);
  if (first === undefined) return [];
  return [
    `Consumer ${first.name} is paused until ${stringField(first.config, 'pause_until')}, and delivers nothing before ` +
      `then.${describeOthers(others, 'will also be paused')}`,
  ];
}

function describeOthers({ length }: readonly unknown[], predicate: string): string {
  return length === 0 ? '' : ` ${countOf(length, 'other consumer')} ${predicate}.`;
}
