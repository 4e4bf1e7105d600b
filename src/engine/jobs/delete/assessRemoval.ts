import type { RemoveResult } from '../../results/runResults';
import { findPublisherOutage } from '../restore/assessRestore';
import { judgeByErrors, toFindings, type Judgement } from '../run/assessment';

/** Assesses a deletion of streams, consumers or messages. Its warnings mean that a message may have been lost. */
export function assessRemoval({ streams }: Pick<RemoveResult, 'streams'>): Judgement {
  const errors = new Set(streams.flatMap(({ error }) => error?.message ?? []));
  const risks = new Set(streams.flatMap(({ warnings = [] }) => warnings));
  const kept = streams.filter(({ outcome }) => outcome !== 'removed');
  return judgeByErrors([...errors], [...toFindings('urgent', [...risks]), ...findPublisherOutage(kept)]);
}
