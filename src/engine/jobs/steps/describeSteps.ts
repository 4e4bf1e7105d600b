import { listTemporaryFields } from '../../config/fields/marks';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { countOf, joinFirstNames } from '../../util/text/format';
import { listLiftedLimits } from './sizeLimits';
import { isRequiredWait, replicasOf, type Step, type StreamChange, type UpdatePurpose } from './step';

/** Returns one sentence for each request of an update. Undefined if the stream is sent once, then its consumers, without a wait. */
export function describeSteps({ live }: StreamChange, steps: readonly Step[]): string[] | undefined {
  const isUsual = steps.every(
    ({ kind }, index) => kind === (index === 0 && steps[0]?.kind === 'stream' ? 'stream' : 'consumers'),
  );
  if (live === undefined || isUsual) return undefined;
  const hasOtherWait = steps.slice(1).some(isRequiredWait);
  let previous = live;
  return steps.flatMap((step, index) => {
    if (step.kind === 'wait') return index === 0 && !hasOtherWait ? 'Wait for an earlier change of the replicas.' : [];
    const action = step.kind === 'stream' ? describeUpdate(step.purpose, previous, step.config) : describeOther(step);
    if (step.kind === 'stream') previous = step.config;
    return steps[index + 1]?.kind === 'wait' ? `${action}, and wait for the replicas.` : `${action}.`;
  });
}

function describeUpdate(purpose: UpdatePurpose, previous: StreamConfig, config: StreamConfig): string {
  const temporary = listTemporaryFields(config);
  const isLifted = listLiftedLimits(config).length > 0;
  const pause = temporary.includes('subjects')
    ? 'Pause the publishers, set'
    : isLifted
      ? 'Lift the size limit, set'
      : 'Set';
  switch (purpose) {
    case 'prepare':
      return 'Prepare the stream for its consumers';
    case 'scale':
      return `Scale the stream to ${countOf(replicasOf(config), 'replica')}`;
    case 'move':
      return 'Move the stream';
    case 'limits':
      if (!temporary.includes('retention')) return 'Set limits retention';
      return `${pause} limits retention so that new replicas keep all messages${mayFill(config) ? ' (publishers are rejected if that fills the stream)' : ''}`;
    case 'interest':
      return 'Set interest retention';
    case 'finish':
      return listTemporaryFields(previous).includes('subjects')
        ? 'Finish the update, which admits the publishers again'
        : 'Finish the update of the stream';
  }
}

function mayFill(config: StreamConfig): boolean {
  const isLimited = [config.max_msgs, config.max_bytes].some((limit) => Number(limit) > 0);
  return isLimited && !listTemporaryFields(config).includes('subjects');
}

function describeOther(step: Exclude<Step, { kind: 'stream' | 'wait' }>): string {
  const namesOf = (configs: ConsumerConfig[]) =>
    joinFirstNames(
      configs.map(({ durable_name: name = '' }) => name),
      3,
    );
  switch (step.kind) {
    case 'consumers':
      return 'Create or update the consumers';
    case 'replicateConsumers':
      return `Give ${namesOf(step.configs)} a replica on every server of the stream`;
    case 'resetConsumers':
      return step.configs.every(({ num_replicas: own }) => own === 0)
        ? `Leave num_replicas of ${namesOf(step.configs)} at 0`
        : `Set num_replicas of ${namesOf(step.configs)} back`;
    case 'limitConsumers':
      return `Bring ${namesOf(step.configs)} within the new consumer_limits`;
    case 'declareConsumers':
      return 'Update the consumers without a change, so that they can move';
    case 'sweep':
      return 'Remove the messages that no consumer needs';
  }
}
