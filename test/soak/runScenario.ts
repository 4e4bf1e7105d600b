import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { findOperations } from '../../src/engine';
import type { StreamRestoreResult } from '../../src/engine/results/runResults';
import type { UsedStream } from '../support/application/checkAftermath';
import type { SlowDisk } from '../support/disk/slowDisk';
import { EngineProcess } from '../support/engine/engineProcess';
import { backupRequest, plainSettings } from '../support/engine/engineRun';
import { readPayloads } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startRelay, type Relay } from '../support/servers/network/relay';
import { withClient } from '../support/streams/sampleStreams';
import { resolveUnfinished } from './resolveUnfinished';
import { readAccount } from './streamContents';
import { withDestination } from './destination';
import { fillStreams, growStreams, publishMoreMessages, streamNameOnServer } from './fill';
import type { Finding } from './finding';
import { Aftermath, findOwedToWorker } from './aftermath';
import { applyFault } from './applyFault';
import { HazardDriver } from './hazards';
import { checkReplace } from './checkReplace';
import { checkSoakBackup, checkSoakRestore, type AccountContents } from './checkStreams';
import { OtherClient } from './otherClient';
import { Deployment } from './deployment';
import { context, getChainOptions, Run } from './run';
import { totalPayloadBytes, type PlannedFault, type Scenario } from './scenario';
import {
  listContextEntries,
  hashFiles,
  checkNoTemporaryFolders,
  checkEarlierSets,
  checkFinishedSets,
  checkAbandonedSetsOffered,
} from './sets';

/** The result of a scenario. */
export interface ScenarioOutcome {
  /** Faults that were injected while the run was in progress. */
  injectedFaults: PlannedFault[];
  /** Short summary of each run's result. */
  summaries: string[];
  findings: Finding[];
  /** Seconds from the first fault to the end of the run. */
  secondsAfterFirstFault: number;
  /** Log messages from the engine. */
  messages: string[];
  /** Fatal error or panic of a crashed server. */
  crash: string | undefined;
}

/**
 * Runs a scenario and checks its outcome. An exception indicates a problem with the test harness or the machine, not a
 * finding.
 */
