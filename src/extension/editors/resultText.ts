import type { StreamRestoreResult } from '../../engine';
import { mapYielding, escapeInvisible } from '../../engine/helpers';
import type { RestoredStream } from '../services/documents/restoredStreams';
import type { ResultPage } from '../services/documents/resultPages';
import { countOf, describeTime, streamsOf, withLocalTimes } from '../ui/format';
import { alignLabels, streamInformation, type LabeledLine } from '../ui/informationText';
import { t } from '../ui/l10n';

/**
 * Renders a restore result in the format of `nats stream info`: each stream with its configuration, state, consumers
 * and comparison with the backup.
 */
export async function resultPageText(page: ResultPage): Promise<string> {
  const restored = t(
    'Restored to context {0} at {1} from {2}.',
    page.context,
    describeTime(page.at.getTime()),
    page.from,
  );
  return [escapeInvisible(restored), ...(await overview(page)), ...(await mapYielding(page.streams, streamText))].join(
    '\n\n',
  );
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
  const notRestoredLines = await mapYielding(lacking, ({ restoredAs, outcome, error }) =>
    escapeInvisible(
      `  ${restoredAs}: ${outcome === 'cancelled' ? t('canceled') : withLocalTimes(error?.message ?? '')}`,
    ),
  );
  const equal = streamsOf(restored.length - others.length, all);
  return [
    others.length + lacking.length === 0
      ? t('Matches the backup: {0}.', equal)
      : t('Restored and verified against the backup: only {0}.', equal),
    ...(others.length === 0
      ? []
      : [escapeInvisible(t('Restored, but different or not compared: {0}.', namesOf(others)))]),
    ...(lacking.length === 0 ? [] : [[t('Not restored:'), '', ...notRestoredLines].join('\n')]),
  ];
}

function streamText({ result, live }: RestoredStream): string {
  const { name, restoredAs } = result;
  const title =
    restoredAs === name
      ? t('Information for Stream {0}', restoredAs)
      : t('Information for Stream {0}, named {1} in the backup', restoredAs, name);
  const informationLines =
    live === undefined
      ? [t('The server did not report the configuration and state of this stream.')]
      : streamInformation(live);
  return [title, '', ...comparison(result), '', ...informationLines, ''].map(escapeInvisible).join('\n');
}

function comparison(result: StreamRestoreResult): string[] {
  const explained = result.explained.map(({ what, expected, actual, because }): LabeledLine => [
    what,
    t('backup {0}, server {1}: {2}', expected, actual, because),
  ]);
  return [
    ...compared(result),
    ...(explained.length === 0 ? [] : ['', t('Expected differences:'), '', ...alignLabels(explained)]),
  ];
}

function compared({ compared: outcome, notComparedBecause, differences, explained, expected }: StreamRestoreResult) {
  if (outcome === 'notCompared')
    return [t('Restored, but not compared with the backup. {0}', notComparedBecause ?? '')];
  if (differences.length === 0) {
    if (explained.length > 0) return [t('Matches the backup, except for the expected differences below.')];
    if (expected.consumers === 0)
      return [t('Matches the backup: messages, bytes and sequences. The stream has no consumers.')];
    return [
      t(
        'Matches the backup: messages, bytes, sequences and {0}, including consumer positions.',
        countOf(expected.consumers, 'consumer'),
      ),
    ];
  }
  return [
    t('Compared with the backup: {0}.', countOf(differences.length, 'difference')),
    '',
    ...alignLabels(
      differences.map(({ what, expected: expectedValue, actual }) => [
        what,
        t('backup {0}, server {1}', expectedValue, actual),
      ]),
    ),
  ];
}
