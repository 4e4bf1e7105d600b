import { BackupError, type SavedStream } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Resets } from '../../services/recovery/resets';
import { countOf, describeTime, nameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { withWaiting } from '../../ui/progress';
import { confirm, pickMany } from '../../ui/questions/ask';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { invalidOption, optionalTexts, rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { onlyContext } from '../options/selection';

/** Maximum number of streams that the confirmation describes. */
const maxDescribed = 10;

/**
 * Creates the command that accepts stream resets, so that the loss is no longer reported and older backups can be
 * pruned.
 */
export function acceptReset(resets: Resets, contexts: ContextPrompts, notifier: Notifier): Command<'acceptReset'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['context', 'streams']);
      const raw = rawOptions(options);
      const streams = optionalTexts(raw, 'streams');
      if (streams === undefined) throw invalidOption('streams', t('is missing'));
      const open = await resets.find(requiredText(raw, 'context'), readToken(options));
      return await resets.accept(open, streams);
    },
    prompt: async (selection) => {
      const title = t('Accept resets');
      const context = await contexts.contextToUse(onlyContext(selection), title);
      if (context === undefined) return;
      const selected = selection.contexts[0]?.streams;
      const open = await withWaiting(t('Checking {0} for resets', context), resets.find(context));
      const found = open.streams.filter(({ name }) => selected?.includes(name) ?? true);
      if (found.length === 0) return notifier.info(t('There is no open reset to accept in {0}.', context));
      const choices = found.map((stream) => ({
        label: escapeInvisible(stream.name),
        detail: describeReset(stream),
        value: stream,
      }));
      const chosen =
        selected !== undefined || found.length === 1
          ? found
          : await pickMany(title, t('Which streams?'), choices, found);
      if (chosen === undefined) return;
      const names = chosen.map(({ name }) => name);
      if (
        !(await confirm(
          t('Accept the reset of {0}?', nameOrCount(names)),
          describeAcceptance(chosen),
          t('Accept Reset'),
        ))
      )
        return;
      const { streams } = await resets.accept(open, names);
      if (streams.length === 0) throw new BackupError('changedMeanwhile', t('The resets are no longer open.'));
      notifier.info(t('Accepted the reset of {0}.', nameOrCount(streams)));
    },
  };
}

function describeAcceptance(streams: readonly SavedStream[]): string {
  const lines = streams
    .slice(0, maxDescribed)
    .map((stream) => `${escapeInvisible(stream.name)}: ${describeReset(stream)}`);
  const more = streams.length > maxDescribed ? [t('And {0} more.', streams.length - maxDescribed)] : [];
  const effect = t(
    'Nothing is deleted now. The loss is no longer reported, and a prune can remove the backups from before the reset.',
  );
  return [...lines, ...more, '', effect].join('\n');
}

function describeReset({ lastVerifiedBackup: { takenAt, messages, reset } }: SavedStream): string {
  const text = t(
    'The last backup before the reset is from {0} and has {1}.',
    describeTime(Date.parse(takenAt)),
    countOf(messages, 'message'),
  );
  const count = reset?.count ?? 1;
  return count === 1 ? text : `${text} ${t('All {0} open resets of this stream are included.', count)}`;
}
