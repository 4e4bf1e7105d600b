import { toPlainError } from '../../errors';

/** How a run ends that a script waits for. Node itself ends with 1 when it crashes, so 1 never stands for a finding. */
export const exitCodes = {
  /** All that was asked for was done, and nothing is wrong. */
  ok: 0,
  /** There is no result. */
  failed: 1,
  /** An option is missing, unknown or wrong. */
  invalid: 2,
  /** A part of what was asked for is missing or unproved. */
  incomplete: 3,
  damaged: 4,
  drifted: 5,
  cancelled: 130,
} as const;

/** The name of an exit code. */
export type RunStatus = keyof typeof exitCodes;

/** A result, judged and in words: the same for the program, a task and a schedule. Its texts are not redacted yet. */
export interface RunReport {
  status: RunStatus;
  /** One line for each thing that is wrong or worth knowing. */
  details: string[];
  summary: string;
}

/** The report of a run that threw. */
export function reportError(error: unknown): RunReport {
  const { code, message } = toPlainError(error);
  const status = code === 'cancelled' ? 'cancelled' : code === 'invalidOption' ? 'invalid' : 'failed';
  return { status, details: [], summary: message };
}
