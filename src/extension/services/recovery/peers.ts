import type { CancellationToken } from 'vscode';
import {
  awaitReplicas,
  BackupError,
  listOtherContextsAtRisk,
  planServerRemoval,
  planStreamRemoval,
  removePeer,
  removeServer,
  readServerAccounts,
  stepDown,
  type RemovePeerResult,
  type ScaleReplicasResult,
  type ServerRemovalPlan,
  type StepDownRequest,
  type StepDownResult,
  type StreamRemoval,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { RefreshRequests } from '../refreshRequests';
import { signalOf } from '../runs/cancellation';
import type { ContextRequest, Runner } from '../runs/runner';
import type { ResolveSettings } from '../runs/transfers';
import type { Settings } from '../settings';
import type { Recoveries } from './recoveries';

interface ServerRemoval extends Pick<Parameters<typeof planServerRemoval>[0], 'peer' | 'force' | 'confirmed'> {
  context: string;
  system?: string;
  /** Contexts of other accounts on the same servers. */
  others: readonly string[];
}

export interface ServerRemovalReview extends ServerRemovalPlan {
  /** A sentence for each backup location that could not be read, and may hold a backup of a stream at risk. */
  unreadLocations?: string[];
}

/** Cluster operations: removing peers, stepping down leaders, and waiting for replicas. */
export class Peers {
  constructor(
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolve: ResolveSettings,
    private readonly recoveries: Recoveries,
    private readonly settings: Settings,
  ) {}

  /** Checks whether a server can be removed from these streams, without changing anything. */
  async planStreamRemoval(
    { context, system, ...removal }: { context: string; system?: string } & Parameters<typeof planStreamRemoval>[1],
    token?: CancellationToken,
  ): Promise<StreamRemoval[]> {
    return planStreamRemoval(await this.recoveries.assess(context, system, token), removal);
  }

  /** Removes a server from streams as planned. */
  async removeFromStreams(
    { context }: WritePermit,
    removal: { peer: string; streams: readonly StreamRemoval[] },
    token?: CancellationToken,
  ): Promise<RemovePeerResult> {
    const request = { ...removal, settings: await this.resolve(context) };
    const title = t('Removing {0} from streams in {1}', removal.peer, context);
    const result = await this.runner.run(title, (ctx) => removePeer(request, ctx), token);
    this.requests.request({ context });
    return result;
  }

  /**
   * Plans the removal of a server from the cluster, without changing anything.
   *
   * @throws BackupError `invalidOption` if there is no system context; `notSupported` if the server must not be
   * removed.
   */
  async planServerRemoval(
    { context, system, others, ...removal }: ServerRemoval,
    token?: CancellationToken,
  ): Promise<ServerRemovalReview> {
    const [systemSettings, own, ...otherInputs] = await Promise.all([
      this.resolve(this.requireSystemContext(context, system)),
      this.recoveries.buildRequest(context, token),
      ...others.map((other) => this.recoveries.buildRequest(other, token)),
    ]);
    const request = { ...own.request, ...removal, systemSettings, others: otherInputs.map((each) => each.request) };
    const plan = await this.runner.runSilently((ctx) => planServerRemoval(request, ctx), token);
    const unreadLocations = [...new Set([own, ...otherInputs].flatMap(({ notes }) => notes))];
    return unreadLocations.length === 0 ? plan : { ...plan, unreadLocations };
  }

  /**
   * Checks that `system` is a system account context for the servers of `context`.
   *
   * @throws BackupError `invalidOption` if it is not.
   */
  async verifySystemContext(context: string, system: string): Promise<void> {
    const [settings, systemSettings] = await Promise.all([this.resolve(context), this.resolve(system)]);
    await readServerAccounts({ settings, systemSettings }, signalOf(undefined));
  }

  /**
   * Removes a server as planned.
   *
   * @param others Permits for the other contexts whose streams may lose messages; see {@link listOtherContextsAtRisk}.
   * @throws BackupError `confirmationRequired` if one of those permits is missing.
   */
  async removeServer(
    { context }: WritePermit,
    system: WritePermit,
    others: readonly WritePermit[],
    plan: ServerRemovalPlan,
    token?: CancellationToken,
  ): Promise<RemovePeerResult> {
    const missing = listOtherContextsAtRisk(context, plan).find((name) =>
      others.every((permit) => permit.context !== name),
    );
    if (missing !== undefined) {
      const text = t(
        'Removing {1} can cause message loss in streams of context "{0}", and writing to that context was not confirmed.',
        missing,
        plan.peer,
      );
      throw new BackupError('confirmationRequired', text, { option: 'confirmContext' });
    }
    const [settings, systemSettings] = await Promise.all([this.resolve(context), this.resolve(system.context)]);
    const request = { settings, systemSettings, plan };
    const title = t('Removing {0} from the cluster of {1}', plan.peer, context);
    const result = await this.runner.run(title, (ctx) => removeServer(request, ctx), token);
    this.requests.request({ context });
    return result;
  }

  /**
   * Steps down the leader of a stream or consumer in `context`, or the meta leader if the request names no stream. For
   * the meta leader, the permit must be for the system account context.
   */
  async stepDown(
    permit: WritePermit,
    { context, ...group }: Omit<ContextRequest<StepDownRequest>, 'systemSettings'>,
    token?: CancellationToken,
  ): Promise<StepDownResult> {
    const permitSettings = await this.resolve(permit.context);
    const contexts =
      group.stream === undefined
        ? { settings: await this.resolve(context), systemSettings: permitSettings }
        : { settings: permitSettings };
    const result = await stepDown({ ...group, ...contexts }, signalOf(token));
    this.requests.request({ context });
    return result;
  }

  /** Waits until the replicas of the streams are current. */
  async awaitReplicas(context: string, streams: readonly string[]): Promise<ScaleReplicasResult> {
    const request = { settings: await this.resolve(context), streams };
    const title = t('Waiting for replicas in {0}', context);
    return await this.runner.run(title, (ctx) => awaitReplicas(request, ctx));
  }

  /**
   * Returns the system account context for a context.
   *
   * @throws BackupError `invalidOption` if none is given or configured.
   */
  requireSystemContext(context: string, chosen?: string): string {
    const system = chosen ?? this.settings.systemContextOf(context);
    if (system !== undefined) return system;
    const text = t(
      'This operation requires a system account user. Specify a system account context in the option "systemContext", or map {0} to one in the setting "jetstream.systemContexts".',
      context,
    );
    throw new BackupError('invalidOption', text, { option: 'systemContext' });
  }
}
