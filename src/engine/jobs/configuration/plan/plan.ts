import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import type { IdentifiedSource } from '../../../backupSet/manifest/identifySource';
import type { KnownBackups } from '../../../catalog/queries/findConsumerBackups';
import type { ServerDefaults } from '../../../config/verdict/formatToMatch';
import type { PlainError } from '../../../errors';
import type { ConnectionSettings, ConsumerConfig, StreamConfig } from '../../../model';
import type { Advice } from '../../../nextStep';
import type { PlannedChange, PlannedDeletion, RestoreConfigurationResult } from '../../../results/configurationResults';
import type { StreamSelection } from '../../../util/streamSelection';
import type { KnownServer } from '../../server/knownServer';
import type { ConfigurationSourceRequest } from '../read/readSource';
import type { StreamFacts } from '../../steps/step';
import type { OutgoingConfiguration } from './sendingOrder';

export interface ConfigurationRequest extends ConfigurationSourceRequest {
  settings: ConnectionSettings;
  /** Absolute path of a file in the source. Limits the plan to that file. */
  file?: string;
  /** Whether to update existing streams and consumers that differ. If false, they are only reported. */
  updateStreams: boolean;
  /** Whether an update that the server refuses is made by recreating its stream. Default: false. */
  recreate?: boolean;
  /**
   * Whether the server validates the planned creations and updates. Each validation request counts as an API error in
   * the account's statistics. Default: true.
   */
  askServer?: boolean;
  /** Whether existing streams and consumers keep their replicas and placement instead of getting those of the source. */
  keepsPlacement?: boolean;
  /** The backups that are searched for missing streams and for the positions of missing consumers. Default: only the source. */
  backups?: KnownBackups;
  /** Absolute path of the folder with the records of unfinished operations. Default: only the server is checked for them. */
  safetyFolder?: string | undefined;
  /** Streams and consumers without a file to delete, as `STREAM` or `STREAM/CONSUMER`. Default: none. */
  delete?: readonly string[] | undefined;
  /** The patterns from which `streams` was selected. Only a stream that they match can be in `delete`. Default: `streams`. */
  selection?: StreamSelection;
}

/** The inputs needed to apply a plan, other than the plan itself. */
export interface ApplyRequest {
  settings: ConnectionSettings;
  /** Names of the streams whose effects the user has confirmed. See `listConfirmations`. */
  confirmed: string[];
  /** Absolute path of the undo folder. Each run saves the previous configuration in a new subfolder. */
  undoFolder: string;
  /** The options of safety backups. Required for a plan that takes one. */
  safety?: { safetyFolder: string; otherLocations?: readonly string[]; parallel: number; toolVersion: string };
  /** Whether the streams that lose messages get a safety backup before anything is sent. Default: true. */
  backUpFirst?: boolean | undefined;
}

/** One stream or consumer in a plan, with the inputs that it was planned from. */
export interface PlannedConfiguration {
  /** The change as shown to the user and reported in results. */
  change: PlannedChange;
  source: SourceConfiguration;
  /** Current configuration on the server. Undefined if the stream or consumer does not exist. */
  live?: StreamConfig | ConsumerConfig;
  /** For a consumer, the current configuration of its stream on the server. */
  liveStream?: StreamConfig;
  /** Configuration to send. */
  wanted: StreamConfig | ConsumerConfig;
  /** The fields of the file that `change.error` is about. Absent if the file is not its cause. */
  errorFields?: readonly string[];
  /** The server whose defaults were applied. The same defaults are used to check its response. */
  server: ServerDefaults;
  /** The state on which the steps of its stream depend. Absent if the item is not sent, or its stream is recreated. */
  facts?: StreamFacts;
}

/** A deletion in a plan, with the inputs that it was planned from. */
export interface DeletionItem {
  deletion: PlannedDeletion;
  /** Current configuration on the server. Undefined if the stream or consumer does not exist. */
  live?: StreamConfig | ConsumerConfig | undefined;
  /** Current configuration of the stream, or of the consumer's stream. */
  liveStream?: StreamConfig | undefined;
  /** Name of the stream that the plan creates in the place of this one, as in a rename. */
  successor?: string;
}

/** A backup or configuration path that a plan was created from, with the streams requested from it. */
export interface PlanSource extends IdentifiedSource {
  /** Requested streams. Undefined means all streams in the source. */
  streams?: string[];
}

