import {
  describeLimitsInReach,
  findDataLosses,
  isUnavailable,
  riskOf,
  serverLabelOf,
  type RecoveryReport,
  type RecoveryServer,
} from '../../../../engine';
import { groupDigits } from '../../../../engine/helpers';
import type { Note } from '../../../../webview/protocol/note';
import type { GridView, MapView, Mark, ServerView } from '../../../../webview/protocol/recoveryMap';
import type { ContextRecovery, ShownRecovery } from '../../../services/recovery/contextRecovery';
import { formatLossHeading } from '../../../ui/dataLoss';
import { countOf, describeTimestamp, formatFirstNames, joinWithDots } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import type { ListState } from '../../../ui/listView';
import { sanitizeName } from '../../../ui/sanitize';
import { createNote, toDisplayText } from '../../../ui/texts/displayText';
import { conditionTitles, describeMetaGroup, describeOffline, newestBackupOf } from '../../../ui/texts/recoveryTexts';
import { describeStream, markCondition, replicaMarks, type MapSource } from './describeStream';
import { listContextActions, stopSimulationAction, toPageAction } from './mapActions';
import { groupEntries, selectPage } from './mapEntries';

/** The user's choices on the page. */
export interface MapState {
  list: ListState;
  selectedStream?: string | undefined;
  /** Number of times that a command has revealed the selected stream. */
  revealCount: number;
}

type Recovery = Pick<ContextRecovery, 'shown' | 'selectedServers' | 'isAssessing'>;

/** Builds everything that the Recovery map displays. */
export function buildMapView({ shown, selectedServers, isAssessing }: Recovery, state: MapState): MapView {
  const { context, report, supposed, error } = shown;
  const isSimulating = selectedServers.length !== supposed.length || selectedServers.some((n) => !supposed.includes(n));
  const simulation = {
    title: t('Simulation'),
    text: toDisplayText(
      t(
        'If {0} were lost. Nothing changes on the servers.',
        report?.clustered ? formatFirstNames(supposed, maxNamedServers) : t('the server'),
      ),
    ),
    actions: [toPageAction({ ...stopSimulationAction, isPrimary: true })],
  };
  return {
    title: t('Recovery map of {0}', sanitizeName(context)),
    isBusy: isAssessing || isSimulating,
    actions: listContextActions(shown).map(toPageAction),
    ...(supposed.length > 0 && { simulation }),
    ...summarizeMap(shown),
    ...(report && {
      grid: { ...buildGrid({ report, supposed }, selectedServers, state), isOutdated: error !== undefined },
    }),
  };
}

function buildGrid(source: MapSource, selected: readonly string[], state: MapState): Omit<GridView, 'isOutdated'> {
  const { report, supposed } = source;
  const { rows, list } = selectPage(report, state.list);
  const meta = describeMetaGroup(report, supposed.length > 0);
  // Without a system context, the members of the meta group are unknown.
  const quorumText = meta?.state === 'met' && report.allServers ? meta.seen : '';
  const streams = rows.map(({ entry, status }) =>
    describeStream(entry, status, source, entry.name === state.selectedStream),
  );
  const shapes = new Set(
    streams.flatMap(({ replicas, conditions }) => [...replicas, ...conditions]).map(({ shape }) => shape),
  );
  const marks = [...Object.values(replicaMarks), ...(['met', 'notMet', 'notKnown'] as const).map(markCondition)];
  return {
    isClustered: report.clustered,
    labels: {
      servers: report.clustered ? t('Servers') : t('Server'),
      serverHint: report.clustered
        ? `${t('Select servers to simulate their loss.')} ${quorumText}`.trim()
        : t('Select the server to simulate its loss.'),
      streams: t('Streams'),
      stream: t('Stream'),
      backup: t('Last verified backup'),
      conditions: t('Automatic recovery'),
      replicas: t('Replicas'),
    },
    conditions: conditionTitles.map(([, title]) => title),
    servers: report.servers.map((server) => describeServer(server, source, selected.includes(server.name))),
    ...(list && { list }),
    streams,
    legend: marks.filter(({ shape }) => shapes.has(shape)),
    revealCount: state.revealCount,
  };
}

function describeServer(server: RecoveryServer, { report, supposed }: MapSource, isSelected: boolean): ServerView {
  const { name, online, offlineSince, version, cluster } = server;
  const isSimulated = supposed.includes(name);
  const displayName = sanitizeName(serverLabelOf(name, report.context));
  const actualState: Mark = online ? { shape: 'ok', text: t('online') } : replicaMarks.offline;
  const detail = joinWithDots(
    online || isSimulated ? '' : describeOffline(offlineSince),
    online && name === report.quorumOfMeta?.leader ? t('meta leader') : '',
    report.clustered ? version : '',
    cluster,
  );
  return {
    id: name,
    name: displayName,
    state: isSimulated ? replicaMarks.simulated : actualState,
    detail: toDisplayText(detail),
    label: t('Simulate the loss of {0}', displayName),
    isSelected,
    canSelect: online || isSimulated,
  };
}

/** Maximum number of servers that a sentence names. */
const maxNamedServers = 5;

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
  const losses = isSimulated ? [] : findDataLosses(report);
  if (losses.length > 0) {
    const loss = formatLossHeading(losses);
    const text = count > losses.length ? t('{0}, and {1} of {2} are at risk', loss, groupDigits(count), total) : loss;
    return { shape: 'error', text };
  }
  if (!isSimulated && report.closedStreams)
    return {
      shape: 'error',
      text: t('{0} closed to publishers', countOf(report.closedStreams.length, 'stream')),
    };
  const stoppedCount = isSimulated ? report.streams.filter(isUnavailable).length : 0;
  if (stoppedCount > 0)
    return { shape: 'error', text: t('{0} of {1} would be unavailable', groupDigits(stoppedCount), total) };
  if (atRisk[0] !== undefined) {
    const text = isSimulated
      ? t('No stream would stop, but {0} of {1} would be at risk', groupDigits(count), total)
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
    ...(report.limitsInReach ? [createNote('warning', describeLimitsInReach(report.limitsInReach))] : []),
    ...(meta?.state === 'notKnown' ? [createNote('info', meta.seen)] : []),
    ...[...new Set(report.notKnown)].map((text) => createNote('info', text)),
  ];
}
