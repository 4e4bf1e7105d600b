import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { DeliverPolicy } from 'nats';
import { isFenceName } from '../../src/engine/util/fenceName';
import { drainConsumer, type UsedStream } from '../support/application/checkAftermath';
import { DeclaringApplication } from '../support/application/declaringApplication';
import { createFollowers, readFollower } from '../support/application/followers';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { readPayloads } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startRelay, type Relay } from '../support/servers/network/relay';
import { withClient } from '../support/streams/sampleStreams';
import { Aftermath, findOwedToWorker } from './aftermath';
import { applyFault } from './applyFault';
import { Deployment } from './deployment';
import { fillStreams, growStreams, publishMoreMessages, workerConfig } from './fill';
import type { Finding } from './finding';
import { OtherClient } from './otherClient';
import { resolveUnfinished } from './resolveUnfinished';
import { context, getChainOptions, Run } from './run';
import type { ScenarioOutcome } from './runScenario';
import { totalPayloadBytes, type PlannedFault, type Scenario } from './scenario';
import { readAccount, type StreamContents } from './streamContents';

const stream = 'S0';

/**
 * Merges a backup into a stream that has lost messages, under faults and an application. Then resolves any unfinished
 * operation, merges again, and checks the aftermath. An exception is a problem of the harness.
 */
