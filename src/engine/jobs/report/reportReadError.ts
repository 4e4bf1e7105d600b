import { isDamageCode, toPlainError, type PlainError } from '../../errors';
import { reportError, type RunReport } from './report';

/** Builds the report for an error of a command that reads a backup, which is `damaged` if the backup is the cause. */
export function reportReadError(error: unknown): RunReport & { error: PlainError } {
  const report = { ...reportError(error), error: toPlainError(error) };
  const { code } = report.error;
  return isDamageCode(code) || code === 'objectDamaged' ? { ...report, status: 'damaged' } : report;
}
