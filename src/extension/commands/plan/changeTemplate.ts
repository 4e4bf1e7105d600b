import type { JsonValue, StreamConfig } from '../../../engine';
import { stringifyJson, escapeInvisible } from '../../../engine/helpers';
import { countOf, formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Configuration fields that the draft template suggests, because they are most often changed across many streams. The
 * user can add others.
 */
const suggestedFields = [
  'num_replicas',
  'placement',
  'max_age',
  'max_bytes',
  'max_msgs',
  'max_msgs_per_subject',
] as const;

/** Builds the initial text of the draft for changing several streams, prefilled with current values. */
export function buildChangeTemplate(context: string, configs: readonly StreamConfig[]): string {
  const names = configs.map(({ name }) => escapeInvisible(name));
  const nameList = formatFirstNames(names, 8);
  const help = t(
    'Durations are in nanoseconds and sizes in bytes. Save this document to preview\nthe changes for each stream. Nothing is sent until you apply the plan.',
  );
  return [
    `// ${t('Changes to {0} in {1}:', countOf(names.length, 'stream'), context)}`,
    `// ${nameList}`,
    `// ${t('Only the fields that you specify here are changed. Use null to remove a field.')}`,
    ...help.split('\n').map((line) => `// ${line}`),
    '{',
    ...suggestedFields.map((field) => `  // "${field}": ${formatCurrentValue(configs, field)},`),
    '}',
    '',
  ].join('\n');
}

/**
 * Returns the field's value in the first stream, or its default, as JSON. If the streams differ, the value is only an
 * example.
 */
function formatCurrentValue(configs: readonly StreamConfig[], field: (typeof suggestedFields)[number]): string {
  const values = configs.map((config) => stringifyJson((config[field] as JsonValue) ?? defaults[field]));
  const [first = ''] = values;
  return first;
}

const defaults: Readonly<Record<(typeof suggestedFields)[number], JsonValue>> = {
  num_replicas: 1,
  placement: { tags: [] },
  max_age: 0,
  max_bytes: -1,
  max_msgs: -1,
  max_msgs_per_subject: -1,
};
