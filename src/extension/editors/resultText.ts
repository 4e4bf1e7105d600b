import { inTurns, visible, type StreamRestoreResult } from '../../engine';
import type { RestoredStream } from '../services/documents/restoredStreams';
import type { ResultPage } from '../services/documents/resultPages';
import { countOf, describeTime, streamsOf } from '../ui/format';
import { labelled, streamInformation, type LabelledLine } from '../ui/informationText';
import { t } from '../ui/l10n';

/**
 * Renders a restore result in the format of `nats stream info`: each stream with its configuration, state, consumers
 * and comparison with the backup.
 */
export async function resultPageText(page: ResultPage): Promise<string> {
  const restored = t(
    'Restored into context {0}, {1}, from {2}.',
    page.context,
    describeTime(page.at.getTime()),
    page.from,
  );
  return [visible(restored), ...(await overview(page)), ...(await inTurns(page.streams, streamText))].join('\n\n');
}

/**
 * Summarizes how many streams match the backup and lists those that do not, which would be hard to find among hundreds
 * of streams.
 */
async function overview({ streams, lacking }: ResultPage): Promise<string[]> {
  const restored = streams.map(({ result }) => result);
  const all = restored.length + lacking.length;
  if (all < 2) return [];
  const namesOf = (some: readonly StreamRestoreResult[]) => some.map(({ restoredAs }) => restoredAs).join(', ');
  const others = restored.filter(({ outcome, compared }) => outcome !== 'restored' || compared !== 'equal');
  const lacks = await inTurns(lacking, ({ restoredAs, outcome, error }) =>
    visible(`  ${restoredAs}: ${outcome === 'cancelled' ? t('cancelled') : (error?.message ?? '')}`),
  );
  const equal = streamsOf(restored.length - others.length, all);
  return [
    others.length + lacking.length === 0
      ? t('Equal to the backup: {0}.', equal)
      : t('Only {0} restored and equal to the backup.', equal),
    ...(others.length === 0 ? [] : [visible(t('Restored, but different or not compared: {0}.', namesOf(others)))]),
    ...(lacking.length === 0 ? [] : [[t('Not restored:'), '', ...lacks].join('\n')]),
  ];
}

function streamText({ result, live }: RestoredStream): string {
  const { name, restoredAs } = result;
  const title =
    restoredAs === name
      ? t('Information for Stream {0}', restoredAs)
      : t('Information for Stream {0}, in the backup {1}', restoredAs, name);
  const told =
    live === undefined ? [t('The server did not tell its configuration and state.')] : streamInformation(live);
  return [title, '', ...comparison(result), '', ...told, ''].map(visible).join('\n');
}

function comparison(result: StreamRestoreResult): string[] {
  const explained = result.explained.map(({ what, expected, actual, because }): LabelledLine => [
    what,
    t('backup {0}, server {1}: {2}', expected, actual, because),
  ]);
  return [...compared(result), ...(explained.length === 0 ? [] : ['', t('Explained:'), '', ...labelled(explained)])];
}

function compared({ compared: outcome, notComparedBecause, differences, explained, expected }: StreamRestoreResult) {
  if (outcome === 'notCompared')
    return [t('Restored, and not compared with the backup. {0}', notComparedBecause ?? '')];
  if (differences.length === 0) {
    if (explained.length > 0) return [t('Equal to the backup, but for what is explained.')];
    if (expected.consumers === 0)
      return [t('Equal to the backup: messages, bytes and sequences. It has no consumers.')];
    return [
      t(
        'Equal to the backup: messages, bytes, sequences, {0} and where they stand.',
        countOf(expected.consumers, 'consumer'),
      ),
    ];
  }
  return [
    t('Compared with the backup: {0}.', countOf(differences.length, 'difference')),
    '',
    ...labelled(
      differences.map(({ what, expected: wanted, actual }) => [what, t('backup {0}, server {1}', wanted, actual)]),
    ),
  ];
}
