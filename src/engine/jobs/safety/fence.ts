import { setTimeout as delay } from 'node:timers/promises';
import { hasPlaceholderSubject } from '../../config/names/pausedSubject';
import { heartbeatIntervalMs, identifyProcess } from '../../disk/owner';
import { messageOf, toBackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Advice } from '../../nextStep';
import { neverAborted } from '../../util/async/abort';
import { Semaphore } from '../../util/async/semaphore';
import { fenceNameOf } from '../../util/fenceName';
import { withFinalPeriod } from '../../util/text/format';
import { awaitSilence, inProgressError, TakenOverError } from '../journal/takeover';
import { withoutCancellation, type OperationContext } from '../run/operationContext';
import { assertSameServer } from '../server/knownServer';
import { awaitStreamLeader, isUnreachable } from '../server/streamAvailability';
import { continueAfterOutage, withApi, type ServerTarget } from '../server/withApi';
import { deleteLostStream } from './deleteLostStream';
import { deleteStream, withDeleteLock } from './deleteStreamIfUnchanged';
import {
  findFence,
  heartbeatOf,
  isKnownAbandoned,
  isRaised,
  parseFence,
  toFenceConfig,
  tryParseFence,
  type FenceState,
  type FoundFence,
} from '../journal/fenceState';

/** Time in which the write of another process that takes the same fence over arrives. An update has no precondition. */
const takeoverSettleDelayMs = 250;

/**
 * A tiny stream that guards another one while it is replaced. A raised fence has a subject that overlaps the real ones, so
 * the server rejects a client that creates the stream or gives it its subjects back. Its fixed name is a lock between
 * machines. The holder must call {@link remove} or {@link abandon}.
 *
 * The other methods throw {@link TakenOverError} if another process has taken the fence over.
 */
export class Fence {
  private readonly writes = new Semaphore(1);
  private readonly stopHeartbeat = new AbortController();
  private readonly stream: string;
  readonly token: string | undefined;

  /** @param current Undefined once the fence no longer exists, for example after the loss of its server. */
  private constructor(
    private readonly target: ServerTarget,
    public current: FoundFence | undefined,
    { stream, owner }: FenceState,
    private readonly ctx: OperationContext,
  ) {
    this.stream = stream;
    this.token = owner?.token;
    target.server?.evidence?.fences.set(fenceNameOf(stream), {
      matches: (config) => owner !== undefined && tryParseFence(config)?.state.owner?.token === owner.token,
      isDurable: current?.config.storage === 'file',
    });
    ctx.wave?.fences.add(this);
    void this.keepBeating();
  }

  /**
   * Creates a lowered fence with the replicas and the placement of `guarded`, which shows that the cluster can place them.
   * Returns undefined, with a warning, if the server rejects it.
   *
   * @throws BackupError `changedMeanwhile` if another operation has created it first.
   */
  static async create(
    target: ServerTarget,
    guarded: StreamConfig,
    operation: string,
    ctx: OperationContext,
  ): Promise<Fence | undefined> {
    const { name: stream } = guarded;
    const state: FenceState = { stream, operation, owner: createOwner(), heartbeat: 0, phase: 'original' };
    return await withDeleteLock(target, stream, ctx, async (api) => {
      try {
        const config = await createFenceStream(api, toFenceConfig({ config: buildFenceConfig(guarded), state }));
        return new Fence(target, { config, state }, state, ctx);
      } catch (thrown) {
        const { code, serverCode, message } = toBackupError(thrown);
        if (code === 'streamExists') throw inProgressError(stream);
        if (serverCode === undefined && code !== 'permissionDenied') throw thrown;
        warnOfMissingFence(stream, message, ctx);
        return undefined;
      }
    });
  }

  /**
   * Returns once the owner of a fence has ended, or its heartbeat has stayed unchanged for a minute. Changes nothing.
   *
   * @throws BackupError `changedMeanwhile` if the owner is still working.
   */
  static async awaitAbandoned(api: JetStreamApi, found: FoundFence, ctx: OperationContext): Promise<void> {
    const { stream } = found.state;
    if (!isKnownAbandoned(found))
      await awaitSilence(stream, async () => heartbeatOf(await findFence(api, stream)), ctx);
  }

