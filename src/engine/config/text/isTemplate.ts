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

/** Matches a text field that is meant for readers: `description`, or an annotation. */
const remarkPattern = /"(description|\$schema|[$_]comment[^"]*|\/\/[^"]*)"\s*:\s*"(\\.|[^"\\])*"/gi;

/** The spellings of a placeholder that real values can have too. */
const possiblePlaceholderPattern = new RegExp(
  [
    // A variable of a shell or make, but not a subject that NATS itself uses.
    /\$(?!(JS|KV|SYS|SRV|NRG|MQTT)[._])[a-z_]\w+|\$[({]\w+/,
    // An expression of Helm, Jinja or ERB, but not a subject transform or a doubled brace.
    /\{\{(?!\s*((wildcard|partition|split\w*|slice\w*|left|right|random)\s*\(|"\w+"\s*:))[^{}]{1,200}\}\}|[{<]%/,
    // A marker for CMake or sed, but not the separators in a name such as SHOP__EU__ORDERS.
    /@\w{1,100}@|%\w{1,100}%|<\w{1,100}>|(?<![a-z\d])__\w{1,100}?__|__\w{1,100}?__(?![a-z\d])/,
    /((CHANGE|REPLACE)[_-]?ME|PLACEHOLDER)(?![a-z])/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gi',
);

/**
 * Lists what may be placeholders in a text, except in comments, `description` and `metadata`. This finds more than
 * {@link isTemplate}, including real subjects such as `$EVENTS.>`, so it needs further evidence.
 */
export function listPossiblePlaceholders(text: string): string[] {
  const values = withoutComments(text).replace(metadataPattern, '').replace(remarkPattern, '');
  return [...new Set(values.match(possiblePlaceholderPattern))];
}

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
