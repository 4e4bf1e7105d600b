import type { RetentionRule } from '../../../engine';
import { runPromptSteps, type Choice, type Step } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';

export const ruleFields = [
  'keepLast',
  'daily',
  'weekly',
  'monthly',
  'keepDeletedDays',
] as const satisfies readonly (keyof RetentionRule)[];

/** Keyword for each part of a rule, as in `last 3, daily 7`. */
const keywordsByRuleField: Readonly<Record<(typeof ruleFields)[number], string>> = {
  keepLast: 'last',
  daily: 'daily',
  weekly: 'weekly',
  monthly: 'monthly',
  keepDeletedDays: 'deleted',
};

// Not translated: example retention rules, which contain the English keywords that the user must type.
const examples = { year: 'last 3, daily 7, weekly 4, monthly 12', week: 'last 3, daily 7' };

const presets: readonly Choice<RetentionRule>[] = [
  {
    label: t('Daily for a week, weekly for a month, monthly for a year'),
    description: examples.year,
    value: { keepLast: 3, daily: 7, weekly: 4, monthly: 12 },
  },
  { label: t('The last 10'), description: `${keywordsByRuleField.keepLast} 10`, value: { keepLast: 10 } },
  { label: t('The last 3'), description: `${keywordsByRuleField.keepLast} 3`, value: { keepLast: 3 } },
];

/** Prompts for a retention rule. Returns undefined if the user cancels. */
export async function promptForRetentionRule(title: string): Promise<RetentionRule | undefined> {
  let rule: RetentionRule | undefined;
  const customChoice: Choice<undefined> = { label: t('Other…'), value: undefined };
  let isCustomRule = false;
  const presetStep: Step = {
    kind: 'pick',
    prompt: t('Which backups of each stream do you want to keep?'),
    choices: [...presets, customChoice],
    apply: (value: RetentionRule | undefined) => {
      isCustomRule = value === undefined;
      rule = value;
    },
  };
  const customRuleStep: Step = {
    kind: 'text',
    prompt: t(
      'Enter the number of most recent, daily, weekly and monthly backups to keep. Add "{0}" to keep the last copy of a deleted stream or of lost messages for only 30 days.',
      `${keywordsByRuleField.keepDeletedDays} 30`,
    ),
    placeholder: examples.year,
    validate: (text) => (parseRetentionRule(text) === undefined ? t('Use this format: {0}', examples.week) : undefined),
    apply: (text) => (rule = parseRetentionRule(text)),
  };
  const isAnswered = await runPromptSteps(title, () => (isCustomRule ? [presetStep, customRuleStep] : [presetStep]));
  return isAnswered ? rule : undefined;
}

/** Parses a rule such as `last 3, daily 7`. Returns undefined if the text is invalid. */
function parseRetentionRule(text: string): RetentionRule | undefined {
  const rule: RetentionRule = {};
  for (const part of text.toLowerCase().split(',')) {
    const [, word, count] = /^\s*([a-z]+)\s+([1-9]\d{0,3})\s*$/.exec(part) ?? [];
    const kind = ruleFields.find((each) => keywordsByRuleField[each] === word);
    if (kind === undefined || rule[kind] !== undefined) return undefined;
    rule[kind] = Number(count);
  }
  return Object.keys(rule).some((field) => field !== 'keepDeletedDays') ? rule : undefined;
}
