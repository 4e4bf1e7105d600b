import {
  consumerLabelOf,
  describePositionLoss,
  describeResetConsumers,
  formatConsumerNames,
  listLostConsumers,
  listResetConsumers,
  type LostStreamConsumer,
} from '../risks/lostConsumers';
import { formatNamesOrCount, singularOrPlural, type RunbookCommand, type RunbookState, type StepRule } from './step';

/** Returns the consumers that were reset or are about to be. The removal deletes those that are ephemeral. */
function listConsumersToRestore({ report: { streams } }: RunbookState): LostStreamConsumer[] {
  const durable = listLostConsumers(streams).filter(({ mayBeEphemeral }) => !mayBeEphemeral);
  return [
    ...new Map([...durable, ...listResetConsumers(streams)].map((each) => [consumerLabelOf(each), each])).values(),
  ];
}

/** Without a quorum, an assessment cannot list the streams and their consumers. */
const settleWithQuorum: StepRule['getSettledState'] = (_, { hasMetaQuorum }) => (hasMetaQuorum ? 'done' : undefined);

export const stopConsumersRule: StepRule = {
  kind: 'stopConsumers',
  phase: 'ifGone',
  findAffected: ({ report }) => listLostConsumers(report.streams).map(consumerLabelOf),
  getSettledState: settleWithQuorum,
  describe: (_, { report }) => {
    const consumers = listLostConsumers(report.streams);
    const runningAdvice = consumers.some(({ until }) => until !== undefined)
      ? ' Assess again once the applications have stopped, to record their final positions.'
      : '';
    return {
      text: `Stop the applications of ${formatConsumerNames(consumers)} before you remove or replace a server.`,
      why: describePositionLoss(consumers) + runningAdvice,
    };
  },
  describeDone: (names) =>
    `${formatNamesOrCount(names, 'consumers')} no longer ${singularOrPlural(names, 'depends', 'depend')} on a lost peer.`,
};

export const restorePositionsRule: StepRule = {
  kind: 'restorePositions',
  phase: 'afterwards',
  findAffected: (runbookState) => listConsumersToRestore(runbookState).map(consumerLabelOf),
  getSettledState: settleWithQuorum,
  describe: (_, runbookState) => {
    const consumers = listConsumersToRestore(runbookState);
    const reset = listResetConsumers(runbookState.report.streams);
    const restores = consumers.map((lostConsumer): RunbookCommand => ({
      id: 'restoreConsumers',
      targets: [{ stream: lostConsumer.stream, consumer: lostConsumer.name }],
      lostConsumer,
    }));
    const dismissal: RunbookCommand = {
      id: 'dismissConsumers',
      targets: reset.map(({ stream, name: consumer }) => ({ stream, consumer })),
    };
    const hasUnknown = consumers.some(({ source, until }) => (source ?? until) === undefined);
    return {
      text: `${reset.length < consumers.length ? 'After the removal, restore' : 'Restore'} the position of ${formatConsumerNames(consumers)}, and start the applications again.`,
      why: [
        ...describeResetConsumers(reset),
        'Messages that were finished after the recorded position are delivered again.',
        'A consumer gets a start sequence only if it cannot be moved otherwise, and the plan shows that.',
        ...(hasUnknown ? ['Without a backup, specify the last sequence or time that was processed.'] : []),
      ].join(' '),
      commands: reset.length === 0 ? restores : [...restores, dismissal],
    };
  },
  describeDone: (names) => `No position of ${formatNamesOrCount(names, 'consumers')} is left to restore.`,
  after: ({ report }) =>
    listResetConsumers(report.streams).length > 0 ? [] : ['goOnWithRest', 'removePeer', 'removeServer'],
};
