import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { JetStreamManager, NatsConnection } from 'nats';
import { adaptArchiveForServer } from '../../../src/engine/archive/adaptArchiveForServer';
import { S2Decoder } from '../../../src/engine/archive/s2/s2Stream';
import { checkMaxWaitingCrash } from '../../../src/engine/config/verdict/server/serverCrashRules';
import { toBackupError } from '../../../src/engine/errors';
import { checkArchive } from '../../../src/engine/jobs/restore/checks/archiveChecks';
import type { ArchiveSummary, StreamConfig } from '../../../src/engine/model';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { WorkerPool } from '../../../src/engine/transfer/threads/workerPool';
import { encodeS2 } from '../../unit/archive/makeArchive';
import { runtime } from '../engine/engineRun';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { connectTestClient } from '../servers/testClient';
import { restoreRaw, type RawArchive } from '../servers/rawArchive';
import { compareRestored } from './compareRestored';
import { SeededRandom } from './seededRandom';
import { mutateBytes } from './mutateBytes';
import { mutateNatsArchive } from './mutateNatsArchive';
import { mutateTar } from './mutateTar';
import { createSampleArchives } from './sampleArchives';

/**
 * Matches rejections that archive verification cannot predict: the server rejects the configuration with an error code,
 * does not recognize one of its values, or lacks storage or memory.
 */
const unpredictableRejection =
  /\(10\d{3}\)$|can not unmarshal "\\"[a-z][a-z0-9_]*\\""|^insufficient (storage|memory) resources/;

/** Timeout in milliseconds for verifying a few kilobytes, generous enough for a heavily loaded machine. */
const verifyTimeoutMs = 60_000;

export interface CampaignOptions {
  version: string;
  /** Seed of the first archive. It is incremented for each further archive. */
  seed: number;
  /**
   * Maximum number of archives to generate. The run stops early after `enough` milliseconds if at least one archive was
   * intact.
   */
  count: number;
  enough?: number;
}

export interface CampaignResult {
  archives: number;
  /** Number of archives that passed verification as intact. */
  whole: number;
  /** Duration of the slowest archive verification in milliseconds. */
  longest: number;
  /** Problems found, each with the seed that reproduces it. */
  faults: string[];
}

/**
 * Mutates archives from a real server and checks the verifier against that server. Verification must terminate, and an
 * archive that passes must restore with exactly the reported messages, sequences and consumers.
 */
export async function runMutationCampaign({
  version,
  seed,
  count,
  enough = Infinity,
}: CampaignOptions): Promise<CampaignResult> {
  const result: CampaignResult = { archives: 0, whole: 0, longest: 0, faults: [] };
  let checker = await MutationChecker.start(version);
  const deadline = performance.now() + enough;
  try {
    for (
      let archiveSeed = seed;
      archiveSeed < seed + count && (performance.now() < deadline || result.whole === 0);
      archiveSeed++
    ) {
      const { whole, elapsedMs, fault } = await checker.checkSeed(archiveSeed);
      result.archives++;
      if (whole) result.whole++;
      result.longest = Math.max(result.longest, elapsedMs);
      if (fault !== undefined) result.faults.push(`${version} seed ${archiveSeed}: ${fault}`);
      if (checker.isAlive) continue;
      await checker.stop();
      checker = await MutationChecker.start(version);
    }
    return result;
  } finally {
    await checker.stop();
  }
}

interface MutationOutcome {
  whole: boolean;
  elapsedMs: number;
  fault?: string;
}

class MutationChecker {
  private readonly pool = new WorkerPool(runtime);
  private readonly folder = mkdtempSync(join(tmpdir(), 'jetstream-mutation-'));
  private isResponding = true;

  private constructor(
    private readonly server: NatsServer,
    private readonly nc: NatsConnection,
    private readonly samples: RawArchive[],
  ) {}

  static async start(version: string): Promise<MutationChecker> {
    const server = await startNatsServer({ version });
    const nc = await connectTestClient({ servers: server.url, reconnect: false });
    return new MutationChecker(server, nc, await createSampleArchives(nc));
  }

