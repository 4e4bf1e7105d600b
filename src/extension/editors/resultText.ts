import {
  describeFewerMessages,
  describeMissingMessages,
  describeUnprotectedStreams,
  findOriginal,
  type StreamRestoreResult,
} from '../../engine';
import { escapeInvisible, groupDigits, mapYielding, buildNatsCommand, toContextFlags } from '../../engine/helpers';
import { isUnmatched, type RestoredStream } from '../services/documents/restoredStreams';
import type { ResultPage } from '../services/documents/resultPages';
import { countMerged, countOf, describeTime, formatStreamCount, withLocalTimes } from '../ui/format';
import { alignLabels, renderStreamInformation, type LabeledLine } from '../ui/texts/informationText';
import { t } from '../ui/l10n';
import { escapeLine, styled, styleInformation, type PageLine } from './page/pageLine';

/** Maximum width of the table's first column. A longer name gets a line of its own. */
const maxNameWidth = 32;

/**
 * Renders a restore result in the format of `nats stream info`: each stream with its configuration, state, consumers
 * and comparison with the backup.
 */
export async function renderResultPage(page: ResultPage): Promise<PageLine[]> {
  const restored = t(
    'Restored to context {0} at {1} from {2}.',
    page.context,
    describeTime(page.at.getTime()),
    page.from,
  );
  const crashRisks = describeUnprotectedStreams(page.streams.map(({ result }) => result));
  const { gaps = [] } = page;
  const warnings = [
    ...(gaps.length === 0 ? [] : ['', styled('error', t('The restore is incomplete.'))]),
    ...[...gaps, ...crashRisks].flatMap((text) => ['', styled('warning', withLocalTimes(text))]),
  ];
  const overview = await renderOverview(page);
  const streamLines = await mapYielding(page.streams, (stream) => renderStream(stream, page.context));
  return [...[styled('heading', restored), ...warnings, ...overview].map(escapeLine), ...streamLines.flat()];
}

/**
 * Summarizes how many streams match the backup, and lists those that do not before the table, in which they would be
 * hard to find among hundreds of streams.
 */
async function renderOverview({ streams, lacking, gaps = [] }: ResultPage): Promise<PageLine[]> {
  const restored = streams.map(({ result }) => result);
  const totalCount = restored.length + lacking.length;
  if (totalCount < 2) return [];
  const namesOf = (results: readonly StreamRestoreResult[]) => results.map(({ restoredAs }) => restoredAs).join(', ');
  const unmatchedStreams = restored.filter(isUnmatched);
  const notRestoredLines = await mapYielding(lacking, ({ restoredAs, outcome, error }) =>
    styled(
      'error',
      `  ${restoredAs}: ${outcome === 'cancelled' ? t('canceled') : withLocalTimes(error?.message ?? '')}`,
    ),
  );
  const setAsideCount = restored.reduce((sum, { replaced }) => sum + (replaced?.setAsideMessages ?? 0), 0);
  const setAside = t(
    'The replace set aside up to {0} of {1}. The section of each stream names its safety backup.',
    countOf(setAsideCount, 'message'),
    namesOf(restored.filter(({ replaced }) => replaced?.setAsideMessages)),
  );
  const matchingCountText = formatStreamCount(restored.length - unmatchedStreams.length, totalCount);
  const fewer = describeFewerMessages(restored);
  const success =
    fewer !== undefined || restored.some(({ merged }) => merged !== undefined)
      ? t('Read back and verified: {0}.', matchingCountText)
      : t('Matches the backup: {0}.', matchingCountText);
  return [
    '',
    unmatchedStreams.length + lacking.length + gaps.length === 0
      ? styled('success', success)
      : styled('error', t('Restored and verified against the backup: only {0}.', matchingCountText)),
    ...(unmatchedStreams.length === 0
      ? []
      : ['', styled('warning', t('Restored, but different or not compared: {0}.', namesOf(unmatchedStreams)))]),
    ...(fewer === undefined ? [] : ['', styled('warning', fewer)]),
    ...(setAsideCount === 0 ? [] : ['', styled('warning', setAside)]),
    ...(lacking.length === 0 ? [] : ['', styled('heading', t('Not restored:')), '', ...notRestoredLines]),
    '',
    ...(await renderTable(restored)),
  ];
}

async function renderTable(results: readonly StreamRestoreResult[]): Promise<PageLine[]> {
  const hasSetAside = results.some(({ replaced }) => replaced?.setAsideMessages);
  const rows = await mapYielding(results, (result) => {
    const { messages, consumers } = result.actual ?? result.expected;
    const setAside = result.replaced?.setAsideMessages;
    return [
      escapeInvisible(result.restoredAs),
      groupDigits(messages),
      groupDigits(consumers),
      ...(hasSetAside ? [setAside ? t('up to {0}', groupDigits(setAside)) : ''] : []),
      describeOutcome(result),
    ];
  });
  const header = [t('Stream'), t('Messages'), t('Consumers'), ...(hasSetAside ? [t('Set aside')] : []), t('Result')];
  const lines = rows.flatMap(([name = '', ...cells]) =>
    name.length > maxNameWidth ? [name, ['', ...cells]] : [[name, ...cells]],
  );
  const aligned = lines.filter((line) => typeof line !== 'string');
  const widths = header.map((title, column) =>
    aligned.reduce((max, row) => Math.max(max, row[column]!.length), title.length),
  );
  const align = (cell: string, column: number) =>
    column === 0 || column === header.length - 1 ? cell.padEnd(widths[column]!) : cell.padStart(widths[column]!);
  const format = (cells: string[]) => cells.map(align).join('  ').trimEnd();
  return [styled('heading', format(header)), ...lines.map((line) => (typeof line === 'string' ? line : format(line)))];
}

