import type { StreamSelection } from '../../util/streamSelection';
import type { OperationContext } from '../run/operationContext';
import type { ServerChoice } from './server/findServer';

export interface DrillRequest extends StreamSelection, ServerChoice {
  /**
   * The backup to drill: the absolute path or address of any source of a restore, or a location and a context, which
   * selects each stream's latest good restore point.
   */
  source: string | { location: string; context: string };
  /** Number of streams that are restored or compared concurrently. At least 1. */
  parallel: number;
}

/** The values that all steps of a running drill share. */
export interface DrillRun extends OperationContext, Pick<DrillRequest, 'parallel'> {}
