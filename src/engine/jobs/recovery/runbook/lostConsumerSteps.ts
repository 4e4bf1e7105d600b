import { consumerLabelOf, describePositionLoss, formatConsumerNames, listLostConsumers } from '../risks/lostConsumers';
import { formatNamesOrCount, type RunbookCommand, type StepRule } from './step';

export const stopConsumersRule: StepRule = {
  kind: 'stopConsumers',
  phase: 'ifGone',
  findAffected: ({ report }) => listLostConsumers(report.streams).map(consumerLabelOf),
  getSettledState: (name, { lostConsumers }) =>
    lostConsumers.some((each) => consumerLabelOf(each) === name) ? 'done' : undefined,
  describe: (_, { report }) => {
    const consumers = listLostConsumers(report.streams);
    return {
      text: `Stop the applications of ${formatConsumerNames(consumers)} before you remove or replace a server.`,
      why: `${describePositionLoss(consumers)} Keep these steps, because a new assessment cannot identify such a consumer after the removal.`,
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
        (hasUnknown ? ' Without a backup, specify the last sequence or time that was processed.' : ''),
      commands,
    };
  },
  describeDone: () => '',
  after: ({ report }) =>
    listLostConsumers(report.streams).length > 0 ? ['goOnWithRest', 'removePeer', 'removeServer'] : [],
};
