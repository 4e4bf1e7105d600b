/**
 * Something that the user can do next. The engine never names a command of a front end in its texts. It attaches steps to
 * findings, results and errors, which the tool renders as command lines and VS Code as buttons.
 *
 * A step applies to the server and the backup location of the operation that returned it.
 */
export type NextStep = StepAction & {
  /** Purpose of the step, as it completes "To …, run:". Default: a general phrase for the kind. */
  goal?: string;
};

type StepAction =
  /** Plans and runs the repair of lost streams. Without `streams`, the plan selects them. */
  | {
      kind: 'repair';
      streams?: string[];
      exclude?: string[];
      existing?: 'replace';
      config?: string;
      replicas?: 1;
      options?: RunOptions;
    }
  /** Creates or updates streams from the configuration files in a folder or a backup. */
  | { kind: 'applyConfiguration'; source: string; streams: string[] }
  /** Shows the state of the servers, and the steps that recover them. */
  | { kind: 'assess' }
  | { kind: 'acceptLoss'; streams: string[] }
  | RestoreStep
  | RestoreConsumerStep
  /** Ends the step that restores the positions of consumers after the loss of a server. */
  | { kind: 'dismissConsumers'; consumers: { stream: string; name: string }[] }
  /** Writes keys or objects of a backup back to their bucket. Without `keys`, the user selects them. */
  | { kind: 'restoreEntries'; stream: string; source?: string; keys?: string[] }
  /** Deletes a key with the NATS CLI. Both names contain only the characters that it accepts. */
  | { kind: 'deleteKey'; bucket: string; key: string }
  /** Deletes an object with the NATS CLI. */
  | { kind: 'deleteObject'; bucket: string; name: string }
  /** Moves the consumer of a follower back with a request of the NATS CLI, whose own command for that needs more permissions. */
  | { kind: 'resetConsumer'; subject: string; seq: string }
  /** Resolves an interrupted operation. `location` is the folder with its record, if that is known. */
  | { kind: 'resolve'; stream: string; resolution: 'finish' | 'roll-back' | 'dismiss'; location?: string }
  /** Without `streams`, backs up all streams. */
  | { kind: 'backUp'; streams?: string[] }
  /** Repeats the tool's backup with its options, but without the memory streams that it could not save. */
  | { kind: 'repeatBackup'; exclude: string[] }
  /** Copies a local set to the backup location. */
  | { kind: 'copyBackup'; source: string }
  /** Replaces the lost origin `stream` with its mirror. */
  | { kind: 'promoteMirror'; stream: string; mirror: string; assumeLost?: string[] }
  | { kind: 'removePeer'; stream: string; server: string }
  /**
   * Removes a server from the cluster, and so from the streams of all accounts. `domain` selects the cluster.
   * `needsOtherContext` means that the NATS CLI rejects the domain of the system context. With `peerId`, the meta leader may
   * not know the name.
   */
  | { kind: 'removeServer'; server: string; peerId?: string; domain?: string; needsOtherContext?: true }
  /** Makes the leader of a stream or of its consumer step down. `preferred` names the next leader. */
  | { kind: 'stepDown'; stream: string; consumer?: string; preferred?: string }
  /** Turns a store directory into a backup set. Without `source`, the user specifies the directory. */
  | { kind: 'salvage'; source?: string }
  /** Without `streams`, saves all streams. Without `directory`, the user specifies the folder. `added` limits the new files. */
  | {
      kind: 'saveConfiguration';
      streams?: string[];
      directory?: string;
      excludeConsumers?: string[];
      added?: { stream: string; consumer?: string }[];
    }
  /** Applies the plan that a dry run has shown. `backsUp` means that it takes a safety backup. */
  | {
      kind: 'applyPlan';
      source: string;
      confirm: string[];
      exclude?: string[];
      skipsUpdates?: true;
      backsUp?: true;
      withoutBackup?: true;
    }
  /** Repeats an apply, or a restore of configurations, without the safety backups that have prevented it. */
  | { kind: 'repeatWithoutBackup' }
  /** Repeats the tool's restore with the approval and the confirmations that it lacked. */
  | { kind: 'repeatConfirmed'; confirm: string[] }
  /** Plans a source again, with the recreation of the streams whose updates the server refuses. */
  | { kind: 'recreate'; source: string; streams: string[] }
  /** Applies the previous configurations that an apply has saved in `source`. */
  | { kind: 'undoPlan'; source: string; recreates: boolean }
  | { kind: 'showMessages' }
  | { kind: 'addBackupLocation' }
  | { kind: 'addPrivateKey' }
  | { kind: 'updateStorageCredentials' };

