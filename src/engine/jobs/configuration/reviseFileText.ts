import { findNodeAtLocation } from 'jsonc-parser';
import type { ConfigurationFile } from '../../backupSet/configuration/configurationFolder';
import { matchesCanonicalText } from '../../config/text/canonicalJson';
import { endOffsetOf, nodeTextOf } from '../../config/text/jsonStyle';
import { parseJsonText } from '../../config/text/jsonText';
import { parseConfiguration } from '../../config/text/parseConfiguration';
import { keepStreamFields } from '../../config/text/streamFieldEdits';
import { toServerSpelling } from '../../config/text/toServerSpelling';
import { formatToMatch, type ServerDefaults } from '../../config/verdict/formatToMatch';
import { parseJsonTree } from '../../util/json/jsonc';

/**
 * Returns the text with which a save replaces a valid file. Only the values with drift are changed. The field
 * that names a consumer's stream is always kept.
 *
 * @param generated The file that would be written into an empty folder.
 */
export function reviseFileText(
  { name, text }: { name: string; text: string },
  generated: ConfigurationFile,
  server: ServerDefaults,
): string {
  if (matchesCanonicalText(text, generated.text)) return text;
  const kind = generated.consumer === undefined ? 'stream' : 'consumer';
  const format = (original: string) => {
    const respelled = toServerSpelling(original);
    const formatted = formatToMatch(kind, generated.config, respelled, server);
    return formatted === respelled ? original : formatted;
  };
  const { value } = parseJsonText(text, name);
  const root = parseConfiguration(text, name).form === 'plain' ? undefined : parseJsonTree(text);
  const wrapped = root && findNodeAtLocation(root, ['config']);
  if (wrapped?.type === 'object')
    return (
      text.slice(0, wrapped.offset) + format(nodeTextOf(text, wrapped)).trimEnd() + text.slice(endOffsetOf(wrapped))
    );
  const revised = format(text);
  return kind === 'consumer' && revised !== text ? keepStreamFields(revised, value) : revised;
}
