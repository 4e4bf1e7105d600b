import { assessStepDown, BackupError, type RestoreConfigurationResult, type StepDownResult } from '../../../engine';
import type { Services } from '../../createServices';
import { summarizeJudgement } from '../../ui/describeFindings';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { confirm, pickOne, runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readOptionalInteger,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readPermitForContext,
  readRequiredString,
} from '../options/readOptions';
import { getSingleContext } from '../options/selection';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { reportReplicaOutcomes } from './reportReplicaOutcomes';
import type { SystemContexts } from './systemContexts';

/**
 * Creates the command that changes the replica count of streams. It applies a plan, like any configuration change, and
 * then waits for the replicas to catch up.
 */
export function createScaleReplicasCommand(
  { configurations, peers, guard }: Pick<Services, 'configurations' | 'peers' | 'guard'>,
  ui: { contexts: ContextPrompts; plans: ConfigurationPrompts; notifier: Notifier },
): Command<'scaleReplicas'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['context', 'stream', 'replicas', 'confirm', 'confirmContext']);
      const streams = readStreamNamesOption(raw, 'stream');
      const replicas = readOptionalInteger(raw, 'replicas', { min: 1, max: 5 });
      if (streams === undefined) throw invalidOptionError('stream', t('is missing'));
      if (replicas === undefined) throw invalidOptionError('replicas', t('is missing'));
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const token = readToken(options);
      const permit = readPermit(guard, options);
      return await configurations.scaleReplicas(permit, { streams, replicas, confirmed }, token);
    },
    prompt: async (selection) => {
      const context = await ui.contexts.chooseContextToConnect(
        getSingleContext(selection),
        t('Scale replicas in which context?'),
      );
      if (context === undefined) return;
      if (await ui.contexts.isStandalone(context))
        throw new BackupError(
          'notSupported',
          t('{0} is a standalone server, so each stream has one replica. More replicas require a cluster.', context),
        );
      const chosen = selection.contexts[0]?.streams;
      const streams =
        chosen ?? (await ui.contexts.streams(context, t('Scale the replicas of which streams in {0}?', context)));
      if (streams === undefined) return;
      const replicas = await chooseReplicas(context, streams, ui.contexts);
      if (replicas === undefined || !(await confirmScaleDown(context, streams, replicas, ui.contexts))) return;
      const result = await ui.plans.reviewChange({ context, streams, change: { num_replicas: replicas } });
      const changed = listChangedStreams(result);
      if (changed.length === 0) return;
      const { streams: outcomes } = await peers.awaitReplicas(context, changed);
      reportReplicaOutcomes(ui.notifier, context, outcomes);
    },
  };
}

async function chooseReplicas(
  context: string,
  streams: readonly string[],
  contexts: ContextPrompts,
): Promise<number | undefined> {
  const details = new Map([
    [1, t('If its server is lost, the stream is lost unless it has a backup.')],
    [3, t('Stays available if one server is lost.')],
    [5, t('Stays available if two servers are lost.')],
  ]);
  const max = (await contexts.findMaxReplicas(context, Math.max(...details.keys()))) ?? Infinity;
  // A count above the maximum stays a choice, because a cluster also places replicas on servers that are down.
  const choices = [...details].map(([count, detail]) => ({
    label: String(count),
    ...(count > max && { description: t('too few servers online') }),
    detail,
    value: count,
  }));
  return await pickOne(t('Replicas of {0}', formatStreamNameOrCount(streams)), t('How many replicas?'), choices);
}

function listChangedStreams(result: RestoreConfigurationResult | undefined): string[] {
  return result?.applied.filter(({ consumer }) => consumer === undefined).map(({ stream }) => stream) ?? [];
}

/**
 * Requires typed confirmation if streams lose replicas: the stream's name, or the number of streams if there are
 * several.
 */
