import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { streamFields } from '../../../config/fields/fieldOrder';
import { hasApplyMark, withoutApplyMark } from '../../../config/fields/marks';
import { entityKey } from '../../../config/names/entityKey';
import { originStreamNamesOf, relatedStreamName } from '../../../config/names/origins';
import { compareWithServer } from '../../../config/verdict/compareWithServer';
import { defaultConsumerLimitWarning } from '../../../config/verdict/consumers/consumerLimitRules';
import { configurationToSend, evaluateCreate, type RuleContext } from '../../../config/verdict/evaluateConfiguration';
import { newestServerDefaults, type ServerDefaults } from '../../../config/verdict/formatToMatch';
import { listCustomValues } from '../../../config/verdict/listCustomValues';
import type { AccountStreams } from '../../../config/verdict/server/accountStreams';
import {
  findConsumerCommand,
  findStreamCommand,
  type PublishedCommand,
} from '../../../config/verdict/server/publishedCommands';
import { BackupError, toPlainError } from '../../../errors';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { FieldChange, JudgedBy, PlanAction, PlannedChange } from '../../../results/configurationResults';
import { throwIfAborted } from '../../../util/async/abort';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { findClosestNames } from '../../../util/text/findClosestNames';
import { findUnfinishedRestoreError } from '../../journal/unfinishedRestores';
import { findLimitedValues } from '../../steps/findLimitedValues';
import { findLiveConfig } from '../read/liveAccount';
import { publishedCommandError } from './commandChecks';
import { describeConsequences } from './consequences';
import { findMoveError } from './findMoveError';
import { describeStartRemoval } from './obsoleteStarts';
import type { PlannedConfiguration } from './plan';
import type { PlanAccount } from './readPlanAccount';
import { sortIntoSendingOrder, type OutgoingConfiguration } from './sendingOrder';
import type { ServerValidations } from './validateOnServer';

/** The server state that a planner uses. `apiPrefix` comes from the context. */
export type PlannedServer = RuleContext & {
  streams: AccountStreams;
  apiPrefix: string;
  /** Whether recreations are offered or planned. Default: neither. */
  recreation?: PlannedChange['recreation'];
};

const replicaRuleCodes: readonly number[] = [
  serverCodes.tooManyConsumerReplicas,
  serverCodes.consumerReplicasMustMatch,
];

/**
 * Plans configurations sequentially. Each is evaluated against the state that results from the items planned before it.
 */
export class Planner {
  /** Streams as they will be after the items planned so far are applied. */
  private readonly streams: AccountStreams;
  /** Consumers as they will be after the items planned so far are applied, by stream and then by name. */
  private readonly consumers: Map<string, Map<string, ConsumerConfig>>;
  /** Names of the streams that the items planned so far create or update. */
  private readonly changedStreams = new Set<string>();
  /** Names of the streams that exist or have a configuration in the plan. */
  private streamNames = new Set<string>();
  /** The configurations to which the plan updates existing consumers, by {@link entityKey}. */
  private updatedConsumers = new Map<string, JsonObject>();

  /**
   * Creates a planner that starts from the live server state.
   *
   * @param validations The server's validation results, by {@link entityKey}.
   * @param refused The items that an earlier pass has refused, which keep their reasons.
   */
  constructor(
    private readonly live: PlanAccount,
    private readonly server: PlannedServer,
    private readonly validations: ServerValidations = new Map(),
    private readonly refused: ReadonlyMap<SourceConfiguration, PlannedConfiguration> = new Map(),
  ) {
    this.streams = server.streams;
    this.consumers = new Map([...live.consumers].map(([stream, consumers]) => [stream, new Map(consumers)]));
  }

  /**
   * Plans all sources and returns the items in sending order. Yields to the event loop periodically.
   *
   * @throws BackupError `cancelled`
   */
  async planAll(
    sources: readonly SourceConfiguration[],
    updateStreams: boolean,
    signal: AbortSignal,
  ): Promise<PlannedConfiguration[]> {
    const yielder = new EventLoopYielder();
    const planned: PlannedConfiguration[] = [];
    const updated = updateStreams ? sources.filter((each) => each.kind === 'consumer' && !this.refused.has(each)) : [];
    const withFile = sources.flatMap(({ kind, stream }) => (kind === 'stream' ? stream : []));
    this.streamNames = new Set([...this.live.streams.keys(), ...withFile]);
    this.updatedConsumers = new Map(updated.map((each) => [entityKey(each), each.config]));
    for (const { source } of await sortIntoSendingOrder(
      sources.map((source) => this.toOutgoingConfiguration(source)),
    )) {
      throwIfAborted(signal, 'Creating the plan');
      await yielder.yieldIfDue();
      planned.push(this.plan(source, updateStreams));
    }
    return planned;
  }

