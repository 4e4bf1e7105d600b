import { isDamageCode, toPlainError, type PlainError } from '../../errors';
import type { NextStep } from '../../nextStep';
import { redact } from '../../redact';

/** Exit codes for scripts. Node.js exits with 1 when it crashes, so 1 never represents a finding. */
export const exitCodes = {
  /** The run completed and found no problems. */
  ok: 0,
  /** The run produced no result. */
  failed: 1,
  /** An option is missing, unknown or invalid. */
  invalid: 2,
  /** Part of the requested work is missing or unverified. */
  incomplete: 3,
  damaged: 4,
  drifted: 5,
  /** A stream has no good backup, or none that is recent enough. */
  overdue: 6,
  /** A stream lost messages, and the loss was neither restored nor accepted. */
  reset: 7,
  /** A stream on the server is lost or needs an action. */
  degraded: 8,
  /** A drill failed on another server version than the one that wrote the backup. */
  incompatible: 9,
  cancelled: 130,
} as const;

/** The name of an exit code. */
export type RunStatus = keyof typeof exitCodes;

/**
 * Status and human-readable text of a result, shared by the command-line tool, tasks and schedules. The text is not yet
 * redacted.
 */
export interface RunReport {
  status: RunStatus;
  /** One line for each problem or notable fact. */
  details: string[];
  summary: string;
  /** The actions that the user can take next, most useful first. */
  steps?: NextStep[];
}

/** Builds the report for a run that threw an error. */
export function reportError(error: unknown): RunReport {
  const { code, message } = toPlainError(error);
  const status = code === 'cancelled' ? 'cancelled' : code === 'invalidOption' ? 'invalid' : 'failed';
  return { status, details: [], summary: message };
}

/** Builds the report for an error of a command that reads a backup, which is `damaged` if the backup is the cause. */
export function reportReadError(error: unknown): RunReport & { error: PlainError } {
  const report = { ...reportError(error), error: toPlainError(error) };
  const { code } = report.error;
  return isDamageCode(code) || code === 'objectDamaged' ? { ...report, status: 'damaged' } : report;
}

const maxStoredSummaryLength = 2000;

/** Returns a summary as the record of an unattended run stores it: without secrets, and of limited length. */
export function toStoredSummary(summary: string): string {
  return redact(summary).slice(0, maxStoredSummaryLength);
}
