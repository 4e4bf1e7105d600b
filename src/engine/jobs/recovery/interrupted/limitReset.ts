import {
  hasApplyMark,
  hasRestoreMark,
  isMarkedField,
  listMissingConsumers,
  listTemporaryValues,
  withoutMark,
  withRestoreMark,
} from '../../../config/fields/marks';
import type { TemporaryValue } from '../../../config/fields/temporaryValue';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, isBackupError } from '../../../errors';
import type { ConsumerInfo, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import type { MessagesAtStake } from '../../../results/configurationResults';
import { minBigint } from '../../../util/bigintBounds';
import { countOf, joinFirstNames } from '../../../util/text/format';
import { countMessagesAtRisk } from '../../configuration/plan/messagesAtRisk';
import type { OperationRecord } from '../../journal/operationRecord';
import { isUnfinishedRestore } from '../../journal/unfinishedRestores';
import type { OperationContext } from '../../run/operationContext';
import { findAssignedStream } from '../../server/findAssignedStream';
import { assertSameServer, identifyServer, omitStreamFromIdentity } from '../../server/knownServer';
import { endUpload } from '../../steps/endUpload';
import { holderName } from '../../steps/holdMessages';
import { holdError } from '../../steps/returnToInterest';
import { listLiftedLimits } from '../../steps/sizeLimits';
import { endangersEphemeralConsumers } from '../../steps/step';
import { exceedsSizeLimit } from '../../steps/sweep';

/** The update that resolves an interrupted upload with temporary limits. */
export interface LimitReset {
  /** The limits that still have their temporary value. Empty if the stream does not exist. */
  limits: TemporaryValue[];
  /** Whether the stream exceeds one of the limits, so that the update needs a confirmation. */
  removesMessages: boolean;
  warnings: string[];
}

/** Plans setting back the marked or recorded limits. A limit that the user has changed since is kept. Changes nothing. */
export async function planLimitReset(api: JetStreamApi, operation: OperationRecord): Promise<LimitReset> {
  return await buildLimitReset(api, operation, await readStream(api, operation));
}

/**
 * Sets back the marked or recorded limits, and changes no other field.
 *
 * @param isConfirmed Whether the user accepts that the limits remove messages.
 * @throws BackupError `confirmationRequired`, or the error of a step.
 */
export async function applyLimitReset(
  api: JetStreamApi,
  operation: OperationRecord,
  isConfirmed: boolean,
  ctx: OperationContext,
): Promise<void> {
  const live = await readStream(api, operation);
  const { removesMessages } = await buildLimitReset(api, operation, live);
  if (live === undefined) return;
  if (removesMessages && !isConfirmed) {
    const text = `Setting back the limits of stream ${operation.stream} removes messages. Confirm that by specifying the stream's name.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  const { stream } = operation;
  const marked = toMarkedConfig(operation, live);
  if (marked === undefined) return;
  const consumers = isMarkedField(marked, 'retention') && api.clustered ? await listConsumers(api, marked) : [];
  const namesOf = (isDurable: boolean) =>
    consumers.flatMap(({ name, config }) => (Boolean(config.durable_name) === isDurable ? name : []));
  const isHeld = namesOf(false).includes(holderName);
  if (!hasRestoreMark(live.config) && listTemporaryValues(marked).length === 0 && !isHeld) return;
  const send = async (config: StreamConfig) => void (await api.updateStream(config));
  const target = { api, stream, signal: ctx.signal, send, durable: namesOf(true), ephemeral: namesOf(false) };
  const { warnings } = await endUpload(marked, withoutMark(marked), target);
  for (const text of warnings) ctx.emit({ kind: 'message', level: 'warning', text, affectsResult: true });
}

/** @throws BackupError if the user may not list them, although one that is ephemeral would need protection. */
async function listConsumers(api: JetStreamApi, config: StreamConfig): Promise<ConsumerInfo[]> {
  const listed = await orDenial(api.listConsumers(config.name));
  if (!isBackupError(listed)) return listed;
  const facts = { version: api.rules.version, clustered: api.clustered };
  if (config.retention === 'limits' && endangersEphemeralConsumers(config, facts)) throw holdError(config.name, listed);
  return [];
}

/** Returns the live configuration with a mark, or undefined if it has no temporary value. The record has the values if the server has stored no mark. */
function toMarkedConfig({ limits = [] }: OperationRecord, info: StreamInfo): StreamConfig | undefined {
  const live = withoutServerMetadata(info.config);
  if (hasRestoreMark(live)) return live;
  const remaining = limits.filter(({ field, relaxed }) => live[field] === relaxed);
  const own = { ...live, ...Object.fromEntries(remaining.map(({ field, planned }) => [field, planned])) };
  // The steps after the return of the retention may remain.
  const returned = limits.filter(({ field, planned }) => field === 'retention' && live[field] === planned);
  if (remaining.length + returned.length === 0 || hasApplyMark(live)) return undefined;
  return {
    ...withRestoreMark(own, [...remaining, ...returned]),
    ...(returned.length > 0 && { retention: 'interest' }),
  };
}

/** A cluster that has the marked stream may be reached at any address. */
async function readStream(api: JetStreamApi, { server, stream }: OperationRecord): Promise<StreamInfo | undefined> {
  const known = omitStreamFromIdentity(server, stream);
  const isInCluster = server.clusterName !== undefined;
  const { addresses } = isInCluster ? identifyServer(api, []) : known;
  await assertSameServer({ server: { ...known, addresses } }, api);
  const found = await findAssignedStream(api, stream);
  if (isInCluster && !(found && isUnfinishedRestore(found.config))) await assertSameServer({ server: known }, api);
  return found;
}

async function buildLimitReset(
  api: JetStreamApi,
  operation: OperationRecord,
  live: StreamInfo | undefined,
): Promise<LimitReset> {
  const { stream } = operation;
  if (live === undefined)
    return { limits: [], removesMessages: false, warnings: [`Stream ${stream} does not exist. Restore it again.`] };
  const marked = toMarkedConfig(operation, live) ?? { name: stream };
  const limits = listTemporaryValues(marked);
  // These are set back only if that removes no message.
  const lifted = listLiftedLimits(marked).map(({ field }) => field);
  const exceeded = limits.filter((limit) => !lifted.includes(limit.field) && isExceeded(live, limit));
  const lacksInterest = limits.some(({ field }) => field === 'retention');
  const unneeded = lacksInterest ? await countUnneeded(api, live) : undefined;
  const existing = lacksInterest ? await orDenial(api.listConsumerNames(stream)) : [];
  const missing = isBackupError(existing) ? [] : listMissingConsumers(marked, existing);
  const warnings = [
    ...(missing.length === 0
      ? []
      : [
          `The restore has not created these consumers of ${stream}: ${joinFirstNames(missing, 10)}. Restore them first from the backup that it used, or they lose their messages.`,
        ]),
    ...(unneeded === undefined
      ? []
      : [
          `Interest retention deletes ${unneeded.exact ? '' : 'up to '}${countOf(unneeded.messages, 'message')} of stream ${stream} that no existing consumer needs. If a consumer is missing, restore it first.`,
        ]),
    ...exceeded.map(
      ({ field, planned }) =>
        `Stream ${stream} exceeds ${field} ${planned}, so the server may remove its oldest messages.`,
    ),
    `If the restore reported no result, stream ${stream} may lack messages or consumers. To be sure, replace it with its backup.`,
  ];
  return { limits, removesMessages: exceeded.length + missing.length > 0 || unneeded !== undefined, warnings };
}

/**
 * Counts the messages that interest retention removes from an upload. A standalone server that reads V2 archives keeps the
 * jobs that have reached `max_deliver`, although their consumer has passed them.
 */
async function countUnneeded(api: JetStreamApi, live: StreamInfo): Promise<MessagesAtStake | undefined> {
  const passed = await countMessagesAtRisk(api, live, { ...live.config, retention: 'interest' });
  if (passed === undefined || passed.exact || api.clustered || !api.rules.readsArchiveV2) return passed;
  const consumers = await orDenial(api.listConsumers(live.config.name));
  if (isBackupError(consumers)) return passed;
  // Only the failed jobs of the slowest consumer are certain to be among the counted messages.
  const positions = consumers.map(({ position }) => position);
  const slowest = positions.map(({ delivered }) => delivered.stream).reduce(minBigint, live.state.lastSeq);
  const failedCounts = positions.map((each) =>
    each.delivered.stream === slowest ? each.redelivered - each.ackPending : 0,
  );
  const messages = passed.messages - Math.max(0, ...failedCounts);
  return messages > 0 ? { ...passed, messages } : undefined;
}

function isExceeded({ state }: StreamInfo, limit: TemporaryValue): boolean {
  const { field, planned } = limit;
  if (exceedsSizeLimit(state, limit)) return true;
  return field === 'max_age' && state.messages > 0 && Date.now() - Date.parse(state.firstTime) > Number(planned) / 1e6;
}
