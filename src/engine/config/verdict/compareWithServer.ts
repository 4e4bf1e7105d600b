import type { JsonObject, StreamConfig } from '../../model';
import type { ConfigurationKind, FieldChange } from '../../results/configurationResults';
import { diffConfigurations } from '../fields/differences';
import { splitUnknownFields } from '../fields/serverFields';
import { withLiveInbox } from '../fields/withLiveInbox';
import { withWildcardFilter } from '../fields/withWildcardFilter';
import { evaluateConsumerUpdate, evaluateStreamUpdate, type RuleContext } from './evaluateConfiguration';
import { AccountStreams } from './server/accountStreams';

/** A server with either all of its streams, or only the `related` one, from which the configuration inherits defaults. */
type ComparedServer = Omit<RuleContext, 'streams'> & Partial<Pick<RuleContext, 'streams'>> & { related?: StreamConfig };

/** The differences between a configuration and the server. In each change, `from` is the server's value. */
interface ServerComparison {
  /** All differences, and the unchanged fields for which the server would reject an update. */
  changes: FieldChange[];
  /** The differences that an update would change or fail on, and the fields that the server does not know. */
  drift: FieldChange[];
  /** The values that have no effect, because the server overrides them. */
  overridden: FieldChange[];
  needsUpdate: boolean;
}

/**
 * Compares a configuration with the server's, after applying the server's defaults. Plans, drift checks, the tree's
 * marks, exports and the checks of the server's replies all use this comparison, so that they agree.
 */
export function compareWithServer(
  kind: ConfigurationKind,
  live: JsonObject,
  desired: JsonObject,
  server: ComparedServer,
): ServerComparison {
  return compareAllFields(kind, live, withWildcardFilter(withLiveInbox(desired, live), live, server.version), server);
}

/** Works like {@link compareWithServer}, but also compares generated inboxes, which a restore would replace. */
export function compareAllFields(
  kind: ConfigurationKind,
  live: JsonObject,
  desired: JsonObject,
  { related, ...server }: ComparedServer,
): ServerComparison {
  // After an export the two are identical, so that the server's defaults need not be evaluated.
  if (diffConfigurations(live, desired).length === 0)
    return { changes: [], drift: [], overridden: [], needsUpdate: false };
  const context: RuleContext = {
    ...server,
    skipsIneffectiveUpdate: true,
    streams: server.streams ?? new AccountStreams(related === undefined ? [] : [related]),
    ...(kind === 'consumer' && related && { stream: related }),
  };
  const evaluated =
    kind === 'stream'
      ? evaluateStreamUpdate(live as StreamConfig, desired as StreamConfig, context)
      : evaluateConsumerUpdate(live, desired, context);
  const differences = evaluated.filter(({ from, to }) => JSON.stringify(from) !== JSON.stringify(to));
  const isUnknown = (field: string) =>
    splitUnknownFields(kind, desired, server.version).unknown.some((each) => each.field === field);
  const overridden = differences.filter(({ field, verdict }) => verdict === 'ignored' && !isUnknown(field));
  const needsUpdate = differences.some(({ verdict }) => verdict !== 'ignored');
  return {
    changes: evaluated,
    drift: differences.filter((change) => !overridden.includes(change)),
    overridden,
    needsUpdate,
  };
}
