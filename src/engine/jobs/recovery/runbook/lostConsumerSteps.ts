import {
  consumerLabelOf,
  describePositionLoss,
  formatConsumerNames,
  listLostConsumers,
  type LostStreamConsumer,
} from '../risks/lostConsumers';
import { formatNamesOrCount, type RunbookCommand, type RunbookState, type StepRule } from './step';

/** Returns the lost consumers whose removal is still ahead. An assessment omits those that it could not check. */
function listBeforeRemoval({ lostConsumers, report, streams, deadServers }: RunbookState): LostStreamConsumer[] {
  const found = new Set(listLostConsumers(report.streams).map(consumerLabelOf));
  const hasLostPeer = (stream: string) => {
    const peers = streams.get(stream)?.peers;
    return peers?.length === 0 || peers?.some(({ server }) => deadServers.includes(server));
  };
  return lostConsumers.filter((each) => found.has(consumerLabelOf(each)) || hasLostPeer(each.stream));
}

export const stopConsumersRule: StepRule = {
  kind: 'stopConsumers',
  phase: 'ifGone',
  findAffected: (runbookState) => listBeforeRemoval(runbookState).map(consumerLabelOf),
  getSettledState: (name, { lostConsumers }) =>
    lostConsumers.some((each) => consumerLabelOf(each) === name) ? 'done' : undefined,
  describe: (_, runbookState) => {
    const consumers = listBeforeRemoval(runbookState);
    const keepAdvice = consumers.some(({ until }) => until !== undefined)
      ? 'Assess again once the applications have stopped, or the commands below return to earlier positions. Keep the steps of that assessment'
      : 'Keep these steps';
    return {
      text: `Stop the applications of ${formatConsumerNames(consumers)} before you remove or replace a server.`,
      why: `${describePositionLoss(consumers)} ${keepAdvice}, because a new assessment cannot identify such a consumer after the removal.`,
    };
  },
  describeDone: (names) => `The lost peer of ${formatNamesOrCount(names, 'consumers')} was removed.`,
};

/** This step stays open, because a cluster does not show whether a consumer has its earlier position. */
export const restorePositionsRule: StepRule = {
  kind: 'restorePositions',
  phase: 'ifGone',
  findAffected: ({ lostConsumers }) => lostConsumers.map(consumerLabelOf),
  getSettledState: () => undefined,
  describe: (_, { lostConsumers }) => {
    const commands = lostConsumers.map((lostConsumer): RunbookCommand => ({
      id: 'restoreConsumers',
      targets: [{ stream: lostConsumer.stream, consumer: lostConsumer.name }],
      lostConsumer,
    }));
    const hasUnknown = lostConsumers.some(({ source, until }) => (source ?? until) === undefined);
    return {
      text: `After the removal, restore the position of ${formatConsumerNames(lostConsumers)}, and start the applications again.`,
      why:
        'Messages that were finished after that position was read are delivered again. ' +
        'A consumer gets a start sequence only if it cannot be moved otherwise, and the plan shows that.' +
        (hasUnknown
          ? ' Without a backup, specify the last sequence or time that was processed. Skip a consumer that is not durable.'
          : ''),
      commands,
    };
  },
  describeDone: () => '',
  after: (runbookState) =>
    listBeforeRemoval(runbookState).length > 0 ? ['goOnWithRest', 'removePeer', 'removeServer'] : [],
};
