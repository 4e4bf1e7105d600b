import { describeConsumersAhead } from '../../server/consumersAhead';
import { formatNamesOrCount, type StepRule } from './step';
import { lookUpStreams, selectNamesByStatus } from './streamStepParts';

/** Maximum number of consumers that the step handles. The next assessment shows more. */
const maxConsumers = 5;

export const moveConsumersRule: StepRule = {
  kind: 'moveConsumers',
  phase: 'first',
  findAffected: selectNamesByStatus('consumerAhead'),
  // A stream that grows past its consumer also looks healthy, but the skipped messages were never delivered.
  getSettledState: (name, { streams }) => (streams.get(name)?.verdict === 'healthy' ? 'done' : undefined),
  describe: (names, { streams }) => {
    const consumers = lookUpStreams(names, streams)
      .flatMap(({ name: stream, consumersAhead = [] }) => consumersAhead.map((each) => ({ ...each, stream })))
      .slice(0, maxConsumers);
    const unmovable = consumers.filter(({ remedy }) => remedy === 'newConsumer');
    return {
      text: `Move back the consumers that are ahead of ${formatNamesOrCount(names)}.`,
      why: [
        'They skip every new message until their stream reaches their position. From the first message, they miss nothing,',
        'but can repeat messages. If you know the last message that was processed, continue after it instead.',
        ...unmovable.flatMap((each) => describeConsumersAhead(each.stream, [each])),
      ].join(' '),
      commands: consumers
        .filter((each) => !unmovable.includes(each))
        .map(({ stream, name: consumer }) => ({ id: 'restoreConsumers', targets: [{ stream, consumer }] })),
    };
  },
  describeDone: (names) =>
    `No consumer is ahead of ${formatNamesOrCount(names)} now. A consumer that you did not move back has still skipped messages.`,
};
