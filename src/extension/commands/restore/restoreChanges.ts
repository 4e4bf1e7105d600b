import {
  canonicalStreamConfig,
  entityNameProblem,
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
import { askSteps, pickOne, type Choice, type Step } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { commands } from 'vscode';
import { commandId } from '../../ids';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { DraftPlanner } from '../plan/planChange';
import type { ExistingChoice } from './existingStreams';
import { changeOf, withOutputs } from './restoreDraft';

/** The ways in which a restore deviates from the backup. */
export interface RestoreChange {
  overrides: RestoreOverrides;
  /** New name of the stream, if only one is restored. */
  renameTo?: string;
  /** Whether outputs are disabled. By default, they are disabled for a copy in the original account. */
  inactive?: boolean;
}

export const unchanged: RestoreChange = { overrides: {} };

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
  choices: readonly ExistingChoice[];
}

/** The restore that a stream configuration draft belongs to. */
type EditedRestore = Pick<ChangeableRestore, 'context' | 'choices' | 'change'> & { backedUp: StreamConfig };

/** Prompts for changes to a restore: the stream's name, its placement, or any part of its configuration. */
export class RestoreChanges {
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
    const [only, ...others] = restore.streams;
    const single = only !== undefined && others.length === 0 ? only : undefined;
    const changeKind = await pickOne<ChangeKind>(
      t('Restore into {0}', restore.context),
      t('What do you want to change?'),
      [
        ...(single === undefined ? [] : [nameChoice]),
        placementChoice,
        ...(restore.streams.some(({ outputs }) => outputs === 'active') ? [disableOutputsChoice] : []),
        ...(single === undefined || restore.choices.some(({ passing }) => passing) ? [] : [configurationChoice]),
      ],
    );
    if (changeKind === undefined) return undefined;
    if (changeKind === 'disableOutputs') return { ...restore.change, inactive: true };
    if (changeKind === 'placement') return await this.askPlacement(restore);
    if (single?.upload === undefined) return undefined;
    const { upload, outputs } = single;
    const backedUp = upload.source.config;
    if (changeKind === 'name') return await this.askName(restore.context, backedUp, restore.change);
    const { overrides } = restore.change;
    const draft = outputs === 'inactive' ? withOutputs(upload.config, backedUp, overrides) : upload.config;
    await this.edit(restore, backedUp, draft);
    return undefined;
  }

  /** Prompts for a new stream name and its subjects. */
  async askName(
    context: string,
    config: StreamConfig,
    change: RestoreChange = unchanged,
  ): Promise<RestoreChange | undefined> {
    const taken = new Set((await this.contexts.listStreams(context)).map((stream) => stream.config.name));
    const subjects = config.subjects ?? [];
    let name = change.renameTo ?? freeName(config.name, taken);
    let newSubjects: string[] | undefined = subjects;
    let other = false;
    const steps = (): Step[] => [
      {
        kind: 'text',
        prompt: t('New name for {0} in {1}', escapeInvisible(config.name), context),
        value: name,
        validate: (text) => nameProblem(text, taken),
        apply: (text) => (name = text),
      },
      ...(subjects.length === 0 ? [] : [subjectsStep(name, subjects, taken.has(config.name), choose)]),
      ...(other ? [otherSubjectsStep(subjects, (texts) => (newSubjects = texts))] : []),
    ];
    function choose(chosen: string[] | undefined): void {
      other = chosen === undefined;
      newSubjects = chosen;
    }
    if (!(await askSteps(t('Restore {0} under a new name', escapeInvisible(config.name)), steps))) return undefined;
    const isSame = newSubjects === undefined || newSubjects === subjects;
    const changed = isSame ? {} : { subjects: newSubjects };
    const { overrides } = change;
    return { ...change, renameTo: name, overrides: { ...overrides, config: { ...overrides.config, ...changed } } };
  }

  private async askPlacement({ context, streams, change }: ChangeableRestore): Promise<RestoreChange | undefined> {
    const listed = await this.contexts.listStreams(context);
    const backedUp = streams.flatMap(({ upload }) => (upload === undefined ? [] : [upload.source.config]));
    const overrides = { ...change.overrides };
    const clusters = clustersOf(listed);
    const tags = tagsOf([...listed.map(({ config }) => config), ...backedUp]);
    const before = [...new Set(backedUp.map((config) => config.num_replicas ?? 1))].sort().join(', ');
    const replicas: Step = {
      kind: 'pick',
      prompt: t('How many replicas? The backup has {0}.', before),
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
    const tagged: Step = {
      kind: 'tick',
      prompt: t('Select the tags that a server must have, or select none.'),
      choices: tags.map((tag) => ({ label: tag, value: tag })),
      ticked: overrides.tags ?? backedUp[0]?.placement?.tags ?? [],
      apply: (values: string[]) => (overrides.tags = values),
    };
    const steps = [replicas, ...(clusters.length > 1 ? [cluster] : []), ...(tags.length > 0 ? [tagged] : [])];
    return (await askSteps(t('Replicas and placement in {0}', context), () => steps))
      ? { ...change, overrides }
      : undefined;
  }

  /**
   * Opens an editable diff of the configuration against the backup's. The user then plans the restore from the edited
   * draft.
   */
  private async edit(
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
    await this.drafts.begin(canonicalStreamConfig(config), draft, async (right) => {
      const left = backupUri({ source, stream: name }, t('backup'));
      await openDiffs([{ name: escapeInvisible(name), left, right }], {
        left: t('backup'),
        right: t('to be restored into {0}', context),
      });
      const run = () => commands.executeCommand(commandId('planChange'), right);
      this.notifier.info(
        t(
          'Edit the configuration of {0} on the right, then save it to see the restore plan. Nothing is sent until then.',
          escapeInvisible(name),
        ),
        { title: t('Preview Restore'), run },
      );
    });
  }
}

