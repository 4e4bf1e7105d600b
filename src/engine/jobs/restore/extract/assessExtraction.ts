import type { ExtractedStream } from '../../../results/runResults';
import { judgeByErrors, toFindings, type Judgement } from '../../run/assessment';

/**
 * Assesses an extraction or an export. A stream that the user canceled is no problem.
 *
 * @param gaps Sentences about requested streams that the backups lack.
 */
export function assessExtraction(streams: readonly ExtractedStream[], gaps: readonly string[] = []): Judgement {
  const errors = streams.flatMap(({ outcome, error }) => (outcome === 'failed' && error?.message) || []);
  const caveats = streams.flatMap(({ name, warnings }) => warnings.map((text) => `${name}: ${text}`));
  return judgeByErrors([...errors, ...gaps], toFindings('warning', caveats));
}