  /**
   * Takes over a fence whose owner has ended.
   *
   * @throws BackupError `changedMeanwhile` if the fence has been written since `found` was read.
   */
  static async takeOver(target: ServerTarget, found: FoundFence, ctx: OperationContext): Promise<Fence> {
    const { stream } = found.state;
    const taken = { ...found, state: { ...found.state, owner: createOwner() } };
    await withApi(target, ctx.signal, async (api) => {
      const assertUnchanged = async (expected: FoundFence) => {
        if (heartbeatOf(await findFence(api, stream)) !== heartbeatOf(expected)) throw inProgressError(stream);
      };
      await assertUnchanged(found);
      await api.updateStream(toFenceConfig(taken));
      await delay(takeoverSettleDelayMs);
      await assertUnchanged(taken);
    });
    return new Fence(target, taken, taken.state, ctx);
  }

  get isRaised(): boolean {
    return this.current !== undefined && isRaised(this.current);
  }

  /**
   * Overlaps the subjects of `guarded`. Returns false if a stream has one of them.
   *
   * @param prepare Frees the subjects. It runs directly before the update, so that a client has little time in between.
   */
  async raise(api: JetStreamApi, guarded: StreamConfig, prepare?: () => Promise<unknown>): Promise<boolean> {
    try {
      await this.write(api, {}, this.withOverlap(listOverlappingSubjects(guarded)), prepare);
      return true;
    } catch (error) {
      if (toBackupError(error).serverCode !== serverCodes.subjectsOverlap) throw error;
      return false;
    }
  }

  async lower(api: JetStreamApi): Promise<void> {
    await this.write(api, {}, this.withOverlap([]));
  }

  /** Frees the HA asset of the fence by leaving it one replica. Returns false if it no longer exists. Never throws. */
  async shrink(): Promise<boolean> {
    if (this.current === undefined) return false;
    if (this.current.config.num_replicas !== 1) await this.tryWrite({}, { num_replicas: 1 });
    return true;
  }

  /** Stores the progress of the operation. */
  async record(api: JetStreamApi, progress: Partial<FenceState>): Promise<void> {
    await this.write(api, progress);
  }

  async assertOwned(api: JetStreamApi): Promise<void> {
    await this.writes.run(() => this.refresh(api));
  }

  /** Deletes the fence unless it was taken over. Ignores cancellation, and returns a warning if the fence remains. */
  async remove(): Promise<Advice | undefined> {
    const name = fenceNameOf(this.stream);
    const attempt = () =>
      withDeleteLock(this.target, this.stream, withoutCancellation(this.ctx), (api) =>
        this.writes.run(async () => {
          await this.refresh(api);
          this.withdrawEvidence();
          if (this.current !== undefined) await deleteStream(api, this.target, name, this.ctx.emit);
          this.current = undefined;
        }),
      );
    try {
      await continueAfterOutage(this.target, this.ctx.emit, attempt);
      return undefined;
    } catch (error) {
      if (error instanceof TakenOverError) return undefined;
      const { stream } = this;
      return {
        text: `Could not remove stream ${name}, which guarded stream ${stream}. ${withFinalPeriod(messageOf(error))} The next repair removes it.`,
        steps: [
          { kind: 'resolve', stream, resolution: 'finish', goal: `remove the temporary stream that guarded ${stream}` },
        ],
      };
    } finally {
      this.stopHeartbeat.abort();
    }
  }

  /** Leaves the fence in place for the next process. Never throws, because that process can also watch the heartbeat. */
  async abandon(): Promise<void> {
    this.stopHeartbeat.abort();
    await this.tryWrite({ owner: undefined });
  }

  private async keepBeating(): Promise<void> {
    const { signal } = this.stopHeartbeat;
    while (await delay(heartbeatIntervalMs, true, { signal, ref: false }).catch(() => false)) await this.tryWrite({});
  }

  private withOverlap(subjects: readonly string[]): Partial<StreamConfig> {
    return { subjects: [fenceNameOf(this.stream), ...subjects] };
  }

  private async tryWrite(progress: Partial<FenceState>, settings?: Partial<StreamConfig>): Promise<void> {
    await withApi(this.target, neverAborted, (api) => this.write(api, progress, settings)).catch(() => undefined);
  }

  private async write(
    api: JetStreamApi,
    progress: Partial<FenceState>,
    settings?: Partial<StreamConfig>,
    prepare?: () => Promise<unknown>,
  ): Promise<void> {
    await this.writes.run(async () => {
      await this.refresh(api);
      await prepare?.();
      if (this.current === undefined) return;
      const { config, state } = this.current;
      const next = {
        config: { ...config, ...settings },
        state: { ...state, ...progress, heartbeat: state.heartbeat + 1 },
      };
      await api.updateStream(toFenceConfig(next));
      this.current = next;
    });
  }

