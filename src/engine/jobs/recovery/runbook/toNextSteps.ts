import { withoutPlacement, type NextStep } from '../../../nextStep';
import type { RecoveryReport, StreamRepair } from '../../../results/recoveryResults';
import { listAcceptanceSteps, listFollowerSteps, listRepairSteps } from '../../repairPlan/listRepairSteps';
import { createPositionStep } from '../risks/lostConsumers';
import { planCliRemoval } from '../risks/planCliRemoval';
import type { RunbookCommand } from './step';

/** Maximum number of steps for one command. The next assessment shows more. */
const maxSteps = 5;

/** Returns the steps that perform a runbook's command on its own server. A command that only VS Code has returns none. */
export function toNextSteps(command: RunbookCommand, report: RecoveryReport): NextStep[] {
  const { id, targets, elsewhere, isRepair, lostConsumer } = command;
  if (elsewhere) return [];
  const namesOf = (group: RunbookCommand['targets']) => group.flatMap(({ stream }) => stream ?? []);
  const findStream = (name: string) => report.streams.find((each) => each.name === name);
  const lost = new Set(command.assumeLost);
  const assumeLostFieldOf = (names: string[]) => {
    const assumeLost = names.filter((name) => lost.has(name));
    return assumeLost.length === 0 ? {} : { assumeLost };
  };
  const first = targets.slice(0, maxSteps);
  switch (id) {
    case 'backupStream':
      return [{ kind: 'backUp', ...(targets.length <= maxSteps && { streams: namesOf(targets) }) }];
    case 'acceptReset':
      // A runbook shows a command without its goal, so it cannot state a condition.
      return listAcceptanceSteps(findRepairs(namesOf(targets), report).filter(({ loss }) => !loss?.isUnrecorded));
    case 'restoreStream':
      if (isRepair) return [{ kind: 'repair', streams: namesOf(targets) }];
      if (namesOf(targets).every((name) => findStream(name)?.verdict === 'behindBackup')) {
        const repairs = findRepairs(namesOf(targets), report);
        const others = repairs.filter(({ usedFollower }) => !usedFollower).slice(0, maxSteps);
        return [...listFollowerSteps(repairs).slice(0, maxSteps), ...others.flatMap(listRepairSteps)];
      }
      return [...Map.groupBy(targets, ({ source = '' }) => source)].slice(0, maxSteps).map(([source, group]) => ({
        kind: 'restore',
        source,
        streams: namesOf(group),
        existing: 'replace',
        ...(command.isUnplaced && { config: withoutPlacement }),
        ...assumeLostFieldOf(namesOf(group)),
      }));
    case 'restoreConsumers':
      if (lostConsumer) return [createPositionStep(lostConsumer)];
      return first.map(({ stream = '', consumer = '' }) => {
        const remedy = findStream(stream)?.consumersAhead?.find(({ name }) => name === consumer)?.remedy;
        return {
          kind: 'restoreConsumer',
          stream,
          consumer,
          until: '0',
          needsStartSequence: remedy === 'startSequence',
        };
      });
    case 'dismissConsumers':
      return [
        {
          kind: 'dismissConsumers',
          consumers: targets.map(({ stream = '', consumer: name = '' }) => ({ stream, name })),
        },
      ];
    case 'promoteMirror':
      return namesOf(first).flatMap((stream) => {
        const { command: advised, mirrors = [] } = findStream(stream) ?? {};
        const candidates = advised?.id === 'promoteMirror' ? [advised.options.stream] : mirrors;
        return candidates.map((mirror) => ({ kind: 'promoteMirror', stream, mirror, ...assumeLostFieldOf([stream]) }));
      });
    case 'removePeer':
      // All streams are listed, because a later step relies on every one of them.
      return targets.map(({ stream, server = '' }) =>
        stream === undefined ? createServerRemovalStep(server, report) : { kind: 'removePeer', stream, server },
      );
    case 'stepDown':
      return first.map(({ stream = '', consumer, server }) => ({
        kind: 'stepDown',
        stream,
        ...(consumer !== undefined && { consumer }),
        ...(server !== undefined && { preferred: server }),
      }));
    default:
      return [];
  }
}

function createServerRemovalStep(server: string, report: RecoveryReport): NextStep {
  const { domain, needsOtherContext } = planCliRemoval(report);
  const { peerId } = report.servers.find(({ name }) => name === server) ?? {};
  return {
    kind: 'removeServer',
    server,
    ...(peerId && { peerId }),
    ...(domain && { domain }),
    ...(needsOtherContext && { needsOtherContext }),
  };
}

function findRepairs(names: readonly string[], { streams, onlyInBackups = [] }: RecoveryReport): StreamRepair[] {
  const selected = new Set(names);
  return [...streams, ...onlyInBackups].flatMap(({ name, repair }) => (repair && selected.has(name) ? repair : []));
}