async function confirmScaleDown(
  context: string,
  streams: readonly string[],
  replicas: number,
  contexts: ContextPrompts,
): Promise<boolean> {
  const chosen = new Set(streams);
  const streamsScaledDown = (await contexts.listStreams(context))
    .map(({ config }) => config)
    .filter(({ name, num_replicas: currentReplicas = 1 }) => chosen.has(name) && currentReplicas > replicas);
  const [first] = streamsScaledDown;
  if (first === undefined) return true;
  const step =
    streamsScaledDown.length === 1
      ? createTypedConfirmationStep(
          first.name,
          t('The replica count of {0} will be reduced. Type its name to confirm.', first.name),
        )
      : createTypedConfirmationStep(
          String(streamsScaledDown.length),
          t(
            'The replica count of {0} streams will be reduced. Type the number of streams to confirm.',
            streamsScaledDown.length,
          ),
        );
  return await runPromptSteps(t('Reduce replicas'), () => [step]);
}

/** Creates the command that makes the leader of a stream, a consumer or the meta group step down. */
export function createStepDownCommand(
  { peers, guard }: Pick<Services, 'peers' | 'guard'>,
  ui: { contexts: ContextPrompts; systems: SystemContexts; writes: WritePrompts; notifier: Notifier },
): Command<'stepDown'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        ...['context', 'stream', 'consumer', 'peer', 'confirm'],
        ...['systemContext', 'confirmContext'],
      ]);
      const context = readRequiredString(raw, 'context');
      const stream = readOptionalString(raw, 'stream');
      const consumer = readOptionalString(raw, 'consumer');
      readStreamNamesOption(raw, 'stream');
      if (consumer !== undefined && stream === undefined)
        throw invalidOptionError('stream', t('is required when "consumer" is set'));
      const preferredPeer = readOptionalString(raw, 'peer');
      const permit =
        stream === undefined
          ? readPermitForContext(
              guard,
              options,
              peers.requireSystemContext(context, readOptionalString(raw, 'systemContext')),
            )
          : readPermit(guard, options);
      const request = {
        ...(stream === undefined ? {} : { stream }),
        ...(consumer === undefined ? {} : { consumer }),
        ...(preferredPeer === undefined ? {} : { preferred: preferredPeer }),
      };
      return await peers.stepDown(permit, { context, ...request }, readToken(options));
    },
    prompt: async (selection) => {
      const context = await ui.contexts.chooseContextToConnect(
        getSingleContext(selection),
        t('Step down a leader in which context?'),
      );
      if (context === undefined) return;
      if (await ui.contexts.isStandalone(context))
        throw new BackupError(
          'notSupported',
          t('{0} is a standalone server, so it has no leader that could step down.', context),
        );
      const [stream, ...others] = selection.contexts[0]?.streams ?? [];
      if (others.length > 0)
        throw new BackupError('invalidOption', t('Select a single stream. Each stream has its own leader.'));
      const { consumer, server: preferred } = selection;
      const targetContext = stream === undefined ? await ui.systems.find(context) : context;
      if (targetContext === undefined) return;
      ui.writes.assertWritable(targetContext);
      const groupName = consumer ?? stream ?? t('the meta group');
      const groupLabel = t('{0} in {1}', groupName, context);
      const detail = t(
        'A new leader will be elected. No messages are accepted or delivered during the election, which usually takes less than a second.',
      );
      if (!(await confirm(t('Step down the leader of {0}?', groupLabel), detail, t('Step Down Leader')))) return;
      const permit = await ui.writes.requestPermit(targetContext, t('Step down the leader of {0}', groupName));
      if (permit === undefined) return;
      const request = { ...(stream === undefined ? {} : { stream }), ...(consumer === undefined ? {} : { consumer }) };
      const result = await peers.stepDown(permit, { context, ...request, ...(preferred && { preferred }) });
      const summary = summarizeJudgement(assessStepDown(result), describeStepDown(result, groupLabel));
      const showMap = createCommandAction(t('Show Recovery Map'), 'showRecoveryMap', { context });
      ui.notifier.report(summary, ...(summary.needsAttention ? [showMap] : []));
    },
  };
}

function describeStepDown({ from, to }: StepDownResult, group: string): string {
  if (to === undefined) return t('{0} stepped down as the leader of {1}.', from, group);
  if (to === from) return t('{0} was reelected as the leader of {1}.', from, group);
  return t('{0} is now the leader of {1}, replacing {2}.', to, group, from);
}
