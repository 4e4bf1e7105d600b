import type { SalvagedStream, SalvageResult } from '../../../results/salvageResults';
import { countOf } from '../../../util/text/format';
import { createAssessment, toFindings, type Assessment, type Finding } from '../../run/assessment';

const clusterNote =
  'The store belongs to one server of a cluster. Streams and consumers that lived only on other servers are absent, and another replica may have newer messages.';

/** Judges a salvage or its dry run. The status is `ok` only if nothing was lost or uncertain. */
export function assessSalvage({ source, directory, streams, problems, isClusterMember }: SalvageResult): Assessment {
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
  findings.push(...streams.flatMap(suggestMerge), ...toFindings('warning', problems));
  const status = findings.length === 0 ? 'ok' : 'incomplete';
  if (isClusterMember) findings.push({ severity: 'note', text: clusterNote });
  const read = streams.filter(({ error }) => error === undefined);
  if (read.length === 0) return createAssessment('failed', `No stream in ${source} could be read`, findings);
  const messages = countOf(
    read.reduce((sum, each) => sum + each.messages, 0),
    'message',
  );
  const extent = `${read.length < streams.length ? `${read.length} of ` : ''}${countOf(streams.length, 'stream')} (${messages})`;
  const summary =
    directory === undefined ? `Can salvage ${extent} from ${source}` : `Salvaged ${extent} to ${directory}`;
  return createAssessment(status, summary, findings);
}

function suggestMerge({ name: stream, earlierBackup }: SalvagedStream): Finding[] {
  if (earlierBackup === undefined) return [];
  const { directory: source, reason } = earlierBackup;
  const text = `Stream ${stream} needs a merge, because ${reason}. Restore the salvaged set, and then merge that backup, which is kept for 30 days: ${source}`;
  const goal = `add the missing messages of ${stream} afterward`;
  return [
    {
      severity: 'warning',
      stream,
      text,
      steps: [{ kind: 'restore', source, streams: [stream], existing: 'merge', goal }],
    },
  ];
}