/** What remains to be done after a plan that undoes an apply. */
export interface PlannedUndo {
  advice: Advice[];
  /** The merges that need no review of their own, each with its safety backup and the element of `advice` that it settles. */
  merges: { stream: string; source: string; advice: Advice }[];
}

/** Summary of the validation requests sent for a plan. */
export interface ValidationSummary {
  /** Number of requests sent. Each counts as an API error for the account. */
  questions: number;
  /** Reasons why streams, consumers or both could not be validated. */
  unasked: string[];
}

/** The changes that restoring a configuration would make. Creating a plan changes nothing. */
export interface ConfigurationPlan extends Pick<RestoreConfigurationResult, 'problems' | 'warnings' | 'onlyOnServer'> {
  context: string;
  /**
   * Identity of the server and account that the plan was created for. The plan cannot be applied to any other server or
   * account.
   */
  server: KnownServer;
  /** Server version, used in labels such as `nats-server 2.14.9`. */
  serverVersion: string;
  /**
   * The configuration sources and the streams requested from each. Empty for a plan that applies one change to several
   * streams.
   */
  sources: PlanSource[];
  /** Names of the changed fields, for a plan that applies one change to several streams. */
  changed?: string[];
  /** Absolute path of the folder with the user's files. Absent for a backup or an undo, and if their values are overridden. */
  directory?: string;
  /** Present if the plan undoes a recorded apply. */
  undo?: PlannedUndo;
  /** Names of the streams for which `keepsPlacement` has overridden the source. Absent if there are none. */
  keptPlacement?: string[];
  updateStreams: boolean;
  /** Items in the order of `sortIntoSendingOrder`. Within a stream, `listSteps` decides the order. */
  items: PlannedConfiguration[];
  /** The items that the plan would have with the opposite value of `updateStreams`. */
  switched: PlannedConfiguration[];
  /** The requested deletions. Absent if there are none. */
  deletions?: DeletionItem[];
  /** Summary of the server validation, including why any of it was skipped. */
  asked: ValidationSummary;
}

/**
 * Returns the plan with `updateStreams` set to the given value, which determines whether existing items that differ are
 * updated or only reported. A plan with deletions is returned unchanged, because they depend on that value.
 */
export function withUpdateStreams(plan: ConfigurationPlan, updateStreams: boolean): ConfigurationPlan {
  if (plan.updateStreams === updateStreams || plan.deletions) return plan;
  return { ...plan, updateStreams, items: plan.switched, switched: plan.items };
}

/** Returns whether an item creates a stream that no origin fills with messages. */
export function createsEmptyStream({ change, wanted }: PlannedConfiguration): boolean {
  if (change.action !== 'create' || change.kind !== 'stream') return false;
  const { mirror, sources } = wanted as StreamConfig;
  return !mirror && !sources?.length;
}

/** Returns whether an item exists and differs, so that `updateStreams` determines its action. */
export function differsFromLive({ change }: PlannedConfiguration): boolean {
  return change.action === 'update' || change.action === 'differs';
}

/** Returns whether applying the plan sends an item to the server. */
export function isSent({ change }: PlannedConfiguration): boolean {
  return change.action === 'create' || change.action === 'update';
}

/** Returns the deletions that applying a plan carries out. */
export function listPendingDeletions({ deletions = [] }: Pick<ConfigurationPlan, 'deletions'>): DeletionItem[] {
  return deletions.filter(({ deletion }) => deletion.action === 'delete');
}

/** Returns the number of creations, updates and deletions that applying a plan carries out. */
export function countChanges(plan: ConfigurationPlan): number {
  return plan.items.filter(isSent).length + listPendingDeletions(plan).length;
}

export function toOutgoingConfiguration({
  change: { stream, consumer },
  ...configs
}: PlannedConfiguration): OutgoingConfiguration {
  return { ...configs, stream, ...(consumer === undefined ? {} : { consumer }) };
}

export function toRefusedItem(item: PlannedConfiguration, error: PlainError): PlannedConfiguration {
  const change: PlannedChange = { ...item.change, action: 'refused', judgedBy: 'rule', warnings: [], error };
  delete change.recreation;
  return { ...item, change };
}
