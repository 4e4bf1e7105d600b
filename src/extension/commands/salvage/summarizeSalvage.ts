import { workspace } from 'vscode';
import { assessSalvage, type SalvagedStream, type SalvageResult } from '../../../engine';
import { escapeMarkdown, groupDigits, withFinalPeriod } from '../../../engine/helpers';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';

/** Summarizes how much was salvaged, followed by the first findings. */
export function summarizeSalvage(result: SalvageResult): Summary {
  const assessment = assessSalvage(withShortDirectory(result));
  return summarizeJudgement(assessment, withFinalPeriod(assessment.summary));
}

/** Formats the result of a salvage as a Markdown document with every stream and every finding. */
export function formatSalvageReport(result: SalvageResult): string {
  const { summary, details } = assessSalvage(withShortDirectory(result));
  const header = [t('Stream'), t('Messages'), t('First sequence'), t('Last sequence'), t('Consumers')];
  const rows = [header, header.map(() => '---'), ...result.streams.map((each) => toCells(each).map(escapeMarkdown))];
  const findings = details.map((text) => `- ${escapeMarkdown(text)}`).join('\n');
  const blocks = [
    `# ${t('Salvage')}`,
    `**${escapeMarkdown(summary)}**`,
    t('Source: {0}', escapeMarkdown(result.source)),
    `## ${t('Findings')}`,
    findings || t('Nothing was lost or uncertain.'),
    `## ${t('Streams')}`,
    rows.map((cells) => `| ${cells.join(' | ')} |`).join('\n'),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function toCells({ name, messages, firstSeq, lastSeq, consumers, error }: SalvagedStream): string[] {
  if (error !== undefined) return [name, t('not read'), '', '', ''];
  return [name, groupDigits(messages), firstSeq, lastSeq, groupDigits(consumers)];
}

function withShortDirectory(result: SalvageResult): SalvageResult {
  return result.directory === undefined ? result : { ...result, directory: workspace.asRelativePath(result.directory) };
}
