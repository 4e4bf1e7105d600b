import { BackupError, type SavedStream } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { isDisposableContext, stopReporting } from '../../services/disposableContexts';
import { countOf, describeTime, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, hideDataLossAlarm } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';
import { hasOnlyChoice, pickMany } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { checkOptionNames, invalidOptionError, readOptionalStrings, readRequiredString } from '../options/readOptions';
import { getSingleContext } from '../options/selection';

/** Maximum number of streams that the confirmation describes. */
const maxDescribedStreams = 10;

/**
 * Creates the command that accepts stream resets (detected losses of a stream's messages), so that the loss is no
 * longer reported and older backups can be pruned.
 */
export function createAcceptResetCommand(
  { resets, losses, notifier }: Pick<Services, 'resets' | 'losses' | 'notifier'>,
  contexts: ContextPrompts,
): Command<'acceptReset'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['context', 'streams']);
      const streams = readOptionalStrings(raw, 'streams');
      if (streams === undefined) throw invalidOptionError('streams', t('is missing'));
      const unresolvedResets = await resets.find(readRequiredString(raw, 'context'), readToken(options));
      return await resets.accept(unresolvedResets, streams);
    },
    prompt: async (selection) => {
      const title = t('Accept data loss');
      const context = await contexts.chooseContextToConnect(getSingleContext(selection), title);
      if (context === undefined) return;
      if (losses.of(context).size > 0) await hideDataLossAlarm();
      const selected = selection.contexts[0]?.streams;
      const unresolvedResets = await withWaitingIndicator(
        t('Checking {0} for data loss', context),
        resets.find(context),
      );
      const resetStreams = unresolvedResets.streams.filter(({ name }) => selected?.includes(name) ?? true);
      if (resetStreams.length === 0) return notifier.info(t('There is no data loss to accept in {0}.', context));
      const choices = resetStreams.map((stream) => ({
        label: escapeInvisible(stream.name),
        detail: describeReset(stream),
        value: stream,
      }));
      const chosen =
        selected !== undefined || hasOnlyChoice(choices)
          ? resetStreams
          : await pickMany(title, t('Which streams?'), choices, resetStreams);
      if (chosen === undefined) return;
      const names = chosen.map(({ name }) => name);
      const decision = await promptForDecision(context, chosen);
      if (decision === 'stopReporting') await stopReporting(context, notifier);
      if (decision !== 'accept') return;
      const { streams } = await resets.accept(unresolvedResets, names);
      if (streams.length === 0)
        throw new BackupError('changedMeanwhile', t('The data loss was already repaired or accepted.'));
      const backUp = createCommandAction(t('Back Up Account'), 'backupAccount', { context });
      notifier.info(t('Accepted the data loss of {0}.', formatStreamNameOrCount(streams)), backUp);
    },
  };
}

async function promptForDecision(
  context: string,
  streams: readonly SavedStream[],
): Promise<'accept' | 'stopReporting' | undefined> {
  const question = t('Accept the data loss of {0}?', formatStreamNameOrCount(streams.map(({ name }) => name)));
  const detail = describeAcceptance(streams);
  const accept = t('Accept Data Loss');
  const alternative = t(
    'If you routinely wipe {0}, choose Stop Reporting instead. Its losses then raise no alarm, and restores of its backups start with Replace.',
    escapeInvisible(context),
  );
  const answer = isDisposableContext(context)
    ? await showModal('warning', question, detail, accept)
    : await showModal('warning', question, `${detail}\n\n${alternative}`, accept, t('Stop Reporting'));
  if (answer === undefined) return undefined;
  return answer === accept ? 'accept' : 'stopReporting';
}

function describeAcceptance(streams: readonly SavedStream[]): string {
  const lines = streams
    .slice(0, maxDescribedStreams)
    .map((stream) => `${escapeInvisible(stream.name)}: ${describeReset(stream)}`);
  const overflowNote =
    streams.length > maxDescribedStreams ? [t('And {0} more.', streams.length - maxDescribedStreams)] : [];
  const effect = t(
    'Nothing is deleted now. The loss is no longer reported, and a prune can remove the backups from before it.',
  );
  return [...lines, ...overflowNote, '', effect].join('\n');
}

function describeReset({ lastVerifiedBackup: { startedAt, messages, isDamaged, reset } }: SavedStream): string {
  const text = t(
    'The last backup before the loss is from {0} and has {1}.',
    describeTime(Date.parse(startedAt)),
    countOf(messages, 'message'),
  );
  const count = reset?.count ?? 1;
  return [
    text,
    ...(isDamaged ? [t('It is damaged or unverified.')] : []),
    ...(count === 1 ? [] : [t('All {0} losses of this stream are included.', count)]),
  ].join(' ');
}
