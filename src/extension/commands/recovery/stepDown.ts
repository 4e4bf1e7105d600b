import { assessStepDown, BackupError, type StepDownResult } from '../../../engine';
import type { Services } from '../../createServices';
import { summarizeJudgement } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { confirm } from '../../ui/questions/ask';
import { readStreamNamesOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readOptionalString,
  readPermit,
  readPermitForContext,
  readRequiredString,
} from '../options/readOptions';
import { getSingleContext } from '../options/selection';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import type { SystemContexts } from './systemContexts';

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
      const { consumer } = selection;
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
      const result = await peers.stepDown(permit, { context, ...request });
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
