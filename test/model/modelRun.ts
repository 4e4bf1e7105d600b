import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { textOfWarning } from '../../src/engine/jobs/run/planNotes';
import type { BackupRequest } from '../../src/engine';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../support/engine/engineRun';
import { SeededRandom } from '../support/mutation/seededRandom';
import type { NatsServer } from '../support/servers/natsServer';
import { hasArchiveV2 } from '../support/servers/tools';
import { findRestoreDifferences, checkModelBackup, checkModelRestore } from './checkResults';
import { findKnownLimitation } from './knownLimitations';
import { createLedger } from './ledger';
import type { DifferenceContext } from './matchDifferences';
import { applyRandomOperation, type OperationTarget } from './operations';
import { PlainClient } from './plainClient';
import { randomStreamConfig } from './randomConfigs';
import { applyModelFilter, randomFilter, type ModelFilter } from './randomFilter';
import { readObservedStream, type ObservedStream } from './observedStream';
import { readStoredSequences } from './serverDamage';
import { wasIdleDuringBackup, type StreamBackupStates } from './streamBackupStates';
import { minorVersionOf } from '../../src/engine/util/serverVersion';

export interface ModelRunOptions {
  seed: number;
  origin: NatsServer;
  /** Servers that the backup is restored to. */
  targets: readonly NatsServer[];
  /** Whether the streams are idle during the backup, so that every backup must match exactly. */
  quiet: boolean;
}

/** Statistics of a run, and the streams that failed their checks. */
export interface ModelReport {
  steps: number;
  backups: number;
  /** Number of backups of streams that were in use or changed during the backup. */
  live: number;
  restores: number;
  refused: number;
  /** Number of backups that were increments. */
  increments?: number;
  /** Name of the known limitation for each accepted difference. */
  accepted: string[];
  faults: ModelFailure[];
}

export interface ModelFailure {
  where: string;
  what: string[];
  /** All operations on the stream, in order. */
  history: string[];
}

export interface ModelStream extends OperationTarget {
  /** The configuration that the stream was created with. */
  config: object;
  history: string[];
}

/**
 * Creates random streams, applies random operations, backs the streams up at a random moment, then restores and
 * compares them, once completely and once with a random filter.
 */
