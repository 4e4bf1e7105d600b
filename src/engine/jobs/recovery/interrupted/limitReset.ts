import type { TemporaryValue } from '../../../config/fields/temporaryValue';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, isBackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import type { MessagesAtStake } from '../../../results/configurationResults';
import { minBigint } from '../../../util/bigintBounds';
import { countOf } from '../../../util/text/format';
import { countMessagesAtRisk } from '../../configuration/plan/messagesAtRisk';
import type { OperationRecord } from '../../journal/operationRecord';
import { resumeReturnToInterest, returnToInterest } from '../../restore/upload/returnToInterest';
import { exceedsSizeLimit, listLimitsToSweep, sweepCopies } from '../../restore/upload/sweepCopies';
import type { OperationContext } from '../../run/operationContext';
import { findAssignedStream } from '../../server/findAssignedStream';
import { assertSameServer, omitStreamFromIdentity } from '../../server/knownServer';

/** The update that resolves an interrupted upload with temporary limits. */
export interface LimitReset {
  /** The limits that still have their temporary value. Empty if the stream does not exist. */
  limits: TemporaryValue[];
  /** Whether the stream exceeds one of the limits, so that the update needs a confirmation. */
  removesMessages: boolean;
  warnings: string[];
}

/** Plans setting back the recorded limits. A limit that the user has changed since is kept. Changes nothing. */
export async function planLimitReset(api: JetStreamApi, operation: OperationRecord): Promise<LimitReset> {
  return await buildLimitReset(api, operation, await readStream(api, operation));
}

/**
 * Sets back the recorded limits, and changes no other field.
 *
 * @param isConfirmed Whether the user accepts that the limits remove messages.
 * @throws BackupError `confirmationRequired`, the server's rejection of the update, or the error of {@link sweepCopies}.
 */
export async function applyLimitReset(
  api: JetStreamApi,
  operation: OperationRecord,
  isConfirmed: boolean,
  ctx: OperationContext,
): Promise<void> {
  const live = await readStream(api, operation);
  const { limits, removesMessages } = await buildLimitReset(api, operation, live);
  if (live === undefined) return;
  if (removesMessages && !isConfirmed) {
    const text = `Setting back the limits of stream ${operation.stream} removes messages. Confirm that by specifying the stream's name.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  const lifted = listLiftedLimits(operation, live);
  const others = limits.filter((limit) => !lifted.includes(limit));
  const update = async (reset: readonly TemporaryValue[], changes: Partial<StreamConfig> = {}) => {
    const values = Object.fromEntries(reset.map(({ field, planned }) => [field, planned]));
    await api.updateStream({ ...withoutServerMetadata(live.config), ...values, ...changes });
  };
  const isRetention = ({ field }: TemporaryValue) => field === 'retention';
  const isRelaxed = limits.some(isRetention);
  if (!isRelaxed && others.length > 0) await update(others);
  if (isRelaxed || (operation.limits?.some(isRetention) && live.config.retention === 'interest')) {
    const complete = isRelaxed ? returnToInterest : resumeReturnToInterest;
    const { nextSteps } = await complete(api, live.config, (retention) => update(others, { retention }), ctx.signal);
    for (const text of nextSteps) ctx.emit({ kind: 'message', level: 'warning', text, affectsResult: true });
  }
  if (lifted.length === 0) return;
  await sweepCopies(api, operation.stream, lifted, ctx.signal);
  await update(limits);
}

/** Returns the size limits of a follower that are still lifted. They are set back only if that removes no message. */
function listLiftedLimits({ limits = [] }: OperationRecord, { config }: StreamInfo): TemporaryValue[] {
  return listLimitsToSweep(config, limits).filter(({ field, relaxed }) => config[field] === relaxed);
}

async function readStream(api: JetStreamApi, { server, stream }: OperationRecord): Promise<StreamInfo | undefined> {
  await assertSameServer({ server: omitStreamFromIdentity(server, stream) }, api);
  return await findAssignedStream(api, stream);
}

async function buildLimitReset(
  api: JetStreamApi,
  operation: OperationRecord,
  live: StreamInfo | undefined,
): Promise<LimitReset> {
  const { stream, limits: recorded = [] } = operation;
  if (live === undefined)
    return { limits: [], removesMessages: false, warnings: [`Stream ${stream} does not exist. Restore it again.`] };
  const limits = recorded.filter(({ field, relaxed }) => live.config[field] === relaxed);
  const lifted = listLiftedLimits(operation, live);
  const exceeded = limits.filter((limit) => !lifted.includes(limit) && isExceeded(live, limit));
  const unneeded = limits.some(({ field }) => field === 'retention') ? await countUnneeded(api, live) : undefined;
  const warnings = [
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
  return { limits, removesMessages: exceeded.length > 0 || unneeded !== undefined, warnings };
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
