import { randomUUID } from 'node:crypto';
import { BackupError, isBackupError, toPlainError } from '../../errors';
import type { ConsumerInfo, StreamInfo } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { ServerRules } from '../../nats/api/serverRules';
import { isStreamFull } from '../../nats/api/serverTexts';
import { connectServer } from '../../nats/connection/connect';
import { parseSubject } from '../../nats/connection/subject';
import { publishToStream, type OutgoingMessage } from '../../nats/messages/publishToStream';
import type { RunProgress } from '../../progress';
import type { WriteProbe } from '../../results/drillResults';
import type { Difference, StreamFigures, StreamRestoreResult } from '../../results/runResults';
import type { DrillTask, DrillTaskResult, UnmatchedMessages } from '../../transfer/threads/drillTask';
import type { VerifyTask } from '../../transfer/threads/transferTasks';
import { withWorkers } from '../../transfer/threads/workerPool';
import { inParallel } from '../../util/async/inParallel';
import { poll } from '../../util/async/retry';
import { countOf, formatBytes, groupDigits } from '../../util/text/format';
import { predictLimitRemovals } from '../restore/checks/limitRemovals';
import { addedConsumersOf } from '../restore/plan/addOmittedConsumers';
import type { PlannedUpload, RestorePlan } from '../restore/plan/restorePlan';
import { RunMeter } from '../run/runMeter';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import type { LocalArchives } from '../source/fetchArchives';
import { createStreamResult, type DrillRun, type StreamFindings } from './drillRun';
import { isBusySubject } from './isolatePlan';
import type { DrillServer } from './server/drillServer';

type StreamTask = Omit<DrillTask<VerifyTask>, 'samplesKeys'>;

interface CheckedBackup {
  server: DrillServer;
  archives: LocalArchives;
  /** Returns whether a stream's last drill failed. A sample could miss the key that was the cause, and clear the mark. */
  hasFailed: (stream: string) => boolean;
}

/** Checks the restored streams concurrently, and reports the progress of their comparison. */
export async function checkStreams(
  plan: RestorePlan,
  restored: readonly StreamRestoreResult[],
  { server, archives, hasFailed }: CheckedBackup,
  ctx: DrillRun,
): Promise<StreamFindings[]> {
  const { parallel, emit, signal } = ctx;
  const uploads = new Map(plan.streams.map(({ name, upload }) => [name, upload]));
  const meter = new RunMeter(
    'compare',
    [...uploads].map(([name, upload]) => [name, upload?.source.archiveBytes ?? 0]),
  );
  const report = (progress: RunProgress) => emit({ kind: 'progress', progress });
  const connection = await connectServer(server.settings, { purpose: 'transfer', signal });
  try {
    const api = await JetStreamApi.open(connection);
    return await withWorkers(ctx, 'drill', (pool) =>
      inParallel(restored, parallel, async (result) => {
        const findings = await checkStream(api, server, uploads.get(result.name), result, async (task) => {
          const local = { ...task, archive: archives.toLocal(task.archive), samplesKeys: !hasFailed(task.stream) };
          // The worker indexes the archive first, which would make the progress restart.
          return await pool.run(local, (each) => void (each.phase === 'compare' && report(meter.report(each))), signal);
        });
        report(meter.end(result.name));
        return findings;
      }),
    );
  } finally {
    await connection.close();
  }
}

const defaultMaxPayload = 1024 * 1024;

/**
 * Compares a restored stream with its backup, and then writes to it. Never throws: an error is part of the findings.
 *
 * @param compare Runs the comparison in a worker.
 */
