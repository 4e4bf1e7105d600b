import { formatBytes } from '../../engine/helpers';
import type { EntryContent } from '../services/buckets/readEntryContent';
import { t } from '../ui/l10n';
import { sanitizeLine } from '../ui/sanitize';
import { formatHexDump } from './messagesText';

/**
 * Renders a value or object. Text is shown as it is stored. Anything else starts with a note that has the size and the
 * digest of the entire content, so that a diff also reveals a difference in the bytes that are not shown.
 */
export function renderEntry(content: EntryContent): string {
  switch (content.kind) {
    case 'text':
      return content.text;
    case 'missing':
      return formatNote(content.reason);
    case 'large':
      return formatNote(
        t('The content is too large to show.'),
        t('Use Save As… to write it to a file.'),
        describeSize(content.size),
        content.digest,
      );
    case 'binary': {
      const { size, digest, firstBytes } = content;
      const note = formatNote(
        t('The content is binary. Use Save As… to write it to a file.'),
        firstBytes.length < size ? t('Only the first {0} are shown.', formatBytes(firstBytes.length)) : undefined,
        describeSize(size),
        digest,
      );
      return `${note}\n${formatHexDump(firstBytes).join('\n')}\n`;
    }
  }
}

/** Formats lines that describe the content and are not part of it. */
export function formatNote(...lines: (string | undefined)[]): string {
  return lines.map((line) => (line === undefined ? '' : `# ${sanitizeLine(line)}\n`)).join('');
}

function describeSize(size: number): string {
  return t('Size in bytes: {0}', size);
}
