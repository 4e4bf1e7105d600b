import { workspace } from 'vscode';
import { describeLeft, type ReplacedStream, type RestoreResult } from '../../../engine';
import { countOf, nameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';

/** What came back, and each stream that did not or that differs, by name and cause. */
export function summarizeRestore(context: string, { streams, seconds }: RestoreResult): string {
  const restored = streams.filter((stream) => stream.outcome === 'restored');
  const same = restored.filter((stream) => stream.compared === 'equal');
  const messages = restored.reduce((sum, stream) => sum + (stream.actual?.messages ?? 0), 0);
  const parts = [
    restored.length === 0
      ? t('Nothing was restored into {0}.', context)
      : t(
          'Restored {0} into {1}: {2} in {3} s.',
          nameOrCount(restored.map(({ restoredAs }) => restoredAs)),
          context,
          countOf(messages, 'message'),
          seconds.toFixed(1),
        ),
    restored.length > 0 && same.length === restored.length ? t('Read back and equal to the backup.') : '',
    ...restored
      .filter((stream) => stream.differences.length > 0)
      .map(({ restoredAs: name, differences }) =>
        t('{0} differs from its backup: {1}.', name, differences.map((each) => each.what).join(', ')),
      ),
    ...restored.flatMap(({ restoredAs: name, explained }) => {
      const causes = [...new Set(explained.map(({ because }) => because))].join('; ');
      const what = explained.map((each) => each.what).join(', ');
      return causes === '' ? [] : [t('{0} differs from its backup for a known reason ({1}): {2}.', name, what, causes)];
    }),
    ...restored
      .filter((stream) => stream.compared === 'notCompared')
      .map(({ restoredAs: name, notComparedBecause = '' }) =>
        t('{0} was not compared with its backup. {1}', name, notComparedBecause),
      ),
    ...streams.flatMap(({ error }) => (error === undefined ? [] : [error.message])),
    ...streams.flatMap(({ restoredAs: name, replaced }) =>
      replaced === undefined ? [] : [describeReplaced(name, replaced)],
    ),
    // Of a stream that the server said yes to nobody is told to delete it.
    ...streams.flatMap(({ restoredAs: name, leftBehind, actual }) =>
      leftBehind === 'nothing' || actual !== undefined ? [] : [describeLeft(name, leftBehind)],
    ),
  ];
  return parts.filter((part) => part !== '').join(' ');
}

function describeReplaced(stream: string, replaced: ReplacedStream): string {
  const { now } = replaced;
  const savedIn = replaced.savedIn === undefined ? '' : workspace.asRelativePath(replaced.savedIn);
  switch (now) {
    case 'asItWas':
      return t('{0} is as it was.', stream);
    case 'replaced':
      return savedIn === ''
        ? t('The {0} that no server answered for was given up.', stream)
        : t('The {0} that was there is kept in {1}.', stream, savedIn);
    case 'putBack':
      return t('{0} is there again as it was before.', stream);
    case 'onlyInBackup':
      return t('The {0} that was there is only in {1} now: restore it from there.', stream, savedIn);
    case 'unknown':
      return t('If {0} is not there once the server answers, restore it from {1}.', stream, savedIn);
  }
}
