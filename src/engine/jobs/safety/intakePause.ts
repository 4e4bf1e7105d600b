import { setTimeout as delay } from 'node:timers/promises';
import { createPlaceholderSubject } from '../../config/names/pausedSubject';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { BackupError, toBackupError } from '../../errors';
import type { JsonObject, StreamConfig, StreamInfo } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { StreamFigures } from '../../results/runResults';
import { poll, retry } from '../../util/async/retry';
import type { ClosedStream } from '../journal/operationRecord';
import { findAssignedStream, leaderlessStreamError } from '../server/findAssignedStream';
import { acceptsPublishes, buildCopiedMessageWarnings, describeSubjectSwapRejection } from './intakeWarnings';
import { isSameConfig } from './streamFingerprint';

/**
 * Time in which a paused stream stores the messages that were already in its queue or its Raft log. The server still
 * acknowledges them.
 */
const settleDelayMs = 250;
/** Maximum number of such delays for a stream that is still storing messages. */
const maxSettleDelays = 20;

/** Maximum number of times that a client may undo the pause before the fence is raised. */
const maxSwapAttempts = 50;
/** Maximum number of times that the pause starts, if such an update takes effect only afterward. */
const maxPauseAttempts = 3;

/**
 * Maximum number of updates that a cluster may reject for overlapping subjects. A fence's own leader confirms that it is lowered,
 * but the meta leader checks for overlaps, and may not have applied that change yet (seen on 2.10.29).
 */
const maxOpeningAttempts = 20;
const openingRetryDelayMs = 100;

/** The setting with which a server stores a marker for each subject that expires, even without publishers. */
const markerField = 'subject_delete_marker_ttl';

interface PauseOptions {
  /** Returns the error to throw if the stream can still receive messages. Default: the pause only has warnings. */
  refuse?: (warnings: string) => BackupError;
  /** Whether the pause lasts for a whole safety backup, so that it must also stop the server's markers. Default: false. */
  coversBackup?: boolean;
}

/**
 * Stops a stream from accepting messages by replacing its subjects with an unused placeholder subject. Unlike sealing,
 * this can be undone, and unlike lowering a limit, it removes nothing.
 */
export class IntakePause {
  readonly subject = createPlaceholderSubject();
  /**
   * Whether the stream has its own subjects (`open`) or the placeholder subject (`paused`). `unconfirmed` means that
   * the update was sent but got no reply, so it may still take effect.
   */
  state: 'open' | 'unconfirmed' | 'paused' = 'open';
  /** Reasons why the stream can still receive messages. */
  readonly warnings: string[];
  /** Frees the subjects with `swap`, and then keeps clients from setting them back. Returns false if a client came first. */
  raiseFence: ((api: JetStreamApi, swap?: () => Promise<void>) => Promise<boolean>) | undefined;
  /** Value of `performance.now()` at which the update was sent. */
  private startTime: number | undefined;

  /**
   * Prepares to block publishing to a stream. Sends no request.
   *
   * @param original The stream's configuration on the server.
   */
  constructor(
    readonly original: StreamConfig,
    private readonly options: PauseOptions = {},
  ) {
    this.warnings = buildCopiedMessageWarnings(original);
  }

  /** The configuration that the stream is expected to have now. */
  get config(): StreamConfig {
    if (this.state === 'open') return this.original;
    const config: StreamConfig = { ...this.original, subjects: [this.subject] };
    if (this.options.coversBackup === true) delete config[markerField];
    return config;
  }

  /** The time since the pause started, in seconds. */
  get seconds(): number {
    return this.startTime === undefined ? 0 : (performance.now() - this.startTime) / 1000;
  }

  /**
   * Replaces the stream's subjects with the placeholder subject, and waits for the queued messages. If the server
   * rejects the update, adds a warning instead. Does nothing if the pause has already started.
   *
   * @throws BackupError if the server is unavailable or does not reply; the error from `refuse`
   */
  async start(api: JetStreamApi): Promise<void> {
    if (this.startTime !== undefined) return;
    this.startTime = performance.now();
    for (let attempt = 1; attempt <= maxPauseAttempts && acceptsPublishes(this.original); attempt += 1) {
      await this.swapBehindFence(api);
      if (this.state !== 'paused') break;
      await this.awaitQueuedMessages(api);
      if (!(await this.wasUndoneLate(api))) break;
    }
    const { refuse } = this.options;
    if (refuse !== undefined && this.warnings.length > 0) throw refuse(this.warnings.join(' '));
  }

  /**
   * A cluster can apply a client's update after the fence was raised, if its meta leader accepted the update before that. A
   * server that also holds the fence then keeps the stream paused, but the meta leader keeps the client's subjects and rejects
   * every update of the fence (`processClusterUpdateStream`, seen on 2.10.29). Only raising the fence again reveals that.
   */
  private async wasUndoneLate(api: JetStreamApi): Promise<boolean> {
    if (!api.clustered || this.raiseFence === undefined) return false;
    return await this.needsAnotherSwap(api, await this.raiseFence(api));
  }

  private async needsAnotherSwap(api: JetStreamApi, isFenceRaised: boolean): Promise<boolean> {
    const { config } = await api.streamInfo(this.original.name);
    // Another swap would undo any other change, which the caller notices before the deletion.
    return config.subjects?.includes(this.subject) ? !isFenceRaised : isSameConfig(config, this.original);
  }

