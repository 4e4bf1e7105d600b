import {
  BackupError,
  decidePromotion,
  buildFailbackSteps,
  listPromotedNameChoices,
  buildPromotionSteps,
  relatedStreamName,
  type GuidedStep,
  type RestoreConfigurationResult,
  type SeenMirror,
  type StreamInfo,
  type MirrorPromotionOptions,
} from '../../../engine';
import type { WritePermit } from '../../services/contexts/contextGuard';
import type { PastPromotion, Promotions } from '../../services/runs/promotions';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { pickIfSeveral, pickOne, runPromptSteps, type Choice, type Step } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import type { BackupPrompts } from '../backup/backupPrompts';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { getSingleContext, type Selection } from '../options/selection';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { confirmAssumedLost } from '../restore/confirmAssumedLost';
import { splitList } from '../restore/review/readChoices';
import type { CopyPrompts } from './copyPrompts';
import { runGuidedSteps } from './runGuidedSteps';

/** A mirror that can be promoted to replace its origin, or a past promotion. */
type PromotionChoice = { mirror: string } | { past: PastPromotion };

/** Prompts of the commands that the guided steps run. */
interface StepPrompts {
  backups: BackupPrompts;
  copies: CopyPrompts;
  configurations: ConfigurationPrompts;
}

/**
 * Guides the user through the steps of promoting a mirror and of failing back. Each step's command shows its own
 * prompts.
 */
export class PromotionPrompts {
  constructor(
    private readonly promotions: Promotions,
    private readonly contexts: ContextPrompts,
    private readonly writes: WritePrompts,
    private readonly prompts: StepPrompts,
    private readonly notifier: Notifier,
  ) {}

  async promote(selection: Selection): Promise<void> {
    const context = await this.contexts.chooseContextToConnect(
      getSingleContext(selection),
      t('Promote a mirror in which context?'),
    );
    if (context === undefined) return;
    this.writes.assertWritable(context);
    const chosen = await this.chooseMirrorOrPromotion(context, selection.contexts[0]?.streams);
    if (chosen === undefined) return;
    if ('past' in chosen) return await this.failBack(chosen.past);
    const inspectedMirror = await this.promotions.inspectMirror(context, chosen.mirror);
    const as = await promptForPromotedName(inspectedMirror);
    if (as === undefined) return;
    const run = (step: GuidedStep) => this.runStep(step, context, inspectedMirror);
    await runGuidedSteps(
      t('Promote {0} in {1}', inspectedMirror.name, context),
      buildPromotionSteps(inspectedMirror, as),
      run,
      this.notifier,
    );
  }

  /** Prompts for a mirror or a past promotion. If the selected stream is a lost origin, its mirrors are offered. */
  private async chooseMirrorOrPromotion(
    context: string,
    selected: readonly string[] = [],
  ): Promise<PromotionChoice | undefined> {
    const [selectedStream, ...otherStreams] = selected;
    if (otherStreams.length > 0) throw new BackupError('invalidOption', t('Several streams are selected. Select one.'));
    const { streams } = await this.contexts.readStreamListing(context);
    const mirrors = streams.filter(({ config }) => config.mirror !== undefined);
    const matchesSelection = ({ config: { name, mirror } }: StreamInfo) =>
      selectedStream === undefined ||
      selectedStream === name ||
      (mirror?.['name'] === selectedStream && mirror?.['external'] === undefined);
    const names = new Set(streams.flatMap(({ config }) => (config.mirror === undefined ? [config.name] : [])));
    const past = this.promotions
      .past(context)
      .filter(({ as }) => names.has(as) && (selectedStream === undefined || selectedStream === as))
      .map((each): Choice<PromotionChoice> => {
        const label = t('Fail back from {0}', each.as);
        return { label, detail: t('It replaced {0}.', each.mirror.origin), value: { past: each } };
      });
    const mirrorChoices = mirrors.filter(matchesSelection).map(({ config }): Choice<PromotionChoice> => {
      const description = t('mirrors {0}', relatedStreamName({ kind: 'stream', config }) ?? '');
      return { label: config.name, description, value: { mirror: config.name } };
    });
    const choices = [...mirrorChoices, ...past];
    if (choices.length === 0) throw createNoMirrorError(context, selectedStream);
    return await pickIfSeveral(t('Promote a mirror in {0}', context), t('Which mirror?'), choices);
  }

  private async failBack({ context, as, mirror }: PastPromotion): Promise<void> {
    let originContext: string | undefined;
    if (mirror.originIs === 'elsewhere') {
      const title = t('Fail back from {0} in {1}', as, context);
      originContext = await this.contexts.chooseContextToConnect(
        undefined,
        title,
        t('Which context connects to the servers of {0}?', mirror.origin),
      );
      if (originContext === undefined) return;
    }
    const run = (step: GuidedStep) => this.runStep(step, context, mirror, originContext);
    await runGuidedSteps(
      t('Fail back from {0} to {1}', as, mirror.origin),
      buildFailbackSteps(mirror, as),
      run,
      this.notifier,
    );
  }

