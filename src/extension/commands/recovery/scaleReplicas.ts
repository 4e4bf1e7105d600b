import { BackupError, type RestoreConfigurationResult } from '../../../engine';
import type { Services } from '../../createServices';
import { createTypedConfirmationStep, pickOne, runPromptSteps } from '../../ui/questions/ask';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readOptionalInteger,
  readOptionalStrings,
  readPermit,
} from '../options/readOptions';
import { getSingleContext } from '../options/selection';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { ConfigurationPrompts } from '../plan/configurationPrompts';
import { reportReplicaOutcomes } from './reportReplicaOutcomes';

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
      const replicas = await pickOne(t('Replicas of {0}', formatStreamNameOrCount(streams)), t('How many replicas?'), [
        {
          label: '1',
          detail: t('If its server is lost, the stream is lost unless it has a backup.'),
          value: 1,
        },
        { label: '3', detail: t('Stays available if one server is lost.'), value: 3 },
        { label: '5', detail: t('Stays available if two servers are lost.'), value: 5 },
      ]);
      if (replicas === undefined || !(await confirmScaleDown(context, streams, replicas, ui.contexts))) return;
      const result = await ui.plans.reviewChange({ context, streams, change: { num_replicas: replicas } });
      const changed = listChangedStreams(result);
      if (changed.length === 0) return;
      const { streams: outcomes } = await peers.awaitReplicas(context, changed);
      reportReplicaOutcomes(ui.notifier, context, outcomes);
    },
  };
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
