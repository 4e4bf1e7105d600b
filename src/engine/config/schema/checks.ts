/** JSON Schema keywords shared by several fields. */

export const nameOf = (kind: 'stream' | 'consumer') => ({
  pattern: '^[^ \\t\\r\\n\\f.*>]+$',
  maxLength: 255,
  patternErrorMessage: `The name of a ${kind} is not empty and holds no space, '.', '*' or '>'.`,
});

export const description = { maxLength: 4096 };

export const subject = {
  pattern: '^[^\\s]+$',
  patternErrorMessage: 'A subject is not empty and holds no spaces.',
};

export const subjects = { items: { type: 'string', ...subject }, uniqueItems: true };

export const time = {
  pattern: '^\\d{4}-\\d\\d-\\d\\d[Tt]\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?([Zz]|[+-]\\d\\d:\\d\\d)$',
  patternErrorMessage: 'A time as RFC 3339 has it: 2026-11-24T12:00:00Z.',
};