  async stop(): Promise<void> {
    await this.pool.dispose();
    await this.nc.close();
    await this.server.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Whether the server still responds. A mutated archive can crash or hang it. */
  get isAlive(): boolean {
    return this.isResponding && !this.nc.isClosed();
  }

  async checkSeed(seed: number): Promise<MutationOutcome> {
    const random = new SeededRandom(seed);
    const sample = random.pick(this.samples);
    const mutatedArchive = { ...sample, bytes: await mutateArchive(sample, random) };
    const startedAt = performance.now();
    const verified = await this.verify(mutatedArchive);
    const elapsedMs = performance.now() - startedAt;
    if (typeof verified === 'string')
      return { whole: false, elapsedMs, ...(verified === '' ? {} : { fault: verified }) };
    if (verified.oddMessages !== undefined) return { whole: false, elapsedMs };
    if (!this.wouldBeSent(sample.config, verified)) return { whole: true, elapsedMs };
    // Retry once. The server deletes the previous stream's files after it replies, which can make the next restore
    // fail.
    let fault = await this.restore(mutatedArchive, verified);
    if (fault !== undefined && this.isAlive) fault = await this.restore(mutatedArchive, verified);
    return { whole: true, elapsedMs, ...(fault === undefined ? {} : { fault }) };
  }

  /**
   * Returns whether a restore plan would send the archive to this server. Not every version can read every intact
   * archive.
   */
  private wouldBeSent(config: RawArchive['config'], summary: ArchiveSummary): boolean {
    const { version } = this.server;
    if (summary.consumers.some((consumer) => checkMaxWaitingCrash(consumer.config, version) !== undefined))
      return false;
    try {
      checkArchive(config as StreamConfig, summary, serverRules(version));
      return true;
    } catch (error) {
      if (toBackupError(error).code !== 'notSupported') throw error;
      return false;
    }
  }

  /**
   * Returns the archive's summary if it is intact, an empty string if it is damaged, or a message if the verifier
   * itself failed.
   */
  private async verify({ config, bytes }: RawArchive): Promise<ArchiveSummary | string> {
    const archivePath = join(this.folder, 'archive');
    writeFileSync(archivePath, bytes);
    const signal = AbortSignal.timeout(verifyTimeoutMs);
    const task = { kind: 'verify', archivePath, stream: config.name } as const;
    try {
      return (await this.pool.run(task, () => undefined, signal)).summary;
    } catch (error) {
      const { code, message } = error as { code?: string; message: string };
      return code === 'internal' || code === 'cancelled' ? `the verification failed: ${message}` : '';
    }
  }

  /**
   * Returns the bytes that a restore would send, including the rewrites that keep the server from restoring different
   * contents.
   */
  private async prepareForServer({ bytes, config }: RawArchive, summary: ArchiveSummary): Promise<Buffer> {
    const { streamIndexVersion } = serverRules(this.server.version);
    const chunks: Uint8Array[] = [];
    for await (const chunk of adaptArchiveForServer(Readable.from([bytes]), config.name, summary, streamIndexVersion)) {
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  }

  private async restore(archive: RawArchive, summary: ArchiveSummary): Promise<string | undefined> {
    let jsm: JetStreamManager | undefined;
    try {
      jsm = await this.nc.jetstreamManager();
      const rejection = await restoreRaw(this.nc, { ...archive, bytes: await this.prepareForServer(archive, summary) });
      if (rejection !== undefined)
        return unpredictableRejection.test(rejection) ? undefined : `intact, but rejected: ${rejection}`;
      return await compareRestored(jsm, archive.config.name, summary);
    } catch (error) {
      this.isResponding = false;
      return `intact, but the server did not respond: ${(error as Error).message}\n${this.server.log().slice(-500)}`;
    } finally {
      await jsm?.streams.delete(archive.config.name).catch(() => false);
    }
  }
}

export async function mutateArchive({ config, bytes }: RawArchive, random: SeededRandom): Promise<Buffer> {
  if (random.oneIn(20)) return mutateBytes(bytes, random);
  const parts: Buffer[] = [];
  const decoder = new S2Decoder((chunk) => parts.push(Buffer.from(chunk)));
  decoder.write(bytes);
  let decompressed: Buffer = Buffer.concat(parts);
  if (random.oneIn(10)) return encodeS2(mutateBytes(decompressed, random));
  const isV2 = decompressed.toString('latin1', 0, 8) === 'NATSARC1';
  for (let rounds = random.oneIn(5) ? 2 : 1; rounds > 0; rounds--) {
    decompressed = isV2 ? mutateNatsArchive(decompressed, random) : await mutateTar(decompressed, config.name, random);
  }
  return encodeS2(decompressed);
}
