import { assessReplicas, type ReplicaOutcome } from '../../../engine';
import { summarizeJudgement } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';

/** Reports a replica change. Counts the streams whose replicas are current, and names the others with the reason. */
export function reportReplicaOutcomes(
  notifier: Notifier,
  context: string,
  outcomes: readonly ReplicaOutcome[],
  before = '',
): void {
  const current = outcomes.filter(({ outcome }) => outcome === 'current');
  const [first] = current;
  const success =
    current.length > 1
      ? t('All replicas of {0} are current.', countOf(current.length, 'stream'))
      : first && t('{0} has {1} and is fully up to date.', first.name, countOf(first.replicas, 'replica'));
  const summary = summarizeJudgement(assessReplicas(outcomes), before, success);
  const openRunbook = createCommandAction(t('Open Runbook'), 'openRunbook', { context });
  notifier.report(summary, ...(summary.needsAttention ? [openRunbook] : []));
}
