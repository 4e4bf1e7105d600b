import type { RecoveryServer } from '../../../../engine';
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
      t('If {0} were lost. Nothing changes on the servers.', formatFirstNames(supposed, maxNamedServers)),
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
  const { simulated, ...actualMarks } = replicaMarks;
  return {
    labels: {
      servers: t('Servers'),
      serverHint: `${t('Select servers to simulate their loss.')} ${quorumText}`.trim(),
      streams: t('Streams'),
      stream: t('Stream'),
      backup: t('Last verified backup'),
      conditions: t('Automatic recovery'),
      replicas: t('Replicas'),
    },
    conditions: conditionTitles.map(([, title]) => title),
    servers: report.servers.map((server) => describeServer(server, source, selected.includes(server.name))),
    ...(list && { list }),
    streams: rows.map(({ entry, status }) =>
      describeStream(entry, status, source, entry.name === state.selectedStream),
    ),
    legend: [
      ...Object.values(actualMarks),
      ...(supposed.length > 0 ? [simulated] : []),
      ...(['met', 'notMet', 'notKnown'] as const).map(markCondition),
    ],
    revealCount: state.revealCount,
  };
}

function describeServer(server: RecoveryServer, { report, supposed }: MapSource, isSelected: boolean): ServerView {
  const { name, online, offlineSince, version, cluster } = server;
  const isSimulated = supposed.includes(name);
  const actualState: Mark = online ? { shape: 'ok', text: t('online') } : replicaMarks.offline;
  const detail = joinWithDots(
    online || isSimulated ? '' : describeOffline(offlineSince),
    online && name === report.quorumOfMeta?.leader ? t('meta leader') : '',
    version,
    cluster,
  );
  return {
    id: name,
    name: sanitizeName(name),
    state: isSimulated ? replicaMarks.simulated : actualState,
    detail: toDisplayText(detail),
    label: t('Simulate the loss of {0}', sanitizeName(name)),
    isSelected,
    canSelect: online || isSimulated,
  };
}
