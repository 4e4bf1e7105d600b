import { workspace } from 'vscode';
import {
  assessConsumerPlan,
  assessConsumerRestore,
  BackupError,
  describeConsumerMove,
  describeKnownServer,
  findConsumerBackups,
  firstUnacknowledgedSequence,
  identifySource,
  isAheadOfStream,
  isUsersDurableConsumer,
  type ConsumerBackup,
  type ConsumerInfo,
  type ConsumerMove,
  type ConsumerRestorePlan,
  type LostStreamConsumer,
  type RestoreConsumersResult,
} from '../../../engine';
import { escapeInvisible, withOptionNames } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { summarizeJudgement } from '../../ui/describeFindings';
import { countOf, describeAge, describeTime, formatStreamNameOrCount, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions } from '../../ui/notify';
import { confirm, pickIfSeveral, pickOne, runPromptSteps, type Choice } from '../../ui/questions/ask';
import { withBackNavigation } from '../../ui/questions/backNavigation';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { getSingleContext, type Selection } from '../options/selection';
import { promptForPoint } from '../rollBack/rollbackPrompts';
import type { ConsumerChoice, ConsumerRestores } from './consumerRestores';

type ConsumerServices = Pick<Services, 'access' | 'backupSets' | 'notifier'>;

/** Number of consumers that the confirmation describes. */
const maxDescribedConsumers = 8;

/** The choices of the prompts that correspond to the options in the engine's messages. */
const optionLabels = new Map([
  ['until', `"${t('Enter a time or sequence…')}"`],
  ['startSequence', `"${t('Use a Start Sequence')}"`],
]);

/** The durable consumers of a stream on the server and in its recent backups. */
interface Candidates {
  lastSeq: bigint;
  live: ConsumerInfo[];
  backups: ConsumerBackup[];
}

type Position = Pick<ConsumerChoice, 'source' | 'until'>;

/** Prompts for a consumer and a position, shows the plan, and reports the result. */
export class ConsumerPrompts {
  constructor(
    private readonly services: ConsumerServices,
    private readonly restores: ConsumerRestores,
    private readonly contexts: ContextPrompts,
    private readonly writes: WritePrompts,
  ) {}

  async restore(selection: Selection): Promise<void> {
    const { sources, contexts, paths } = selection;
    // The source of a row in the Contexts view is a configuration file, which has no position.
    const hasBackup = sources.length > 0 && (contexts.length === 0 || paths.length === 0);
    const choice = hasBackup ? await this.chooseForBackup(selection) : await this.chooseForServer(selection);
    if (choice !== undefined) await this.confirmAndRun([choice]);
  }

  /**
   * Offers to return consumers to their recorded positions. Each confirmation names all the moves that it allows, so many
   * consumers need several. Consumers without a known position are left out.
   */
  async restorePositions(context: string, consumers: readonly LostStreamConsumer[]): Promise<void> {
    const choices = consumers.flatMap(({ stream, name, source, until }): ConsumerChoice[] => {
      const position = until === undefined ? source && { source } : { until: { seq: BigInt(until) } };
      return position ? [{ context, stream, consumers: [name], ...position }] : [];
    });
    const reason = t(
      'The removal can reset consumers with one replica. This returns them to their recorded positions.',
    );
    for (let start = 0; start < choices.length; start += maxDescribedConsumers)
      if (!(await this.confirmAndRun(choices.slice(start, start + maxDescribedConsumers), reason))) return;
  }

  /** A row of the Backups view names the consumer and its position, so only the server is left to choose. */
  private async chooseForBackup({ sources, contexts, consumer }: Selection): Promise<ConsumerChoice | undefined> {
    const [{ source = '', streams = [] } = {}] = sources;
    const stream = streams[0]?.name;
    if (stream === undefined || consumer === undefined)
      throw new BackupError('invalidOption', t('Select one consumer to restore.'));
    const origin = (await identifySource(source)).set?.context;
    const context = await this.contexts.chooseContextToConnect(
      contexts[0]?.context,
      t('Restore Consumer'),
      t('Restore it in which context?'),
      origin,
    );
    if (context === undefined) return undefined;
    this.writes.assertWritable(context);
    return { context, stream, consumers: [consumer], source };
  }

