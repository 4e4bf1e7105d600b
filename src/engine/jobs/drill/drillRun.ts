import { isDamageCode, toPlainError, type BackupError, type ErrorCode } from '../../errors';
import { isMachineFailure } from '../../nats/api/serverTexts';
import type { StreamDrillResult } from '../../results/drillResults';
import type { StreamSelection } from '../../util/streamSelection';
import type { OperationContext } from '../run/operationContext';
import type { ServerChoice } from './server/findServer';

export interface DrillRequest extends StreamSelection, ServerChoice {
  /**
   * The backup to drill: the absolute path or address of any source of a restore, or a location and a context, which
   * selects each stream's latest good restore point, optionally from before a time in milliseconds since 1970.
   */
  source: string | { location: string; context: string; before?: number | undefined };
  /** Version of this product, for the report. */
  toolVersion?: string;
  /** Number of streams that are restored or compared concurrently. At least 1. */
  parallel: number;
}

/** The values that all steps of a running drill share. */
export interface DrillRun extends OperationContext, Pick<DrillRequest, 'parallel'> {}

/** Codes with which a server, or the prediction of its behavior, rejects a backup or restores it wrongly. */
const rejectionCodes: readonly ErrorCode[] = ['serverError', 'notSupported', 'restoredDiffers'];

/** The findings of a drill for one stream, before the cause of a failure is determined. */
export type StreamFindings = Omit<StreamDrillResult, 'outcome'>;

/** The facts about a drill that determine who is at fault for a failure. */
interface DrillConditions {
  /** Whether the server's version is known to differ from the one that wrote the backup. */
  isOtherVersion: boolean;
  /** The crash of the server, or a problem of this machine that the server logged. */
  serverFailure: BackupError | undefined;
}

export function createStreamResult(name: string): StreamFindings {
  return { name, comparedMessages: 0, differences: [], explained: [], notes: [] };
}

/**
 * Determines a stream's outcome. The backup is blamed only if its archive fails verification, or if a healthy server of
 * its own version rejects it or restores something else. Every other failure is inconclusive.
 */
export function classifyFindings(
  findings: StreamFindings,
  { isOtherVersion, serverFailure }: DrillConditions,
): StreamDrillResult {
  const { error, differences, expected } = findings;
  if (error === undefined && differences.length === 0) return { ...findings, outcome: 'passed' };
  if (error?.code === 'cancelled') return { ...findings, outcome: 'cancelled' };
  // An archive that has statistics passed verification, so later damage means that it changed during the drill.
  if (error !== undefined && isDamageCode(error.code) && expected === undefined)
    return { ...findings, outcome: 'failed' };
  if (serverFailure !== undefined) return { ...findings, outcome: 'inconclusive', error: toPlainError(serverFailure) };
  // The backup has these messages, and a restore with file storage and enough room returns them.
  if (differences.some(({ kind }) => kind === 'droppedMessages')) return { ...findings, outcome: 'inconclusive' };
  const isRejected = error === undefined || (rejectionCodes.includes(error.code) && !isMachineFailure(error));
  return { ...findings, outcome: !isRejected ? 'inconclusive' : isOtherVersion ? 'incompatible' : 'failed' };
}
