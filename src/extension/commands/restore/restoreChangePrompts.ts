import {
  canonicalStreamConfig,
  findEntityNameProblem,
  type JsonObject,
  type PlannedStream,
  type RestoreOverrides,
  type RestoreResult,
  type StreamConfig,
  type StreamInfo,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Draft, Drafts } from '../../services/documents/drafts';
import { openDiffs } from '../../services/documents/openDiffs';
import { backupUri } from '../../services/documents/uris';
import { runPromptSteps, pickOne, type Choice, type Step } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { commands } from 'vscode';
import { commandId } from '../../ids';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { DraftPlanner } from '../plan/planChange';
import type { ExistingStreamsChoice } from './existingStreamPrompts';
import { buildChangeFromDraft, withOutputs } from './restoreDraft';

/** The ways in which a restore deviates from the backup. */
export interface RestoreChange {
  overrides: RestoreOverrides;
  /** New name of the stream, if only one is restored. */
  renameTo?: string;
  /**
   * Whether to disable the restored stream's outputs, such as push consumers and `republish`. By default, they are
   * disabled for a copy in the original account.
   */
  inactive?: boolean;
}

export const emptyRestoreChange: RestoreChange = { overrides: {} };

type ChangeKind = 'name' | 'placement' | 'configuration' | 'disableOutputs';

/** The target and contents of a restore that the user can still change. */
export interface ChangeableRestore {
  context: string;
  /** Absolute path of the backup. */
  source: string;
  /** The streams of the current plan. */
  streams: readonly PlannedStream[];
  change: RestoreChange;
  /**
   * The choices from which the restore is planned again after its configuration is edited, possibly in a later window.
   */
  choices: readonly ExistingStreamsChoice[];
}

/** The restore that a stream configuration draft belongs to. */
type EditedRestore = Pick<ChangeableRestore, 'context' | 'choices' | 'change'> & { backedUp: StreamConfig };

/** Prompts for changes to a restore: the stream's name, its placement, or any part of its configuration. */
export class RestoreChangePrompts {
  constructor(
    private readonly contexts: ContextPrompts,
    private readonly drafts: Drafts,
    private readonly notifier: Notifier,
  ) {}

  /**
   * Prompts for one change.
   *
   * @returns Undefined if the user cancels or chooses to edit the configuration in an editor.
   */
  async promptForChange(restore: ChangeableRestore): Promise<RestoreChange | undefined> {
    const [firstStream, ...others] = restore.streams;
    const singleStream = firstStream !== undefined && others.length === 0 ? firstStream : undefined;
    const changeKind = await pickOne<ChangeKind>(
      t('Restore into {0}', restore.context),
      t('What do you want to change?'),
      [
        ...(singleStream === undefined ? [] : [nameChoice]),
        placementChoice,
        ...(restore.streams.some(({ outputs }) => outputs === 'active') ? [disableOutputsChoice] : []),
        ...(singleStream === undefined || restore.choices.some(({ passing }) => passing) ? [] : [configurationChoice]),
      ],
    );
    if (changeKind === undefined) return undefined;
    if (changeKind === 'disableOutputs') return { ...restore.change, inactive: true };
    if (changeKind === 'placement') return await this.promptForPlacement(restore);
    if (singleStream?.upload === undefined) return undefined;
    const { upload, outputs } = singleStream;
    const backedUp = upload.source.config;
    if (changeKind === 'name') return await this.promptForNewName(restore.context, backedUp, restore.change);
    const { overrides } = restore.change;
    const draft = outputs === 'inactive' ? withOutputs(upload.config, backedUp, overrides) : upload.config;
    await this.openConfigurationDraft(restore, backedUp, draft);
    return undefined;
  }