  private async awaitQueuedMessages(api: JetStreamApi): Promise<void> {
    // After the safety backup, any queued message means another attempt, so there is no need to wait for the last one.
    if (this.options.coversBackup !== true) return await delay(settleDelayMs);
    const lastSeqs: bigint[] = [];
    await poll(async () => lastSeqs.push((await api.streamInfo(this.original.name)).state.lastSeq), {
      delayMs: settleDelayMs,
      isDone: (count) => lastSeqs.at(-1) === lastSeqs.at(-2) || count > maxSettleDelays,
    });
  }

  /** A client that declares the stream can undo the swap until the fence is raised, and both requests can succeed. */
  private async swapBehindFence(api: JetStreamApi): Promise<void> {
    if (this.raiseFence === undefined) return await this.swapSubjects(api);
    for (let attempt = 1; attempt <= maxSwapAttempts; attempt += 1) {
      const isRaised = await this.raiseFence(api, () => this.swapSubjects(api));
      if (this.state === 'open' || !(await this.needsAnotherSwap(api, isRaised))) return;
    }
  }

  private async swapSubjects(api: JetStreamApi): Promise<void> {
    // The rejection of a repeated swap does not undo the earlier one.
    const wasOpen = this.state === 'open';
    this.state = 'unconfirmed';
    try {
      await api.updateStream(withoutServerMetadata(this.config));
      this.state = 'paused';
    } catch (thrown) {
      const { code, serverCode } = toBackupError(thrown);
      const isRejected = code === 'permissionDenied' || serverCode !== undefined;
      if (isRejected) this.state = wasOpen ? 'open' : 'paused';
      if (!isRejected || !wasOpen || code === 'streamNotFound' || unavailableCodes.has(serverCode)) throw thrown;
      this.warnings.push(describeSubjectSwapRejection(this.original.name, { code: serverCode ?? code }));
    }
  }
}

/**
 * The `err_code` values for a cluster without a meta leader and for an offline stream. Any other rejection, such as an
 * exceeded account limit, would recur on a retry and must not make the stream impossible to delete.
 */
const unavailableCodes = new Set<number | undefined>([serverCodes.noMetaLeader, serverCodes.allPeersOffline]);

/** Returns what another process needs to open a stream. The rest of the configuration stays on the server. */
export function toClosedStream(config: StreamConfig, pausedSubject: string, state?: StreamFigures): ClosedStream {
  const { name, subjects = [] } = config;
  return {
    config: { name, subjects, ...markersOf(config) },
    pausedSubject,
    ...(state && { state: { lastSeq: state.lastSeq, messages: state.messages } }),
  };
}

/** Returns whether an upload still has what was verified, as far as its consumers and limits cannot have removed it. */
export function hasVerifiedState({ config, state }: StreamInfo, { state: verified }: ClosedStream): boolean {
  if (verified === undefined) return true;
  if (state.lastSeq !== BigInt(verified.lastSeq)) return state.lastSeq > BigInt(verified.lastSeq);
  const canShrink = config.retention !== 'limits' || Number(config.max_age) > 0 || config['allow_msg_ttl'] === true;
  return canShrink || state.messages >= verified.messages;
}

/** @throws BackupError `streamNotFound` unless the stream exists and {@link hasVerifiedState}. */
export async function readVerifiedStream(api: JetStreamApi, closed: ClosedStream): Promise<StreamInfo> {
  const { name } = closed.config;
  const live = await findStreamWithLeader(api, name);
  if (live !== undefined && hasVerifiedState(live, closed)) return live;
  throw new BackupError('streamNotFound', `Stream ${name} was deleted or lost messages before it was opened.`);
}

function markersOf(config: StreamConfig): JsonObject {
  return config[markerField] === undefined ? {} : { [markerField]: config[markerField] };
}

/**
 * Restores a stream's original subjects and markers if it still has the placeholder subject `pausedSubject`. Other
 * changes to its configuration are kept.
 *
 * @returns Whether the stream had the placeholder subject.
 */
export async function restoreOriginalSubjects(
  api: JetStreamApi,
  original: StreamConfig,
  pausedSubject: string,
): Promise<boolean> {
  return await retry(() => replacePlaceholder(api, original, pausedSubject), {
    delayMs: openingRetryDelayMs,
    shouldRetry: (error, attempts) =>
      api.clustered && attempts < maxOpeningAttempts && toBackupError(error).serverCode === serverCodes.subjectsOverlap,
  });
}

async function replacePlaceholder(api: JetStreamApi, original: StreamConfig, pausedSubject: string): Promise<boolean> {
  const config = (await findStreamWithLeader(api, original.name))?.config;
  if (config?.subjects?.includes(pausedSubject) !== true) return false;
  const addedSubjects = config.subjects.filter((subject) => subject !== pausedSubject);
  const subjects = [...new Set([...(original.subjects ?? []), ...addedSubjects])];
  await api.updateStream(withoutServerMetadata({ ...markersOf(original), ...config, subjects }));
  return true;
}

/**
 * Returns the stream's info, or undefined if the stream does not exist.
 *
 * @throws BackupError `timeout` if the stream has no leader, because a replica's reply may be outdated.
 */
export async function findStreamWithLeader(api: JetStreamApi, stream: string): Promise<StreamInfo | undefined> {
  const info = await findAssignedStream(api, stream);
  const leaderlessError = info && leaderlessStreamError(info);
  if (leaderlessError !== undefined) throw leaderlessError;
  return info;
}