function describeOutcome(result: StreamRestoreResult): string {
  const { outcome, compared, differences, merged, changedConsumers, filtered, expired } = result;
  if (differences.length > 0) return countOf(differences.length, 'difference');
  if (outcome !== 'restored') return outcome === 'cancelled' ? t('canceled') : t('failed');
  if (compared !== 'equal') return t('not compared');
  if (merged !== undefined) return t('{0} merged', countMerged(merged.returned, merged.unit));
  if (expired !== undefined || describeFewerMessages([result]) !== undefined)
    return t('fewer messages than the backup');
  if (changedConsumers !== undefined) return t('consumers changed');
  return filtered?.dropped ? t('{0} filtered out', countOf(filtered.dropped, 'message')) : t('matches the backup');
}

function renderStream({ result, live }: RestoredStream, context: string): PageLine[] {
  const { name, restoredAs } = result;
  const title =
    restoredAs === name
      ? t('Information for Stream {0}', restoredAs)
      : t('Information for Stream {0}, named {1} in the backup', restoredAs, name);
  const informationLines =
    live === undefined
      ? [styled('warning', t('The server did not report the configuration and state of this stream.'))]
      : styleInformation(renderStreamInformation(live));
  return ['', styled('heading', title), '', ...renderComparison(result, context), '', ...informationLines, ''].map(
    escapeLine,
  );
}

function renderComparison(result: StreamRestoreResult, context: string): PageLine[] {
  const explained = result.explained.map(({ what, expected, actual, because }): LabeledLine => [
    what,
    t('backup {0}, server {1}: {2}', expected, actual, because),
  ]);
  const advice = result.advice?.map(({ text }) => text) ?? [];
  return [
    ...describeFilter(result),
    ...describeComparison(result),
    ...describeOriginal(result),
    ...[...describeMissingMessages(result), ...advice, ...(result.nextSteps ?? [])].flatMap((step) => [
      '',
      styled('warning', step),
    ]),
    ...describeConsumerResets(result, context),
    ...(explained.length === 0
      ? []
      : ['', styled('heading', t('Expected differences:')), '', ...alignLabels(explained)]),
  ];
}

/** Returns the commands of the NATS CLI that reset a follower's consumers, which may be in another account or domain. */
function describeConsumerResets({ restoredAs, steps = [] }: StreamRestoreResult, context: string): PageLine[] {
  const commands = steps.flatMap((step) =>
    step.kind === 'resetConsumer'
      ? buildNatsCommand('request', [step.subject, `{"seq":${step.seq}}`], toContextFlags(context)).indented(2)
      : [],
  );
  return commands.length === 0 ? [] : ['', t('For that reset, delete {0} and run:', restoredAs), ...commands];
}

function describeOriginal({ restoredAs, replaced }: StreamRestoreResult): PageLine[] {
  if (replaced === undefined) return [];
  const { text } = findOriginal(restoredAs, replaced);
  return ['', replaced.setAsideMessages === undefined ? text : styled('warning', text)];
}

function describeFilter({ filtered }: StreamRestoreResult): string[] {
  if (filtered === undefined) return [];
  const kept = countOf(filtered.kept, 'message');
  const dropped = countOf(filtered.dropped, 'message');
  return [t('The filter kept {0} and dropped {1}. The comparison applies to the kept messages.', kept, dropped)];
}

function describeComparison(result: StreamRestoreResult): PageLine[] {
  const { compared, notComparedBecause = '', differences } = result;
  if (compared === 'notCompared')
    return [styled('warning', t('Restored, but not compared with the backup. {0}', notComparedBecause))];
  const fewer = describeFewerMessages([result]);
  if (differences.length === 0)
    return [fewer === undefined ? styled('success', describeMatch(result)) : styled('warning', fewer)];
  const differenceLines = alignLabels(
    differences.map(({ kind, what, expected, actual }) => [
      what,
      kind === 'follower' ? t('{0} instead of {1}', actual, expected) : t('backup {0}, server {1}', expected, actual),
    ]),
  );
  const summary = t('Compared with the backup: {0}.', countOf(differences.length, 'difference'));
  return [summary, '', ...differenceLines].map((text) => styled('error', text));
}

function describeMatch({ explained, expected, changedConsumers, merged }: StreamRestoreResult): string {
  if (merged !== undefined)
    return t('Merged and read back: {0} returned from the backup.', countMerged(merged.returned, merged.unit));
  if (changedConsumers !== undefined) return t('Matches the backup, except for the changes below.');
  if (explained.length > 0) return t('Matches the backup, except for the expected differences below.');
  if (expected.consumers === 0)
    return t('Matches the backup: messages, bytes and sequences. The stream has no consumers.');
  return t(
    'Matches the backup: messages, bytes, sequences and {0}, including consumer positions.',
    countOf(expected.consumers, 'consumer'),
  );
}
