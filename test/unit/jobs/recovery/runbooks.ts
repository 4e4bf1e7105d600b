import { assessStream } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import type { Runbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import type { RecoveryPicture, RecoveryReport, SeenStream } from '../../../../src/engine/results/recoveryResults';

export const buildReport = (topology: RecoveryPicture, ...streams: SeenStream[]): RecoveryReport => {
  const all = new Map(streams.map((each) => [each.name, each]));
  return { ...topology, streams: streams.map((each) => assessStream(each, topology, all)) };
};

/** Formats each step as one line, such as `2 restore SAVED` or `3 removeServer n3 (waits for 2)`. */
export const summarizeSteps = ({ steps }: Pick<Runbook, 'steps'>) =>
  steps.map(({ number, kind, state, open, underWay, done, after }) => {
    const names = [...open, ...underWay.map((name) => `~${name}`), ...done.map((name) => `+${name}`)].join(' ');
    return `${number} ${kind} ${names}${state === 'waits' ? ` (waits for ${after.join(', ')})` : ''}`;
  });

export const commandsOf = ({ steps }: Pick<Runbook, 'steps'>) =>
  Object.fromEntries(steps.flatMap(({ kind, commands }) => (commands === undefined ? [] : [[kind, commands]])));
