import type { JsonObject } from '../../../src/engine/model';

/** How each tool writes a variable. */
export const templateSyntaxes = {
  envsubst: (name) => `$${name.toUpperCase()}`,
  'envsubst with braces': (name) => `\${${name.toUpperCase()}}`,
  Helm: (name) => `{{ .Values.${name} }}`,
  'Helm with a function': (name) => `{{ default "1" .Values.${name} }}`,
  Jinja: (name) => `{{ ${name} }}`,
  'Jinja with a filter': (name) => `{{ ${name} | default('1') }}`,
  CMake: (name) => `@${name.toUpperCase()}@`,
  sed: (name) => `__${name.toUpperCase()}__`,
  'sed with a word': () => 'CHANGEME',
} satisfies Record<string, (name: string) => string>;

export const variablePlaces = ['the whole name', 'a part of the name', 'a subject', 'a number'] as const;

/** Ordinary values that resemble a placeholder. */
export const oddValues = [
  'plain values',
  'a dollar subject',
  'a price in the description',
  'a variable in metadata',
] as const;

export const commentStyles = {
  'a shell comment': (text) => `# Ask $OWNER before you change this.\n${text}`,
  'a line comment': (text) => text.replace(',\n', ', // Ask @owner first.\n'),
  'a block comment': (text) => text.replace('{\n', '{\n  /* Reviewed\n     by the team. */\n'),
} satisfies Record<string, (text: string) => string>;

/** The stream that every folder defines, and to which the consumers belong. */
export const baseStream = { name: 'BASE', subjects: ['base.>'] };

export interface Item {
  kind: 'stream' | 'consumer';
  name: string;
  /** The token that distinguishes its subjects. */
  prefix: string;
  limit: number;
  odd: (typeof oddValues)[number];
}

export function buildConfig({ kind, name, prefix, limit, odd }: Item): JsonObject {
  const subject = kind === 'stream' ? `${prefix}.sales.>` : `base.${prefix}.>`;
  const subjects = odd === 'a dollar subject' ? [subject, `$EVENTS.${subject}`] : [subject];
  return {
    ...(kind === 'stream'
      ? { name, subjects, max_msgs: limit }
      : { durable_name: name, ack_policy: 'explicit', filter_subjects: subjects, max_ack_pending: limit }),
    ...(odd === 'a price in the description' && { description: 'Amounts in $USD' }),
    ...(odd === 'a variable in metadata' && { metadata: { owner: '${TEAM}' } }),
  };
}

export function formatFile(item: Item, form: 'plain' | 'wrapped' | 'saved info' = 'plain'): string {
  const config = buildConfig(item);
  const stream = item.kind === 'consumer' && { stream_name: baseStream.name };
  const state = item.kind === 'stream' ? { state: { messages: 0 } } : { name: item.name, num_pending: 0 };
  const plain = { ...stream, ...config };
  const contents = { plain, wrapped: { config: plain }, 'saved info': { ...stream, config, ...state } }[form];
  return `${JSON.stringify(contents, undefined, 2)}\n`;
}

/** Returns the template from which a tool would generate the item's file. */
export function formatTemplate(
  item: Item,
  syntax: keyof typeof templateSyntaxes,
  place: (typeof variablePlaces)[number],
): string {
  const [value, variable] = {
    'the whole name': [item.name, 'name'],
    'a part of the name': [item.name.slice(item.name.indexOf('_')), 'suffix'],
    'a subject': [item.prefix, 'env'],
    'a number': [String(item.limit), 'limit'],
  }[place] as [string, string];
  return formatFile(item).replaceAll(value, () => templateSyntaxes[syntax](variable));
}