  private toOutgoingConfiguration(
    source: SourceConfiguration,
  ): OutgoingConfiguration & { source: SourceConfiguration } {
    const { stream, config: wanted } = source;
    const liveStream = this.live.streams.get(stream)?.config;
    if (source.kind === 'stream')
      return { source, stream, wanted, ...(liveStream === undefined ? {} : { live: liveStream }) };
    const { consumer } = source;
    const live = this.live.consumers.get(stream)?.get(consumer);
    const present = { ...(live === undefined ? {} : { live }), ...(liveStream === undefined ? {} : { liveStream }) };
    return { source, stream, consumer, wanted, ...present };
  }

  private plan(source: SourceConfiguration, updateStreams: boolean): PlannedConfiguration {
    const planned = this.refused.get(source) ?? this.evaluate(source, updateStreams);
    const { action } = planned.change;
    if (action === 'create' || action === 'update') {
      if (source.kind === 'stream') {
        this.streams.set(planned.wanted as StreamConfig);
        this.changedStreams.add(source.stream);
      } else this.consumersOf(source.stream).set(source.consumer, source.config);
    }
    return planned;
  }

  private evaluate(source: SourceConfiguration, updateStreams: boolean): PlannedConfiguration {
    const live = findLiveConfig(this.live, source);
    const liveStream = source.kind === 'consumer' ? this.live.streams.get(source.stream)?.config : undefined;
    const wanted = configurationToSend(source.kind, source.config, this.server.version);
    const base = {
      kind: source.kind,
      stream: source.stream,
      ...(source.kind === 'consumer' ? { consumer: source.consumer } : {}),
      ...(source.inference && { streamChosenBy: source.inference.chosenBy }),
      warnings: source.warnings ?? [],
      ...(source.file === '' ? {} : { file: source.file }),
    };
    const createItem = (action: PlanAction, changes: FieldChange[], error?: BackupError): PlannedConfiguration => ({
      change: {
        ...base,
        action,
        judgedBy: this.determineVerdictSource(source, action, changes),
        changes,
        ...(error === undefined ? {} : { error: toPlainError(error) }),
      },
      source,
      wanted,
      server: this.defaultsFor(source),
      ...(live === undefined ? {} : { live }),
      ...(liveStream === undefined ? {} : { liveStream }),
    });
    const readError = this.findReadError(source);
    if (readError !== undefined) return createItem('refused', [], readError);
    const command = this.findPublishedCommand(source, live);
    if (command !== undefined) {
      const label = formatEntityLabel(source).replace(/^./, (letter) => letter.toUpperCase());
      return { ...createItem('refused', [], publishedCommandError(label, command)), errorFields: [command.field] };
    }
    if (live === undefined) return this.planCreate(source, createItem);
    const server = this.buildRuleContext(source);
    const compared = compareWithServer(source.kind, live, source.config, server);
    // An obsolete start is not a difference, so only a plan with updates shows it.
    const obsolete = (updateStreams && source.kind === 'stream' && this.live.obsoleteStarts.get(source.stream)) || [];
    // The start of a source that changes is replaced anyway.
    const hasSourceChange = compared.changes.some(({ field }) => field === 'sources');
    const changes = [...compared.changes, ...(hasSourceChange ? [] : obsolete.map(describeStartRemoval))];
    if (!compared.needsUpdate && obsolete.length === 0) return createItem('unchanged', changes);
    // Finishing an interrupted apply changes nothing that the user has configured.
    const isOnlyUnfinished =
      hasApplyMark(live) && !compareWithServer(source.kind, withoutApplyMark(live), source.config, server).needsUpdate;
    const action = updateStreams || isOnlyUnfinished ? 'update' : 'differs';
    const hazard = source.kind === 'stream' && updateStreams ? findMoveError(live, wanted, server) : undefined;
    const update = hazard
      ? createItem('refused', changes, hazard.error)
      : this.createItemUnlessRejected(source, createItem, action, changes, server);
    const recreation = hazard?.canRecreate === false ? undefined : this.server.recreation;
    if (update.change.action !== 'refused' || recreation === undefined) return this.withConsequences(update, server);
    const lifted = compareWithServer(source.kind, live, source.config, { ...server, recreates: true });
    const recreated = this.createItemUnlessRejected(source, createItem, action, lifted.changes, server);
    const item = recreation === 'planned' ? this.withConsequences(recreated, server) : update;
    return recreated.change.action === 'refused' ? item : { ...item, change: { ...item.change, recreation } };
  }

