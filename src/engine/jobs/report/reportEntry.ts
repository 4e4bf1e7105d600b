import { toPlainError, type ErrorCode } from '../../errors';
import { reportError, type RunReport } from './report';

const damageCodes: readonly ErrorCode[] = ['archiveDamaged', 'archiveTruncated', 'archiveMismatch', 'objectDamaged'];

/** Builds the report for a key or object that could not be read from a backup. */
export function reportEntryError(error: unknown): RunReport {
  const report = reportError(error);
  return damageCodes.includes(toPlainError(error).code) ? { ...report, status: 'damaged' } : report;
}