export async function runScenario(scenario: Scenario): Promise<ScenarioOutcome> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'soak-')));
  const deployment = await Deployment.start(scenario);
  try {
    await fillStreams(deployment.url, scenario.streams);
    return await withDestination(scenario, folder, async (backupFolder, disk) => {
      const relay = await startRelay({
        target: new URL(deployment.url).host,
        bytesPerSecond: scenario.bytesPerSecond,
      });
      try {
        return await new ScenarioRunner(
          scenario,
          deployment,
          relay,
          backupFolder,
          join(folder, 'safety'),
          disk,
          scenario.operation === 'backup' ? undefined : new Aftermath(deployment, folder, backupFolder),
        ).perform();
      } finally {
        await relay.cut();
      }
    });
  } finally {
    await deployment.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

class ScenarioRunner {
  private readonly others: OtherClient;
  private readonly hazard: HazardDriver;
  private readonly engine = new EngineProcess();
  private readonly runs: Run[] = [];
  private readonly injectedFaults: PlannedFault[] = [];
  private firstFaultAt: number | undefined;

  constructor(
    private readonly scenario: Scenario,
    private readonly deployment: Deployment,
    private readonly relay: Relay,
    private readonly backupFolder: string,
    private readonly safetyFolder: string,
    private readonly disk: SlowDisk | undefined,
    private readonly aftermath: Aftermath | undefined,
  ) {
    this.others = new OtherClient(() => deployment.url);
    this.hazard = new HazardDriver(scenario, deployment);
  }

  async perform(): Promise<ScenarioOutcome> {
    try {
      await this.others.tryCreateStream('BYSTANDER');
      await this.hazard.prepare();
      if (this.scenario.incremental) {
        await this.backUpWithoutFaults(true);
        await growStreams(this.deployment.url, this.scenario.streams);
      }
      const backedUp = await readAccount(this.deployment.url);
      await this.aftermath?.exportFiles();
      const source = await this.createEarlierSet();
      const before = this.scenario.operation === 'replace' ? await readAccount(this.deployment.url) : backedUp;
      const earlierSetHashes = new Map(this.listSetPaths().map((path) => [path, hashFiles(path)]));
      await this.deployment.awaitStartAge();
      await this.hazard.start();
      await this.runWithFaults(source).finally(() => this.hazard.stop());
      const findings = await this.collectFindings(before, backedUp, source);
      findings.push(...checkEarlierSets(earlierSetHashes));
      return {
        injectedFaults: this.injectedFaults,
        summaries: this.runs.map(({ summary }) => summary),
        findings,
        secondsAfterFirstFault:
          this.firstFaultAt === undefined ? 0 : ((this.runs[0]?.endedAt ?? 0) - this.firstFaultAt) / 1000,
        messages: this.runs.flatMap(({ engine }) => engine.messages),
        crash: this.deployment.crashMessage,
      };
    } finally {
      for (const engine of [this.engine, ...this.runs.map((run) => run.engine)]) await engine.kill();
    }
  }

  /**
   * Creates a finished backup set before the run. For a restore or replace, then deletes the streams or adds messages,
   * respectively, and returns the set's path. Returns undefined for a backup.
   */
  private async createEarlierSet(): Promise<string | undefined> {
    const data = this.scenario.operation !== 'backup';
    const names = this.scenario.streams.map(streamNameOnServer);
    const directory = await this.backUpWithoutFaults(data);
    if (!data) return undefined;
    if (this.scenario.operation === 'replace') {
      await publishMoreMessages(this.deployment.url, this.scenario.streams);
      return directory;
    }
    await withClient(this.deployment.url, async (_, jsm) => {
      for (const name of names) await jsm.streams.delete(name);
    });
    return directory;
  }

  private async backUpWithoutFaults(data: boolean): Promise<string | undefined> {
    const { scenario, deployment, backupFolder } = this;
    const options = { data, streams: scenario.streams.map(streamNameOnServer), ...(data && getChainOptions(scenario)) };
    const { directory, streams } = await this.engine.backup(
      backupRequest(plainSettings(deployment.url, context), backupFolder, options),
    );
    const failed = streams.find(({ error }) => error !== undefined);
    if (failed !== undefined) throw new Error(`the set before the run failed: ${failed.error?.message}`);
    return directory;
  }

  /** Checks that the next backup is correct, whatever the faults did to the chain. */
  private async checkNextIncrement(before: AccountContents): Promise<Finding[]> {
    const { scenario, deployment, backupFolder, safetyFolder } = this;
    const run = new Run({ scenario, url: deployment.url, backupFolder, safetyFolder, source: undefined });
    this.runs.push(run);
    await run.ended;
    if (run.backup === undefined) return run.checkCompletion(false);
    const expected = this.withoutSurplusRevisions(before);
    return await checkSoakBackup(scenario.version, run.backup, { before: expected, after: expected, outage: 'none' });
  }

  /**
   * Removes the older revisions from the busy bucket, which keeps one of each key. Server 2.9 does not apply that limit
   * to writes during a snapshot, but a restore does.
   */
  private withoutSurplusRevisions(account: AccountContents): AccountContents {
    const name = this.busyBucket ?? '';
    const bucket = account.get(name);
    if (bucket === undefined || !this.scenario.version.startsWith('2.9.')) return account;
    const latest = new Set(bucket.latestSeqBySubject.values());
    const messages = new Map([...bucket.messages].filter(([seq]) => latest.has(seq)));
    return new Map(account).set(name, { ...bucket, messages });
  }

  private get busyBucket(): string | undefined {
    return this.scenario.streams.filter(({ kind }) => kind === 'busy bucket').map(streamNameOnServer)[0];
  }

  private async runWithFaults(source: string | undefined): Promise<void> {
    const { scenario, deployment, relay, backupFolder, safetyFolder, disk, others } = this;
    const request = { scenario, url: relay.url, backupFolder, safetyFolder, source };
    const run = new Run(request, this.engine);
    this.runs.push(run);
    const faults = scenario.faults.map(async (fault) => {
      await Promise.race([
        relay.waitForBytes(fault.progressFraction * totalPayloadBytes(scenario)).then(() => delay(fault.delayMs)),
        run.ended,
      ]);
      if (run.endedAt !== undefined) return;
      this.injectedFaults.push(fault);
      this.firstFaultAt ??= performance.now();
      const startSecond = () => void this.runs.push(new Run(request));
      await applyFault(fault, {
        scenario,
        deployment,
        relay,
        engine: run.engine,
        others,
        disk,
        startSecondRun: startSecond,
      });
    });
    await Promise.all(faults);
    for (const each of this.runs) await each.ended;
  }

  private async collectFindings(
    before: AccountContents,
    backedUp: AccountContents,
    source: string | undefined,
  ): Promise<Finding[]> {
    const { deployment, others, scenario } = this;
    const findings = this.runs.flatMap((run, index) =>
      run.checkCompletion(index === 0 && this.wasInjected('engine killed')),
    );
    if (!this.wasInjected('engine killed')) findings.push(...(await checkNoTemporaryFolders(this.contextFolder)));
    for (const { engine } of this.runs) await engine.kill();
    findings.push(...(await checkAbandonedSetsOffered(this.backupFolder, this.contextFolder)));
    findings.push(...checkFinishedSets(this.contextFolder));

    this.relay.dropConnections();
    await deployment.recover();
    // Streams can still be electing leaders after the meta group has one.
    const after = await eventually(() => readAccount(deployment.url));
    const observed = { before, after, outage: deployment.outage, busyBucket: this.busyBucket };
    for (const run of this.runs) {
      const { backup, restore } = run;
      const otherRuns = this.runs.filter((other) => other !== run);
      const isForeign = ({ name, outcome }: StreamRestoreResult) =>
        others.owns(name) ||
        otherRuns.some((other) => other.hasRestored(name) || (outcome !== 'restored' && other.mayHaveLeftovers(name)));
      if (backup !== undefined) findings.push(...(await checkSoakBackup(scenario.version, backup, observed)));
      if (scenario.operation === 'replace') {
        const safetyFolder = join(this.safetyFolder, context);
        findings.push(...(await checkReplace(scenario.version, restore, { ...observed, backedUp, safetyFolder })));
      } else if (restore !== undefined) {
        findings.push(...checkSoakRestore(restore, observed, isForeign));
      }
    }
    const missing = others.findLostStreams(after);
    if (missing.length > 0) findings.push({ broken: 'stream of others deleted', text: missing.join(', ') });
    if (scenario.incremental) findings.push(...(await this.checkNextIncrement(after)));
    if (scenario.server && findings.length === 0) return await this.checkOneCommand([backedUp, before], source);
    if (this.aftermath && findings.length === 0)
      return await this.aftermath.check(await this.listUsableStreams(before, after));
    return findings;
  }

  /** Checks that the only stream is as planned or as it was after one more command, and then checks the aftermath. */
  private async checkOneCommand(accepted: AccountContents[], source: string | undefined): Promise<Finding[]> {
    const { scenario, deployment, backupFolder, safetyFolder } = this;
    const { url } = deployment;
    const { name } = scenario.streams[0]!;
    const findings: Finding[] = [];
    if (scenario.operation === 'replace') {
      await resolveUnfinished(url, safetyFolder, 'rollBack', findings);
    } else if (!this.runs[0]?.hasRestored(name)) {
      // This is the printed step for a leftover, and a plain restore if there is none.
      const run = new Run({ scenario: { ...scenario, operation: 'merge' }, url, backupFolder, safetyFolder, source });
      this.runs.push(run);
      await run.ended;
    }
    const after = await eventually(() => readAccount(url));
    if (!accepted.some((each) => isDeepStrictEqual(each.get(name)?.messages, after.get(name)?.messages))) {
      const cause = this.runs.at(-1)?.restore?.streams[0]?.error?.message ?? '';
      findings.push({ broken: 'left-over', text: `${name} is neither as planned nor as it was. ${cause}` });
    }
    if (findings.length > 0) return findings;
    const owed = findOwedToWorker(scenario.streams[0]!, await readPayloads(url, name), scenario, deployment.outage);
    return await this.aftermath!.check([{ name, subject: `${name}.later`, consumers: { WORKER: owed } }]);
  }

  /** Returns the streams that ended restored, or that a replace left as they were, with the messages that their consumer is owed. */
  private async listUsableStreams(before: AccountContents, after: AccountContents): Promise<UsedStream[]> {
    const { scenario, deployment } = this;
    const { operations } = await findOperations(this.safetyFolder);
    const isAsBefore = (name: string) =>
      scenario.operation === 'replace' &&
      operations.length === 0 &&
      isDeepStrictEqual(after.get(name)?.messages, before.get(name)?.messages);
    const usable: UsedStream[] = [];
    for (const stream of scenario.streams) {
      const name = streamNameOnServer(stream);
      if (!this.runs.some((run) => run.hasRestored(name)) && !isAsBefore(name)) continue;
      if (stream.kind === 'bucket') {
        usable.push({ name, subject: `$KV.${stream.name}.later` });
      } else {
        const owed = findOwedToWorker(stream, await readPayloads(deployment.url, name), scenario, deployment.outage);
        usable.push({ name, subject: `${name}.later`, consumers: { WORKER: owed } });
      }
    }
    return usable;
  }

  private wasInjected(kind: PlannedFault['kind']): boolean {
    return this.injectedFaults.some((fault) => fault.kind === kind);
  }

  private get contextFolder(): string {
    return join(this.backupFolder, context);
  }

  private listSetPaths(): string[] {
    return listContextEntries(this.contextFolder).map((name) => join(this.contextFolder, name));
  }
}
