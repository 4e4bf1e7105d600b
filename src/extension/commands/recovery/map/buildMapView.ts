import { serverLabelOf, type RecoveryServer } from '../../../../engine';
import type { GridView, MapView, Mark, ServerView } from '../../../../webview/protocol/recoveryMap';
import type { ContextRecovery } from '../../../services/recovery/contextRecovery';
import { formatFirstNames, joinWithDots } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import type { ListState } from '../../../ui/listView';
import { conditionTitles, describeMetaGroup, describeOffline } from '../../../ui/texts/recoveryTexts';
import { sanitizeName } from '../../../ui/sanitize';
import { toDisplayText } from '../../../ui/texts/displayText';
import { describeStream, markCondition, replicaMarks, type MapSource } from './describeStream';
import { listContextActions, stopSimulationAction, toPageAction } from './mapActions';
import { selectPage } from './selectPage';
import { maxNamedServers, summarizeMap } from './summarizeMap';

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
