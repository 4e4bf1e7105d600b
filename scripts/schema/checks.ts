/** Returns the JSON Schema keywords that validate a stream or consumer name. */

export const nameKeywords = (kind: 'stream' | 'consumer') => ({
  pattern: '^[^ \\t\\r\\n\\f.*>]+$',
  maxLength: 255,
  patternErrorMessage: `A ${kind} name must not be empty or contain whitespace, '.', '*' or '>'.`,
});

export const descriptionKeywords = { maxLength: 4096 };

export const subjectKeywords = {
  pattern: '^[^\\s]+$',
  patternErrorMessage: 'A subject must not be empty or contain whitespace.',
};

export const subjectListKeywords = { items: { type: 'string', ...subjectKeywords }, uniqueItems: true };

export const timestampKeywords = {
  pattern: '^\\d{4}-\\d\\d-\\d\\d[Tt ]\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?([Zz]|[+-]\\d\\d:\\d\\d)$',
  patternErrorMessage: 'Expected an RFC 3339 timestamp, such as 2026-11-24T12:00:00Z.',
};
