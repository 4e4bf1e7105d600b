import { findDataLosses, riskOf, type RecoveryReport } from '../../../../engine';
import { groupDigits } from '../../../../engine/helpers';
import type { Note } from '../../../../webview/protocol/note';
import type { MapView, Mark } from '../../../../webview/protocol/recoveryMap';
import type { ShownRecovery } from '../../../services/recovery/contextRecovery';
import { countOf, describeTimestamp, formatFirstNames, formatLostCount, joinWithDots } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { describeMetaGroup, newestBackupOf } from '../../../ui/texts/recoveryTexts';
import { createNote, toDisplayText } from '../../../ui/texts/displayText';
import { groupEntries } from './mapEntries';

/** Maximum number of servers that a sentence names. */
export const maxNamedServers = 5;

/** Builds the summary at the top of the map. */
export function summarizeMap(shown: ShownRecovery): Pick<MapView, 'subtitle' | 'headline' | 'counts' | 'notes'> {
  const { report, supposed, error } = shown;
  const errors = error === undefined ? [] : [createNote('error', error.message)];
  if (report === undefined) {
    const hint = createNote('info', t('If the servers are lost, the runbook lists the steps to restore from backups.'));
    return error === undefined
      ? { subtitle: '', headline: { shape: 'unknown', text: t('Assessing recovery…') }, counts: [], notes: [] }
      : {
          subtitle: '',
          headline: { shape: 'error', text: t('Recovery could not be assessed') },
          counts: [],
          notes: [...errors, hint],
        };
  }
  const time = describeTimestamp(report.at);
  const topology = report.clustered ? t('Cluster') : t('Standalone server');
  const outdated: Mark = { shape: 'error', text: t('The current state is unknown. This map is from {0}.', time) };
  return {
    subtitle: toDisplayText(
      joinWithDots(topology, t('nats-server {0}', report.serverVersion), t('Assessed {0}', time)),
    ),
    headline: error === undefined ? buildHeadline(report, supposed.length > 0) : outdated,
    counts: error === undefined ? countStreams(report) : [],
    notes: [...errors, ...listNotes(report, supposed)],
  };
}

function buildHeadline(report: RecoveryReport, isSimulated: boolean): Mark {
  const atRisk = groupEntries(report).filter(({ isAtRisk }) => isAtRisk);
  const count = atRisk.reduce((sum, { entries }) => sum + entries.length, 0);
  const lostCount = report.onlyInBackups?.filter(riskOf).length ?? 0;
  const total = countOf(report.streams.length + lostCount, 'stream');
  const lacksQuorum = report.quorumOfMeta?.held === false;
  const lossCount = isSimulated ? 0 : findDataLosses(report).length;
  if (lossCount > 0) {
    const loss = formatLostCount(lossCount);
    const text = count > lossCount ? t('{0}, and {1} of {2} are at risk', loss, groupDigits(count), total) : loss;
    return { shape: 'error', text };
  }
  if (atRisk[0] !== undefined) {
    const text = isSimulated
      ? t('{0} of {1} would be at risk', groupDigits(count), total)
      : t('{0} of {1} at risk', groupDigits(count), total);
    return { shape: lacksQuorum ? 'error' : atRisk[0].status.shape, text };
  }
  // Without a quorum, the streams cannot be listed, so those in the report may not be all.
  if (lacksQuorum) {
    return {
      shape: 'error',
      text: isSimulated ? t('The cluster would have no quorum') : t('The cluster has no quorum'),
    };
  }
  if (report.streams.length === 0 && report.onlyInBackups?.length) {
    const saved = countOf(report.onlyInBackups.length, 'stream');
    return { shape: 'warning', text: t('The account has no streams, but its backups have {0}', saved) };
  }
  if (report.streams.length === 0) return { shape: 'unknown', text: t('The account has no streams') };
  return { shape: 'ok', text: isSimulated ? t('{0} would stay healthy', total) : t('{0} healthy', total) };
}

function countStreams(report: RecoveryReport): Mark[] {
  const counts = groupEntries(report).map(({ status: { shape, text }, entries }) => {
    return { shape, text: `${text}: ${groupDigits(entries.length)}` };
  });
  const unsaved = report.streams.filter(
    ({ lastVerifiedBackup }) => newestBackupOf(lastVerifiedBackup) === undefined,
  ).length;
  const label = report.unreadLocations === undefined ? t('no verified backup') : t('backups unknown');
  // A single count would repeat the headline.
  if (unsaved === 0) return counts.length > 1 ? counts : [];
  return [...counts, { shape: 'notMet', text: `${label}: ${groupDigits(unsaved)}` }];
}

function listNotes(report: RecoveryReport, supposed: readonly string[]): Note[] {
  const meta = describeMetaGroup(report, supposed.length > 0);
  const offline = report.servers.flatMap(({ name, online }) => (online || supposed.includes(name) ? [] : name));
  return [
    ...(meta?.state === 'notMet' ? [createNote('error', meta.seen)] : []),
    ...(offline.length > 0
      ? [createNote('warning', t('Offline now: {0}.', formatFirstNames(offline, maxNamedServers)))]
      : []),
    ...(meta?.state === 'notKnown' ? [createNote('info', meta.seen)] : []),
    ...[...new Set(report.notKnown)].map((text) => createNote('info', text)),
  ];
}
