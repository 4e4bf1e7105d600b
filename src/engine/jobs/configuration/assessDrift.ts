import { formatChangedValues } from '../../config/fields/describeField';
import { stepsFieldOf } from '../../nextStep';
import type { ComparedConfiguration, CompareWithLiveResult, LiveState } from '../../results/configurationResults';
import { countOf } from '../../util/text/format';
import { createAssessment, toFindings, type Assessment } from '../run/assessment';

type LiveComparison = ComparedConfiguration<LiveState>;

/**
 * Assesses a comparison with the server. `incomplete` takes precedence over `drifted`, so `drifted` means
 * that all drift was found.
 *
 * @param requested Streams that the comparison was limited to. A misspelled name must not be reported as free of drift.
 */
export function assessDrift(
  { compared, problems }: CompareWithLiveResult,
  requested: readonly string[] = [],
): Assessment {
  if (problems.some(({ code }) => code === 'cancelled')) {
    return createAssessment('cancelled', 'The drift check was canceled.', []);
  }
  const checkedStreams = new Set([...compared, ...problems].map(({ stream }) => stream));
  const gaps = [
    ...problems.map(({ message }) => message),
    ...requested
      .filter((name) => !checkedStreams.has(name))
      .map((name) => `${name}: found neither in the files nor on the server.`),
  ];
  const drifted = compared.filter(({ state }) => state !== 'same');
  const findings = [
    ...toFindings('warning', drifted.flatMap(describeDrift)),
    ...toFindings('error', gaps, stepsFieldOf(problems)),
  ];
  if (compared.length === 0) return createAssessment('failed', 'Nothing was compared.', findings);
  const totalText = countOf(compared.length, 'configuration');
  const driftSummary =
    drifted.length === 0 ? `No drift in ${totalText}.` : `Drift in ${drifted.length} of ${totalText}.`;
  if (gaps.length > 0)
    return createAssessment('incomplete', `The drift check is incomplete. ${driftSummary}`, findings);
  return createAssessment(drifted.length === 0 ? 'ok' : 'drifted', driftSummary, findings);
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
