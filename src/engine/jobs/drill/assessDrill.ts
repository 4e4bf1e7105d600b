import type { DrillOutcome, DrillResult, ExpiredMessages, StreamDrillResult } from '../../results/drillResults';
import type { Difference } from '../../results/runResults';
import { countOf, formatAge, joinNames, withFinalPeriod } from '../../util/text/format';
import { createAssessment, toFindings, type Assessment } from '../run/assessment';
import type { RunStatus } from '../run/exitCodes';

export const drillOutcomeLabels: Readonly<Record<DrillOutcome, string>> = {
  failed: 'failed',
  incompatible: 'failed on another server version',
  inconclusive: 'not tested',
  skipped: 'without a backup',
  cancelled: 'canceled',
  passed: 'passed',
};

const openings: Partial<Record<RunStatus, string>> = {
  ok: 'The drill passed',
  damaged: 'The drill failed',
  incompatible: 'The drill failed on another server version, but the backup may be good',
  incomplete: 'The drill is incomplete',
  failed: 'The drill could not test the backup',
  cancelled: 'The drill was canceled',
};

export function assessDrill(result: DrillResult): Assessment {
  const { streams, gaps, notes } = result;
  const streamFindings = streams.flatMap((stream) => {
    const { name, outcome, wouldExpire } = stream;
    const problems = outcome === 'passed' || outcome === 'cancelled' ? [] : [describeDrillProblem(stream)];
    return [
      ...toFindings('error', problems),
      ...toFindings('note', [...stream.notes, wouldExpire && describeExpiry(wouldExpire)]),
    ].map((finding) => ({ ...finding, stream: name, text: `${name}: ${finding.text}` }));
  });
  const status = statusOf(result);
  const findings = [...toFindings('note', notes), ...toFindings('error', gaps), ...streamFindings];
  return createAssessment(status, `${openings[status]} (${listFacts(result).join(', ')}).`, findings);
}

/** Describes why a stream did not pass. */
export function describeDrillProblem({ error, differences }: StreamDrillResult): string {
  const reasons = error === undefined ? [] : [withFinalPeriod(error.message)];
  return [...reasons, ...differences.slice(0, 3).map(describeDifference)].join(' ');
}

export function describeDifference({ what, expected, actual }: Difference): string {
  return `Difference in ${what}: expected ${expected}, found ${actual}.`;
}

export function describeExpiry({ byMaxAge, byTtl }: ExpiredMessages): string {
  const parts = [
    ...(byMaxAge > 0 ? [`${countOf(byMaxAge, 'message')} to max_age`] : []),
    ...(byTtl > 0 ? [`${countOf(byTtl, 'message')} to per-message TTLs`] : []),
  ];
  return `A real restore at this time would lose ${parts.join(' and ')}.`;
}

function statusOf({ streams, gaps }: DrillResult): RunStatus {
  const outcomes = new Set(streams.map(({ outcome }) => outcome));
  if (outcomes.has('cancelled')) return 'cancelled';
  if (outcomes.has('failed')) return 'damaged';
  if (outcomes.has('incompatible')) return 'incompatible';
  if (!outcomes.has('passed')) return 'failed';
  return outcomes.size > 1 || gaps.length > 0 ? 'incomplete' : 'ok';
}

function listFacts({ streams, backups, started }: DrillResult): string[] {
  const counts = Object.entries(drillOutcomeLabels).flatMap(([outcome, label]) => {
    const count = streams.filter((stream) => stream.outcome === outcome).length;
    return count === 0 ? [] : `${countOf(count, 'stream')} ${label}`;
  });
  const messages = streams.reduce((sum, { comparedMessages }) => sum + comparedMessages, 0);
  const oldest = backups.reduce((time, each) => Math.min(time, Date.parse(each.started ?? '') || Infinity), Infinity);
  const seconds = backups.reduce((sum, { restoreSeconds }) => sum + restoreSeconds, 0);
  const versions = [...new Set(backups.map(({ server }) => server.version))];
  return [
    ...counts,
    ...(messages === 0 ? [] : [`${countOf(messages, 'message')} compared`]),
    ...(oldest === Infinity ? [] : [`backup ${formatAge(Date.parse(started) - oldest)} old`]),
    ...(seconds === 0 ? [] : [`local load time ${seconds.toFixed(1)} s`]),
    ...(versions.length === 0 ? [] : [`nats-server ${joinNames(versions)}`]),
  ];
}
