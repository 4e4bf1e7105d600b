import {
  describeResetConsumers,
  listResetConsumers,
  type RecoveryCondition,
  type RecoveryPeer,
  type RecoveryReport,
  type StreamRecovery,
} from '../../../../engine';
import type { DetailLine, DetailsView, Mark, Shape, StreamView } from '../../../../webview/protocol/recoveryMap';
import { countOf, describeTimestamp, joinWithDots } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import {
  conditionStateLabels,
  conditionTitles,
  describeBackupAge,
  describeBackupOnlyStream,
  describePeerState,
  newestBackupOf,
  safetyLabel,
} from '../../../ui/texts/recoveryTexts';
import { sanitizeName } from '../../../ui/sanitize';
import { toDisplayText } from '../../../ui/texts/displayText';
import { listStreamActions, toPageAction } from './mapActions';
import { isLive, type MapEntry } from './mapEntries';

/** A report with the servers whose loss it simulates. */
export interface MapSource {
  report: RecoveryReport;
  supposed: readonly string[];
}

export const replicaMarks = {
  leader: { shape: 'leader', text: t('leader') },
  current: { shape: 'current', text: t('current') },
  lagging: { shape: 'lagging', text: t('lagging') },
  short: { shape: 'error', text: t('lacks messages') },
  offline: { shape: 'offline', text: t('offline') },
  simulated: { shape: 'simulated', text: t('simulated loss') },
} as const satisfies Record<string, Mark>;

const conditionShapes: Readonly<Record<RecoveryCondition['state'], Shape>> = {
  met: 'ok',
  notMet: 'notMet',
  notKnown: 'unknown',
};

export function markCondition(state: RecoveryCondition['state']): Mark {
  return { shape: conditionShapes[state], text: conditionStateLabels[state] };
}

/** Describes a row of the map. Replicas and automatic recovery apply only to a cluster. */
export function describeStream(entry: MapEntry, status: Mark, source: MapSource, isSelected: boolean): StreamView {
  const { report, supposed } = source;
  const clustered = report.clustered && isLive(entry) ? entry : undefined;
  const backup = newestBackupOf(entry.lastVerifiedBackup);
  const replicas = (clustered?.peers ?? []).flatMap((peer) => {
    const column = report.servers.findIndex(({ name }) => name === peer.server);
    return clustered === undefined || column < 0 ? [] : { ...markReplica(clustered, peer, supposed), column };
  });
  return {
    id: entry.name,
    name: sanitizeName(entry.name),
    status,
    backup: { text: describeBackupAge(backup, report), isMissing: backup === undefined },
    conditions:
      clustered === undefined ? [] : conditionTitles.map(([name]) => markCondition(clustered.conditions[name].state)),
    replicas,
    ...(replicas.length === 0 && {
      placeholder: clustered === undefined ? t('not on any server') : t('location unknown'),
    }),
    ...(isSelected && { details: describeDetails(entry, source) }),
  };
}

function markReplica(stream: StreamRecovery, peer: RecoveryPeer, supposed: readonly string[]): Mark {
  const { leader, differing, shortReplicas = [] } = stream;
  const { server, state } = peer;
  if (supposed.includes(server)) return replicaMarks.simulated;
  if (state !== 'current') return replicaMarks[state];
  if (shortReplicas.some((each) => each.server === server)) return replicaMarks.short;
  if (server === leader) return replicaMarks.leader;
  // If the leader is short, it is the complete replicas that differ from it.
  const isSuspect = shortReplicas.length === 0 && differing?.includes(server);
  return isSuspect ? { shape: 'lagging', text: t('differs') } : replicaMarks.current;
}

function describeDetails(entry: MapEntry, { report, supposed }: MapSource): DetailsView {
  const clustered = report.clustered && isLive(entry) ? entry : undefined;
  const why = isLive(entry)
    ? [entry.why, ...describeResetConsumers(listResetConsumers([entry]))].join(' ')
    : describeBackupOnlyStream(entry, report.context);
  const sections = [
    { title: t('Conditions for automatic recovery'), lines: clustered ? listConditions(clustered) : [] },
    { title: t('Replicas'), lines: clustered?.peers.map((peer) => describeReplica(clustered, peer, supposed)) ?? [] },
    { title: t('Other copies'), lines: listCopies(entry, report) },
  ];
  return {
    text: toDisplayText(supposed.length === 0 ? why : t('In this simulation: {0}', why)),
    sections: sections
      .filter(({ lines }) => lines.length > 0)
      .map(({ title, lines }) => ({
        title,
        lines: lines.map((line) => ({ ...line, text: toDisplayText(line.text) })),
      })),
    actions: listStreamActions(entry, { report, supposed }).map(toPageAction),
  };
}

function listConditions({ conditions }: StreamRecovery): DetailLine[] {
  return conditionTitles.map(([name, term]) => {
    return { mark: markCondition(conditions[name].state), term, text: conditions[name].seen };
  });
}

function describeReplica(stream: StreamRecovery, peer: RecoveryPeer, supposed: readonly string[]): DetailLine {
  const mark = markReplica(stream, peer, supposed);
  const state = peer.state === 'current' || mark.shape === 'simulated' ? mark.text : describePeerState(peer);
  const text = joinWithDots(state, peer.holds && countOf(peer.holds.messages, 'message'));
  return { mark, term: sanitizeName(peer.server), text };
}

function listCopies(entry: MapEntry, report: RecoveryReport): DetailLine[] {
  const { mirrors = [], sourcedBy = [] } = isLive(entry) ? entry : {};
  const backup = entry.lastVerifiedBackup;
  const newest = newestBackupOf(entry.lastVerifiedBackup);
  const describeBackup = (each: typeof backup) =>
    each === undefined
      ? describeBackupAge(each, report)
      : joinWithDots(
          describeTimestamp(each.startedAt),
          countOf(each.messages, 'message'),
          safetyLabel(each.safety),
          each.isDamaged ? t('damaged or unverified') : '',
        );
  return [
    { term: t('Last verified backup'), text: describeBackup(newest) },
    { term: t('Before the loss'), text: backup === newest ? '' : describeBackup(backup) },
    ...(backup?.reset?.others ?? []).map((each) => ({ term: t('Before another loss'), text: describeBackup(each) })),
    { term: t('Mirrors'), text: mirrors.join(', ') },
    { term: t('Sourced by'), text: sourcedBy.join(', ') },
  ].filter(({ text }) => text !== '');
}
