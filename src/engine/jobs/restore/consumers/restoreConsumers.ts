import { join } from 'node:path';
import { saveConfigurations } from '../../../backupSet/configuration/saveConfigurations';
import { adaptConsumer, isOnHold } from '../../../config/fields/consumerSettings';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { flush, writePrivateFile } from '../../../disk/privateFile';
import { BackupError, toBackupError, toPlainError, type PlainError } from '../../../errors';
import type { ConsumerConfig } from '../../../model';
import { assertWritable } from '../../../nats/connection/readOnly';
import type { ConsumerAction, RestoreConsumersResult } from '../../../results/consumerResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { optionName } from '../../../util/userTerms';
import type { ApplyRequest } from '../../configuration/plan/plan';
import { withoutCancellation, type OperationContext } from '../../run/operationContext';
import { canReleaseConsumers, releaseConsumer, withHold, withStart } from '../../server/consumerPositioning';
import { assertSameStream } from '../../server/knownServer';
import { retryWhileUnavailable, withApi } from '../../server/withApi';
import { mayDeleteMessages, type ConsumerRestorePlan, type ConsumerTarget } from './consumerRestorePlan';
import { LiveStream, maxConcurrentConsumers } from './liveStream';
import { planMove, type PlannedMove } from './planMove';

/** A planned change, and its progress. A step can be repeated after a lost reply. */
interface Change extends PlannedMove {
  mayBeOnHold?: boolean;
  isReset?: boolean;
}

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
    const actions = new Map(preview.consumers.map(({ name, action }) => [name, action]));
    const planned = await inParallel(targets, maxConcurrentConsumers, (target) =>
      retry(() => planMoveAgain(stream, target, actions.get(target.name))),
    );
    const moves = new Map(planned.map(({ move }) => [move.name, move]));
    const result = { ...preview, consumers: preview.consumers.map((move) => moves.get(move.name) ?? move) };
    if (mayDeleteMessages(result) && !confirmed.includes(stream.name)) throw createNotConfirmedError(stream.name);
    const changes: Change[] = planned.filter(({ move }) => move.action !== 'unchanged' && move.action !== 'refused');
    if (changes.some(needsRelease) && !(await canReleaseConsumers(api, stream.name))) {
      const text = `Nothing was changed. Creating a consumer at a position needs permission to publish to ${settings.apiPrefix}.CONSUMER.PAUSE.${stream.name}.*`;
      throw new BackupError('permissionDenied', text);
    }
    const savedIn = await savePreviousPositions(undoFolder, stream, changes);

    const forEachChange = (work: (change: Change) => Promise<void>) =>
      inParallel(changes, maxConcurrentConsumers, async (change) => {
        if (change.move.error === undefined)
          await work(change).catch((error: unknown) => (change.move.error = describeFailure(change, error)));
      });
    await forEachChange(async (change) => {
      throwIfAborted(ctx.signal, `The restore of consumer ${change.move.name}`);
      await retry(() => createConsumer(stream, change));
    });
    // An interest stream removes the messages that a moved consumer passes, unless another consumer exists that needs them.
    const uncreated = changes.find(({ move }) => move.error !== undefined && move.action !== 'reset');
    await forEachChange(async (change) => {
      if (uncreated !== undefined && change.move.deletesMessages && stream.info.config.retention === 'interest') {
        const text = `Consumer ${change.move.name} was not moved, because the stream could delete messages that ${uncreated.move.name} needs.`;
        throw new BackupError('changedMeanwhile', text);
      }
      await retry(() => moveConsumer(stream, change));
    });
    return { ...result, ...(savedIn !== undefined && { savedIn }) };
  });
}

/** Plans the change of a consumer as it is now, but deletes it only if the confirmed plan does. */
async function planMoveAgain(
  stream: LiveStream,
  target: ConsumerTarget,
  confirmedAction: ConsumerAction | undefined,
): Promise<PlannedMove> {
  const planned = await planMove(stream, target, confirmedAction?.endsWith('WithStart') === true);
  if (!planned.move.action.startsWith('recreate') || confirmedAction === planned.move.action) return planned;
  const error = new BackupError(
    'changedMeanwhile',
    `Consumer ${target.name} was created after the plan. Check it, and restore it again.`,
  );
  return { ...planned, move: { ...planned.move, action: 'refused', error: toPlainError(error) } };
}

function describeFailure(change: Change, thrown: unknown): PlainError {
  const error = toPlainError(thrown);
  const advice = `Consumer ${change.move.name} may exist, but be paused. Restore it again to finish.`;
  return change.mayBeOnHold === true ? { ...error, message: `${error.message} ${advice}` } : error;
}

function needsRelease({ existing, resetSeq }: PlannedMove): boolean {
  return resetSeq !== undefined && (existing === undefined || isOnHold(existing.config));
}

/** Creates a consumer if its plan requires that. Can be repeated, because a server accepts the same creation twice. */
async function createConsumer({ api, info, name: stream }: LiveStream, change: Change): Promise<void> {
  const { move, target, existing } = change;
  change.mayBeOnHold = needsRelease(change);
  if (move.action === 'reset') return;
  const saved = withoutServerMetadata(existing?.config ?? target.config);
  const config: ConsumerConfig = { ...saved, ...adaptConsumer(saved, info.config, api.rules.version) };
  if (isOnHold(config)) delete config['pause_until'];
  if (move.action === 'create')
    return void (await api.createConsumer(stream, needsRelease(change) ? withHold(config) : config));
  const isOriginal =
    existing !== undefined && (await api.findConsumer(stream, move.name))?.created === existing.created;
  if (isOriginal) await api.deleteConsumer(stream, move.name);
  const recreated = move.action === 'recreate' ? config : withStart(config, target.nextSeq);
  await api.createConsumer(stream, recreated).catch((cause: unknown) => {
    const { code, message } = toBackupError(cause);
    throw existing === undefined
      ? cause
      : new BackupError(code, `Consumer ${move.name} was deleted and could not be created again. ${message}`, {
          cause,
        });
  });
}

/** Resets a consumer if its plan requires that, and releases it. */
async function moveConsumer({ api, name: stream }: LiveStream, change: Change): Promise<void> {
  const {
    target: { name, config },
    resetSeq,
  } = change;
  if (resetSeq === undefined) return;
  // A missing consumer does not reply to a reset, which would look like an election.
  if ((await api.findConsumer(stream, name)) === undefined)
    throw new BackupError('changedMeanwhile', `Consumer ${name} was deleted during the restore.`);
  // If an application has just created the consumer, the server has ignored the hold. The reset is needed either way.
  if (change.isReset !== true) await api.resetConsumer(stream, name, resetSeq, { isRetried: true });
  change.isReset = true;
  if (needsRelease(change)) await releaseConsumer(api, stream, name, config);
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