  /** Prompts for a new stream name and its subjects. */
  async promptForNewName(
    context: string,
    config: StreamConfig,
    change: RestoreChange = emptyRestoreChange,
  ): Promise<RestoreChange | undefined> {
    const existingNames = new Set((await this.contexts.listStreams(context)).map((stream) => stream.config.name));
    const subjects = config.subjects ?? [];
    let name = change.renameTo ?? findUnusedStreamName(config.name, existingNames);
    let newSubjects: string[] | undefined = subjects;
    let hasCustomSubjects = false;
    const steps = (): Step[] => [
      {
        kind: 'text',
        prompt: t('New name for {0} in {1}', escapeInvisible(config.name), context),
        value: name,
        validate: (text) => validateStreamName(text, existingNames),
        apply: (text) => (name = text),
      },
      ...(subjects.length === 0
        ? []
        : [createSubjectsPickerStep(name, subjects, existingNames.has(config.name), setSubjects)]),
      ...(hasCustomSubjects
        ? [createSubjectsInputStep(subjects, (splitSubjects) => (newSubjects = splitSubjects))]
        : []),
    ];
    function setSubjects(chosen: string[] | undefined): void {
      hasCustomSubjects = chosen === undefined;
      newSubjects = chosen;
    }
    if (!(await runPromptSteps(t('Restore {0} under a new name', escapeInvisible(config.name)), steps)))
      return undefined;
    const hasSameSubjects = newSubjects === undefined || newSubjects === subjects;
    const subjectOverrides = hasSameSubjects ? {} : { subjects: newSubjects };
    const { overrides } = change;
    return {
      ...change,
      renameTo: name,
      overrides: { ...overrides, config: { ...overrides.config, ...subjectOverrides } },
    };
  }

  private async promptForPlacement({
    context,
    streams,
    change,
  }: ChangeableRestore): Promise<RestoreChange | undefined> {
    const listed = await this.contexts.listStreams(context);
    const backedUp = streams.flatMap(({ upload }) => (upload === undefined ? [] : [upload.source.config]));
    const overrides = { ...change.overrides };
    const clusters = clustersOf(listed);
    const tags = tagsOf([...listed.map(({ config }) => config), ...backedUp]);
    const backedUpReplicaCounts = [...new Set(backedUp.map((config) => config.num_replicas ?? 1))].sort().join(', ');
    const replicas: Step = {
      kind: 'pick',
      prompt: t('How many replicas? The backup has {0}.', backedUpReplicaCounts),
      choices: [1, 2, 3, 4, 5].map((value) => ({ label: String(value), detail: describeFaultTolerance(value), value })),
      active: overrides.replicas ?? backedUp[0]?.num_replicas ?? 1,
      apply: (value: number) => (overrides.replicas = value),
    };
    const cluster: Step = {
      kind: 'pick',
      prompt: t('In which cluster?'),
      choices: [
        { label: t('Any'), detail: t('The servers choose a cluster based on the tags in the next step.'), value: '' },
        ...clusters.map((name) => ({ label: name, value: name })),
      ],
      active: overrides.cluster ?? '',
      apply: (value: string) => (overrides.cluster = value),
    };
    const tagsStep: Step = {
      kind: 'tick',
      prompt: t('Select the tags that a server must have, or select none.'),
      choices: tags.map((tag) => ({ label: tag, value: tag })),
      ticked: overrides.tags ?? backedUp[0]?.placement?.tags ?? [],
      apply: (values: string[]) => (overrides.tags = values),
    };
    const steps = [replicas, ...(clusters.length > 1 ? [cluster] : []), ...(tags.length > 0 ? [tagsStep] : [])];
    return (await runPromptSteps(t('Replicas and placement in {0}', context), () => steps))
      ? { ...change, overrides }
      : undefined;
  }

  /**
   * Opens an editable diff of the configuration against the backup's. The user then plans the restore from the edited
   * draft.
   */
  private async openConfigurationDraft(
    { context, source, change, choices }: ChangeableRestore,
    backedUp: StreamConfig,
    config: StreamConfig,
  ): Promise<void> {
    const { name } = backedUp;
    const draft: Draft = {
      kind: 'restore',
      name: t('Restore {0} into {1}', escapeInvisible(name), context),
      title: t('Preview Restore of {0} into {1}', escapeInvisible(name), context),
      request: { context, choices, change, backedUp } satisfies EditedRestore as unknown as JsonObject,
    };
    await this.drafts.create(canonicalStreamConfig(config), draft, async (right) => {
      const left = backupUri({ source, stream: name }, t('backup'));
      await openDiffs([{ name: escapeInvisible(name), left, right }], {
        left: t('backup'),
        right: t('to be restored into {0}', context),
      });
      const run = () => commands.executeCommand(commandId('planChange'), right);
      this.notifier.info(
        t(
          'Edit the configuration of {0} on the right, then save it to see the restore plan. Nothing is restored until you confirm the plan.',
          escapeInvisible(name),
        ),
        { title: t('Preview Restore'), run },
      );
    });
  }
}

