import type { NextStep } from '../../../nextStep';
import type { RecoveryReport } from '../../../results/recoveryResults';
import type { RunbookStep } from './step';
import { toNextSteps } from './toNextSteps';

interface ImmediateSteps {
  instructions: RunbookStep[];
  /** The commands of the instructions, with one repair and one acceptance for all losses. */
  steps: NextStep[];
  /** Whether steps were left out that apply only if the offline servers do not return. */
  awaitsServers: boolean;
}

/** Returns the part of a runbook that the user should act on now. */
export function listImmediateSteps(report: RecoveryReport, allSteps: readonly RunbookStep[]): ImmediateSteps {
  const runbook = allSteps.filter(({ open }) => open.length > 0);
  const { streams, onlyInBackups = [] } = report;
  const awaitsServers =
    runbook.some(({ kind }) => kind === 'startServers') || streams.some(({ isOffline }) => isOffline);
  // A responding stream whose mirror has more than its backup waits for no server.
  const promoted = streams.flatMap(({ name, verdict, isOffline }) =>
    verdict === 'restoreFromMirror' && !isOffline ? name : [],
  );
  const isDeferred = ({ kind, phase }: RunbookStep) =>
    kind === 'restorePositions'
      ? streams.every(({ resetConsumers }) => resetConsumers === undefined)
      : awaitsServers && phase === 'ifGone' && !(kind === 'fromMirror' && promoted.length > 0);
  const instructions = runbook.filter(
    (step) => step.kind !== 'compare' && step.kind !== 'evacuate' && !isDeferred(step),
  );
  const all = instructions.flatMap(({ commands = [] }) =>
    // Only the steps for servers that cannot be restarted may assume a loss.
    commands.flatMap((each) => toNextSteps({ ...each, assumeLost: [] }, report)),
  );
  const repaired = new Set(
    [...streams, ...onlyInBackups].flatMap(({ name, repair }) => (repair && repair.action !== 'none' ? name : [])),
  );
  const isDefaultRepair = (step: NextStep) =>
    step.kind === 'repair' && step.streams?.every((name) => repaired.has(name));
  const accepted = all.flatMap((step) => (step.kind === 'acceptLoss' ? step.streams : []));
  const steps = all.filter((step) => step.kind !== 'acceptLoss' && !isDefaultRepair(step));
  // A short replica loses messages for as long as it leads, so those steps cannot wait for a repair.
  const afterUrgentSteps = steps.findLastIndex(({ kind }) => kind === 'stepDown' || kind === 'removePeer') + 1;
  if (repaired.size > 0) steps.splice(promoted.length > 0 ? steps.length : afterUrgentSteps, 0, { kind: 'repair' });
  if (accepted.length > 0) steps.push({ kind: 'acceptLoss', streams: accepted });
  return { instructions, steps, awaitsServers };
}