  private async chooseForServer(selection: Selection): Promise<ConsumerChoice | undefined> {
    const title = t('Restore Consumer');
    const [selected, ...others] = selection.contexts[0]?.streams ?? [];
    if (others.length > 0) throw new BackupError('invalidOption', t('Select one stream, or one of its consumers.'));
    const context = await this.contexts.chooseContextToConnect(getSingleContext(selection), title);
    if (context === undefined) return undefined;
    this.writes.assertWritable(context);
    const stream = selected ?? (await this.contexts.chooseStream(context, title));
    if (stream === undefined) return undefined;
    const { step } = selection;
    if (step?.kind === 'restoreConsumer' && step.until !== undefined)
      return { context, stream, consumers: [step.consumer], until: { seq: BigInt(step.until) } };
    const candidates = await this.readCandidates(context, stream);
    const consumer =
      selection.consumer ?? (await pickIfSeveral(title, t('Which consumer?'), listConsumerChoices(candidates)));
    if (consumer === undefined) return undefined;
    const consumerTitle =
      consumer === '*'
        ? t('Restore the Consumers of {0}', escapeInvisible(stream))
        : t('Restore {0}', escapeInvisible(consumer));
    const positions = [...listRewindChoices(candidates, consumer), ...listPositionChoices(candidates, consumer)];
    const typed: Choice<Position | 'typed'> = { label: t('Enter a time or sequence…'), value: 'typed' };
    const position =
      positions.length === 0
        ? typed.value
        : await pickOne(consumerTitle, t('Continue from which position?'), [...positions, typed]);
    if (position === undefined) return undefined;
    const choice = { context, stream, consumers: [consumer] };
    if (position !== 'typed') return { ...choice, ...position };
    const until = await promptForPoint(
      consumerTitle,
      t('Continue after which time or sequence? A time means the very start of that second.'),
    );
    return until && { ...choice, until };
  }

  private async readCandidates(context: string, stream: string): Promise<Candidates> {
    const { access, backupSets } = this.services;
    const [{ info, consumers }, { catalog }] = await Promise.all([
      access.readRestoredStream(context, stream),
      backupSets.readCatalog(context),
    ]);
    const backups: ConsumerBackup[] = [];
    for await (const backup of findConsumerBackups(catalog, backupSets.catalog.manifests, stream)) backups.push(backup);
    const live = consumers.filter(({ config }) => isUsersDurableConsumer(config));
    if (live.length + backups.length > 0) return { lastSeq: info.state.lastSeq, live, backups };
    throw new BackupError(
      'notABackup',
      t(
        'Stream {0} has no durable consumer, and neither have its recent backups. To use an older backup, right-click the consumer in the Backups view.',
        stream,
      ),
    );
  }

  /** Restores choices of one context after a single confirmation. Returns false if the user cancels. */
  private async confirmAndRun(choices: readonly ConsumerChoice[], reason = ''): Promise<boolean> {
    const context = choices[0]?.context ?? '';
    const plans: ConsumerRestorePlan[] = [];
    for (const choice of choices) {
      const plan = await withOptionNames(optionLabels, () => this.createPlan(choice));
      if (assessConsumerPlan(plan).count > 0) plans.push(plan);
      else this.report(context, plan.preview);
    }
    if (plans.length === 0) return true;
    const assessments = plans.map(assessConsumerPlan);
    const count = assessments.reduce((sum, each) => sum + each.count, 0);
    const confirmed = [...new Set(assessments.flatMap(({ destroyed }) => destroyed))];
    const streams = escapeInvisible(formatStreamNameOrCount([...new Set(plans.map(({ preview }) => preview.stream))]));
    const moves = plans.flatMap(({ preview }) => preview.consumers);
    const [first, second] = moves;
    const subject =
      first !== undefined && second === undefined ? escapeInvisible(first.name) : countOf(count, 'consumer');
    const changesConfiguration = moves.some(({ action }) => action.endsWith('WithStart'));
    const button = changesConfiguration ? t('Use a Start Sequence') : t('Restore');
    const question = t('Restore {0} of {1} in {2}?', subject, streams, context);
    if (!(await confirm(question, `${reason}\n\n${describePlans(plans)}`.trim(), button))) return false;
    const title = t('Restore Consumer');
    const permit = await this.writes.requestPermit(context, title);
    if (permit === undefined) return false;
    const toTypedStep = (name: string) =>
      createTypedConfirmationStep(
        name,
        t('{0} can delete the skipped messages. Type its name to confirm.', escapeInvisible(name)),
      );
    if (!(await runPromptSteps(title, () => confirmed.map(toTypedStep)))) return false;
    for (const plan of plans) this.report(context, await this.restores.run(permit, plan, confirmed));
    return true;
  }

  /** Offers a start sequence only if nothing else can be done. The confirmation then has the reason and the warning. */
  private async createPlan(choice: ConsumerChoice): Promise<ConsumerRestorePlan> {
    const plan = await this.restores.plan(choice);
    const { consumers } = plan.preview;
    const needsStart =
      assessConsumerPlan(plan).count === 0 && consumers.some(({ error }) => error?.option === 'startSequence');
    return needsStart ? await this.restores.plan({ ...choice, startSequence: true }) : plan;
  }

