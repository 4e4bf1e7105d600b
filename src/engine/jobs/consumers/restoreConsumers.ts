import { join } from 'node:path';
import { saveConfigurations } from '../../backupSet/configuration/saveConfigurations';
import { adaptConsumer } from '../../config/fields/adaptConsumer';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { flush, writePrivateFile } from '../../disk/privateFile';
import { BackupError, toBackupError, toPlainError } from '../../errors';
import type { ConsumerConfig } from '../../model';
import {
  canReleaseConsumers,
  isOnHold,
  releaseConsumer,
  withHold,
  withStart,
} from '../../nats/api/consumerPositioning';
import { maxConcurrentApiRequests } from '../../nats/api/jetstreamApi';
import { assertWritable } from '../../nats/connection/readOnly';
import type { RestoreConsumersResult } from '../../results/consumerResults';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { optionName } from '../../util/userTerms';
import type { ApplyRequest } from '../configuration/plan/plan';
import { retryWhileUnavailable } from '../delete/retryWhileUnavailable';
import { withApi } from '../delete/withApi';
import { assertSameStream } from '../run/knownServer';
import { withoutCancellation, type OperationContext } from '../run/operationContext';
import { mayDeleteMessages, type ConsumerRestorePlan } from './consumerRestorePlan';
import { LiveStream } from './liveStream';
import { planMove, type PlannedMove } from './planMove';

/**
 * Runs a plan from `planConsumerRestore`. Clients may have moved, created or deleted the consumers since then, so each one
 * is read again and put at the planned sequence. The result has the actual effects.
 *
 * @throws BackupError `confirmationRequired`; `changedMeanwhile` if the stream is not the planned one. Nothing is changed
 * then. The failure of one consumer is reported in the result.
 */
export async function restoreConsumers(
  request: ApplyRequest,
  { server, preview, targets, state }: ConsumerRestorePlan,
  ctx: OperationContext,
): Promise<RestoreConsumersResult> {
  const { settings, confirmed, undoFolder } = request;
  const retry = <T>(work: () => Promise<T>) =>
    retryWhileUnavailable({}, `The consumers of ${preview.stream} are restored`, ctx.emit, work);
  assertWritable(settings);
  throwIfAborted(ctx.signal, 'The restore');
  // A consumer that has been started on is finished, so a cancellation must not close the connection.
  return await withApi({ settings, server }, withoutCancellation(ctx).signal, async (api) => {
    const stream = await retry(() => LiveStream.read(api, preview.stream));
    assertSameStream(server, stream.info);
    const divergence = await retry(() => stream.findDivergence(state));
    if (divergence !== undefined)
      throw new BackupError(
        'changedMeanwhile',
        `Stream ${stream.name} has changed since the plan was created: ${divergence}. Nothing was changed.`,
      );
    const withStartSequence = new Set(
      preview.consumers.flatMap(({ name, action }) => (action.endsWith('WithStart') ? name : [])),
    );
    const planned = await inParallel(targets, maxConcurrentApiRequests, (target) =>
      retry(() => planMove(stream, target, withStartSequence.has(target.name))),
    );
    const moves = new Map(planned.map(({ move }) => [move.name, move]));
    const result = { ...preview, consumers: preview.consumers.map((move) => moves.get(move.name) ?? move) };
    if (mayDeleteMessages(result) && !confirmed.includes(stream.name)) throw createNotConfirmedError(stream.name);
    const changes = planned.filter(({ move }) => move.action !== 'unchanged' && move.action !== 'refused');
    if (changes.some(needsRelease) && !(await canReleaseConsumers(api, stream.name))) {
      const text = `Nothing was changed. Creating a consumer at a position needs permission to publish to ${settings.apiPrefix}.CONSUMER.PAUSE.${stream.name}.*`;
      throw new BackupError('permissionDenied', text);
    }
    const savedIn = await savePreviousPositions(undoFolder, stream, changes);

    // An interest stream removes the messages that a moved consumer passes, unless another consumer exists that needs them.
    for (const step of [createConsumer, moveConsumer]) {
      await inParallel(changes, maxConcurrentApiRequests, async (change) => {
        try {
          if (step === createConsumer) throwIfAborted(ctx.signal, `The restore of consumer ${change.move.name}`);
          if (change.move.error === undefined) await retry(() => step(stream, change));
        } catch (error) {
          change.move.error = toPlainError(error);
        }
      });
    }
    return { ...result, ...(savedIn !== undefined && { savedIn }) };
  });
}