export async function runMergeScenario(scenario: Scenario): Promise<ScenarioOutcome> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'soak-')));
  const deployment = await Deployment.start(scenario);
  const relay = await startRelay({ target: new URL(deployment.url).host, bytesPerSecond: scenario.bytesPerSecond });
  const runner = new MergeRunner(scenario, deployment, relay, folder);
  try {
    return await runner.perform();
  } finally {
    await runner.stop();
    await relay.cut();
    await deployment.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

class MergeRunner {
  private readonly runs: Run[] = [];
  private readonly injectedFaults: PlannedFault[] = [];
  private readonly findings: Finding[] = [];
  private followers: string[] = [];
  private app: DeclaringApplication | undefined;

  constructor(
    private readonly scenario: Scenario,
    private readonly deployment: Deployment,
    private readonly relay: Relay,
    private readonly folder: string,
  ) {}

  async perform(): Promise<ScenarioOutcome> {
    const { deployment, injectedFaults, findings } = this;
    const source = await this.fillAndBackUp();
    const backedUp = hashesOf(await this.readStream());
    const backedUpPayloads = await readPayloads(deployment.url, stream);
    await this.loseMessages();
    const live = hashesOf(await this.readStream());
    const both = [...backedUp, ...live];
    const aftermath = new Aftermath(deployment, this.folder, this.folder);
    await aftermath.exportFiles();
    await deployment.awaitStartAge();
    const app = await this.startApplication();
    const listRepeats = app.watchForRepeats();

    const first = this.startMerge(this.relay.url, source);
    await Promise.all([first.ended, ...this.scenario.faults.map((fault) => this.inject(fault, first))]);
    findings.push(...first.checkCompletion(injectedFaults.some(({ kind }) => kind === 'engine killed')));
    await first.engine.kill();
    this.relay.dropConnections();
    await deployment.recover();
    if (first.hasRestored(stream)) await this.checkStream('false success', 'the merge', both);

    const resolution = await resolveUnfinished(
      deployment.url,
      this.folder,
      this.scenario.merge?.resolution ?? 'finish',
      findings,
    );
    // An open upload on 2.9 accepts messages, which its rollback sets aside. The result has the step that merges them.
    for (const step of first.restore?.streams[0]?.steps ?? [])
      if (step.kind === 'restore' && step.source) await this.startMerge(deployment.url, step.source).ended;
    const isMerged = first.hasRestored(stream) || resolution === 'finish';
    await this.checkStream('lost messages', resolution, isMerged ? both : live);

    const second = this.startMerge(deployment.url, source);
    await second.ended;
    if (second.summary !== '1 skipped' && (isMerged || !second.hasRestored(stream)))
      findings.push({ broken: 'left-over', text: `the next merge ended with: ${second.summary}` });
    await this.checkStream('lost messages', 'the next merge', both);
    const undelivered = this.isQueue || findings.length > 0 ? [] : await app.listUndelivered();
    if (undelivered.length > 0)
      findings.push({ broken: 'lost messages', text: `never delivered: ${undelivered.join()}` });
    if (listRepeats().length > 0)
      findings.push({ broken: 'repeated messages', text: `finished before the merge: ${listRepeats().join()}` });
    const names = await withClient(deployment.url, (_, jsm) => jsm.streams.names().next());
    if (names.some(isFenceName)) findings.push({ broken: 'left-over', text: 'the fence remains' });
    await app.stop();
    if (findings.length === 0) findings.push(...(await aftermath.check([await this.listOwed(backedUpPayloads)])));
    return {
      injectedFaults,
      summaries: [first.summary, resolution, second.summary],
      findings,
      secondsAfterFirstFault: 0,
      messages: this.runs.flatMap(({ engine }) => engine.messages),
      crash: deployment.crashMessage,
    };
  }

  async stop(): Promise<void> {
    for (const { engine } of this.runs) await engine.kill();
    await this.app?.stop();
  }

  private get isQueue(): boolean {
    return this.scenario.streams[0]?.kind === 'queue';
  }

  /** The consumer WORKER stays idle, so that a work queue or an interest stream keeps every message for the checks. */
  private async startApplication(): Promise<DeclaringApplication> {
    const { url } = this.deployment;
    const { habit = 'only retries' } = this.scenario.merge ?? {};
    const consumer = this.isQueue
      ? workerConfig
      : { ...workerConfig, durable_name: 'APP', deliver_policy: DeliverPolicy.New, ack_wait: 2e9 };
    const { config } = await withClient(url, async (_, jsm) => {
      await jsm.consumers.add(stream, { ...consumer });
      return await jsm.streams.info(stream);
    });
    this.app = await DeclaringApplication.start(url, { stream: config, consumer, habit, isWorkerIdle: this.isQueue });
    if (!this.isQueue) await this.app.work(3);
    return this.app;
  }

  private async fillAndBackUp(): Promise<string> {
    const { scenario, folder } = this;
    const { url } = this.deployment;
    const backUp = () =>
      runBackup(
        backupRequest(plainSettings(url, context), folder, { streams: [stream], ...getChainOptions(scenario) }),
      );
    await fillStreams(url, scenario.streams);
    if (scenario.merge?.hasInterest) {
      await withClient(url, async (_, jsm) => {
        await jsm.consumers.delete(stream, 'WORKER');
        await jsm.consumers.add(stream, { ...workerConfig });
        await jsm.streams.update(stream, { retention: 'interest' } as object);
      });
    }
    if (scenario.incremental) {
      await backUp();
      await growStreams(url, scenario.streams);
    }
    if (scenario.merge?.loss === 'purge') await this.addFollowers();
    const { directory } = (await backUp()).result;
    assert.ok(directory, 'the set before the run failed');
    return directory;
  }

  private async loseMessages(): Promise<void> {
    const { streams, merge } = this.scenario;
    await withClient(this.deployment.url, async (_, jsm) => {
      const { config, state } = await jsm.streams.info(stream);
      if (merge?.loss === 'purge') {
        await jsm.streams.purge(stream, { seq: Math.ceil(state.last_seq / 2) });
      } else {
        await jsm.streams.delete(stream);
        await jsm.streams.add(config);
        // A work queue without a worker removes each message that its followers have copied.
        if (merge?.hasInterest || (merge?.hasFollowers && this.isQueue))
          await jsm.consumers.add(stream, { ...workerConfig });
      }
    });
    await publishMoreMessages(this.deployment.url, streams);
    // A wipe takes the followers too. One that survived would miss messages without any merge.
    if (merge?.loss === 'wipe') await this.addFollowers();
  }

  /** Creates the followers if the scenario has any, and waits until they are current. */
  private async addFollowers(): Promise<void> {
    const { merge, streams } = this.scenario;
    const { url } = this.deployment;
    if (!merge?.hasFollowers) return;
    const lastPayload = (await readPayloads(url, stream)).at(-1)!;
    this.followers = await createFollowers(url, stream, { num_replicas: streams[0]!.replicas });
    for (const name of this.followers) await readFollower(url, name, lastPayload);
  }

  /** Returns what each reader must get. Call this once the stream is known to hold every acknowledged message. */
  private async listOwed(backedUp: readonly string[]): Promise<UsedStream> {
    const { scenario, deployment } = this;
    const isWiped = scenario.merge?.loss === 'wipe';
    const plans = this.runs.flatMap(({ engine }) => engine.plannedMerges);
    const stored = await readPayloads(deployment.url, stream);
    const worker = scenario.merge?.hasInterest
      ? { payloads: stored, maxRepeats: 0 }
      : findOwedToWorker(scenario.streams[0]!, stored, scenario, deployment.outage);
    worker.maxRepeats += Math.max(0, ...plans.map(({ redelivered }) => redelivered));
    // The application has received every message, but may have stopped before its last acknowledgments.
    if (!this.isQueue) await drainConsumer(deployment.url, stream, 'APP');
    const follower = {
      payloads: isWiped ? stored.filter((payload) => !backedUp.includes(payload)) : stored,
      // A follower keeps its position, so it copies one further message for each sequence by which the live ones move.
      // That happens in each run, because it can also read an upload that is rolled back.
      maxRepeats: this.runs.reduce(
        (sum, { engine }) => sum + Math.max(0, ...engine.plannedMerges.map(({ renumbered }) => renumbered?.by ?? 0)),
        0,
      ),
    };
    return {
      name: stream,
      subject: `${stream}.later`,
      consumers: { WORKER: worker, ...(!this.isQueue && { APP: { payloads: [] } }) },
      followers: Object.fromEntries(this.followers.map((name) => [name, follower])),
    };
  }

  private startMerge(url: string, source: string): Run {
    const { scenario, folder } = this;
    const run = new Run({ scenario, url, backupFolder: folder, safetyFolder: folder, source });
    this.runs.push(run);
    return run;
  }

  private async inject(fault: PlannedFault, run: Run): Promise<void> {
    const { scenario, deployment, relay } = this;
    const bytes = fault.progressFraction * totalPayloadBytes(scenario);
    await Promise.race([relay.waitForBytes(bytes).then(() => delay(fault.delayMs)), run.ended]);
    if (run.endedAt !== undefined) return;
    this.injectedFaults.push(fault);
    const others = new OtherClient(() => deployment.url);
    const startSecondRun = () => undefined;
    await applyFault(fault, {
      scenario,
      deployment,
      relay,
      engine: run.engine,
      others,
      disk: undefined,
      startSecondRun,
    });
  }

  /** Checks that the stream has each expected and each acknowledged message exactly once, and that it is not paused. */
  private async checkStream(broken: Finding['broken'], step: string, expectedHashes: readonly string[]): Promise<void> {
    const acknowledged = (this.app?.ledger.acknowledged ?? []).map(({ payload }) => `${stream}.${payload}`);
    const contents = await this.readStream();
    if (contents === undefined)
      return void this.findings.push({ broken, text: `after ${step}, the stream is missing` });
    const hashes = new Set(hashesOf(contents));
    const counts = {
      'earlier messages are missing': new Set(expectedHashes.filter((hash) => !hashes.has(hash))).size,
      'acknowledged messages are missing': acknowledged.filter((each) => !contents.latestSeqBySubject.has(each)).length,
      'messages are duplicates': contents.messages.size - hashes.size,
    };
    for (const [problem, count] of Object.entries(counts))
      if (count > 0) this.findings.push({ broken, text: `after ${step}, ${count} ${problem}` });
    const { config } = await withClient(this.deployment.url, (_, jsm) => jsm.streams.info(stream));
    if (!config.subjects.includes(`${stream}.*`))
      this.findings.push({ broken: 'left-over', text: `after ${step}, the stream is still paused` });
  }

  private async readStream(): Promise<StreamContents | undefined> {
    // A stream can still be electing a leader after the meta group has one.
    return (await eventually(() => readAccount(this.deployment.url))).get(stream);
  }
}

/** Returns the hashes of the messages. They do not cover the sequences, which a merge may change. */
function hashesOf(contents: StreamContents | undefined): string[] {
  return [...(contents?.messages.values() ?? [])];
}