  private report(context: string, result: RestoreConsumersResult): void {
    const { notifier } = this.services;
    const assessment = assessConsumerRestore(result);
    const changed = result.consumers.filter(({ action, error }) => action !== 'unchanged' && error === undefined);
    const steps = createStepActions(assessment.findings, context);
    const [only, other] = changed;
    if (only === undefined || other !== undefined) {
      const saved =
        result.savedIn !== undefined &&
        t('The previous positions are saved in {0}.', workspace.asRelativePath(result.savedIn));
      return notifier.report(summarizeJudgement(assessment, assessment.summary, saved), ...steps);
    }
    const { name, nextSeq = '', previousSeq, wasAhead } = only;
    const done = t('{0} continues at sequence {1} of {2}.', name, nextSeq, result.stream);
    if (previousSeq === undefined || wasAhead) return notifier.report(summarizeJudgement(assessment, done), ...steps);
    const until = { seq: BigInt(previousSeq) - 1n };
    const undo = async () => {
      await withBackNavigation(() =>
        this.confirmAndRun([{ context, stream: result.stream, consumers: [name], until }]),
      );
    };
    const previous = t('It was at sequence {0}.', previousSeq);
    notifier.report(summarizeJudgement(assessment, done, previous), { title: t('Undo…'), run: undo });
  }
}

/** Lists the missing consumers first, because they are the likely reason for the command. */
function listConsumerChoices({ live, backups, lastSeq }: Candidates): Choice<string>[] {
  const liveNames = new Set(live.map(({ name }) => name));
  const lastSeen = new Map(
    backups.toReversed().flatMap(({ consumers, point }) => [...consumers.keys()].map((name) => [name, point.time])),
  );
  const missing = [...lastSeen].filter(([name]) => !liveNames.has(name)).sort(([, a], [, b]) => b - a);
  const choices = [
    ...missing.map(([name, time]) => ({
      label: escapeInvisible(name),
      description: t('missing, last backed up {0}', describeAge(time, Date.now())),
      value: name,
    })),
    ...live.map((consumer) => ({
      label: escapeInvisible(consumer.name),
      description: isAheadOfStream(consumer, lastSeq)
        ? t('ahead of the stream')
        : t('at sequence {0}', String(firstUnacknowledgedSequence(consumer, lastSeq))),
      value: consumer.name,
    })),
  ];
  return choices.length > 1 ? [...choices, { label: t('All consumers'), value: '*' }] : choices;
}

/** Offers the first message to a consumer that is ahead of its stream, because it may have skipped any of them. */
function listRewindChoices({ live, lastSeq }: Candidates, consumer: string): Choice<Position>[] {
  if (!live.some((each) => each.name === consumer && isAheadOfStream(each, lastSeq))) return [];
  return [
    { label: t('First message'), description: t('delivers all messages of the stream'), value: { until: { seq: 0n } } },
  ];
}

/** Lists the backups that have a consumer, without older ones that have the same position. */
function listPositionChoices({ backups }: Candidates, consumer: string): Choice<Position>[] {
  const offered = new Set<string>();
  return backups.flatMap(({ point: { set }, consumers }) => {
    const position = consumers.get(consumer);
    if ((consumer !== '*' && !consumers.has(consumer)) || (position !== undefined && offered.has(position))) return [];
    if (position !== undefined) offered.add(position);
    const backup = t('Backup taken at {0}', describeTime(set.started));
    const age = describeAge(set.started, Date.now());
    const label = position === undefined ? backup : t('Sequence {0}', position);
    return {
      label,
      description: joinWithDots(position === undefined ? undefined : backup, age),
      value: { source: set.directory },
    };
  });
}

function describePlans(plans: readonly ConsumerRestorePlan[]): string {
  const hasSeveralStreams = new Set(plans.map(({ preview }) => preview.stream)).size > 1;
  const consumers = plans.flatMap(({ preview: { stream, consumers: moves } }) =>
    hasSeveralStreams ? moves.map((move) => ({ ...move, name: `${stream} > ${move.name}` })) : moves,
  );
  // The moves that can lose messages must be among the described ones.
  const rank = ({ deletesMessages, action }: ConsumerMove) => (deletesMessages ? 0 : action === 'unchanged' ? 2 : 1);
  const shown = consumers.toSorted((a, b) => rank(a) - rank(b)).slice(0, maxDescribedConsumers);
  const rest = consumers.length - shown.length;
  return [
    ...shown.map((move) => escapeInvisible(describeConsumerMove(move).join(' '))),
    ...(rest > 0 ? [t('Not shown: {0}.', countOf(rest, 'more consumer'))] : []),
    ...new Set(plans.flatMap(({ preview }) => preview.notes.map(escapeInvisible))),
    ...plans.slice(0, 1).map(({ server }) => t('Target: {0}.', escapeInvisible(describeKnownServer(server)))),
  ].join('\n\n');
}
