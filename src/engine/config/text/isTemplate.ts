import { stringifyJson } from '../../util/json/losslessJson';
import { guessEntityName } from './guessEntityName';
import { parseIgnoringComments, withoutComments } from './parseIgnoringComments';

/** Matches a placeholder in a name, such as `$STREAM`, `{{name}}`, `<name>` or `__STREAM__`, but not `US$D` or `$MQTT_msgs`. */
const namePlaceholderPattern = /(?<![A-Za-z\d])\$(?!MQTT_).|[{<]|^(__|@|%)[A-Z_]+\1$/;

/** Matches `${ENV}` and `{{env}}`, but not a subject such as `$KV.A.>` or a transform such as `{{wildcard(1)}}`. */
const valuePlaceholderPattern = /\$\{|\{\{[^(}]{1,200}\}\}/;

/**
 * Matches a placeholder that makes a file invalid, such as `"num_replicas": $REPLICAS` or `"max_age": "${AGE}"`. A subject that
 * lacks its quotes and a doubled brace are typos, which must be reported.
 */
const missingValuePattern = /(?<!"description|"\/\/)"\s*:[\s[]*(\$\w+(?![\w.])|"?\$\{|"?\{\{\s*[.\w-]+(?![\w(]))/;

const metadataPattern = /"metadata"\s*:\s*\{("(\\.|[^"\\])*"|[^"}])*/g;

/** Returns whether the text of a configuration has placeholders. Those in comments, `description` and `metadata` do not count. */
export function isTemplate(text: string): boolean {
  const parsed = parseIgnoringComments(text);
  if (parsed === undefined) {
    const bare = withoutComments(text);
    const values = bare.replace(metadataPattern, '');
    return hasNamePlaceholder(Object.values(guessEntityName(bare) ?? {})) || missingValuePattern.test(values);
  }
  if (hasNamePlaceholder([parsed.name, (parsed.kind === 'consumer' && parsed.stream) || ''])) return true;
  return valuePlaceholderPattern.test(stringifyJson({ ...parsed.config, description: '', metadata: {} }));
}

function hasNamePlaceholder(names: readonly string[]): boolean {
  return names.some((name) => namePlaceholderPattern.test(name));
}
