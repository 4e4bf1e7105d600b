import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../support/mutation/seededRandom';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { intermediateServerVersions, natsServerVersions } from '../support/servers/tools';
import type { HazardKind } from '../soak/scenario';
import { runBusyBucket } from './bucketRun';
import { runChainModel } from './chainRun';
import { runReplaceDuringElection, runBackupWithOfflineConsumer } from './clusterRuns';
import { LimitationTally } from './limitationTally';
import { runModel, type ModelFailure, type ModelReport } from './modelRun';

export interface ModelSuiteOptions {
  /** Seed of the first run. It is incremented for each further run. */
  firstSeed: number;
  /** Number of runs on each server. */
  runs: number;
  /** Server versions on which streams are created. Default: all. */
  servers?: readonly string[] | undefined;
  /** Server versions to which each backup is restored. Default: the same version and one other, chosen by the seed. */
  targets?: readonly string[] | undefined;
  /** Whether to take a series of incremental backups instead of one full backup. Default: false. */
  chains?: boolean;
  /** Whether the streams are idle during the backup. */
  quiet: boolean;
  /**
   * Data loss scenario to run for every seed instead of the random streams. By default, some seeds run one in addition,
   * unless `quiet` is set.
   */
  hazard?: HazardKind | undefined;
}

const allVersions = [...natsServerVersions, ...intermediateServerVersions].sort(
  (a, b) => Number(a.split('.')[1]) - Number(b.split('.')[1]),
);

/**
 * Data loss scenario to add to a run, indexed by the seed modulo the list length. Scenarios that need a cluster are
 * rare, because each takes about 20 seconds.
 */
const hazardBySeed: readonly (HazardKind | undefined)[] = [
  ...(['busy-bucket', undefined, 'offline-consumer', undefined, 'busy-bucket'] as const),
  ...([undefined, 'election', undefined, 'busy-bucket', undefined] as const),
];

/**
 * Runs the randomized backup and restore test on each server version. Logs each failure, the statistics of each
 * version and the accepted differences. Returns the number of failures, including known limitations that a long run
 * never needed.
 */
export async function runModels(options: ModelSuiteOptions, log: (line: string) => void): Promise<number> {
  const servers = new ServerPool();
  const tally = new LimitationTally();
  let faults = 0;
  try {
    for (const version of options.servers ?? allVersions) {
      const total = { runs: 0, steps: 0, backups: 0, live: 0, restores: 0, refused: 0, faults: 0 };
      for (let seed = options.firstSeed; seed < options.firstSeed + options.runs; seed += 1) {
        const reports =
          options.hazard === undefined ? [await runRandomStreams(servers, tally, version, seed, options)] : [];
        const hazard =
          options.hazard ?? (options.quiet || options.chains ? undefined : hazardBySeed[seed % hazardBySeed.length]);
        if (hazard !== undefined) reports.push(await runHazard(servers, version, seed, hazard));
        for (const report of reports) {
          for (const fault of report.faults) log(formatFault(seed, fault));
          addReportToTotals(total, report);
        }
      }
      const statistics = Object.entries(total).map(([name, count]) => `${count} ${name}`);
      log(`nats-server ${version}, seeds from ${options.firstSeed}: ${statistics.join(', ')}`);
      faults += total.faults;
    }
    for (const line of tally.describe()) log(line);
    const unused = tally.findUnused();
    for (const name of unused) log(`This known limitation never occurred, so remove it or mark it as rare: ${name}`);
    return faults + unused.length;
  } finally {
    await servers.stop();
  }
}

async function runRandomStreams(
  servers: ServerPool,
  tally: LimitationTally,
  version: string,
  seed: number,
  options: ModelSuiteOptions,
): Promise<ModelReport> {
  const origin = await servers.get('origin', version);
  const targets: NatsServer[] = [];
  for (const target of options.targets ?? pickTargetVersions(seed, version))
    targets.push(await servers.get('target', target));
  const { chains = false, quiet } = options;
  const report = await (chains ? runChainModel : runModel)({ seed, origin, targets, quiet });
  tally.addRun({ origin: version, targets: targets.map((target) => target.version), chains }, report.accepted);
  return report;
}

async function runHazard(servers: ServerPool, version: string, seed: number, hazard: HazardKind): Promise<ModelReport> {
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-model-'));
  try {
    const run = { seed, folder, target: await servers.get('target', version) };
    if (hazard === 'busy-bucket') return await runBusyBucket({ ...run, origin: await servers.get('origin', version) });
    return await (hazard === 'election' ? runReplaceDuringElection(run) : runBackupWithOfflineConsumer(run));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Returns the server versions to restore to: `version` and one other, chosen by the seed. Many runs together cover
 * every pair of versions.
 */
function pickTargetVersions(seed: number, version: string): string[] {
  const other = new SeededRandom(seed).pickFrom(allVersions.filter((each) => each !== version));
  return [version, ...(other === undefined ? [] : [other])];
}

function addReportToTotals(total: Record<string, number>, { faults, accepted, ...report }: ModelReport): void {
  for (const [name, count] of Object.entries({
    runs: 1,
    faults: faults.length,
    accepted: accepted.length,
    ...report,
  })) {
    total[name] = (total[name] ?? 0) + count;
  }
}

function formatFault(seed: number, { where, what, history }: ModelFailure): string {
  return [`seed ${seed}, ${where}:`, ...what.map((each) => `  ${each}`), ...history.map((step) => `    ${step}`)].join(
    '\n',
  );
}

/**
 * Servers that are reused across runs: for each version, one origin for creating streams and one target for restoring
 * them.
 */
class ServerPool {
  private readonly running = new Map<string, NatsServer>();

  async get(role: 'origin' | 'target', version: string): Promise<NatsServer> {
    const key = `${role} ${version}`;
    const server = this.running.get(key) ?? (await startNatsServer({ version }));
    this.running.set(key, server);
    return server;
  }

  async stop(): Promise<void> {
    for (const server of this.running.values()) await server.stop();
  }
}
