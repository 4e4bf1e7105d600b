import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { withoutMark } from '../../../config/fields/marks';
import { withLiveInbox } from '../../../config/fields/withLiveInbox';
import { withWildcardFilter } from '../../../config/fields/withWildcardFilter';
import { entityKey } from '../../../config/names/entityKey';
import { withLiveSpelling } from '../../../config/verdict/server/withLiveSpelling';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { findLiveConfig } from '../read/liveAccount';
import { annotateMessagesAtRisk } from './messagesAtRisk';
import { differsFromLive, type ConfigurationPlan, type ConfigurationRequest, type PlannedConfiguration } from './plan';
import { Planner, type PlannedServer } from './planner';
import { planSteps } from './planSteps';
import type { PlanAccount } from './readPlanAccount';
import { checkRecreations, type CheckRecreation } from './recreations';
import { findUnsafeReleases } from './subjectHandover';
import { validatePlanOnServer } from './validateOnServer';

/** A plan evaluated with updates both enabled and disabled, and a summary of its server validation. */
type EvaluatedPlan = Pick<ConfigurationPlan, 'items' | 'switched' | 'asked'>;

interface PlanOptions extends Pick<ConfigurationRequest, 'updateStreams' | 'askServer'> {
  /** An unusable file of the source that may define a stream. */
  invalidFile?: string | undefined;
  checkRecreation?: CheckRecreation | undefined;
}

/**
 * Plans each source twice: with `updateStreams` as requested and with the opposite value. Toggling the option can
 * affect other items, because a stream that is not updated keeps subjects that another stream may need.
 *
 * @param createServer Creates a new server state for each pass, because a planner records its planned changes in it.
 * @throws BackupError `cancelled`
 */
export async function planWithAndWithoutUpdates(
  api: JetStreamApi,
  live: PlanAccount,
  createServer: () => Promise<PlannedServer>,
  configurations: readonly SourceConfiguration[],
  { updateStreams, askServer = true, invalidFile, checkRecreation }: PlanOptions,
  signal: AbortSignal,
): Promise<EvaluatedPlan> {
  const sources = await mapYielding(configurations, (each) => withLiveValues(each, live, api.rules.version));
  const draft = await new Planner(live, await createServer()).planAll(sources, updateStreams, signal);
  const withoutValidation = { answers: new Map(), asked: { questions: 0, unasked: [] } };
  const { answers, asked } = askServer ? await validatePlanOnServer(api, draft, signal) : withoutValidation;
  const plan = async (updates: boolean, firstPass?: PlannedConfiguration[]) => {
    const refused = new Map<SourceConfiguration, PlannedConfiguration>();
    const runPass = async () =>
      await new Planner(live, await createServer(), answers, refused).planAll(sources, updates, signal);
    // A stream whose update is withheld receives no subjects either, and its consumers keep its current limits.
    for (let planned = firstPass ?? (await runPass()); ; planned = await runPass()) {
      const stepped = await planSteps(planned, live, createServer);
      const withheld = [...(await findUnsafeReleases(planned, invalidFile)), ...stepped.refused];
      if (withheld.length === 0) {
        if (checkRecreation === undefined) return stepped.items;
        const checked = await checkRecreations(stepped.items, checkRecreation);
        if (checked.refused.length === 0) return checked.items;
        withheld.push(...checked.refused);
      }
      for (const item of [...planned, ...withheld])
        if (item.change.action === 'refused') refused.set(item.source, item);
    }
  };
  const evaluated = await plan(updateStreams, answers.size === 0 ? draft : undefined);
  const items = await annotateMessagesAtRisk(api, evaluated, live.streams, signal);
  const changed = items.filter(differsFromLive);
  if (changed.length === 0) return { items, switched: items, asked };
  const countedChanges = new Map(changed.map(({ change }) => [entityKey(change), change]));
  const toggledItems = await plan(!updateStreams);
  // Query the server only once for the messages that a change deletes.
  const isCounted = (item: PlannedConfiguration) => differsFromLive(item) && countedChanges.has(entityKey(item.change));
  const uncounted = toggledItems.filter((item) => !isCounted(item));
  for (const { change } of await annotateMessagesAtRisk(api, uncounted, live.streams, signal))
    countedChanges.set(entityKey(change), change);
  const switched = toggledItems.map((item) => {
    const deletes = differsFromLive(item) ? countedChanges.get(entityKey(item.change))?.deletes : undefined;
    return deletes === undefined ? item : { ...item, change: { ...item.change, deletes } };
  });
  return { items, switched, asked };
}

/** Returns the configuration to send for a source, in which some values follow the server's. */
function withLiveValues(source: SourceConfiguration, account: PlanAccount, version: string): SourceConfiguration {
  const live = findLiveConfig(account, source);
  // The NATS CLI can have saved the source during an apply.
  return source.kind === 'consumer'
    ? { ...source, config: withWildcardFilter(withLiveInbox(withoutMark(source.config), live), live, version) }
    : { ...source, config: withLiveSpelling(withoutMark(source.config), live) };
}