  private withConsequences(planned: PlannedConfiguration, server: RuleContext): PlannedConfiguration {
    if (planned.change.action === 'refused') return planned;
    return describeConsequences(planned, server, this.live.streams).reduce(withWarning, planned);
  }

  /**
   * Returns an item with the given action unless a rule or the server rejects it. A server error that is not attributed
   * to a field rejects the entire item.
   */
  private createItemUnlessRejected(
    source: SourceConfiguration,
    createItem: (action: PlanAction, changes: FieldChange[], error?: BackupError) => PlannedConfiguration,
    action: PlanAction,
    changes: FieldChange[],
    { answer: validation }: RuleContext,
  ): PlannedConfiguration {
    if (changes.some(({ verdict }) => verdict === 'refused')) return createItem('refused', changes);
    if (validation?.valid !== false || validation.fields.length > 0) return createItem(action, changes);
    const serverMessage = `nats-server ${this.server.version} rejects ${formatEntityLabel(source)}: ${validation.text} (${validation.code}).`;
    if (validation.changing === true) {
      return withWarning(
        createItem(action, changes),
        `${serverMessage} Earlier changes in this plan may resolve this error.`,
      );
    }
    const rejection = new BackupError('serverError', `${serverMessage} Correct its configuration.`, {
      serverCode: validation.code,
    });
    return { ...createItem('refused', changes, rejection), errorFields: [] };
  }

  private determineVerdictSource(
    source: SourceConfiguration,
    action: PlanAction,
    changes: readonly FieldChange[],
  ): JudgedBy {
    const validation = this.validations.get(entityKey(source));
    const rejected = changes.some(({ verdict }) => verdict === 'refused');
    if (action === 'unchanged') return 'rule';
    if (validation !== undefined) return validation.valid && rejected ? 'rule' : 'server';
    // The local rules are complete only for consumers on server 2.9.
    return action === 'refused' || (source.kind === 'consumer' && !isServerVersionAtLeast(this.server.version, 10))
      ? 'rule'
      : 'unknown';
  }

  /**
   * Returns the server's validation result. Marks it as provisional if it depends on a stream that an earlier
   * item changes.
   */
  private validationFor(source: SourceConfiguration): Pick<RuleContext, 'answer'> {
    const validation = this.validations.get(entityKey(source));
    if (validation === undefined) return {};
    const others = source.kind === 'stream' ? originStreamNamesOf(source.config) : [source.stream];
    if (!others.some((name) => this.changedStreams.has(name))) return { answer: validation };
    // The local rules know the replicas that the stream will have when its consumer is sent.
    if (!validation.valid && replicaRuleCodes.includes(validation.code)) return {};
    // The rejection of a creation is then a warning, which says that the earlier changes may resolve it.
    const fields = findLiveConfig(this.live, source) === undefined && { fields: [] };
    return { answer: { ...validation, ...fields, changing: true } };
  }

  /** Returns the commands that a configuration would make the server publish, unless the live configuration already does. */
  private findPublishedCommand(
    source: SourceConfiguration,
    live: JsonObject | undefined,
  ): PublishedCommand | undefined {
    const findCommand = source.kind === 'stream' ? findStreamCommand : findConsumerCommand;
    const command = findCommand(source.config, this.server.apiPrefix);
    if (command === undefined || command.byMessages) return undefined;
    return live && findCommand(live, this.server.apiPrefix)?.subject === command.subject ? undefined : command;
  }

  /**
   * Returns the error from reading the live stream or consumer, if any. An unresponsive stream or consumer cannot be
   * compared, and the server would not accept changes to it.
   */
  private findReadError(source: SourceConfiguration): BackupError | undefined {
    const { streams, consumers, consumer } = this.live.readErrors;
    const streamError = streams.get(source.stream);
    // The consumers of an unfinished restore may be applied, because it needs them.
    if (source.kind === 'stream')
      return streamError ?? findUnfinishedRestoreError(this.live.streams.get(source.stream)?.config);
    if (streamError !== undefined) return streamError;
    return consumers.get(source.stream) ?? consumer.get(entityKey(source));
  }

