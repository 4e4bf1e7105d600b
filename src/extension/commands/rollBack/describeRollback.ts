import {
  describeKnownServer,
  isShownInFull,
  noteSummaries,
  textOfWarning,
  type PlanWarning,
  type PointInTimePlan,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Returns the text of a rollback's dialog. `full` has every warning, and is undefined if `brief` leaves nothing out.
 *
 * @param hasGrown Whether the stream has received more messages than an earlier plan would have dropped.
 */
export function describeRollback(
  plan: PointInTimePlan,
  hasGrown: boolean,
): { brief: string; full: string | undefined } {
  const { kept, dropped, firstDroppedSeq, isGrowing, warnings, server } = plan;
  const describe = (cautions: readonly string[]) =>
    [
      hasGrown && t('The stream has received more messages, so nothing was changed.'),
      t(
        'Keeps {0} and drops {1}, starting at sequence {2}. A safety backup keeps the dropped messages.',
        countOf(kept, 'message'),
        countOf(dropped, 'message'),
        String(firstDroppedSeq),
      ),
      isGrowing && t('The stream is in use. The messages that arrive until it is paused are dropped too.'),
      [...new Set(cautions)].map((caution) => `• ${escapeInvisible(caution)}`).join('\n'),
      t('Target: {0}.', escapeInvisible(describeKnownServer(server))),
    ]
      .filter(Boolean)
      .join('\n\n');
  const brief = describe(warnings.flatMap((warning) => shorten(warning) ?? []));
  const full = describe(warnings.map(textOfWarning));
  return { brief, full: full === brief ? undefined : full };
}

function shorten(warning: PlanWarning): string | undefined {
  if (typeof warning === 'string') return warning;
  const { kind, text } = warning;
  // The first sentence of the dialog counts the removed messages.
  if (kind === 'newerRemoved') return undefined;
  // The dialog has a button that chooses between these two effects.
  if (kind === 'emptyEnd')
    return t(
      'The last sequence will have no message, which would block an event store. The next sequence "backup" avoids that.',
    );
  return isShownInFull(kind) || kind === 'reused' ? text : noteSummaries[kind];
}
