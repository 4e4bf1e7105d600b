import { setTimeout as delay } from 'node:timers/promises';
import type { BackupResult, RestoreResult } from '../../src/engine/results/runResults';
import { EngineError, EngineProcess } from '../support/engine/engineProcess';
import { backupRequest, plainSettings, restoreRequest } from '../support/engine/engineRun';
import type { Finding } from './finding';
import type { Scenario } from './scenario';

/** Name of the NATS context that all soak test backups use. */
export const context = 'soak';

/**
 * Timeout in milliseconds after which a run counts as hung. A replace may wait for a crashed server twice, for minutes:
 * before its deletion and during its rollback.
 */
const hangTimeoutMs = 15 * 60_000;

/**
 * Returns the backup options for a scenario's increments, which are as large as their base. Even seeds scan the live
 * sequences, as for a stream with too many gaps.
 */
export function getChainOptions({ incremental, seed }: Scenario) {
  return incremental ? { incremental, ignoresIncrementSize: true, alwaysScansSequences: seed % 2 === 0 } : {};
}

export interface RunRequest {
  scenario: Scenario;
  url: string;
  backupFolder: string;
  /** Folder for the safety backups of a replace. */
  safetyFolder: string;
  /** Path of the backup set that a restore or replace reads. Undefined for a backup. */
  source: string | undefined;
}

/** A backup, restore, replace or merge that runs in a separate process. */
export class Run {
  /** End time from `performance.now()`. Undefined while the run is in progress. */
  endedAt: number | undefined;
  backup: BackupResult | undefined;
  restore: RestoreResult | undefined;
  private failure: EngineError | undefined;
  readonly ended: Promise<void>;

  constructor(
    request: RunRequest,
    readonly engine = new EngineProcess(),
  ) {
    const timeout = delay(hangTimeoutMs, undefined, { ref: false }).then(() => {
      throw new EngineError(`no end within ${hangTimeoutMs / 1000} s`);
    });
    this.ended = Promise.race([this.perform(request), timeout])
      .catch((error: EngineError) => void (this.failure = error))
      .finally(() => (this.endedAt = performance.now()));
  }

  /** Short summary of the result, such as `2 restored, 1 cancelled`. */
  get summary(): string {
    const streams = this.backup?.streams ?? this.restore?.streams;
    if (streams === undefined) return this.failure?.code ?? this.failure?.message ?? 'runs';
    const counts = new Map<string, number>();
    for (const stream of streams) {
      const kind = 'increment' in stream ? 'increments' : stream.outcome;
      const label = stream.outcome === 'backedUp' && stream.error !== undefined ? 'incomplete' : kind;
      counts.set(label, (counts.get(label) ?? 0) + 1);
    }
    return [...counts].map(([outcome, count]) => `${count} ${outcome}`).join(', ');
  }

  hasRestored(stream: string): boolean {
    return this.restore?.streams.some(({ name, outcome }) => name === stream && outcome === 'restored') ?? false;
  }

  /** Returns whether the result reports that the restore may have left part of the stream on the server. */
  mayHaveLeftovers(stream: string): boolean {
    return this.restore?.streams.some(({ name, leftBehind }) => name === stream && leftBehind !== 'nothing') ?? false;
  }

  /**
   * Checks how the run ended. A run that has started must return a result, and one that cannot start must report a
   * specific error. A killed process is exempt.
   */
  checkCompletion(killed: boolean): Finding[] {
    const { failure, engine } = this;
    if (failure === undefined || killed) return [];
    const hasSpecificError = failure.code !== undefined && failure.code !== 'internal';
    return hasSpecificError && !engine.begun ? [] : [{ broken: 'no result', text: failure.message }];
  }

  private async perform({ scenario, url, backupFolder, safetyFolder, source }: RunRequest): Promise<void> {
    const { parallel, cleanUp, keepPartial, streams, idleTimeoutMs: silenceMs } = scenario;
    const timeouts = silenceMs === undefined ? {} : { idleTimeoutMs: silenceMs, serverAwayMs: silenceMs };
    const settings = plainSettings(url, context);
    if (source === undefined) {
      this.backup = await this.engine.backup(
        backupRequest(settings, backupFolder, { parallel, keepPartial, ...timeouts, ...getChainOptions(scenario) }),
      );
    } else if (scenario.operation === 'replace' || scenario.operation === 'merge') {
      const confirmed = streams.map(({ name }) => name);
      const request = restoreRequest(settings, source, {
        parallel,
        existing: scenario.operation,
        confirmedDeletions: confirmed,
        ...timeouts,
      });
      this.restore = await this.engine.replace({ ...request, safetyFolder, toolVersion: '0.0.0' });
    } else {
      const streamsToCleanUp = cleanUp ? streams.map(({ name }) => name) : [];
      this.restore = await this.engine.restore(
        restoreRequest(settings, source, { parallel, confirmedDeletions: streamsToCleanUp, ...timeouts }),
      );
    }
  }
}
