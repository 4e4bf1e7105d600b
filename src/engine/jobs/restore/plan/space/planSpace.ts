import { BackupError, toBackupError, toPlainError } from '../../../../errors';
import type { StreamConfig, StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import type { ServerRules } from '../../../../nats/api/serverRules';
import { throwIfAborted } from '../../../../util/async/abort';
import { mapYielding, EventLoopYielder } from '../../../../util/async/eventLoopYielder';
import { formatBytes } from '../../../../util/text/format';
import { isUnusedStream } from '../../../server/emptyStreams';
import { checkQuota, storageTermsOf } from '../../checks/checkQuota';
import { describeRelaxedLimit } from '../../checks/findRelaxedLimits';
import { minPeakBytesOf, reservedBytesOf, type UploadVariant } from '../../checks/listUploadVariants';
import { computeReplicaBytes, type SizedStream } from '../../checks/storedBytes';
import type { TargetServer } from '../../checks/targetServer';
import { rejectPlannedStream, toSizedStream, uploadsOf, type PlannedStream, type RestoreRequest } from '../restorePlan';
import { SpaceProbe, storageTypeOf } from './spaceProbe';

/**
 * Checks that the account could take back the stream that `planned` replaces, and adds `rollbackVariants`.
 *
 * @param live The stream that is replaced, if any.
 */
export function planRollbackSpace(
  planned: PlannedStream,
  live: StreamInfo | undefined,
  { acceptDamaged = [], isTrial }: RestoreRequest,
  server: TargetServer,
): PlannedStream {
  if (planned.action !== 'restore' || live === undefined || isTrial === true) return planned;
  // These streams may get no safety backup. If they do, that backup is checked before the deletion.
  if (isUnusedStream(live) || acceptDamaged.includes(planned.name)) return planned;
  try {
    return { ...planned, rollbackVariants: checkQuota(estimateSafetyBackup(live, server.rules), server) };
  } catch (error) {
    return rejectPlannedStream(planned, noRollbackSpaceError(planned.name, toBackupError(error)));
  }
}

/** Returns a lower bound for the size of a stream's safety backup. A V1 archive can also contain removed messages. */
export function estimateSafetyBackup({ config, state }: StreamInfo, { archiveFormat }: ServerRules): SizedStream {
  const { messages, bytes } = state;
  return {
    config,
    state,
    summary: { format: archiveFormat, messages, bytes, uncompressedBytes: bytes, archiveBytes: 0 },
  };
}

/**
 * Checks the streams of a plan against the storage of a standalone server, in their order, and warns about each
 * temporary `max_bytes`. A cluster has no dry run, so its servers are tested when the plan runs.
 *
 * @param existing The streams of the account.
 */
export async function planServerSpace(
  api: JetStreamApi,
  streams: readonly PlannedStream[],
  { askServer, plannedEarlier = [] }: RestoreRequest,
  existing: readonly StreamInfo[],
  signal: AbortSignal,
): Promise<PlannedStream[]> {
  if (api.clustered || askServer === false) return await mapYielding(streams, withVariantWarnings);
  const forecast = new StorageForecast(api, existing);
  for (const upload of uploadsOf(plannedEarlier)) forecast.add(toSizedStream(upload));
  const yielder = new EventLoopYielder();
  const checked: PlannedStream[] = [];
  for (const planned of streams) {
    await yielder.yieldIfDue();
    throwIfAborted(signal, "Checking the server's free storage");
    checked.push(withVariantWarnings(await forecast.plan(planned)));
  }
  return checked;
}

function withVariantWarnings(planned: PlannedStream): PlannedStream {
  const limits = planned.action === 'restore' ? (planned.variants?.[0]?.limits ?? []) : [];
  return { ...planned, warnings: [...planned.warnings, ...limits.map(describeRelaxedLimit)] };
}

/** The forecast for one storage type, in bytes. */
interface StorageTotals {
  /** Reservations that the planned streams add to those on the server now. */
  addedReservations: number;
  /** Size of the account's messages, including the planned streams, minus the account's reservations on the server now. */
  unreservedUsage: number;
  /** Largest additional reservation that the server has accepted, or -1. */
  knownFree: number;
}

/** Tracks the storage of a standalone server as the streams of a plan are restored one after another. */
class StorageForecast {
  private readonly totals: Record<'file' | 'memory', StorageTotals> = {
    file: { addedReservations: 0, unreservedUsage: 0, knownFree: -1 },
    memory: { addedReservations: 0, unreservedUsage: 0, knownFree: -1 },
  };
  private readonly existing = new Map<string, StreamInfo>();
  private readonly probe: SpaceProbe;
  /** Reason why the server cannot be tested. Every size then counts as fitting. */
  private unknownReason: string | undefined;

  constructor(
    private readonly api: JetStreamApi,
    existing: readonly StreamInfo[],
  ) {
    this.probe = new SpaceProbe(api);
    for (const info of existing) {
      this.existing.set(info.config.name, info);
      this.totalsOf(info.config).unreservedUsage += info.state.bytes - reservedBytesOf(info.config);
    }
  }

  /** Counts a stream as restored, in place of an existing stream of its name. */
  add(stream: SizedStream): void {
    const live = this.existing.get(stream.config.name);
    if (live !== undefined) {
      this.totalsOf(live.config).addedReservations -= reservedBytesOf(live.config);
      this.totalsOf(live.config).unreservedUsage -= live.state.bytes;
    }
    this.totalsOf(stream.config).addedReservations += reservedBytesOf(stream.config);
    this.totalsOf(stream.config).unreservedUsage += computeReplicaBytes(stream);
  }

  /** Returns the stream with the variants that fit and counts it as restored, or rejects it. */
  async plan(planned: PlannedStream): Promise<PlannedStream> {
    const { name, action, upload, variants, rollbackVariants } = planned;
    if (action !== 'restore' || upload === undefined || variants === undefined) return planned;
    const reject = (error: BackupError): PlannedStream => ({
      ...planned,
      action: 'refused',
      error: toPlainError(error),
    });
    const stream = toSizedStream(upload);
    const fitting = await this.skipOversized(stream, variants);
    if (fitting.length === 0) return reject(this.createFullError(stream, variants));
    const live = this.existing.get(name);
    if (live !== undefined && rollbackVariants !== undefined) {
      const original = estimateSafetyBackup(live, this.api.rules);
      if ((await this.skipOversized(original, rollbackVariants)).length === 0)
        return reject(noRollbackSpaceError(name, this.createFullError(original, rollbackVariants)));
    }
    this.add(stream);
    const reason = live && this.unknownReason;
    const unchecked = reason === undefined ? [] : [describeUncheckedSpace(name, reason)];
    return { ...planned, variants: fitting, warnings: [...planned.warnings, ...unchecked] };
  }

  /** Returns the variants from the first one that fits. */
  private async skipOversized(stream: SizedStream, variants: readonly UploadVariant[]): Promise<UploadVariant[]> {
    const { config } = stream;
    const { addedReservations, unreservedUsage } = this.totalsOf(config);
    const live = this.existing.get(config.name);
    const freed = live !== undefined && storageTypeOf(live.config) === storageTypeOf(config) ? live : undefined;
    const incomingBytes = this.computeIncomingBytes(stream);
    // This test counts the reservations of other accounts as used, so it applies only if a failure would cost a stream.
    if (live !== undefined && incomingBytes > 0) {
      if (!(await this.canReserve(config, unreservedUsage - (freed?.state.bytes ?? 0) + incomingBytes))) return [];
    }
    const others = addedReservations - (freed === undefined ? 0 : reservedBytesOf(freed.config));
    for (const [index, { peakBytes }] of variants.entries())
      if (await this.canReserve(config, others + peakBytes)) return variants.slice(index);
    return [];
  }

  /** Returns the bytes of an upload that must fit next to the messages that the server stores. */
  private computeIncomingBytes(stream: SizedStream): number {
    if (stream.summary.format === 'v2') return computeReplicaBytes(stream);
    return this.api.rules.restoreCountsCompressedBytes ? stream.summary.archiveBytes : 0;
  }

  private createFullError(stream: SizedStream, variants: readonly UploadVariant[]): BackupError {
    return serverFullError(stream.config, Math.max(minPeakBytesOf(variants), this.computeIncomingBytes(stream)));
  }

  private async canReserve(config: StreamConfig, bytes: number): Promise<boolean> {
    const totals = this.totalsOf(config);
    // A server whose limit was lowered below its reservations rejects even 0 bytes.
    const needed = Math.max(0, bytes);
    if (this.unknownReason !== undefined || needed <= totals.knownFree) return true;
    // Testing twice the size first keeps the number of requests logarithmic in the number of streams.
    for (const tested of [2 * needed, needed]) {
      const result = await this.probe.test(config, tested);
      if (result.kind === 'full') continue;
      if (result.kind === 'fits') totals.knownFree = tested;
      else this.unknownReason = result.reason;
      return true;
    }
    return false;
  }

  private totalsOf(config: StreamConfig): StorageTotals {
    return this.totals[storageTypeOf(config)];
  }
}

/** @param bytes The storage that the restore needs on each server. */
export function serverFullError(config: StreamConfig, bytes: number): BackupError {
  const { storageType, setting, code } = storageTermsOf(config);
  const text =
    `Stream ${config.name} needs ${formatBytes(bytes)} of ${storageType} for its restore, but the server has less left after ` +
    `what other streams store or reserve (${code}). Raise the server's ${setting}, or lower max_bytes of a stream.`;
  return new BackupError('serverError', text, { serverCode: code });
}

/** Explains that `cause` concerns the existing stream instead of its replacement. */
export function noRollbackSpaceError(stream: string, cause: BackupError): BackupError {
  const text = `Stream ${stream} cannot be replaced safely, because a rollback to its current contents would not fit.`;
  return new BackupError(cause.code, `${text} ${cause.message}`, cause);
}

export function describeUncheckedSpace(stream: string, reason: string): string {
  return `The server's free storage was not checked. If it is too small, stream ${stream} is deleted and neither restored nor rolled back. ${reason}`;
}