/** Returns a callback that plans a restore again from an edited draft. */
export function planEditedRestore(
  restore: (
    context: string,
    choices: readonly ExistingChoice[],
    change: RestoreChange,
    isStillNeeded: () => boolean,
  ) => Promise<RestoreResult | undefined>,
): DraftPlanner {
  return async (request, edited, isLatest) => {
    const { context, choices, change, backedUp } = request as unknown as EditedRestore;
    const result = await restore(context, choices, { ...change, ...changeOf(backedUp, edited) }, isLatest);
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

function subjectsStep(
  name: string,
  subjects: string[],
  isTaken: boolean,
  apply: (subjects: string[] | undefined) => void,
): Step {
  const before = subjects.map((subject) => `${name}.${subject}`);
  const choices: Choice<string[] | undefined>[] = [
    { label: t('Same subjects'), description: subjects.join(', '), value: subjects },
    { label: t('Prefix with the new name'), description: before.join(', '), value: before },
    { label: t('Other subjects…'), value: undefined },
  ];
  const prompt = t('Which subjects should the stream listen on? Existing messages keep their subjects.');
  return { kind: 'pick', prompt, choices, active: isTaken ? before : subjects, apply };
}

/** Returns a step that prompts for a stream's subjects. */
export function otherSubjectsStep(
  subjects: readonly string[],
  apply: (subjects: string[]) => void,
  prompt = t('Subjects, separated by commas'),
): Step {
  const texts = (text: string) => text.split(/[\s,]+/).filter((subject) => subject !== '');
  return {
    kind: 'text',
    prompt,
    value: subjects.join(', '),
    validate: (text) => (texts(text).length === 0 ? t('Enter at least one subject.') : undefined),
    apply: (text) => apply(texts(text)),
  };
}

function nameProblem(name: string, taken: ReadonlySet<string>): string | undefined {
  const problem = entityNameProblem(name);
  if (problem !== undefined) return t('The stream name is invalid because it {0}.', problem);
  return taken.has(name) ? t('Stream {0} already exists.', name) : undefined;
}

function freeName(name: string, taken: ReadonlySet<string>): string {
  const names = [
    name,
    `${name}_restored`,
    ...Array.from({ length: 1000 }, (_, index) => `${name}_restored_${index + 2}`),
  ];
  return names.find((each) => !taken.has(each)) ?? name;
}

function clustersOf(streams: readonly StreamInfo[]): string[] {
  return [...new Set(streams.flatMap(({ cluster }) => cluster?.name ?? []))].sort();
}

/**
 * Returns the placement tags that streams use. These are known to exist, and a regular client cannot query a cluster
 * for its server tags.
 */
function tagsOf(configs: readonly StreamConfig[]): string[] {
  return [...new Set(configs.flatMap(({ placement }) => placement?.tags ?? []))].sort();
}

function describeFaultTolerance(replicas: number): string {
  const lost = replicas - (Math.floor(replicas / 2) + 1);
  if (lost === 0) return t('Unavailable if any of its servers goes down.');
  return lost === 1
    ? t('Stays available if one of its servers goes down.')
    : t('Stays available if {0} of its servers go down.', lost);
}
