import type { Advice } from '../nextStep';
import type { StreamRepair } from './recoveryResults';
import type { RestoreResult } from './runResults';

export interface Absence extends Advice {
  stream: string;
  /** Present if an unfinished restore can be the cause, which makes the repair incomplete. */
  isIncomplete?: true;
}

/** The result of a repair. `streams` has the streams that it restored or merged, or tried to. */
export interface RepairResult extends RestoreResult {
  /** The plan for each selected stream that is lost, deleted, unresponsive or named, sorted by name. */
  plan: StreamRepair[];
  /** The plan for the selected streams that still need a repair. After a dry run, those that still would. */
  remaining: StreamRepair[];
  /** Sentences about backups and streams that could not be read or found. They make the repair incomplete. */
  gaps: string[];
  /** The unfinished operations on selected streams. Such a stream is left out. */
  unfinished: Advice[];
  /** The consumers, settings and messages that are missing, but may have been removed on purpose. Absent if there are none. */
  absences?: Absence[];
  /** One sentence for each interrupted operation that the repair ended first. Absent if there was none. */
  finished?: string[];
  /** The streams that an interrupted merge had not reached, with the steps that merge them. Absent if there are none. */
  unreached?: Advice[];
  /** The lines of the plan. Present only after a dry run, in which `streams` has only the rejected streams. */
  preview?: string[];
}