  private planCreate(
    source: SourceConfiguration,
    createItem: (action: PlanAction, changes: FieldChange[], error?: BackupError) => PlannedConfiguration,
  ): PlannedConfiguration {
    const server = this.buildRuleContext(source);
    const changes = evaluateCreate(source.kind, source.config, server);
    if (source.kind === 'consumer' && server.stream === undefined) {
      // If the stream has a file, the mistake is in that file.
      const hasFile = this.streamNames.has(source.stream);
      const [similar] = hasFile ? [] : findClosestNames(source.stream, this.streamNames);
      const text =
        `Consumer ${source.consumer} requires stream ${source.stream}, which does not exist on the server and is not ` +
        `created by this plan.${similar === undefined ? '' : ` Did you mean ${similar}?`}`;
      const item = createItem('refused', changes, new BackupError('streamNotFound', text));
      return hasFile ? item : { ...item, errorFields: streamFields };
    }
    const item = this.createItemUnlessRejected(source, createItem, 'create', changes, server);
    if (item.change.action === 'refused') return item;
    const values = listCustomValues(source.kind, item.wanted, server).filter(
      ({ field }) => !changes.some((each) => each.field === field),
    );
    const planned = this.withConsequences({ ...item, change: { ...item.change, values } }, server);
    const warning = source.kind === 'consumer' ? this.findConsumerLimitWarning(source.stream, server) : undefined;
    return warning === undefined ? planned : withWarning(planned, warning);
  }

  private findConsumerLimitWarning(stream: string, server: RuleContext): string | undefined {
    const present = (this.live.consumers.get(stream)?.size ?? 0) + (this.live.ephemeral.get(stream)?.length ?? 0);
    return defaultConsumerLimitWarning(server, present, server.consumers?.length ?? 0);
  }

  private buildRuleContext(source: SourceConfiguration): RuleContext {
    if (source.kind === 'stream') {
      // The step `limitConsumers` gives consumers their new values before the stream gets its `consumer_limits`.
      const withNewValues = ([consumer, live]: [string, ConsumerConfig]): ConsumerConfig => {
        const wanted = this.updatedConsumers.get(entityKey({ stream: source.stream, consumer }));
        return { ...live, ...(wanted && findLimitedValues(live, wanted, source.config)) };
      };
      const consumers = [
        ...[...this.consumersOf(source.stream)].map(withNewValues),
        ...(this.live.ephemeral.get(source.stream) ?? []),
      ];
      return { ...this.server, ...this.validationFor(source), consumers };
    }
    const stream = this.streams.find(source.stream);
    const ephemeral = (this.live.ephemeral.get(source.stream) ?? []).filter(({ name }) => name !== source.consumer);
    const others = [...this.consumersOf(source.stream)].filter(([name]) => name !== source.consumer);
    return {
      ...this.server,
      ...this.validationFor(source),
      ...(stream === undefined ? {} : { stream }),
      consumers: [...others.map(([, config]) => config), ...ephemeral],
    };
  }

  private defaultsFor(source: SourceConfiguration): ServerDefaults {
    const { version, clustered, account } = this.server;
    const related = this.streams.find(relatedStreamName(source) ?? '');
    return {
      version,
      clustered,
      ...(account === undefined ? {} : { account }),
      ...(related === undefined ? {} : { related }),
    };
  }

  private consumersOf(stream: string): Map<string, ConsumerConfig> {
    const known = this.consumers.get(stream) ?? new Map<string, ConsumerConfig>();
    this.consumers.set(stream, known);
    return known;
  }
}

function formatEntityLabel(source: SourceConfiguration): string {
  const stream = `stream ${source.stream}`;
  return source.kind === 'stream' ? stream : `consumer ${source.consumer} of ${stream}`;
}

function withWarning(planned: PlannedConfiguration, warning: string): PlannedConfiguration {
  return { ...planned, change: { ...planned.change, warnings: [...planned.change.warnings, warning] } };
}

/** Creates a rejected item for a stream that has no configuration to plan with. */
export function createRejectedItem(stream: string, error: BackupError): PlannedConfiguration {
  const base = { kind: 'stream' as const, stream, judgedBy: 'rule' as const, changes: [], warnings: [] };
  return {
    change: { ...base, action: 'refused', error: toPlainError(error) },
    source: { kind: 'stream', stream, config: { name: stream }, file: '', form: 'change' },
    wanted: { name: stream },
    server: newestServerDefaults,
  };
}
