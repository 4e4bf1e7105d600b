import { mirrorAndSourcesOf } from '../../../../config/names/origins';
import { isAccountLimit, isOutOfSpace } from '../../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { isConsumerIncomplete, isStalledRestore, isTooLargeToPlace } from '../../../../nats/api/serverTexts';
import { offlineDetectionTimeoutMs } from '../../../../nats/cluster/replicaHealth';
import type { StreamRestoreResult } from '../../../../results/runResults';
import type { RestoreTaskFailure } from '../../../../transfer/threads/transferTasks';
import { isFailedDial, maxOutageRetries } from '../../../server/outages';
import { mayIgnoreTtls } from '../../checks/limitRemovals';
import { reservedBytesOf, type UploadVariant } from '../../checks/listUploadVariants';
import {
  hasEquivalentV1,
  isFasterAsV1,
  raiseEndDuringUpload,
  withConversion,
  withCopy,
  type UploadedStream,
} from '../../plan/copyUpload';
import { describeConversion, mayDropByTtl } from '../../plan/effects/describeUploadLoss';
import { describeForgottenMessageIds, isConvertedForMessageIds } from '../../plan/messageIds';
import { listDurableConsumers, type PlannedStream } from '../../plan/restorePlan';
import { SpaceProbe } from '../../plan/space/spaceProbe';

/** Maximum number of times that an upload is repeated because a client's consumer made it fail. */
const maxConsumerRetries = 2;

/** The next upload of a stream, and the sentence that announces it. */
export interface Retry {
  attempt: UploadedStream;
  text: string;
  /** The sentence that explains the failure, if its error does not. */
  cause?: string;
  /** True if an earlier retry has announced this upload. A worker dials once a second during an outage. */
  isAnnounced?: boolean;
}

/**
 * Chooses the archive format and the `max_bytes` for each upload of one stream.
 *
 * A V2 upload has two faults that a V1 upload lacks. With `sync_interval: always`, the server flushes each message, and aborts
 * once a chunk has waited for 5 seconds. And 30 seconds after its start, a clustered server deletes the consumers of an upload
 * that is still running (`checkForOrphans`).
 */
export class UploadAttempts {
  private hasStalled = false;
  private hasLostConsumers = false;
  private consumerFailures = 0;
  private outages = 0;
  private hasAnnouncedOutage = false;
  /** Time by which the cluster reports the server of an unstarted upload as offline, on the `performance.now()` clock. */
  private offlineDeadline: number | undefined;

  constructor(
    private readonly api: JetStreamApi,
    private readonly planned: UploadedStream,
    private readonly followsDeletion: boolean,
  ) {}

  /**
   * Prefers V1 if V2 would lose messages or their IDs, if a failure would be costly, or if V1 is faster. Otherwise, a stream starts
   * as V2, which keeps the files of a stream that a standalone server skipped at its start.
   *
   * @param isDiskSlow Whether another upload of the run has stalled.
   */
  async chooseFirst(isDiskSlow: boolean): Promise<UploadedStream> {
    const { api, planned } = this;
    const { upload, v1Variants = [] } = planned;
    // The leftover of a follower cannot be paused, so a stall would allow no second attempt.
    const hasOneAttempt = mirrorAndSourcesOf(upload.config).length > 0 && !this.followsDeletion;
    if (mayDropByTtl(upload) || (isDiskSlow && hasOneAttempt))
      return (await this.convertIfFitting(v1Variants)) ?? planned;
    // Only the upload shows whether a cluster has room on top of `max_bytes`, and an open leftover may block the next attempt.
    const canTryInCluster = upload.openConfig !== undefined || reservedBytesOf(upload.config) === 0;
    const isAtRisk =
      this.followsDeletion ||
      isConvertedForMessageIds(planned) ||
      (api.clustered && canTryInCluster && listDurableConsumers(upload).length > 0);
    const isFaster = isFasterAsV1(planned) && (api.clustered ? canTryInCluster : upload.conditions?.hasNoStoredFiles);
    // V1 would get the temporary retention that this user cannot set back.
    if (!(isAtRisk || isFaster) || upload.conditions?.isUpdateDenied || !hasEquivalentV1(planned)) return planned;
    return (await this.convertIfFitting(v1Variants.slice(0, 1))) ?? planned;
  }

  /** Returns the upload that may succeed after a failed one that left nothing, or undefined if there is none. */
  async chooseAfterFailure(failed: UploadedStream, failure: RestoreTaskFailure): Promise<Retry | undefined> {
    const variants = this.selectSmallerVariants(failed, failure);
    if (variants.length > 0) return { attempt: { ...failed, variants }, text: 'Retrying with a temporary max_bytes.' };
    const { summary, usesSmallBlocks, openConfig } = failed.upload;
    // An open stream may have acknowledged messages before the server deleted it, and a success would hide that.
    if (openConfig && isConsumerIncomplete(failure.error) && ++this.consumerFailures <= maxConsumerRetries)
      return { attempt: failed, text: 'A client was changing that consumer. Uploading the stream again.' };
    if (summary.format === 'v1' && !usesSmallBlocks && isStalledRestore(failure.error)) {
      this.hasStalled = true;
      return retryInSmallBlocks(failed);
    }
    if (this.isConverted(failed)) return mayDependOnFormat(failed, failure) ? this.retryAsV2() : undefined;
    if (this.hasStalled || summary.format !== 'v2' || !isStalledRestore(failure.error)) return undefined;
    this.hasStalled = true;
    const converted = await this.convertIfFitting(this.planned.v1Variants ?? []);
    return converted ? { attempt: converted, text: 'Retrying as a V1 archive.' } : this.retryAsV2();
  }

