import type { Catalog } from '../catalog';
import { partialLossPeriodMs } from '../judgement/partialLosses';
import { isAccepted } from '../judgement/streamHistory';
import { adviseOnRepairedQueue } from './adviseOnRepairedQueue';
import { hasShortLeader } from '../streamSample';

/** Number of the latest partial losses of a stream that get a note. */
const maxNamedLosses = 2;

export interface QuietLossNote {
  kind: 'partialLoss' | 'possibleLoss' | 'incompleteSalvage' | 'lossWithoutBackup';
  stream: string;
  /** Sentences that start with the stream's name. */
  text: string;
}

/** Returns notes about the losses of the last 30 days that change no exit code. */
export function describeQuietLosses(catalog: Catalog, isSelected: (stream: string) => boolean): QuietLossNote[] {
  const streams = [...catalog.histories.keys()].filter(isSelected).sort();
  return [
    ...streams.flatMap((stream) => [
      ...describePartialLosses(catalog, stream),
      ...describeShortLeader(catalog, stream),
      ...describeSalvages(catalog, stream),
    ]),
    ...describeLossesWithoutBackup(catalog, isSelected),
  ];
}

/** Returns notes about the open resets from before which a location has no backup, as happens in a copy. */
export function describeLossesWithoutBackup(
  catalog: Catalog,
  isSelected: (stream: string) => boolean,
): QuietLossNote[] {
  const { regularSets, evidence, input } = catalog;
  const recorded = regularSets.find(({ verdict }) => verdict?.since !== undefined)?.verdict?.findings ?? [];
  return [...new Set(recorded.map(({ stream }) => stream))].filter(isSelected).flatMap((stream) => {
    const acceptances = evidence.acceptances.get(stream) ?? [];
    const finding = catalog
      .replay(stream)
      .endings.findLast(
        (ending) =>
          ending.era.points.length === 0 && ending.restoredAt === undefined && !isAccepted(ending, acceptances),
      )?.findings[0];
    if (finding === undefined || input.now - finding.seenAt >= partialLossPeriodMs) return [];
    const text = `${stream}: It lost data before ${new Date(finding.seenAt).toISOString()}: ${finding.reason}. This location has no backup from before the loss. If it is a copy, check the original.`;
    return { kind: 'lossWithoutBackup', stream, text };
  });
}

function describePartialLosses({ histories }: Catalog, stream: string): QuietLossNote[] {
  const { partialLosses = [], latest } = histories.get(stream) ?? {};
  return partialLosses
    .filter(({ salvaged }) => salvaged === undefined)
    .slice(-maxNamedLosses)
    .map(({ seenAt, reason, isEstimate, isStray, before }) => {
      const sentences = isStray
        ? [`A backup that seems to be from another server is kept for 30 days: ${before.set.directory}`]
        : [
            `It ${isEstimate ? 'may have lost' : 'lost'} messages before ${new Date(seenAt).toISOString()}: ${reason}.`,
            adviseOnRepairedQueue('partialLoss', before, latest?.sample),
            `${isEstimate ? 'Any' : 'The'} lost messages are in ${before.set.directory}`,
          ];
      const text = `${stream}: ${sentences.filter(Boolean).join(' ')}`;
      return { kind: isEstimate ? 'possibleLoss' : 'partialLoss', stream, text };
    });
}

function describeShortLeader({ histories }: Catalog, stream: string): QuietLossNote[] {
  const { latest, missingSince } = histories.get(stream) ?? {};
  if (missingSince !== undefined || !hasShortLeader(latest?.sample)) return [];
  const text = `${stream}: Its latest backup may lack messages, because its leader seemed to have fewer than another replica. Back it up again, which shows where to move the leader.`;
  return [{ kind: 'possibleLoss', stream, text }];
}

function describeSalvages({ histories, input }: Catalog, stream: string): QuietLossNote[] {
  const { salvaged = [], partialLosses = [] } = histories.get(stream) ?? {};
  return salvaged
    .filter(({ lostSequences, time }) => lostSequences !== undefined && input.now - time < partialLossPeriodMs)
    .map((point) => {
      const loss = partialLosses.find((each) => each.salvaged === point);
      const opening = `${stream}: The salvaged set ${point.set.directory} is incomplete`;
      const text =
        loss === undefined
          ? `${opening}. A verification lists its losses.`
          : `${opening}: ${loss.reason}. If you restore the salvaged set, also merge ${loss.before.set.directory}`;
      return { kind: 'incompleteSalvage', stream, text };
    });
}
