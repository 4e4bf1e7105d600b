import type { StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { OperationContext } from '../../run/operationContext';
import { connectedClusterOf, findHomePlacement, withHomePlacement, type Placement } from '../../safety/homePlacement';
import { awaitStreamLeader } from '../../server/streamAvailability';
import { withApi, type ServerTarget } from '../../server/withApi';
import { listUploadVariants, minPeakBytesOf, reservedBytesOf } from '../checks/listUploadVariants';
import { probePlacement, probeServerRules } from '../plan/probePlacement';
import type { PlannedStream } from '../plan/restorePlan';
import {
  describeUncheckedSpace,
  estimateSafetyBackup,
  noRollbackSpaceError,
  serverFullError,
} from '../plan/space/planSpace';
import { listServers, probeKeyOf, SpaceProbe, storageTypeOf, type ProbeResult } from '../plan/space/spaceProbe';

/** Allowance for the removed messages in the first and last block of a V1 archive. A block holds up to 8 MiB. */
export const blockAllowanceBytes = 16 * 1024 * 1024;

/** The unreserved storage that one restore needs on each of its servers. */
interface SpaceNeed {
  config: StreamConfig;
  bytes: number;
  isRollback: boolean;
}

/**
 * Checks that the servers will have space for the replacement of a stream, and for its rollback, once the stream is
 * deleted. The plans of both have checked the account. Each method throws `serverError` if one does not fit.
 */
export class ReplacementSpace {
  /** The placement that keeps the stream in its cluster, if it needs one. {@link checkEstimate} sets it. */
  home: Placement | undefined;
  /** Largest need that requires no further test, by {@link probeKeyOf}. */
  private readonly checkedBytes = new Map<string, number>();

  constructor(
    private readonly target: ServerTarget,
    private readonly stream: string,
    private readonly ctx: OperationContext,
  ) {}

  /**
   * Checks before the safety backup, whose size is still an estimate. Also tests a generous size, so that
   * {@link checkSafetyBackup} normally sends no request while publishers are waiting.
   *
   * @param planned The replacement. Undefined if it is a part of the safety backup.
   * @param successor The configuration of the replacement. Default: that of the existing stream.
   */
  async checkEstimate(planned: PlannedStream | undefined, successor: StreamConfig | undefined): Promise<void> {
    if (planned?.unanswered === true) return;
    await this.withLiveStream(async (api, live) => {
      await this.checkServers(api, live, successor ?? live.config, planned);
      const probe = new SpaceProbe(api, this.ctx.emit);
      const needs = listNeeds(planned, false);
      const variants =
        planned === undefined
          ? listUploadVariants(estimateSafetyBackup(live, api.rules), api.rules, false)
          : planned.rollbackVariants;
      if (variants !== undefined) {
        const { config, state } = live;
        const bytes = minPeakBytesOf(variants);
        needs.push({ config, bytes, isRollback: true });
        const generous = Math.max(bytes, 2 * state.bytes + blockAllowanceBytes);
        const result = await this.test(api, probe, live, config, generous);
        if (result.kind === 'fits') this.checkedBytes.set(probeKeyOf(config), generous);
      }
      await this.assertFit(api, probe, live, needs);
    });
  }

  /**
   * Checks with the exact sizes.
   *
   * @param rollback The planned restore of the safety backup. Undefined if the stream is damaged and has none.
   */
  async checkSafetyBackup(planned: PlannedStream, rollback: PlannedStream | undefined): Promise<void> {
    const needs = [...listNeeds(planned, false), ...listNeeds(rollback, true)];
    if (needs.every((need) => this.isChecked(need))) return;
    await this.withLiveStream((api, live) => this.assertFit(api, new SpaceProbe(api, this.ctx.emit), live, needs));
  }

  /** Skips `work` for a stream that is missing or has no leader, because its deletion fails anyway. */
  private async withLiveStream(work: (api: JetStreamApi, live: StreamInfo) => Promise<void>): Promise<void> {
    await withApi(this.target, this.ctx.signal, async (api) => {
      const availability = await awaitStreamLeader(api, this.stream, this.ctx.signal);
      if (availability.kind === 'available') await work(api, availability.info);
    });
  }

  private async checkServers(
    api: JetStreamApi,
    live: StreamInfo,
    config: StreamConfig,
    planned: PlannedStream | undefined,
  ): Promise<void> {
    const chosen = (await probeServerRules(api, config, this.ctx.emit)) ?? connectedClusterOf(api);
    this.home = findHomePlacement(live, config, chosen);
    if (this.home === undefined) return;
    const probe = planned?.needsPlacementProbe ? probePlacement : probeServerRules;
    await probe(api, withHomePlacement(config, this.home), this.ctx.emit);
  }

  private test(api: JetStreamApi, probe: SpaceProbe, live: StreamInfo, config: StreamConfig, bytes: number) {
    const placed = { ...live, config: withHomePlacement(live.config, this.home) };
    return testAfterDeletion(api, probe, placed, withHomePlacement(config, this.home), bytes);
  }

  private async assertFit(api: JetStreamApi, probe: SpaceProbe, live: StreamInfo, needs: SpaceNeed[]): Promise<void> {
    for (const need of needs) {
      if (this.isChecked(need)) continue;
      const { config, bytes, isRollback } = need;
      const result = await this.test(api, probe, live, config, bytes);
      if (result.kind === 'full') {
        const error = serverFullError(config, bytes);
        throw isRollback ? noRollbackSpaceError(this.stream, error) : error;
      }
      if (result.kind === 'unknown')
        this.ctx.emit({ kind: 'message', level: 'warning', text: describeUncheckedSpace(this.stream, result.reason) });
      this.checkedBytes.set(probeKeyOf(config), result.kind === 'fits' ? bytes : Infinity);
    }
  }

  private isChecked({ config, bytes }: SpaceNeed): boolean {
    return bytes <= (this.checkedBytes.get(probeKeyOf(config)) ?? 0);
  }
}

function listNeeds(planned: PlannedStream | undefined, isRollback: boolean): SpaceNeed[] {
  const { upload, variants } = planned ?? {};
  return upload && variants ? [{ config: upload.config, bytes: minPeakBytesOf(variants), isRollback }] : [];
}

/** Tests whether a stream like `config` could reserve `bytes` once `live` no longer reserves or stores anything. */
async function testAfterDeletion(
  api: JetStreamApi,
  probe: SpaceProbe,
  live: StreamInfo,
  config: StreamConfig,
  bytes: number,
): Promise<ProbeResult> {
  if (storageTypeOf(config) !== storageTypeOf(live.config)) return await probe.test(config, bytes);
  const freedBytes = reservedBytesOf(live.config);
  const extraBytes = bytes - freedBytes;
  if (!api.clustered) return await probe.test(config, extraBytes);
  const ownServers = listServers(live);
  if (extraBytes <= 0 && probeKeyOf(config) === probeKeyOf(live.config)) return { kind: 'fits', servers: ownServers };
  let result = await probe.test(config, extraBytes);
  // The stream's own messages may be what keeps the cluster from placing the probe.
  if (result.kind === 'full' && live.state.bytes > freedBytes)
    result = await probe.test(config, extraBytes, bytes - live.state.bytes);
  // The deletion frees nothing on other servers.
  if (result.kind === 'fits' && freedBytes > 0 && !result.servers.every((name) => ownServers.includes(name)))
    result = await probe.test(config, bytes);
  if (result.kind !== 'full' || result.isAccountLimit !== true) return result;
  return { kind: 'unknown', reason: "The account's limit leaves no space for a test while the stream exists." };
}
