import { formatChangedValues } from '../../config/fields/describeField';
import type { ComparedConfiguration, CompareWithLiveResult, LiveState } from '../../results/configurationResults';
import { countOf } from '../../util/countOf';
import type { RunReport } from './report';

type LiveComparison = ComparedConfiguration<LiveState>;

/**
 * Builds the report for a comparison with the server. `incomplete` takes precedence over `drifted`, so `drifted` means
 * that all drift was found.
 *
 * @param requested Streams that the comparison was limited to. A misspelled name must not be reported as free of drift.
 */
export function reportDrift(
  { compared, problems }: CompareWithLiveResult,
  requested: readonly string[] = [],
): RunReport {
  if (problems.some(({ code }) => code === 'cancelled')) {
    return { status: 'cancelled', details: [], summary: 'The drift check was canceled.' };
  }
  const checkedStreams = new Set([...compared, ...problems].map(({ stream }) => stream));
  const gaps = [
    ...problems.map(({ message }) => message),
    ...requested
      .filter((name) => !checkedStreams.has(name))
      .map((name) => `${name}: found neither in the files nor on the server.`),
  ];
  const drifted = compared.filter(({ state }) => state !== 'same');
  const details = [...drifted.flatMap(describeDrift), ...gaps];
  if (compared.length === 0) return { status: 'failed', details, summary: 'Nothing was compared.' };
  const totalText = countOf(compared.length, 'configuration');
  const driftSummary =
    drifted.length === 0 ? `No drift in ${totalText}.` : `Drift in ${drifted.length} of ${totalText}.`;
  if (gaps.length > 0)
    return { status: 'incomplete', details, summary: `The drift check is incomplete. ${driftSummary}` };
  return { status: drifted.length === 0 ? 'ok' : 'drifted', details, summary: driftSummary };
}

function describeDrift({ kind, stream, consumer, state, changes }: LiveComparison): string[] {
  const name = consumer === undefined ? `Stream ${stream}` : `Consumer ${consumer} of ${stream}`;
  if (state === 'onlyInBackup') return [`${name} is only in the files.`];
  if (state === 'onlyLive') return [`${name} is only on the server.`];
  return [
    `${name} differs (files → server):`,
    ...changes.map((each) => `  ${each.field}: ${formatChangedValues(kind, each)}`),
  ];
}