async function checkStream(
  api: JetStreamApi,
  server: DrillServer,
  upload: PlannedUpload | undefined,
  restored: StreamRestoreResult,
  compare: (task: StreamTask) => Promise<DrillTaskResult>,
): Promise<StreamFindings> {
  const { name, expected, actual, differences, explained, error, notComparedBecause } = restored;
  const findings: StreamFindings = {
    ...createStreamResult(name),
    ...(upload && { expected, notes: describeRequirements(upload, api) }),
    ...(actual && { actual }),
    differences,
    explained,
    ...(error && { error }),
  };
  if (upload === undefined || actual === undefined || restored.outcome !== 'restored') return findings;
  if (differences.some(({ kind }) => kind === 'droppedMessages')) findings.notes.push(...(restored.nextSteps ?? []));
  try {
    if (restored.compared === 'notCompared')
      throw new BackupError('timeout', `Stream ${name} was restored, but not compared. ${notComparedBecause}`);
    const comparison = await compare(buildDrillTask(server, upload));
    const consumers = await api.listConsumers(name);
    const evaluation = evaluateComparison(upload, actual, comparison, consumers, api.rules);
    const { compared, wouldExpire, bucket } = comparison;
    findings.comparedMessages = compared;
    findings.differences = [...differences, ...evaluation.differences];
    findings.notes.push(...evaluation.notes);
    if (wouldExpire.byMaxAge + wouldExpire.byTtl > 0) findings.wouldExpire = wouldExpire;
    if (bucket !== undefined) findings.readEntries = bucket.entries;
    return { ...findings, write: await probeWrite(api, upload) };
  } catch (thrown) {
    return { ...findings, error: toPlainError(thrown) };
  }
}

function buildDrillTask(server: DrillServer, upload: PlannedUpload): StreamTask {
  const { source, summary } = upload;
  const { config } = source;
  return {
    kind: 'drill',
    stream: source.name,
    settings: server.settings,
    archive: buildVerifyTask(source),
    lastSeq: summary.lastSeq,
    hasOddMessages: summary.oddMessages !== undefined,
    retention: config.retention ?? 'limits',
    recreatedConsumers: [...source.missingConsumers, ...addedConsumersOf(upload)],
    expiry: {
      now: BigInt(Date.now() + 1) * 1_000_000n,
      maxAge: BigInt(config.max_age ?? 0),
      appliesTtl: config['allow_msg_ttl'] === true,
    },
  };
}

/** Describes what a real restore needs although the drill did not. */
function describeRequirements({ source, summary, config }: PlannedUpload, { rules }: JetStreamApi): string[] {
  const reason = rules.supportsMemorySnapshots
    ? 'this machine has too little memory'
    : `nats-server ${rules.version} cannot restore messages into memory`;
  const size = summary.largest?.size ?? 0;
  return [
    // A stream with file storage would be restored from a V1 copy, whatever the limit.
    ...(size > defaultMaxPayload && source.config.storage === 'memory'
      ? [`A real restore needs a max_payload of at least ${size} bytes (${formatBytes(size)}).`]
      : []),
    ...(source.config.storage === 'memory' && config.storage !== 'memory'
      ? [`It was restored with file storage, because ${reason}.`]
      : []),
  ];
}

/**
 * Separates the real differences of a comparison from those that every restore of the backup has. The restore has
 * already checked that a different message count has a cause, so that many messages may be missing because of limits, or
 * added, but no more.
 *
 * @param actual The stream's statistics right after the restore.
 * @param consumers The stream's consumers after the comparison.
 */
function evaluateComparison(
  upload: PlannedUpload,
  actual: StreamFigures,
  { differences, missing, dropped, unneeded, extra, bucket }: DrillTaskResult,
  consumers: readonly ConsumerInfo[],
  rules: ServerRules,
): { differences: Difference[]; notes: string[] } {
  const { summary, config } = upload;
  const newMessages = Math.max(0, Number(BigInt(actual.lastSeq) - summary.lastSeq));
  const removed = summary.messages + newMessages - actual.messages;
  // The restore's check allows for every message with a TTL, but `missing` already excludes the expired ones.
  const removals = predictLimitRemovals({ summary, sent: config, now: Date.now(), rules });
  const maxRemovedByLimits = removals.reduce((sum, { messages }) => sum + messages, 0);
  const isMissingExplained = missing.count <= Math.min(Math.max(0, removed - dropped), maxRemovedByLimits);
  const isExtraExplained = extra.count <= Math.max(0, -removed);
  const notes = [
    ...(isMissingExplained && missing.count > 0
      ? [`The server removed ${countOf(missing.count, 'message')} because of the stream's limits.`]
      : []),
    ...(unneeded > 0 ? [`The server removed ${countOf(unneeded, 'message')} that no consumer needs.`] : []),
    ...(isExtraExplained && extra.count > 0
      ? [`${countOf(extra.count, 'message')} that the original server had removed reappeared.`]
      : []),
    ...(bucket?.sample
      ? [
          `Every message was compared, and a sample of ${groupDigits(bucket.sample.size)} of the ${countOf(bucket.sample.total, 'key')} was looked up by name.`,
        ]
      : []),
    ...(bucket?.damagedObjects ?? []).map((text) => `An object was already damaged in the original bucket. ${text}.`),
  ];
  return {
    differences: [
      ...differences,
      ...(isMissingExplained ? [] : [describeUnmatched(missing, 'present', 'missing')]),
      ...(isExtraExplained ? [] : [describeUnmatched(extra, 'missing', 'present')]),
      ...(bucket?.differences ?? []),
      ...findAdvancedConsumers(upload, consumers),
    ],
    notes,
  };
}

