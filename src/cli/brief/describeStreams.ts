/** Sentences about groups of streams, whose length does not grow with the number of streams. */
import type { LossFigures, NextStep } from '../../engine';
import { countOf, formatAge, groupDigits, joinFirstNames } from '../../engine/helpers';

const maxNames = 6;
/** Maximum number of findings of one kind that are all printed. A larger group is represented by its first finding. */
const maxFullFindings = 2;

/** Returns `A is …` or `2 streams are …: A and B.`, or no line if there is no stream. */
export function describeGroup(streams: readonly string[], singular: string, plural = singular): string[] {
  if (streams.length <= 1) return streams.map((name) => `${name} ${singular}.`);
  return [`${countOf(streams.length, 'stream')} ${plural}: ${formatNames(streams)}.`];
}

export function formatNames(names: readonly string[]): string {
  return joinFirstNames(names, maxNames);
}

/** Returns the texts of findings. If many have the same kind, returns the first and names the streams of the others. */
export function describeByKind(findings: readonly { kind: string; stream: string; text: string }[]): string[] {
  return [...Map.groupBy(findings, ({ kind }) => kind).values()].flatMap((group) => {
    const [first, ...others] = new Set(group.map(({ stream }) => stream));
    const texts = new Set(group.map(({ text }) => text));
    if (others.length < maxFullFindings) return [...texts];
    return [
      ...group.flatMap(({ stream, text }) => (stream === first ? text : [])),
      `  A similar finding applies to ${formatNames(others)}. For each one, add --verbose.`,
    ];
  });
}

/** Returns which streams lost data, and what the backups from before the loss hold. */
export function describeLosses(figures: readonly LossFigures[]): string[] {
  const losses = figures.filter(({ mismatch }) => mismatch === undefined);
  const select = (test: (loss: LossFigures) => boolean) => losses.filter(test).map(({ stream }) => stream);
  const [existing] = losses.filter(({ isMissing }) => !isMissing);
  const unsaved = 'no good backup from before the loss';
  return [
    ...new Set(figures.flatMap(({ mismatch }) => mismatch?.text ?? [])),
    ...describeGroup(
      select(({ isMissing }) => isMissing),
      'is missing',
      'are missing',
    ),
    ...describeGroup(
      select(({ isMissing }) => !isMissing),
      `lost data: ${existing?.reason}`,
      'lost data',
    ),
    ...describeBackups(losses),
    ...describeGroup(
      select(({ backup }) => backup === undefined),
      `has ${unsaved}`,
      `have ${unsaved}`,
    ),
    ...describeGroup(
      select(({ count }) => count > 1),
      'lost data more than once (--verbose lists the backups)',
    ),
  ];
}

/** Returns the time and the number of messages of the backups of the streams that the previous sentence names. */
export function describeBackups(streams: readonly Pick<LossFigures, 'backup'>[]): string[] {
  const backups = streams.flatMap(({ backup }) => backup ?? []);
  const [oldest, ...newer] = [...new Set(backups.map(({ startedAt }) => startedAt))].sort();
  if (oldest === undefined) return [];
  const time = `${oldest.slice(0, 16).replace('T', ' ')} UTC (${formatAgeOf([oldest])} ago)`;
  const count = backups.reduce((sum, { messages }) => sum + messages, 0);
  const messages = `${groupDigits(count)} of ${streams.length === 1 ? 'its' : 'their'} messages`;
  return [
    newer.length === 0
      ? `The backup of ${time} has ${messages}.`
      : `Backups have ${messages}. The oldest is from ${time}.`,
  ];
}

/** Formats the age of the oldest of some times (RFC 3339). */
export function formatAgeOf(times: readonly string[]): string {
  return formatAge(times.reduce((age, time) => Math.max(age, Date.now() - Date.parse(time)), 0));
}

/** Replaces a long list of names with a placeholder. A pattern could also accept a loss that the user has not seen. */
export function shortenStep(step: NextStep): NextStep {
  // The user cannot know which streams are safe to replace.
  if (step.kind === 'repair' && step.existing) return step;
  return 'streams' in step && (step.streams?.length ?? 0) > maxNames ? { ...step, streams: ['<STREAM>'] } : step;
}
