import type { SalvageResult } from '../../results/salvageResults';
import { countOf } from '../../util/text/countOf';
import { createAssessment, toFindings, type Assessment, type Finding } from './assessment';

/** Judges a salvage or its dry run. The status is `ok` only if nothing was lost or uncertain. */
export function assessSalvage({ source, directory, streams, problems }: SalvageResult): Assessment {
  const hasAccounts = new Set(streams.map(({ account }) => account)).size > 1;
  const findings = streams.flatMap(({ name, account, error, problems: own }): Finding[] => {
    const stream = hasAccounts ? `${name} in account ${account}` : name;
    if (error !== undefined) return [{ severity: 'error', kind: 'failed', stream, text: error.message }];
    return toFindings(
      'warning',
      own.map((text) => `${stream}: ${text}`),
      { stream },
    );
  });
  findings.push(...toFindings('warning', problems));
  const read = streams.filter(({ error }) => error === undefined);
  if (read.length === 0) return createAssessment('failed', `No stream in ${source} could be read`, findings);
  const messages = countOf(
    read.reduce((sum, each) => sum + each.messages, 0),
    'message',
  );
  const extent = `${read.length < streams.length ? `${read.length} of ` : ''}${countOf(streams.length, 'stream')} (${messages})`;
  const summary =
    directory === undefined ? `Can salvage ${extent} from ${source}` : `Salvaged ${extent} to ${directory}`;
  return createAssessment(findings.length === 0 ? 'ok' : 'incomplete', summary, findings);
}
