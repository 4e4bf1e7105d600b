import type { NextStep, RestoreStep, RunOptions } from '../engine';
import { placement } from './commandSpec';
import { formatFlag, repeatFlags } from './formatFlags';
import type { Invocation } from './readArguments';

const targetFlags = [...placement, 'next-sequence'] as const;

/** The options that an alternative to a restore keeps, because it would otherwise write something else. */
const alternativeFlags = ['rename-to', 'until', 'subject', 'keep-outputs', ...placement, 'dry-run'] as const;

/** Returns the options that a step takes from a restore or repair of the same streams. */
function selectTargetFlags({ command, flags }: Invocation): Invocation['flags'] {
  const isSameTarget = command === 'repair' || (command === 'restore' && flags['rename-to'] === undefined);
  return isSameTarget ? Object.fromEntries(targetFlags.map((name) => [name, flags[name]])) : {};
}

/** Returns whether a step repeats a refused restore with an option that removes the cause. */
export function isCorrection({ config, replicas }: RestoreStep): boolean {
  return config !== undefined || replicas !== undefined;
}

function selectCorrections({ config, replicas }: Pick<RestoreStep, 'config' | 'replicas'>): Invocation['flags'] {
  return { ...(config && { config }), ...(replicas && { replicas: String(replicas) }) };
}

/** Returns the flags of an interrupted run. */
function toRunFlags({
  config,
  replicas,
  cluster,
  tags,
  until,
  subjects,
  nextSequence,
  outputs,
}: RunOptions): Invocation['flags'] {
  const flags = {
    config,
    replicas,
    cluster,
    tag: tags,
    until,
    subject: subjects,
    'next-sequence': nextSequence === '' || nextSequence === 'auto' ? undefined : nextSequence,
  };
  const specified = Object.entries(flags).filter(([, value]) => value !== undefined);
  return { ...Object.fromEntries(specified), ...(outputs === 'active' && { 'keep-outputs': true }) };
}

export function formatRestoreFlags(step: RestoreStep, invocation: Invocation): string[] {
  const inherited = step.isAlternative ? invocation.flags : selectTargetFlags(invocation);
  const kept = step.options ? toRunFlags(step.options) : inherited;
  // The step's choice is about the original stream, not about a copy.
  const existing = (kept['rename-to'] === undefined ? step.existing : undefined) ?? kept.existing;
  const exclude = [...(step.streams === undefined ? (kept.exclude ?? []) : []), ...(step.exclude ?? [])];
  const isSameMerge = existing === 'merge' && (step.isAlternative ?? isCorrection(step));
  const options = {
    ...kept,
    ...selectCorrections(step),
    ...(step.renameTo !== undefined && { 'rename-to': step.renameTo }),
    ...(step.keepsOutputs && { 'keep-outputs': true }),
    ...(step.needsSubjects && { config: '<FILE WITH NEW SUBJECTS>' }),
  };
  return [
    ...formatFlag('before', step.before ?? (isCorrection(step) ? kept.before : undefined)),
    ...formatFlag('stream', isCorrection(step) && kept['rename-to'] ? kept.stream : (step.streams ?? kept.stream)),
    ...formatFlag('exclude', exclude),
    ...formatFlag('existing', existing),
    ...formatFlag('from-mirror', step.fromMirror ?? (isSameMerge ? invocation.flags['from-mirror'] : undefined)),
    ...formatFlag('assume-lost', step.assumeLost),
    ...formatFlag('next-sequence', kept['next-sequence']),
    ...repeatFlags(options, alternativeFlags),
  ];
}

export function formatRepairFlags(step: NextStep & { kind: 'repair' }, invocation: Invocation): string[] {
  return [
    ...formatFlag('stream', step.streams),
    ...formatFlag('exclude', step.exclude),
    ...formatFlag('existing', step.existing),
    ...repeatFlags(invocation.flags, ['allow-other-account']),
    ...repeatFlags(
      { ...(step.options ? toRunFlags(step.options) : selectTargetFlags(invocation)), ...selectCorrections(step) },
      targetFlags,
    ),
  ];
}

export function formatConsumerFlags(step: Extract<NextStep, { kind: 'restoreConsumer' }>): string[] {
  return [
    ...formatFlag('stream', step.stream),
    ...formatFlag('consumer', step.consumer),
    ...formatFlag('until', step.needsUntil ? '<LAST PROCESSED SEQUENCE>' : step.until),
    ...formatFlag('start-sequence', step.needsStartSequence),
  ];
}