/** Returns a callback that plans a restore again from an edited draft. */
export function createEditedRestorePlanner(
  restore: (
    context: string,
    choices: readonly ExistingStreamsChoice[],
    change: RestoreChange,
    isStillNeeded: () => boolean,
  ) => Promise<RestoreResult | undefined>,
): DraftPlanner {
  return async (request, edited, isLatest) => {
    const { context, choices, change, backedUp } = request as unknown as EditedRestore;
    const result = await restore(context, choices, { ...change, ...buildChangeFromDraft(backedUp, edited) }, isLatest);
    return result?.streams.every(({ outcome }) => outcome === 'restored') ?? false;
  };
}

const nameChoice: Choice<ChangeKind> = {
  label: t('Name…'),
  detail: t('Lets you restore a copy next to the existing stream to inspect older data.'),
  value: 'name',
};

const placementChoice: Choice<ChangeKind> = {
  label: t('Replicas and placement…'),
  detail: t('Sets the number of replicas and the servers that host them.'),
  value: 'placement',
};

const disableOutputsChoice: Choice<ChangeKind> = {
  label: t('Disable outputs'),
  detail: t('Push consumers, republish and message schedules of the copy will not reach any application.'),
  value: 'disableOutputs',
};

const configurationChoice: Choice<ChangeKind> = {
  label: t('Edit configuration…'),
  detail: t('Edit limits, subjects and other settings side by side with those in the backup.'),
  value: 'configuration',
};

function createSubjectsPickerStep(
  name: string,
  subjects: string[],
  isOriginalNameInUse: boolean,
  apply: (subjects: string[] | undefined) => void,
): Step {
  const prefixedSubjects = subjects.map((subject) => `${name}.${subject}`);
  const choices: Choice<string[] | undefined>[] = [
    { label: t('Same subjects'), description: subjects.join(', '), value: subjects },
    { label: t('Prefix with the new name'), description: prefixedSubjects.join(', '), value: prefixedSubjects },
    { label: t('Other subjects…'), value: undefined },
  ];
  const prompt = t('Which subjects should the stream listen on? Existing messages keep their subjects.');
  return { kind: 'pick', prompt, choices, active: isOriginalNameInUse ? prefixedSubjects : subjects, apply };
}

/** Returns a step that prompts for a stream's subjects. */
export function createSubjectsInputStep(
  subjects: readonly string[],
  apply: (subjects: string[]) => void,
  prompt = t('Subjects, separated by commas'),
): Step {
  const splitSubjects = (text: string) => text.split(/[\s,]+/).filter((subject) => subject !== '');
  return {
    kind: 'text',
    prompt,
    value: subjects.join(', '),
    validate: (text) => (splitSubjects(text).length === 0 ? t('Enter at least one subject.') : undefined),
    apply: (text) => apply(splitSubjects(text)),
  };
}

function validateStreamName(name: string, existingNames: ReadonlySet<string>): string | undefined {
  const problem = findEntityNameProblem(name);
  if (problem !== undefined) return t('The stream name is invalid because it {0}.', problem);
  return existingNames.has(name) ? t('Stream {0} already exists.', name) : undefined;
}

function findUnusedStreamName(name: string, existingNames: ReadonlySet<string>): string {
  const names = [
    name,
    `${name}_restored`,
    ...Array.from({ length: 1000 }, (_, index) => `${name}_restored_${index + 2}`),
  ];
  return names.find((each) => !existingNames.has(each)) ?? name;
}

function clustersOf(streams: readonly StreamInfo[]): string[] {
  return [...new Set(streams.flatMap(({ cluster }) => cluster?.name ?? []))].sort();
}

/**
 * Returns the placement tags that the given streams use. They stand in for the cluster's server tags, which a regular
 * client cannot query.
 */
function tagsOf(configs: readonly StreamConfig[]): string[] {
  return [...new Set(configs.flatMap(({ placement }) => placement?.tags ?? []))].sort();
}

function describeFaultTolerance(replicas: number): string {
  const toleratedFailures = replicas - (Math.floor(replicas / 2) + 1);
  if (toleratedFailures === 0) return t('Unavailable if any of its servers goes down.');
  return toleratedFailures === 1
    ? t('Stays available if one of its servers goes down.')
    : t('Stays available if {0} of its servers go down.', toleratedFailures);
}