  /**
   * Runs one guided step.
   *
   * @returns Whether the step was completed.
   */
  private async runStep(
    { command, between }: GuidedStep,
    context: string,
    mirror: SeenMirror,
    originContext = context,
  ): Promise<boolean> {
    const { backups, configurations, copies } = this.prompts;
    switch (command?.id) {
      case 'promoteMirror':
        return await this.replaceOrigin(context, mirror, command.options.as);
      case 'copyStream': {
        const [from, to] =
          between === 'toOrigin'
            ? [context, originContext]
            : between === 'fromOrigin'
              ? [originContext, context]
              : [context, context];
        const { streams, renameTo, config = {} } = command.options;
        const [stream = ''] = streams;
        return await copies.copyAs({ from, to, stream }, { renameTo, overrides: { config } });
      }
      case 'changeStreams':
        return isApplied(await configurations.reviewChange({ context, ...command.options }));
      case 'restoreConfiguration':
        return isApplied(await configurations.restoreForStreams(context, command.options.streams));
      case 'backupStream': {
        const result = await backups.backUp({ context, data: true, ...command.options });
        return result?.streams.every(({ outcome, error }) => outcome === 'backedUp' && error === undefined) ?? false;
      }
      default:
        return true;
    }
  }

  private async replaceOrigin(context: string, inspectedMirror: SeenMirror, as: string): Promise<boolean> {
    const { name, origin, originIs } = inspectedMirror;
    let { subjects } = inspectedMirror;
    const title = t('Promote {0} to replace {1}', name, origin);
    // The names that the user confirms below. If the origin becomes lost only later, this confirmation does not allow
    // deleting it.
    const confirmed = originIs === 'lost' || originIs === 'reset' ? [name, origin] : [name];
    // Throws if the promotion is not possible, before the user is prompted for anything.
    const { way: method } = decidePromotion(inspectedMirror, { as, confirmed, subjects: [origin] });
    const steps: Step[] = [
      {
        kind: 'text',
        prompt: formatPromotedSubjectsPrompt(inspectedMirror),
        value: subjects.join(', '),
        validate: (text) => (splitList(text).length === 0 ? t('Enter at least one subject.') : undefined),
        apply: (text) => (subjects = splitList(text)),
      },
    ];
    if (method === 'update') {
      if (originIs === 'lost') {
        steps.push(
          createTypedConfirmationStep(
            origin,
            t('{0} will be deleted. No backup will be taken. Type its name to confirm.', origin),
          ),
        );
      }
      steps.push(
        createTypedConfirmationStep(
          name,
          t('{0} will permanently stop mirroring and start accepting messages. Type its name to confirm.', name),
        ),
      );
    }
    if (!(await runPromptSteps(title, () => steps))) return false;
    const request = { as, subjects, confirmed };
    const promotion = decidePromotion(inspectedMirror, request);
    if (promotion.way === 'copy') {
      const { overrides } = promotion.restore;
      const endpoints = { from: context, to: context, stream: name };
      if (!(await this.prompts.copies.copyAs(endpoints, { renameTo: as, overrides }))) return false;
    } else {
      const permit = await this.writes.requestPermit(context, t('Promote {0} to replace {1}', name, origin));
      if (permit === undefined) return false;
      if (!(await this.promoteInPlace(permit, inspectedMirror, request))) return false;
    }
    const past = { context, as, mirror: { ...inspectedMirror, subjects } };
    if (as === name || originIs === 'elsewhere') await this.promotions.recordPromotion(past);
    if (promotion.way === 'update') {
      const text = t('{0} in {1} is no longer a mirror and now listens on {2}.', name, context, subjects.join(', '));
      this.notifier.info(text, { title: t('Show Failback Steps'), run: () => this.failBack(past) });
    }
    return true;
  }

  /**
   * Promotes a mirror, after asking for confirmation if its origin must be deleted without a backup. Returns whether
   * it was promoted.
   */
  private async promoteInPlace(
    permit: WritePermit,
    inspectedMirror: SeenMirror,
    request: MirrorPromotionOptions,
  ): Promise<boolean> {
    try {
      await this.promotions.promote(permit, inspectedMirror, request);
    } catch (error) {
      if (!(error instanceof BackupError) || error.option !== 'assumeLost') throw error;
      if (!(await confirmAssumedLost(permit.context, [inspectedMirror.origin]))) return false;
      await this.promotions.promote(permit, inspectedMirror, { ...request, assumeLost: [inspectedMirror.origin] });
    }
    return true;
  }
}

function isApplied(result: RestoreConfigurationResult | undefined): boolean {
  return result !== undefined && result.failed.length === 0;
}

/**
 * Returns the prompt text for the subjects of the promoted stream. If the origin's configured subjects are unknown, the
 * text warns that they were inferred from its messages.
 */
function formatPromotedSubjectsPrompt({ origin, subjectsAreKnown }: SeenMirror): string {
  return subjectsAreKnown
    ? t('The configured subjects of {0}, separated by commas.', origin)
    : t(
        'The subjects of {0}, separated by commas. They were inferred from its messages, so check that none are missing.',
        origin,
      );
}

/** Prompts for the name of the promoted stream. The first choice is the least disruptive for clients. */
async function promptForPromotedName(inspectedMirror: SeenMirror): Promise<string | undefined> {
  const { name, origin, originIs } = inspectedMirror;
  const names = originIs === 'there' ? [origin] : listPromotedNameChoices(inspectedMirror);
  if (names.length === 1) return names[0];
  const choices = names.flatMap((as): Choice<string>[] => {
    const { text = '', why = '' } =
      buildPromotionSteps(inspectedMirror, as).find(({ command }) => command?.id === 'promoteMirror') ?? {};
    return [{ label: text, detail: why, value: as }];
  });
  return await pickOne(t('Promote {0}', name), t('{0} is lost. How do you want to continue?', origin), choices);
}

function createNoMirrorError(context: string, stream: string | undefined): BackupError {
  const text =
    stream === undefined
      ? t('There are no mirrors in {0}.', context)
      : t('{0} is not a mirror, and no stream in {1} mirrors it.', stream, context);
  return new BackupError('streamNotFound', text);
}
