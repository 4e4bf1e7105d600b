/** Exit codes for scripts. Node.js exits with 1 when it crashes, so 1 never represents a finding. */
export const exitCodes = {
  /** The run completed. A backup can still have found a data loss. */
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
