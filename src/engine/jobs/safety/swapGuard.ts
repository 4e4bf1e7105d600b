import { hostname } from 'node:os';
import type { StreamObservation } from '../../catalog/judgement/records';
import { createUploadSubject } from '../../config/names/pausedSubject';
import { isBackupError, toBackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import type { Advice } from '../../nextStep';
import type { StreamFigures } from '../../results/runResults';
import { neverAborted } from '../../util/async/abort';
import { maxBigint } from '../../util/bigintBounds';
import { fenceNameOf } from '../../util/fenceName';
import type { ClosedStream, OperationRecord, Replacement } from '../journal/operationRecord';
import { RecordedOperation } from '../journal/recordedOperation';
import { TakenOverError } from '../journal/takeover';
import type { OperationContext } from '../run/operationContext';
import { protectUpdatedStream } from '../server/crashProtection';
import type { KnownServer } from '../server/knownServer';
import { retryWhileUnavailable, withApi } from '../server/withApi';
import type { SafetyBackupRequest } from './createSafetyBackup';
import { withoutStreamIdentity } from './deleteStreamIfUnchanged';
import { Fence, findFenceOrDeleteLost } from './fence';
import { withHomePlacement, type Placement } from './homePlacement';
import { readVerifiedStream, restoreOriginalSubjects, toClosedStream } from './intakePause';
import {
  findClosingObstacle,
  findFenceObstacle,
  findSingleReplicaObstacle,
  type SingleReplicaNeeds,
} from './swapObstacles';

type GuardedTarget = SafetyBackupRequest & { server: KnownServer };

/**
 * Decides when clients may use a stream that is being replaced. Holds the operation's record on disk and its fence on the
 * server, either of which can be missing. The caller must call {@link end} or {@link interrupt}, and can then begin again.
 */
export class SwapGuard {
  /** The server, which the guarded stream does not identify. */
  readonly target: GuardedTarget;
  fence: Fence | undefined;
  /** Whether the fence was raised by an earlier operation, which still needs it if this one fails. */
  isFenceInherited = false;
  /** The highest sequence that an upload may have delivered. Followers and ordered consumers can read a closed stream. */
  readableLastSeq = 0n;
  /** The placement that keeps the stream in its cluster. See `findHomePlacement`. */
  home: Placement | undefined;
  private record: RecordedOperation | undefined;
  private isClosingDisabled = false;

  constructor(
    request: GuardedTarget,
    readonly stream: string,
    private readonly ctx: OperationContext,
  ) {
    this.target = withoutStreamIdentity(request, stream);
  }

  /** Whether another run can finish the operation after {@link interrupt}. Otherwise, it must be repeated. */
  get hasRecord(): boolean {
    return this.record !== undefined;
  }

  /** Writes the record. Call this before the first write to the server. @throws BackupError `fileAccess`, `diskFull` */
  async beginRecord(
    details: Pick<OperationRecord, 'kind' | 'server' | 'original' | 'replacement' | 'isRepair' | 'isRecreation'>,
  ): Promise<void> {
    const { safetyFolder, settings, resolves, run } = this.target;
    this.record = await RecordedOperation.begin(safetyFolder, {
      ...details,
      context: settings.context,
      stream: this.stream,
      ...(resolves && { resolves }),
      wave: this.ctx.wave?.id,
      run: run?.id,
    });
    await run?.mark([this.stream]);
  }

  /**
   * Takes an abandoned fence over, or else creates one if that is possible.
   *
   * @param config The configuration that the stream will be restored with.
   * @param original The existing stream, or its state if it cannot be paused.
   * @throws BackupError `changedMeanwhile` if another operation is working on the stream.
   */
  async acquireFence(config: StreamConfig, original: ClosedStream | 'missing' | 'lost'): Promise<void> {
    const { target, stream, ctx } = this;
    const operation = target.resolves?.id ?? this.record?.id ?? '';
    await withApi(target, ctx.signal, async (api) => {
      if (!api.rules.supportsClosedUpload) return;
      const found = await orDenial(findFenceOrDeleteLost(api, stream));
      if (isBackupError(found)) return;
      if (found !== undefined) {
        await Fence.awaitAbandoned(api, found, ctx);
        this.fence = await Fence.takeOver(target, found, ctx);
        this.isFenceInherited = this.fence.isRaised;
        this.home ??= found.state.home;
      } else {
        const obstacle =
          (await findClosingObstacle(api, config)) ??
          (await findFenceObstacle(api, config, { isMissing: original === 'missing', listing: ctx.wave?.listing }));
        if (obstacle === undefined)
          this.fence = await Fence.create(target, withHomePlacement(config, this.home), operation, ctx);
      }
      if (original === 'missing' && this.isFenceInherited) return;
      const closed = typeof original === 'string' ? undefined : original;
      await this.fence?.record(api, { operation, phase: 'original', closed, home: this.home });
    });
  }

  /** Stores where the stream is saved, and what will replace it. Throws if that cannot be stored. */
  async recordBackups(savedIn: string | undefined, replacement: Replacement | undefined): Promise<void> {
    const { fence } = this;
    await this.record?.addBackups(savedIn, replacement);
    if (fence === undefined || savedIn === undefined) return;
    const safetyBackup = { path: savedIn, host: hostname() };
    await withApi(this.target, this.ctx.signal, (api) => fence.record(api, { safetyBackup }));
  }

  /** Records that the original no longer exists. Never throws. */
  async markDeleted(): Promise<void> {
    await this.record?.markDeleted();
  }

  readonly markReadable = (lastSeq: bigint): void => {
    this.readableLastSeq = maxBigint(this.readableLastSeq, lastSeq);
  };

  /** Makes all uploads open, because the server has rejected an update of the stream. */
  disableClosing(): void {
    this.isClosingDisabled = true;
  }

  /** Call this before each destructive request. @throws TakenOverError */
  readonly assertOwner = async (api: JetStreamApi): Promise<void> => {
    await this.fence?.assertOwned(api);
    if (await this.record?.isTakenOver()) throw new TakenOverError(this.stream);
  };

  /** Frees the HA assets of this fence and of the others in its wave. Returns false if there is no fence. Never throws. */
  readonly shrinkFences = async (): Promise<boolean> => {
    const fences = [...(this.ctx.wave?.fences ?? (this.fence ? [this.fence] : []))];
    return (await Promise.all(fences.map((fence) => fence.shrink()))).includes(true);
  };

  /** Returns whether another process is known to have taken the operation over. Never throws. */
  async isTakenOver(): Promise<boolean> {
    return await withApi(this.target, neverAborted, this.assertOwner).then(
      () => false,
      (error: unknown) => error instanceof TakenOverError,
    );
  }

  /**
   * Prepares the fence for an upload, and returns the configuration with which the stream accepts no message. Returns
   * undefined if the stream must be uploaded as it is.
   *
   * @param singleReplica Present if the stream should be uploaded with one replica.
   */
  async close(
    config: StreamConfig,
    lastSeq: bigint,
    singleReplica: SingleReplicaNeeds | undefined,
    signal: AbortSignal,
  ): Promise<StreamConfig | undefined> {
    const { fence, record, target } = this;
    // Without either, no other process could open the stream after a kill.
    if (fence === undefined && record === undefined && target.resolves === undefined) return undefined;
    return await withApi(target, signal, async (api) => {
      await this.assertOwner(api);
      await record?.markVerified(undefined);
      await fence?.record(api, { phase: 'uploading', closed: undefined });
      if (this.isClosingDisabled || (await findClosingObstacle(api, config)) !== undefined)
        return await fence?.lower(api).then(() => undefined);
      if (fence?.isRaised === false) await fence.raise(api, config);
      const isSingle = singleReplica && (await this.canScaleUp(api, config, singleReplica));
      return { ...config, subjects: [createUploadSubject(lastSeq)], ...(isSingle && { num_replicas: 1 }) };
    });
  }

  /**
   * Gives an upload its subjects. Ignores cancellation, and waits for an unreachable server to return.
   *
   * @param uploaded The result of {@link close}.
   * @param verified Present if the upload has passed its checks, so that another process may open it too.
   * @returns Whether the stream is protected from a crash of its server.
   * @throws BackupError `streamNotFound` if the upload no longer exists as it was checked.
   */
  async open(
    config: StreamConfig,
    uploaded: StreamConfig,
    verified?: { state: StreamFigures; observations: StreamObservation[] | undefined },
  ): Promise<boolean> {
    const { fence, record, target, stream } = this;
    const closed = toClosedStream(config, uploaded.subjects?.[0] ?? '', verified?.state);
    let wasLowered = false;
    const openOnce = async (api: JetStreamApi) => {
      if (!wasLowered) await this.assertOwner(api);
      const { created } = await readVerifiedStream(api, closed);
      if (!wasLowered) {
        if (verified?.observations)
          await record?.markVerified({ closed, created, observations: verified.observations });
        if (verified) await fence?.record(api, { phase: 'verified', closed });
        await fence?.lower(api);
        wasLowered = true;
      }
      // A client that declares the stream may open it first.
      if (!(await restoreOriginalSubjects(api, config, closed.pausedSubject))) await readVerifiedStream(api, closed);
      return await protectUpdatedStream(api, stream, this.ctx.emit);
    };
    try {
      return await retryWhileUnavailable(target, `Stream ${stream} will be opened`, this.ctx.emit, () =>
        withApi(target, neverAborted, openOnce),
      );
    } catch (error) {
      if (toBackupError(error).code === 'serverError') this.disableClosing();
      throw error;
    }
  }

  /** Removes the fence and the record. Never throws, and returns a warning if the fence remains. */
  async end({ keepsFence = false } = {}): Promise<Advice[]> {
    if (keepsFence) await this.fence?.abandon();
    const warning = keepsFence ? undefined : await this.fence?.remove();
    await this.record?.end();
    this.fence = undefined;
    this.record = undefined;
    return warning === undefined ? [] : [warning];
  }

  /** Leaves the fence and the record for the process that resolves the operation. Never throws. */
  async interrupt(): Promise<void> {
    await this.fence?.abandon();
    await this.record?.interrupt(this.fence?.token);
  }

  private async canScaleUp(api: JetStreamApi, config: StreamConfig, needs: SingleReplicaNeeds): Promise<boolean> {
    if ((await findSingleReplicaObstacle(api, config, needs)) !== undefined) return false;
    if (this.fence?.current === undefined || config.placement?.cluster || !api.isHandledLocally) return true;
    // A supercluster puts one replica into the client's cluster, even if only another cluster has room for all of them.
    const { cluster } = await api.streamInfo(fenceNameOf(this.stream));
    return cluster?.name === api.server.clusterName;
  }
}
