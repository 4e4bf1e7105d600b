import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { ErrorCode } from '../../../src/engine/errors';
import type { ReplaceRequest } from '../../../src/engine/jobs/restore/replace/replaceStream';
import type { RestoreConsumersResult } from '../../../src/engine/results/consumerResults';
import type { BackupResult, MergeReport, RestoreResult, VerifyResult } from '../../../src/engine/results/runResults';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import type { VerifyRequest } from '../../../src/engine/jobs/sets/verify/verifyArchives';
import type { ConsumerRun } from './consumerRun';

export type EngineCommand =
  | { verb: 'backup'; request: BackupRequest }
  | { verb: 'verify'; request: VerifyRequest }
  | { verb: 'restore'; request: ReplaceRequest }
  | { verb: 'replace'; request: ReplaceRequest }
  | { verb: 'restoreConsumers'; request: ConsumerRun };

export type EngineReport =
  | { kind: 'memory'; bytes: number }
  | { kind: 'message'; text: string }
  | { kind: 'mergePlanned'; merge: MergeReport }
  | { kind: 'begun' }
  | { kind: 'result'; result: unknown }
  | { kind: 'failed'; error: string; code: ErrorCode };

/** Error thrown if an engine operation fails or its child process exits. `code` is undefined if the process exited. */
export class EngineError extends Error {
  constructor(
    message: string,
    readonly code?: ErrorCode,
  ) {
    super(message);
  }
}

/** Runs the engine in a child process, so that its resident memory can be measured in isolation. */
export class EngineProcess {
  /** Resident memory in MiB, sampled every 20 ms. */
  residentMiB = 0;
  /** Peak resident memory in MiB since {@link resetPeak}. */
  peakResidentMiB = 0;
  /**
   * Whether the current operation has reported progress. An operation that has reported progress must finish with a
   * result.
   */
  begun = false;
  /** Log messages from all operations. */
  readonly messages: string[] = [];
  /** The effects that the plans of all merges have announced. Unlike a result, they survive a kill. */
  readonly plannedMerges: MergeReport[] = [];
  private readonly child: ChildProcess;
  private pendingOperation: { resolve: (result: unknown) => void; reject: (error: Error) => void } | undefined;

  constructor() {
    this.child = fork(join(__dirname, 'engineChild.js'), { serialization: 'advanced' });
    this.child.on('message', (report: EngineReport) => this.handleReport(report));
    this.child.on('exit', (code, signal) => {
      this.pendingOperation?.reject(new EngineError(`the engine ended (${code ?? signal})`));
    });
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  backup(request: BackupRequest): Promise<BackupResult> {
    return this.run({ verb: 'backup', request }) as Promise<BackupResult>;
  }

  verify(request: VerifyRequest): Promise<VerifyResult> {
    return this.run({ verb: 'verify', request }) as Promise<VerifyResult>;
  }

  restore(request: ReplaceRequest): Promise<RestoreResult> {
    return this.run({ verb: 'restore', request }) as Promise<RestoreResult>;
  }

  replace(request: ReplaceRequest): Promise<RestoreResult> {
    return this.run({ verb: 'replace', request }) as Promise<RestoreResult>;
  }

  restoreConsumers(request: ConsumerRun): Promise<RestoreConsumersResult> {
    return this.run({ verb: 'restoreConsumers', request }) as Promise<RestoreConsumersResult>;
  }

  /** Cancels the current operation, as a user would. */
  cancel(): void {
    if (this.child.connected) this.child.send('cancel');
  }

  resetPeak(): void {
    this.peakResidentMiB = this.residentMiB;
  }

  async kill(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    const ended = once(this.child, 'exit');
    this.child.kill('SIGKILL');
    await ended;
  }

  private run(command: EngineCommand): Promise<unknown> {
    this.begun = false;
    return new Promise((resolve, reject) => {
      this.pendingOperation = { resolve, reject };
      this.child.send(command);
    });
  }

  private handleReport(report: EngineReport): void {
    switch (report.kind) {
      case 'memory':
        this.residentMiB = report.bytes / (1024 * 1024);
        this.peakResidentMiB = Math.max(this.peakResidentMiB, this.residentMiB);
        return;
      case 'mergePlanned':
        this.plannedMerges.push(report.merge);
        return;
      case 'begun':
        this.begun = true;
        return;
      case 'message':
        this.messages.push(report.text);
        return;
      case 'result':
        return this.pendingOperation?.resolve(report.result);
      case 'failed':
        return this.pendingOperation?.reject(new EngineError(report.error, report.code));
    }
  }
}