  /** Reads the fence, and checks that this process still owns it. */
  private async refresh(api: JetStreamApi): Promise<void> {
    if (this.current === undefined) return;
    const found = await findFenceOrDeleteLost(api, this.stream);
    const { server } = this.target;
    // The connection may be unchecked, or may have moved since its check.
    if (found === undefined && server !== undefined) await assertSameServer({ server }, api);
    // A process that has finished the operation has also opened the stream and deleted the fence.
    const isTakenOver = found ? found.state.owner?.token !== this.token : await this.isStreamOpen(api);
    if (isTakenOver) throw new TakenOverError(this.stream);
    this.current = found;
    if (found !== undefined) return;
    this.withdrawEvidence();
    warnOfMissingFence(this.stream, 'The stream that reserved it is lost.', this.ctx);
  }

  /** Stops expecting the fence when the server's identity is checked. */
  private withdrawEvidence(): void {
    this.target.server?.evidence?.fences.delete(fenceNameOf(this.stream));
  }

  private async isStreamOpen(api: JetStreamApi): Promise<boolean> {
    const found = await awaitStreamLeader(api, this.stream, neverAborted);
    return 'info' in found && !hasPlaceholderSubject(found.info.config);
  }
}

/** Reads a fence. If it has lost its servers, deletes it, because it would block the subjects and could never be lowered. */
export async function findFenceOrDeleteLost(api: JetStreamApi, stream: string): Promise<FoundFence | undefined> {
  const name = fenceNameOf(stream);
  if (!api.clustered) return await findFence(api, stream);
  const found = await awaitStreamLeader(api, name, neverAborted);
  if (found.kind === 'available' || found.kind === 'unlisted') return parseFence(found.info.config);
  if (!isUnreachable(found)) return undefined;
  // A cluster without a meta leader, or a stalled connection, says nothing about the fence.
  await api.streamNames();
  try {
    await deleteLostStream(api, name, neverAborted, { lossEvidence: found.kind, isAssumedLost: true });
    return undefined;
  } catch (error) {
    if (toBackupError(error).code !== 'changedMeanwhile') throw error;
    return await findFence(api, stream);
  }
}

function warnOfMissingFence(stream: string, cause: string, { emit }: OperationContext): void {
  const text = `The name of stream ${stream} is not reserved. ${withFinalPeriod(cause)} Stop the applications that create the stream.`;
  emit({ kind: 'message', level: 'warning', text });
}

function createOwner(): FenceState['owner'] {
  return { ...identifyProcess(), token: crypto.randomUUID() };
}

function buildFenceConfig({ name: stream, num_replicas, storage, placement }: StreamConfig): StreamConfig {
  const name = fenceNameOf(stream);
  return {
    name,
    description: `Temporary stream with which JetStream Backup keeps clients from creating or opening ${stream} during its restore.`,
    subjects: [name],
    // A publisher whose message reaches the fence must not take it for stored.
    no_ack: true,
    // A replicated stream acknowledges a repeated message ID despite no_ack. This limit rejects every message with a header first.
    max_msg_size: 1,
    max_msgs: 1,
    max_consumers: 1,
    num_replicas: num_replicas || 1,
    storage: storage ?? 'file',
    ...(placement && { placement }),
  };
}

async function createFenceStream(api: JetStreamApi, requested: StreamConfig): Promise<StreamConfig> {
  // Any reservation could be the one that keeps the restore from fitting.
  const { config } = await api.createStream(requested).catch((error: unknown) => {
    if (toBackupError(error).serverCode !== serverCodes.maxBytesRequired) throw error;
    return api.createStream({ ...requested, max_bytes: 1 });
  });
  // A client that finds its stream by subject could otherwise bind to the fence. The fence also works without this consumer.
  const addConsumer = (num_replicas: number) =>
    api.createConsumer(config.name, { durable_name: 'fence', ack_policy: 'explicit', num_replicas });
  // A replicated consumer counts against `max_ha_assets`, but an account can lack the tier for one replica.
  await addConsumer(1)
    .catch((error: unknown) => (toBackupError(error).serverCode === undefined ? undefined : addConsumer(0)))
    .catch(() => undefined);
  return config;
}

/**
 * Returns subjects that overlap those of a stream, and that no client uses, so that publishers get "no responders". If the
 * stream has no wildcard, returns one of its subjects, whose publishers then time out.
 */
function listOverlappingSubjects({ subjects = [] }: StreamConfig): string[] {
  const literals = subjects.map((subject) => subject.replace(/(?<=^|\.)[*>](?=$|\.)/g, '_fence'));
  const unused = literals.filter((subject, index) => subject !== subjects[index]);
  return unused.length > 0 ? [...new Set(unused)] : subjects.slice(0, 1);
}