function needsRelease({ existing, resetSeq }: PlannedMove): boolean {
  return resetSeq !== undefined && (existing === undefined || isOnHold(existing.config));
}

/** Creates a consumer if its plan requires that. Can be repeated, because a server accepts the same creation twice. */
async function createConsumer({ api, info, name: stream }: LiveStream, change: PlannedMove): Promise<void> {
  const { move, target, existing } = change;
  if (move.action === 'reset') return;
  const saved = withoutServerMetadata(existing?.config ?? target.config);
  const config: ConsumerConfig = { ...saved, ...adaptConsumer(saved, info.config, api.rules.version) };
  if (isOnHold(config)) delete config['pause_until'];
  if (move.action === 'create')
    return void (await api.createConsumer(stream, needsRelease(change) ? withHold(config) : config));
  const isOriginal =
    existing !== undefined && (await api.findConsumer(stream, move.name))?.created === existing.created;
  if (isOriginal) await api.deleteConsumer(stream, move.name);
  await api.createConsumer(stream, withStart(config, target.nextSeq)).catch((cause: unknown) => {
    const { code, message } = toBackupError(cause);
    throw existing === undefined
      ? cause
      : new BackupError(code, `Consumer ${move.name} was deleted and could not be created again. ${message}`, {
          cause,
        });
  });
}

/** Resets a consumer if its plan requires that, and releases it. */
async function moveConsumer({ api, name: stream }: LiveStream, change: PlannedMove): Promise<void> {
  const {
    target: { name, config },
    resetSeq,
  } = change;
  if (resetSeq === undefined) return;
  try {
    // A missing consumer does not reply to a reset, which would look like an election.
    const current = await api.findConsumer(stream, name);
    if (current === undefined)
      throw new BackupError('changedMeanwhile', `Consumer ${name} was deleted during the restore.`);
    // After an interrupted release, clients may already have continued from the position.
    if (!needsRelease(change) || isOnHold(current.config)) await api.resetConsumer(stream, name, resetSeq);
    if (needsRelease(change)) await releaseConsumer(api, stream, name, config);
  } catch (cause) {
    const { code, message, serverCode } = toBackupError(cause);
    if (!needsRelease(change) || code === 'changedMeanwhile') throw cause;
    const text = `${message} The consumer exists, but may be paused. Restore it again to finish.`;
    throw new BackupError(code, text, { cause, ...(serverCode !== undefined && { serverCode }) });
  }
}

/** Saves the existing consumers that are about to change, and returns the folder. Returns undefined if there are none. */
async function savePreviousPositions(
  undoFolder: string,
  { info, name }: LiveStream,
  changes: readonly PlannedMove[],
): Promise<string | undefined> {
  const existing = changes.flatMap((change) => change.existing ?? []);
  if (existing.length === 0) return undefined;
  const consumers = new Map([[name, existing.map(({ config }) => config)]]);
  const folder = await saveConfigurations(undoFolder, { streams: [info.config], consumers });
  const lines = changes.flatMap(({ move }) =>
    move.previousSeq === undefined ? [] : `${move.name} ${BigInt(move.previousSeq) - 1n}\n`,
  );
  const path = join(folder, 'positions.txt');
  await writePrivateFile(
    path,
    `# The consumers of stream ${name}, each with the sequence up to which it had acknowledged all messages\n${lines.join('')}`,
  );
  await flush(path, 'file');
  return folder;
}

function createNotConfirmedError(stream: string): BackupError {
  const text = `Nothing was changed. Stream ${stream} can delete the messages that its consumers skip. Specify ${stream} in the option ${optionName('confirm')}.`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
