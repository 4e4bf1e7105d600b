import { basename } from 'node:path';
import type { DrillResult, StreamDrillResult, WriteProbe } from '../../results/drillResults';
import { escapeMarkdown } from '../../util/text/escape';
import { formatAge, groupDigits } from '../../util/text/format';
import { describeDifference, describeExpiry, drillOutcomeLabels, assessDrill } from './assessDrill';

const writeLabels: Readonly<Record<WriteProbe, string>> = {
  accepted: 'accepted',
  sealed: 'not possible: sealed',
  mirror: 'not possible: mirror',
  full: 'not possible: full',
  noSubjects: 'not possible: no subjects for clients',
};

const method =
  'Each backup was restored into a temporary standalone server with one replica, and without expiry, mirroring, ' +
  'sourcing, republishing and schedules. Every message was compared by sequence, time, subject, headers and body, ' +
  'and every consumer by its position. A test message was then published to each stream that accepts one. ' +
  'The limits and placement of a real cluster were not tested.';

const timeCaveat =
  'The local load time covers only the download, the verification and the upload into that temporary server. ' +
  'It is not a recovery time: a cluster also needs time for its network, its replicas and its consumers, and can take a hundred times as long.';

/** Formats the result of a drill as a Markdown document. Names and messages are escaped, and secrets are redacted. */
export function formatDrillReport(result: DrillResult, account?: string): string {
  const { started, seconds, toolVersion, backups, streams, gaps, notes } = result;
  const ageOf = (time?: string) => (time === undefined ? 'unknown' : formatAge(Date.parse(started) - Date.parse(time)));
  const listByStream = (describe: (stream: StreamDrillResult) => string[]) =>
    streams.flatMap((stream) => describe(stream).map((text) => `${stream.name}: ${text}`));
  const problems = listByStream(({ error, differences }) => [
    ...(error === undefined ? [] : [error.message]),
    ...differences.map(describeDifference),
  ]);
  const streamNotes = listByStream(({ notes, explained }) => [
    ...notes,
    ...explained.map((each) => `${describeDifference(each)} Cause: ${each.because}.`),
  ]);
  const blocks = [
    account === undefined ? '# Restore drill' : `# Restore drill of ${escapeMarkdown(account)}`,
    `**${escapeMarkdown(assessDrill(result).summary)}**`,
    `The drill started at ${started} and took ${seconds.toFixed(1)} s${toolVersion ? `, with JetStream Backup ${toolVersion}` : ''}. ${method}`,
    ...formatList('Problems', [...problems, ...gaps]),
    ...formatTable(
      'Backups',
      ['Backup', 'Age', 'Written by', 'Restored on', 'Local load time'],
      backups.map(({ source, started, backupVersion = 'unknown', server, restoreSeconds }) => {
        return [source, ageOf(started), backupVersion, server.version, `${restoreSeconds.toFixed(1)} s`];
      }),
    ),
    ...(backups.length === 0 ? [] : [timeCaveat]),
    ...formatTable(
      'Origin',
      ['Backup', 'Name', 'Account', 'SHA-256 of the manifest'],
      backups.flatMap(({ source, context, account = 'not recorded', manifestSha256 = '' }) =>
        context === undefined ? [] : [[basename(source), context, account, manifestSha256]],
      ),
    ),
    ...formatTable(
      'Streams',
      ['Stream', 'Result', 'Age', 'Messages compared', 'Sequences', 'Consumers', 'Keys or objects', 'Test message'],
      streams.map((stream) => [
        stream.name,
        drillOutcomeLabels[stream.outcome],
        ageOf(stream.takenAt),
        ...formatFigures(stream),
      ]),
    ),
    ...formatList(
      'Messages that would expire',
      listByStream(({ wouldExpire }) => (wouldExpire === undefined ? [] : [describeExpiry(wouldExpire)])),
    ),
    ...formatList('Notes', [...notes, ...streamNotes]),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function formatFigures({ expected, actual, comparedMessages, readEntries, write }: StreamDrillResult): string[] {
  return [
    expected === undefined ? '' : `${groupDigits(comparedMessages)} of ${groupDigits(expected.messages)}`,
    actual === undefined || actual.messages === 0 ? '' : `${actual.firstSeq} to ${actual.lastSeq}`,
    expected === undefined ? '' : `${groupDigits(actual?.consumers ?? 0)} of ${groupDigits(expected.consumers)}`,
    readEntries === undefined ? '' : groupDigits(readEntries),
    write === undefined ? '' : writeLabels[write],
  ];
}

function formatList(title: string, items: readonly string[]): string[] {
  return items.length === 0 ? [] : [`## ${title}`, items.map((text) => `- ${escapeMarkdown(text)}`).join('\n')];
}

function formatTable(title: string, header: readonly string[], rows: readonly string[][]): string[] {
  const lines = [header, header.map(() => '---'), ...rows.map((cells) => cells.map(escapeMarkdown))];
  return rows.length === 0 ? [] : [`## ${title}`, lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n')];
}
