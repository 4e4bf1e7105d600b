import type { VerifyResult } from '../../results/runResults';
import { countOf } from '../../util/countOf';
import { isInconclusive } from '../verify/isInconclusive';
import type { RunReport } from './report';

/**
 * Builds the report for a verification. The status is `ok` only if the files are intact and the backup contains every
 * requested stream. A file that this process failed to check does not count as damaged.
 */
export function reportVerification(result: VerifyResult): RunReport {
  const { whole, source, archives, problems, notBackedUp, gaps = [] } = result;
  const allProblems = [...archives.flatMap((archive) => archive.problems), ...problems];
  const faults = allProblems.filter(({ code }) => code !== 'cancelled');
  // The message about another set of a chain names that set itself.
  const details = [
    ...faults.map(({ file, message }) => (file === '.' || file.startsWith('..') ? message : `${file}: ${message}`)),
    ...notBackedUp.map((stream) => `${stream}: this stream was not backed up.`),
    ...gaps,
    ...archives.flatMap(({ notRestorable }) => notRestorable ?? []),
  ];
  const damage = faults.filter((fault) => !isInconclusive(fault));
  if (damage.length > 0) {
    const summary = `The backup is damaged (${countOf(damage.length, 'problem')}): ${source}`;
    return { status: 'damaged', details, summary };
  }
  if (faults.length > 0 && faults.every(({ code }) => code === 'keyRequired')) {
    const summary = `The verification could not finish, because no private key matches the backup. It found no damage: ${source}`;
    return { status: 'failed', details, summary };
  }
  if (faults.length > 0) {
    return { status: 'failed', details, summary: `The verification could not finish, and found no damage: ${source}` };
  }
  if (!whole) return { status: 'cancelled', details, summary: `The verification was canceled: ${source}` };
  const isNotDecrypted = archives.some(({ notDecrypted }) => notDecrypted === true);
  const caveat = isNotDecrypted ? '. Its contents were not decrypted, because there is no private key' : '';
  if (details.length > 0) {
    return { status: 'incomplete', details, summary: `The backup is intact but incomplete${caveat}: ${source}` };
  }
  const messages = archives.reduce((sum, archive) => sum + archive.messages, 0);
  const statistics =
    archives.length === 0
      ? 'configuration only'
      : `${countOf(archives.length, 'stream')}, ${countOf(messages, 'message')}`;
  return { status: 'ok', details, summary: `The backup is intact (${statistics})${caveat}: ${source}` };
}
