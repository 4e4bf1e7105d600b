import type { StreamConfig } from '../../model';
import { hasApplyMark, listTemporaryFields } from './marks';

/** An apply that has begun the steps of a stream, and is still running or was interrupted. */
export interface UnfinishedApply {
  /** Whether the stream has lost its subjects to those steps, so that it rejects publishers. */
  isClosed: boolean;
  /** The state of the stream, and what the user can do. */
  text: string;
}

export function findUnfinishedApply(config: StreamConfig): UnfinishedApply | undefined {
  if (!hasApplyMark(config)) return undefined;
  const fields = listTemporaryFields(config);
  const isClosed = fields.includes('subjects');
  const temporary = fields.length === 0 ? '' : `, so the stream has temporary values for ${fields.join(', ')}`;
  const state = isClosed
    ? `Stream ${config.name} rejects publishers, because an apply is in progress or did not finish.`
    : `An apply to stream ${config.name} is in progress or did not finish${temporary}.`;
  return { isClosed, text: `${state} Wait for it, or apply the same files again.` };
}