function describeUnmatched({ count, firstSeq }: UnmatchedMessages, expected: string, actual: string): Difference {
  const others = count > 1 ? ` and ${countOf(count - 1, 'other')}` : '';
  return { kind: 'content', what: `message ${firstSeq}${others}`, expected, actual };
}

/** Finds the consumers that are ahead of their backup. A restore attributes this to clients, but a drill has none. */
function findAdvancedConsumers({ summary }: PlannedUpload, consumers: readonly ConsumerInfo[]): Difference[] {
  const saved = new Map(summary.consumers.map(({ name, position }) => [name, position.delivered.consumer]));
  return consumers.flatMap(({ name, position: { delivered } }) => {
    const expected = saved.get(name) ?? delivered.consumer;
    if (delivered.consumer <= expected) return [];
    return {
      kind: 'consumer',
      what: `consumer ${name}: deliveries`,
      expected: String(expected),
      actual: String(delivered.consumer),
    };
  });
}

/** Time within which a stream with `no_ack` must have stored the message. */
const storeTimeoutMs = 5000;

/**
 * Publishes one message to a restored stream, and checks that it is stored after the backup's last sequence.
 *
 * @throws BackupError `serverError` or `restoredDiffers` if the stream does not accept it; an error of the connection
 */
async function probeWrite(api: JetStreamApi, { config, source, summary }: PlannedUpload): Promise<WriteProbe> {
  if (config.sealed === true) return 'sealed';
  if (source.config.mirror !== undefined) return 'mirror';
  const message = buildProbe(config);
  if (message === undefined) return 'noSubjects';
  const operation = `Writing to the restored stream ${config.name}`;
  try {
    const seq = await (config['no_ack'] === true
      ? publishWithoutAck(api, config.name, message, operation)
      : publishToStream(api.connection, message, () => operation));
    if (seq === undefined) return 'full';
    if (seq > summary.lastSeq) return 'accepted';
    const text = `${operation}: the new message got sequence ${seq}, but the backup ends at ${summary.lastSeq}.`;
    throw new BackupError('restoredDiffers', text);
  } catch (error) {
    if (isBackupError(error) && isStreamFull(error)) return 'full';
    throw error;
  }
}

/** Returns undefined if the stream has no subject for clients. */
function buildProbe({
  subjects = [],
  allow_msg_counter: isCounter,
}: StreamInfo['config']): OutgoingMessage | undefined {
  const token = `drill-${randomUUID()}`;
  const literals = subjects.map((filter) => filter.replace(/(?<=^|\.)[*>](?=\.|$)/g, token));
  const subject = literals.find((literal) => !isBusySubject(literal));
  if (subject === undefined) return undefined;
  // An empty message fits any `max_msg_size`.
  const headers = isCounter === true ? ([['Nats-Incr', '+1']] as const) : [];
  return { subject: parseSubject(subject), headers, body: new Uint8Array() };
}

/** Returns the stream's new last sequence, or undefined if the stream may have rejected the message because it is full. */
async function publishWithoutAck(api: JetStreamApi, stream: string, { subject }: OutgoingMessage, operation: string) {
  const before = await api.streamInfo(stream);
  api.connection.publish(subject);
  const deadline = performance.now() + storeTimeoutMs;
  const isStored = ({ state }: StreamInfo) => state.lastSeq > before.state.lastSeq;
  const isDone = (info: StreamInfo) => isStored(info) || performance.now() > deadline;
  const after = await poll(() => api.streamInfo(stream), { delayMs: 10, isDone });
  if (isStored(after)) return after.state.lastSeq;
  if (after.config.discard === 'new') return undefined;
  throw new BackupError('timeout', `${operation}: the message was not stored.`);
}