export interface RestoreStep {
  kind: 'restore';
  /** Path or address of a backup. Default: each stream's latest good restore point. */
  source?: string;
  /** Names or patterns. Default: all streams. */
  streams?: string[];
  exclude?: string[];
  /** Selects each stream's last good restore point before this time. */
  before?: string;
  existing?: 'fail' | 'skip' | 'update' | 'replace' | 'replace-empty' | 'merge';
  /** Streams that the replace may delete without a safety backup if they do not respond. */
  assumeLost?: string[];
  renameTo?: string;
  /** True if the renamed stream keeps its push consumers, `republish` and schedules active. */
  keepsOutputs?: true;
  /** The mirror whose later messages a merge adds. */
  fromMirror?: string;
  /** True if the user must give the renamed stream other subjects, because its original exists. */
  needsSubjects?: boolean;
  /** JSON text with the stream configuration fields to change. */
  config?: string;
  /** Present if the target accepts only one replica. */
  replicas?: 1;
  /** True if the step is an alternative to the restore that returned it, and keeps its selection and other options. */
  isAlternative?: true;
  /** Present if the step continues an interrupted run. It then takes no option from the operation that returned it. */
  options?: RunOptions;
}

/** The options of a restore or repair, as a user enters them. */
export interface RunOptions {
  /** JSON text with the stream configuration fields to change. */
  config?: string;
  replicas?: string;
  cluster?: string;
  tags?: string[];
  /** The last sequence or time to restore, and the subjects to restore. */
  until?: string;
  subjects?: string[];
  /** `auto`, `backup` or a sequence. An empty text means `auto`. */
  nextSequence: string;
  /** Default: inactive only in a copy next to its original. */
  outputs?: 'active' | 'inactive';
}

export interface RestoreConsumerStep {
  kind: 'restoreConsumer';
  stream: string;
  consumer: string;
  /** The backup that has the position. Default: the latest such backup. */
  source?: string;
  /** Sequence of the last processed message, to use instead of a backup. With `0`, all messages are delivered. */
  until?: string;
  /** True if no backup has the position, so that the user must specify it. */
  needsUntil?: true;
  /** True if the consumer may need a start sequence to be moved. */
  needsStartSequence?: boolean;
}

/** Sentences for the user, with the steps that they advise. */
export interface Advice {
  text: string;
  steps?: NextStep[];
}

type StepHolder = { steps?: readonly NextStep[] | undefined } | undefined;

/** Returns a `steps` field with the steps of all items, or no field if they have none. */
export function stepsFieldOf(items: readonly StepHolder[]): { steps?: NextStep[] } {
  const steps = collectSteps(items);
  return steps.length === 0 ? {} : { steps };
}

/** Returns the steps of findings, results or errors in order, without duplicates. */
export function collectSteps(items: readonly StepHolder[]): NextStep[] {
  const steps = items.flatMap((item) => item?.steps ?? []);
  // A paused stream suggests a resolution without knowing its record, so a step that knows the record replaces it.
  const recorded = new Set(steps.flatMap((step) => (step.kind === 'resolve' && step.location ? step.stream : [])));
  // A restore that names its backup replaces the same restore from the default backup.
  const withSource = new Set(
    steps.flatMap((step) =>
      step.kind === 'restore' && step.source && step.goal ? JSON.stringify({ ...step, source: undefined }) : [],
    ),
  );
  const useful = steps.filter((step) =>
    step.kind === 'resolve' ? step.location || !recorded.has(step.stream) : !withSource.has(JSON.stringify(step)),
  );
  // One command corrects the replicas of all streams.
  const keyOf = (step: NextStep) => JSON.stringify('replicas' in step ? { ...step, streams: [] } : step);
  const distinct = new Map(useful.map((step) => [keyOf(step), step]));
  return [...distinct].map(([key, step]) => {
    if (!('replicas' in step)) return step;
    const streams = useful.flatMap((each) => ('replicas' in each && keyOf(each) === key && each.streams) || []);
    return { ...step, streams: [...new Set(streams)] };
  });
}

/** Returns the subcommand and the operands of the NATS CLI for a step that deletes an entry of a bucket. */
export function findEntryDeletion(step: NextStep): { subcommand: string; operands: string[] } | undefined {
  if (step.kind === 'deleteKey') return { subcommand: 'kv del --force', operands: [step.bucket, step.key] };
  return step.kind === 'deleteObject'
    ? { subcommand: 'object del --force', operands: [step.bucket, step.name] }
    : undefined;
}

/** Returns the step that repairs the lost streams of a selection. */
export function createRepairStep({
  streams,
  exclude = [],
}: Partial<Record<'streams' | 'exclude', readonly string[] | undefined>>): NextStep & { kind: 'repair' } {
  return {
    kind: 'repair',
    ...(streams && { streams: [...streams] }),
    ...(exclude.length > 0 && { exclude: [...exclude] }),
  };
}

/** The `config` of a step that lets a cluster restore a stream on any server. */
export const withoutPlacement = '{"placement":null}';

/** Returns the step that repeats a refused restore with a configuration that removes the cause. */
export function createCorrectedStep(stream: string, config: string): RestoreStep {
  return { kind: 'restore', streams: [stream], config, isAlternative: true };
}

/** Returns the step that brings back the messages which a failure has left in a safety backup. */
export function createSafetyMergeStep(stream: string, source: string): NextStep {
  const goal = `bring back the messages of ${stream} that only its safety backup has`;
  return { kind: 'restore', source, streams: [stream], existing: 'merge', goal };
}
