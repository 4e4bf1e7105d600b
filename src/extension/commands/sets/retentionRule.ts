import type { RetentionRule } from '../../../engine';
import { askSteps, type Choice, type Step } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';

const kinds = ['keepLast', 'daily', 'weekly', 'monthly'] as const satisfies readonly (keyof RetentionRule)[];

/** Keyword for each part of a rule, as in `last 3, daily 7`. */
const kindLabels: Readonly<Record<(typeof kinds)[number], string>> = {
  keepLast: 'last',
  daily: 'daily',
  weekly: 'weekly',
  monthly: 'monthly',
};

// Not translated: the user types a rule with these keywords.
const examples = { year: 'last 3, daily 7, weekly 4, monthly 12', week: 'last 3, daily 7' };

const presets: readonly Choice<RetentionRule>[] = [
  {
    label: t('Daily for a week, weekly for a month, monthly for a year'),
    description: examples.year,
    value: { keepLast: 3, daily: 7, weekly: 4, monthly: 12 },
  },
  { label: t('The last 10'), description: `${kindLabels.keepLast} 10`, value: { keepLast: 10 } },
  { label: t('The last 3'), description: `${kindLabels.keepLast} 3`, value: { keepLast: 3 } },
];

/** Prompts for a retention rule. Returns undefined if the user cancels. */
export async function askRule(title: string): Promise<RetentionRule | undefined> {
  let rule: RetentionRule | undefined;
  const other: Choice<undefined> = { label: t('Other…'), value: undefined };
  let isOther = false;
  const which: Step = {
    kind: 'pick',
    prompt: t('Which backups of each stream do you want to keep?'),
    choices: [...presets, other],
    apply: (value: RetentionRule | undefined) => {
      isOther = value === undefined;
      rule = value;
    },
  };
  const typed: Step = {
    kind: 'text',
    prompt: t('Enter the number of most recent, daily, weekly and monthly backups to keep.'),
    placeholder: examples.year,
    validate: (text) => (readRule(text) === undefined ? t('Use this format: {0}', examples.week) : undefined),
    apply: (text) => (rule = readRule(text)),
  };
  const isAnswered = await askSteps(title, () => (isOther ? [which, typed] : [which]));
  return isAnswered ? rule : undefined;
}

/** Parses a rule such as `last 3, daily 7`. Returns undefined if the text is invalid. */
function readRule(text: string): RetentionRule | undefined {
  const rule: RetentionRule = {};
  for (const part of text.toLowerCase().split(',')) {
    const [, word, count] = /^\s*([a-z]+)\s+([1-9]\d{0,3})\s*$/.exec(part) ?? [];
    const kind = kinds.find((each) => kindLabels[each] === word);
    if (kind === undefined || rule[kind] !== undefined) return undefined;
    rule[kind] = Number(count);
  }
  return rule;
}
