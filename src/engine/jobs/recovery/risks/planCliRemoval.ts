import { serverRules } from '../../../nats/api/serverRules';
import type { RecoveryPicture } from '../../../results/recoveryResults';
import { joinNames } from '../../../util/text/format';

/** The requirements of `nats server cluster peer-remove` in a deployment. */
interface CliRemoval {
  /** Value of `--js-domain`. Undefined if the flag is not needed, or does not work. */
  domain: string | undefined;
  /** Whether the NATS CLI rejects the domain of the system context, which no flag can unset. */
  needsOtherContext: boolean;
  /** Sentences that say what the user must change first. */
  preparations: string[];
}

/**
 * Returns how the NATS CLI can remove a server. It stops if the leaders of several clusters respond, unless a domain selects
 * one of them (`metaPeerRemoveAction` in natscli 0.5.1).
 */
export function planCliRemoval({ quorumOfMeta: meta, serverVersion }: RecoveryPicture): CliRemoval {
  const { domain, systemContextDomain, hasOtherClusters, others = [] } = meta ?? {};
  if (domain !== undefined && serverRules(serverVersion).systemApiHasDomains) {
    const isNeeded = hasOtherClusters === true || (systemContextDomain ?? domain) !== domain;
    return { domain: isNeeded ? domain : undefined, needsOtherContext: false, preparations: [] };
  }
  const needsOtherContext = systemContextDomain !== undefined;
  const contextAdvice =
    'The NATS CLI needs a system context without a JetStream domain here, that connects directly to this cluster.';
  const leafAdvice =
    `The system account also reaches ${joinNames(others)}, and the NATS CLI cannot select a cluster here. ` +
    "Disconnect the system account's leaf node connections until the server is removed.";
  return {
    domain: undefined,
    needsOtherContext,
    preparations: [...(hasOtherClusters ? [leafAdvice] : []), ...(needsOtherContext ? [contextAdvice] : [])],
  };
}