export async function runModel({ seed, origin, targets, quiet }: ModelRunOptions): Promise<ModelReport> {
  const random = new SeededRandom(seed);
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-model-'));
  const client = await PlainClient.connect(origin.url);
  const report: ModelReport = { steps: 0, backups: 0, live: 0, restores: 0, refused: 0, accepted: [], faults: [] };
  try {
    const streams = await createStreams(client, random, `M${seed}`, minorVersionOf(origin.version));
    for (const stream of streams) await applyRandomOperations(stream, random.between(5, 40), report);
    const { backedUp, directory } = await backUp(origin, streams, folder, !quiet && random.chance(0.4), report);
    for (const target of targets) {
      for (const filter of [undefined, randomFilter(random, [...backedUp.values()])])
        await restoreAndCompare({ target, origin, directory, filter }, backedUp, streams, report);
    }
    for (const { stream } of streams) await client.sendRequest(`STREAM.DELETE.${stream}`);
    return report;
  } finally {
    await client.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

export async function createStreams(
  client: PlainClient,
  random: SeededRandom,
  prefix: string,
  minor: number,
  overrides: object = {},
): Promise<ModelStream[]> {
  const streams: ModelStream[] = [];
  for (let streamNumber = random.between(1, 4); streamNumber > 0; streamNumber -= 1) {
    const stream = `${prefix}_${streamNumber}`;
    const config = { ...randomStreamConfig(random, stream, minor), ...overrides };
    const { error } = await client.sendRequest(`STREAM.CREATE.${stream}`, config);
    if (error !== undefined) continue;
    // Give each stream its own generator, so that concurrent changes are reproducible from the seed.
    const streamRandom = new SeededRandom(random.between(1, 2 ** 31));
    const ttl = 'allow_msg_ttl' in config;
    const history = [`make ${JSON.stringify(config)}`];
    streams.push({
      stream,
      client,
      random: streamRandom,
      minor,
      ttl,
      consumers: [],
      ledger: createLedger(),
      config,
      history,
    });
  }
  return streams;
}

export async function applyRandomOperations(stream: ModelStream, steps: number, report: ModelReport): Promise<void> {
  for (let step = 0; step < steps; step += 1) {
    stream.history.push(await applyRandomOperation(stream));
    report.steps += 1;
  }
}

/** Backs up all streams, optionally while they are in use, and reads their state before and after. */
export async function backUp(
  origin: NatsServer,
  streams: readonly ModelStream[],
  folder: string,
  inUse: boolean,
  report: ModelReport,
  options: Partial<BackupRequest> = {},
): Promise<{ backedUp: Map<string, StreamBackupStates>; directory: string | undefined }> {
  const readStates = () => Promise.all(streams.map(({ client, stream }) => readObservedStream(client, stream)));
  const names = streams.map(({ stream }) => stream);
  const stored = new Map(streams.map((stream) => [stream, new Set<number>()]));
  const recordStored = (stream: ModelStream) => {
    if (minorVersionOf(origin.version) !== 9) return;
    for (const seq of readStoredSequences(origin, stream.stream)) stored.get(stream)?.add(seq);
  };
  const before = await readStates();
  streams.forEach(recordStored);
  for (const { history, ledger } of streams) {
    history.push('back up');
    ledger.configs = [];
  }
  let running = true;
  const keepStreamBusy = async (stream: ModelStream) => {
    while (running) {
      await applyRandomOperations(stream, 1, report);
      // The snapshot can copy files that the next operation replaces.
      recordStored(stream);
    }
  };
  const backup = runBackup(
    backupRequest(plainSettings(origin.url), folder, { streams: names, parallel: 1, memoryStreams: false, ...options }),
    createAbortSignal(),
  );
  const backgroundLoad = inUse ? Promise.all(streams.map(keepStreamBusy)) : undefined;
  const { result } = await backup.finally(() => (running = false));
  await backgroundLoad;
  streams.forEach(recordStored);
  const after = await readStates();
  const backedUp = new Map<string, StreamBackupStates>();
  for (const [index, stream] of streams.entries()) {
    const reported = result.streams.find(({ name }) => name === stream.stream);
    const stateBefore = before[index];
    const stateAfter = after[index];
    if (reported === undefined || stateBefore === undefined || stateAfter === undefined)
      throw new Error(`${stream.stream} does not exist`);
    const observation = {
      before: stateBefore,
      after: stateAfter,
      inUse,
      isIncremental: options.incremental === true,
      result: reported,
      ledger: structuredClone(stream.ledger),
      unrecordedRemovals: [...(stored.get(stream) ?? [])].filter(
        (seq) => seq <= stateBefore.lastSeq && !stateBefore.messages.has(seq),
      ),
    };
    report.backups += 1;
    if (!wasIdleDuringBackup(observation)) report.live += 1;
    const faults = checkModelBackup(observation);
    recordFaults(report, `${stream.stream} on ${origin.version}`, faults, {
      origin,
      history: stream.history,
      backedUp: observation,
    });
    if (reported.outcome === 'backedUp') backedUp.set(stream.stream, observation);
  }
  return { backedUp, directory: result.directory };
}

interface ModelRestore {
  target: NatsServer;
  origin: NatsServer;
  directory: string | undefined;
  filter: ModelFilter | undefined;
}

export async function restoreAndCompare(
  { target, origin, directory, filter }: ModelRestore,
  backedUp: ReadonlyMap<string, StreamBackupStates>,
  streams: readonly ModelStream[],
  report: ModelReport,
): Promise<void> {
  if (directory === undefined || backedUp.size === 0) return;
  // A server before 2.15 cannot restore to memory storage.
  const config = hasArchiveV2(target.version) ? undefined : { storage: 'file' };
  const request = restoreRequest(plainSettings(target.url), directory, {
    streams: [...backedUp.keys()],
    parallel: 1,
    ...(config && { overrides: { config } }),
    ...(filter && { filter: filter.filter }),
  });
  const { plan, result } = await runRestore(request, createAbortSignal());
  const client = await PlainClient.connect(target.url);
  try {
    for (const reported of result.streams) {
      const planned = plan.streams.find(({ name }) => name === reported.name);
      const complete = backedUp.get(reported.name);
      const observation = complete && filter ? applyModelFilter(complete, filter) : complete;
      const history = streams.find(({ stream }) => stream === reported.name)?.history ?? [];
      const where = `${reported.name} from ${origin.version} to ${target.version} ${filter?.description ?? 'completely'}`;
      if (planned === undefined || observation === undefined) throw new Error(`${where}: not in the plan`);
      const restored: ObservedStream | undefined = await readObservedStream(client, reported.name);
      const context = {
        origin,
        target,
        backedUp: observation,
        history,
        planned,
        reported,
        ...(restored === undefined ? {} : { restored }),
      };
      if (planned.action === 'refused') {
        report.refused += 1;
        recordFaults(report, where, [`refused: ${planned.error?.message}`], context);
        continue;
      }
      report.restores += 1;
      const all =
        restored === undefined ? ['the stream does not exist'] : findRestoreDifferences(observation, restored, config);
      const unknown = all.filter((difference) => findKnownLimitation(difference, context) === undefined);
      recordFaults(report, where, [...all, ...checkModelRestore(reported, { all, unknown })], context);
      await client.sendRequest(`STREAM.DELETE.${reported.name}`);
    }
  } finally {
    await client.close();
  }
}

function recordFaults(report: ModelReport, where: string, found: readonly string[], context: DifferenceContext): void {
  const faults: string[] = [];
  for (const difference of found) {
    const limitation = findKnownLimitation(difference, context);
    if (limitation === undefined) faults.push(difference);
    else report.accepted.push(limitation);
  }
  if (faults.length === 0) return;
  const { backedUp, history, planned, reported } = context;
  const results = inspect(
    {
      backup: backedUp.result,
      unrecordedRemovals: backedUp.unrecordedRemovals,
      warnings: planned?.warnings.map(textOfWarning),
      reported,
    },
    { depth: 4, breakLength: Infinity },
  );
  report.faults.push({ where, what: faults, history: [...history, results] });
}

/**
 * Returns a new signal that is never aborted. Each operation needs its own, because an operation may never remove its
 * listeners.
 */
function createAbortSignal(): AbortSignal {
  return new AbortController().signal;
}
