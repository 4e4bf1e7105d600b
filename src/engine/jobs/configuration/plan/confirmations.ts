import { entityNameOf, type EntityName } from '../../../config/names/entityKey';
import type { MessagesAtStake, PlannedChange } from '../../../results/configurationResults';
import { isSent, listPendingDeletions, type ConfigurationPlan } from './plan';

type PlanContents = Pick<ConfigurationPlan, 'items' | 'deletions'>;

/** The effects of a creation or update that the user must confirm with the name of their stream, gravest first. */
const changeEffects = ['deletesMessages', 'seals', 'skipsMessages', 'pausesPublishers', 'recreates'] as const;
export type ChangeEffect = (typeof changeEffects)[number];

const confirmationKinds = ['deletesStream', 'deletesConsumer', ...changeEffects] as const;
export type ConfirmationKind = (typeof confirmationKinds)[number];

/** One effect of a change that needs a confirmation. Front ends only word it. */
export interface Confirmation extends EntityName {
  kind: ConfirmationKind;
  /** The messages that this effect deletes. */
  deletes?: MessagesAtStake;
}

const hasEffect: Readonly<Record<ChangeEffect, (change: PlannedChange) => boolean>> = {
  deletesMessages: ({ deletes }) => deletes !== undefined,
  seals: ({ changes }) => changes.some(({ field, to }) => field === 'sealed' && to === true),
  skipsMessages: ({ skipsMessages }) => skipsMessages === true,
  pausesPublishers: ({ pausesPublishers }) => pausesPublishers === true,
  recreates: ({ recreation }) => recreation === 'planned',
};

/** Returns the confirmations that a change needs if it is sent, gravest first. */
export function confirmationsOf(change: PlannedChange): (Confirmation & { kind: ChangeEffect })[] {
  return changeEffects
    .filter((kind) => hasEffect[kind](change))
    .map((kind) => ({
      kind,
      ...entityNameOf(change),
      ...(kind === 'deletesMessages' && change.deletes && { deletes: change.deletes }),
    }));
}

/** Returns the confirmations that a plan needs, gravest first. */
export function listConfirmations(plan: PlanContents): Confirmation[] {
  const deletions = listPendingDeletions(plan).map(({ deletion }): Confirmation => ({
    kind: deletion.consumer === undefined ? 'deletesStream' : 'deletesConsumer',
    ...entityNameOf(deletion),
    ...(deletion.deletes && { deletes: deletion.deletes }),
  }));
  return [...deletions, ...plan.items.filter(isSent).flatMap(({ change }) => confirmationsOf(change))].sort(
    (a, b) => confirmationKinds.indexOf(a.kind) - confirmationKinds.indexOf(b.kind),
  );
}

/** Returns the names of the streams that need a confirmation of one of the given kinds. Default: any kind. */
export function listNamesToConfirm(
  plan: PlanContents,
  kinds: readonly ConfirmationKind[] = confirmationKinds,
): string[] {
  return [...new Set(listConfirmations(plan).flatMap(({ kind, stream }) => (kinds.includes(kind) ? stream : [])))];
}

/** Returns the streams that get a safety backup unless the user declines it. A recreated stream always gets its own. */
export function listLosingStreams(plan: PlanContents): string[] {
  const recreated = listNamesToConfirm(plan, ['recreates']);
  const updated = listNamesToConfirm(plan, ['deletesMessages']).filter((stream) => !recreated.includes(stream));
  return [...new Set([...listNamesToConfirm(plan, ['deletesStream', 'deletesConsumer']), ...updated])];
}

/** The messages that planned changes delete from one stream. */
export interface StreamLoss extends Pick<MessagesAtStake, 'messages' | 'exact'> {
  stream: string;
  /** Reasons why the messages are deleted, one for each planned change. */
  reasons: string[];
}

/**
 * Totals the deleted messages by stream. A stream can lose messages through its own change and through changes to its
 * consumers, but is reported and confirmed only once.
 */
export function sumLossesByStream(confirmations: readonly Confirmation[]): StreamLoss[] {
  const losses = new Map<string, StreamLoss>();
  for (const { stream, deletes } of confirmations) {
    if (deletes === undefined) continue;
    const loss = losses.get(stream) ?? { stream, messages: 0, exact: true, reasons: [] };
    loss.messages += deletes.messages;
    loss.exact &&= deletes.exact;
    loss.reasons.push(deletes.reason);
    losses.set(stream, loss);
  }
  return [...losses.values()];
}
