import { setTimeout as delay } from 'node:timers/promises';
import { createProbeName } from '../../../../config/names/probeName';
import { toBackupError } from '../../../../errors';
import type { StreamConfig, StreamInfo } from '../../../../model';
import { isOutOfSpace, serverCodes } from '../../../../nats/api/apiRequest';
import { assertMayDelete, dryRunReservation } from '../../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { isTooLargeToPlace } from '../../../../nats/api/serverTexts';
import { generateUnusedName } from '../../../../nats/connection/readOnly';
import type { Emit } from '../../../../progress';
import { describeStreamPlacement } from '../../checks/checkPlacement';
import { deleteProbe } from './deleteProbe';

/** Time until a cluster's placement reflects a deletion. A server reports its free storage at most once a second. */
export const storageReportDelayMs = 1200;

export type ProbeResult =
  /** `servers` names the servers of a cluster that had the space. */
  | { kind: 'fits'; servers: string[] }
  /** `isAccountLimit` is set if a cluster rejected the size for the account, before it considered any server. */
  | { kind: 'full'; isAccountLimit?: true }
  | { kind: 'unknown'; reason: string };

/**
 * Tests whether more storage could be reserved. Only the system account can read a server's limits and the reservations
 * of other accounts. A standalone server has a dry run. In a cluster, each test creates and deletes an empty stream.
 */
export class SpaceProbe {
  /** Time on the `performance.now()` clock until which a cluster may still count a deleted stream. */
  private staleUntil = performance.now() + storageReportDelayMs;

  /** @param emit Receives the warning about a stream that remains in a cluster. */
  constructor(
    private readonly api: JetStreamApi,
    private readonly emit: Emit = () => undefined,
  ) {}

  /**
   * Tests whether a stream with the storage type, replicas and placement of `config` could reserve `bytes`. Never throws.
   *
   * @param unusedBytes The part of `bytes` that a cluster's servers must also have free of messages. Placement counts the
   * greater of the stored and the reserved bytes, but an update or an upload counts only the reserved ones.
   */
  async test(config: StreamConfig, bytes: number, unusedBytes = bytes): Promise<ProbeResult> {
    const clamp = (value: number, min: number) => Math.min(Math.max(value, min), Number.MAX_SAFE_INTEGER);
    try {
      return this.api.clustered
        ? await this.testCluster(config, clamp(bytes, 1), clamp(unusedBytes, 1))
        : await this.testStandalone(config, clamp(bytes, 0));
    } catch (thrown) {
      return { kind: 'unknown', reason: toBackupError(thrown).message };
    }
  }

  /** Waits until a cluster no longer counts the streams that were deleted for or before the tests. */
  async settle(): Promise<void> {
    if (this.api.clustered) await delay(Math.max(0, this.staleUntil - performance.now()));
  }

  private async testStandalone({ name, storage = 'file' }: StreamConfig, bytes: number): Promise<ProbeResult> {
    let result = await dryRunReservation(this.api, { name: generateUnusedName(), storage, max_bytes: bytes });
    // From 2.10 on, the account's stream limit does not count a stream that has the requested name.
    if (!result.valid && result.code === serverCodes.tooManyStreams)
      result = await dryRunReservation(this.api, { name, storage, max_bytes: bytes });
    if (result.valid) return { kind: 'fits', servers: [] };
    if (isOutOfSpace(result.code)) return { kind: 'full' };
    return { kind: 'unknown', reason: `The server replied: ${result.text} (${result.code}).` };
  }

  private async testCluster(config: StreamConfig, bytes: number, unusedBytes: number): Promise<ProbeResult> {
    const probe = buildProbeStream(config, unusedBytes);
    // A probe that stayed would keep its reservation.
    await assertMayDelete(this.api, probe.name);
    const mayBeStale = performance.now() < this.staleUntil;
    let created: StreamInfo | undefined;
    let mayExist = true;
    try {
      created = await this.api.createStream(probe);
      if (bytes > unusedBytes) await this.api.updateStream({ ...probe, max_bytes: bytes });
      return { kind: 'fits', servers: listServers(created) };
    } catch (thrown) {
      const error = toBackupError(thrown);
      mayExist = created !== undefined || (error.serverCode === undefined && error.code !== 'permissionDenied');
      if (isOutOfSpace(error.serverCode))
        return { kind: 'full', ...(created === undefined && { isAccountLimit: true }) };
      if (!isTooLargeToPlace(error)) throw error;
      if (!mayBeStale) return { kind: 'full' };
      await this.settle();
      return await this.testCluster(config, bytes, unusedBytes);
    } finally {
      if (mayExist) await this.delete(probe.name);
    }
  }

  private async delete(name: string): Promise<void> {
    await deleteProbe(this.api, name, this.emit);
    this.staleUntil = performance.now() + storageReportDelayMs;
  }
}

/** Returns an empty stream that a cluster places by the same rules as `config`. */
export function buildProbeStream(config: StreamConfig, maxBytes: number): StreamConfig {
  const { num_replicas: replicas = 1, storage = 'file', placement } = config;
  const name = createProbeName();
  return {
    name,
    subjects: [name],
    num_replicas: replicas,
    storage,
    max_bytes: maxBytes,
    description: `Temporary stream that JetStream Backup uses to check the placement of ${config.name}. Safe to delete.`,
    ...(placement && { placement }),
  };
}

/** Returns a key that is equal for the streams to which the result of one test applies. */
export function probeKeyOf(config: StreamConfig): string {
  return `${storageTypeOf(config)} ${config.num_replicas || 1}${describeStreamPlacement(config)}`;
}

export function storageTypeOf({ storage }: StreamConfig): 'file' | 'memory' {
  return storage === 'memory' ? 'memory' : 'file';
}

/** Returns the names of the servers that hold a stream in a cluster. */
export function listServers({ cluster }: StreamInfo): string[] {
  return [cluster?.leader ?? [], cluster?.replicas.map(({ name }) => name) ?? []].flat();
}