  /** Returns the same upload again, unless outages keep interrupting it. */
  chooseAfterOutage(failed: UploadedStream, { error }: RestoreTaskFailure): Retry | undefined {
    // Silence takes long to detect, and recurs if the link is too slow, so it gets one retry.
    const isSilence = error.code === 'stalled' || error.code === 'timeout';
    if (!isFailedDial(error)) this.outages += isSilence ? maxOutageRetries - 1 : 1;
    const isAnnounced = this.hasAnnouncedOutage && isFailedDial(error);
    this.hasAnnouncedOutage = true;
    return this.outages > maxOutageRetries ? undefined : { attempt: failed, text: 'Uploading it again.', isAnnounced };
  }

  /** Returns the same upload again, for as long as the cluster can assign it to a crashed server. */
  chooseAfterUnstarted(failed: UploadedStream): Retry | undefined {
    this.offlineDeadline ??= performance.now() + offlineDetectionTimeoutMs;
    if (performance.now() > this.offlineDeadline) return undefined;
    const cause = `The cluster assigned the restore of stream ${failed.name} to a server that does not respond.`;
    return { attempt: failed, cause, text: 'Requesting it again.' };
  }

  /** Returns true for the first upload whose consumers a new cluster may have deleted. A server does that only once. */
  shouldRepeat({ upload }: UploadedStream, { differences }: StreamRestoreResult): boolean {
    if (this.hasLostConsumers || !this.api.clustered || upload.summary.format !== 'v2') return false;
    this.hasLostConsumers =
      upload.summary.consumers.length > 0 && differences.some(({ kind }) => kind === 'missingConsumer');
    return this.hasLostConsumers;
  }

  /** Returns how a successful upload differs from the planned one. */
  describeChanges(restored: UploadedStream): string[] {
    const changes = this.isConverted(restored) ? describeConversion(this.planned.upload) : [];
    const cause = mayDropByTtl(this.planned.upload)
      ? 'It was uploaded as a V1 archive, which keeps the messages whose Nats-TTL has passed.'
      : "It was uploaded as a V1 archive, because the server's disk was too slow for V2.";
    const wasRepeated = this.hasStalled || this.hasLostConsumers || this.consumerFailures > 0 || this.outages > 0;
    const mayRepeat = wasRepeated && restored.expected.consumers > 0;
    return [
      ...(changes.length > 0 ? [[cause, ...changes].join(' ')] : []),
      ...(isConvertedForMessageIds(this.planned) ? describeForgottenMessageIds(restored.upload) : []),
      ...(mayRepeat
        ? ['It was uploaded again, so clients that were reading it may have received some messages twice.']
        : []),
    ];
  }

  private isConverted({ upload }: UploadedStream): boolean {
    return upload.summary.format !== this.planned.upload.summary.format;
  }

  private retryAsV2(): Retry {
    const { planned } = this;
    return this.hasStalled ? retryInSmallBlocks(planned) : { attempt: planned, text: 'Retrying as a V2 archive.' };
  }

  private async convertIfFitting(candidates: readonly UploadVariant[]): Promise<UploadedStream | undefined> {
    const { planned } = this;
    const { preparedV1, summary, config, openConfig } = planned.upload;
    // Only a closed upload is known to allow the update that sets a relaxed `max_age` back.
    if (!openConfig && Number(config.max_age) > 0 && mayIgnoreTtls({ ...summary, format: 'v1' }, config))
      return undefined;
    const variants = await this.skipOversized(candidates);
    if (variants.length === 0) return undefined;
    const prepared = preparedV1 && raiseEndDuringUpload(withCopy(planned, preparedV1), summary.lastSeq);
    return { ...(prepared ?? withConversion(planned)), variants };
  }

  /** Tests a standalone server's space. A cluster has no dry run, so there only the upload shows whether a variant fits. */
  private async skipOversized(variants: readonly UploadVariant[]): Promise<UploadVariant[]> {
    const { config } = this.planned.upload;
    if (this.api.clustered || reservedBytesOf(config) === 0) return [...variants];
    const probe = new SpaceProbe(this.api);
    for (const [index, { peakBytes }] of variants.entries())
      if ((await probe.test(config, peakBytes).catch(() => undefined))?.kind !== 'full') return variants.slice(index);
    return [];
  }

  /** Returns the variants that may avoid a failure for lack of space, which a probe cannot always predict. */
  private selectSmallerVariants(
    { variants: [failed, ...others] = [] }: PlannedStream,
    { error, step }: RestoreTaskFailure,
  ): UploadVariant[] {
    if (failed === undefined || !(isOutOfSpace(error.serverCode) || isTooLargeToPlace(error))) return [];
    // A server that accepts the request has space for the requested `max_bytes`, so only the archive did not fit.
    if (step !== 'asked') return others.filter(({ uploadBytes }) => uploadBytes < failed.uploadBytes);
    return this.followsDeletion ? others : [];
  }
}

function retryInSmallBlocks(planned: UploadedStream): Retry {
  const attempt = { ...planned, upload: { ...planned.upload, usesSmallBlocks: true as const } };
  return { attempt, text: 'Retrying in small blocks, which takes longer.' };
}

/** Returns false for the failures that any archive would meet, such as a taken name or a lost connection. */
function mayDependOnFormat({ upload }: UploadedStream, { error, step }: RestoreTaskFailure): boolean {
  const { code, serverCode } = error;
  // A conversion reads the same file as a V2 upload, and a copy is a file of its own.
  if (code !== 'serverError')
    return upload.conversion
      ? ['internal', 'limitExceeded', 'outOfResources'].includes(code)
      : code === 'fileAccess' || code.startsWith('archive');
  return isOutOfSpace(serverCode) || isTooLargeToPlace(error) || (step !== 'asked' && !isAccountLimit(serverCode));
}
