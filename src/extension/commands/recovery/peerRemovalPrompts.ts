import {
  BackupError,
  formatConsumerNames,
  listLostConsumers,
  listOtherContextsAtRisk,
  listResetConsumers,
  planStreamRemoval,
  type RecoveryReport,
  type ReplicaOutcome,
  type ServerRemovalPlan,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { viewIds } from '../../ids';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction } from '../../ui/notify';
import { withViewProgress } from '../../ui/progress';
import { confirm, pickIfSeveral, runPromptSteps, type Choice, type TextStep } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import type { ConsumerPrompts } from '../consumers/consumerPrompts';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { getSingleContext, type Selection } from '../options/selection';
import type { RestorePrompts } from '../restore/restorePrompts';
import { describeStreamsAtRisk, formatRemovalDetail } from './describeRemoval';
import { findRestorableSources } from './findRestorableSources';
import { reportReplicaOutcomes } from './reportReplicaOutcomes';
import type { SystemContexts } from './systemContexts';

/** Prompts the user before a server is removed from streams or from the cluster. */
export class PeerRemovalPrompts {
  constructor(
    private readonly services: Pick<Services, 'peers' | 'recoveries' | 'notifier'>,
    private readonly contexts: ContextPrompts,
    private readonly systemContexts: SystemContexts,
    private readonly writes: WritePrompts,
    private readonly restores: RestorePrompts,
    private readonly consumers: ConsumerPrompts,
  ) {}

  async remove(selection: Selection): Promise<undefined> {
    const title = t('Remove a peer from which context?');
    const context = await this.contexts.chooseContextToConnect(getSingleContext(selection), title);
    if (context === undefined) return;
    this.writes.assertWritable(context);
    const selected = selection.contexts[0]?.streams;
    const report = await this.assess(context, selection.server);
    if (report === undefined) return;
    const peer = selection.server ?? findShortPeer(report, selected) ?? (await choosePeer(report, selected));
    if (peer === undefined) return;
    const streams = selected ?? (await chooseRemovalScope(report, peer));
    if (streams === undefined) return;
    if (streams === 'all') await this.removeServer(context, peer);
    else await this.removeFromStreams(report, peer, streams);
  }

  /**
   * Assesses the context. If no offline server is found, assesses it again with a system context, because only the
   * system account can see a server that hosts none of the context's streams. Returns undefined if the user cancels.
   */
  private async assess(context: string, server: string | undefined): Promise<RecoveryReport | undefined> {
    const report = await this.inspect(context);
    if (!report.clustered)
      throw new BackupError('notSupported', t('{0} is a standalone server, so it has no peers to remove.', context));
    const isTargetServerKnown = server !== undefined || report.servers.some(({ online }) => !online);
    if (isTargetServerKnown || report.allServers) return report;
    return (await this.systemContexts.find(context)) === undefined ? undefined : await this.inspect(context);
  }

  private async removeFromStreams(report: RecoveryReport, peer: string, names: readonly string[]): Promise<void> {
    const { context } = report;
    const planned = planStreamRemoval(report, { streams: names, peer });
    const streams = planned.filter(({ error }) => error === undefined);
    const rejections = planned.flatMap(({ error }) => error ?? []);
    if (streams.length === 0) throw rejections[0] ?? new BackupError('internal', t('No stream was selected.'));
    const streamsLabel = formatStreamNameOrCount(streams.map(({ name }) => name));
    const detail = [
      streams.length === 1
        ? t('Another server will replace {0}. Other data on {0} is not affected.', peer)
        : t('Another server will replace {0} in each stream. Other data on {0} is not affected.', peer),
      ...new Set(streams.flatMap(({ cautions }) => cautions)),
      ...rejections.map(({ message }) => message),
    ];
    if (
      !(await confirm(
        t('Remove {0} from {1}?', peer, streamsLabel),
        detail.map(escapeInvisible).join('\n'),
        t('Remove Peer…'),
      ))
    )
      return;
    const step = createTypedConfirmationStep(peer, t('Type the name of the server to confirm.'));
    if (!(await runPromptSteps(t('Remove {0} from {1}', peer, streamsLabel), () => [step]))) return;
    const permit = await this.writes.requestPermit(context, t('Remove {0} from {1}', peer, streamsLabel));
    if (permit === undefined) return;
    const lost = listLostConsumers(report.streams, peer);
    // Running consumers are recorded again, because their applications were stopped only after the first assessment.
    if (lost.some(({ until }) => until !== undefined)) await this.inspect(context);
    const outcomes = (await this.services.peers.removeFromStreams(permit, { peer, streams })).streams;
    this.reportResult(context, outcomes, peer);
    if (lost.length > 0) await this.offerPositions(context);
  }

  /** Offers to restore the consumers that the removal has reset. The runbook keeps those that remain. */
  private async offerPositions(context: string): Promise<void> {
    const listReset = async () => listResetConsumers((await this.inspect(context)).streams);
    const reset = await listReset();
    if (reset.length === 0) return;
    await this.consumers.restorePositions(context, reset);
    const remaining = await listReset();
    if (remaining.length === 0) return;
    this.services.notifier.warn(
      t('The position of {0} still needs to be restored.', formatConsumerNames(remaining)),
      createCommandAction(t('Open Runbook'), 'openRunbook', { context }),
    );
  }

  private async inspect(context: string): Promise<RecoveryReport> {
    return await withViewProgress(viewIds.recovery, () => this.services.recoveries.assess(context));
  }

  private async removeServer(context: string, peer: string): Promise<void> {
    const system = await this.systemContexts.find(context);
    if (system === undefined) return;
    this.writes.assertWritable(system);
    const others = await this.systemContexts.chooseOtherAccountContexts(context, system);
    if (others === undefined) return;
    const inspect = (earlier: { confirmed?: ServerRemovalPlan } = {}) =>
      withViewProgress(viewIds.recovery, () =>
        this.services.peers.planServerRemoval({ context, system, peer, others, ...earlier }),
      );
    const plan = await inspect();
    const contextsToWrite = [context, system, ...listOtherContextsAtRisk(context, plan)];
    for (const each of contextsToWrite) this.writes.assertWritable(each);
    const removeButton = t('Remove {0}…', peer);
    const restoreFirstButton = t('Restore Them First…');
    const restorableSources = findRestorableSources(context, plan);
    const buttons = restorableSources.length === 0 ? [removeButton] : [restoreFirstButton, removeButton];
    const question = t('Remove {0} from the cluster? {1}', peer, describeStreamsAtRisk(plan));
    const answer = await showModal('warning', question, formatRemovalDetail(plan, Date.now()), ...buttons);
    if (answer === restoreFirstButton) await this.restores.restoreInto(context, restorableSources);
    if (answer !== removeButton || !(await confirmByTyping(plan))) return;
    const permits: WritePermit[] = [];
    for (const each of contextsToWrite) {
      const permit = await this.writes.requestPermit(each, t('Remove {0}', peer));
      if (permit === undefined) return;
      permits.push(permit);
    }
    const [contextPermit, systemPermit, ...otherPermits] = permits;
    if (contextPermit === undefined || systemPermit === undefined) return;
    // Plan again, because the user can take minutes to confirm, during which another server may be lost.
    const currentPlan = await inspect({ confirmed: plan });
    this.reportResult(
      context,
      (await this.services.peers.removeServer(contextPermit, systemPermit, otherPermits, currentPlan)).streams,
      peer,
    );
    for (const each of new Set(currentPlan.lostConsumers?.map((consumer) => consumer.context)))
      await this.offerPositions(each);
  }

  private reportResult(context: string, outcomes: readonly ReplicaOutcome[], peer: string): void {
    const wasRemoved = outcomes.length === 0 || outcomes.some(({ outcome }) => outcome !== 'failed');
    reportReplicaOutcomes(this.services.notifier, context, outcomes, wasRemoved ? t('{0} was removed.', peer) : '');
  }
}

/** Returns the server whose short replica the assessment advises removing from the first of the selected streams. */
function findShortPeer(report: RecoveryReport, streams: readonly string[] = []): string | undefined {
  const { verdict, command } = report.streams.find(({ name }) => name === streams[0]) ?? {};
  return verdict === 'shortReplica' && command?.id === 'removePeer' ? command.options.peer : undefined;
}

/** Prompts for one of the offline servers, or returns it directly if there is only one. */
async function choosePeer(report: RecoveryReport, streams: readonly string[] | undefined): Promise<string | undefined> {
  const selectedPeers = report.streams
    .filter(({ name }) => streams?.includes(name) ?? true)
    .flatMap(({ peers }) => peers);
  const hostsSelectedStream = (server: string) =>
    streams === undefined || selectedPeers.some((peer) => peer.server === server);
  const offline = report.servers.filter(({ name, online }) => !online && hostsSelectedStream(name));
  if (offline.length === 0) {
    const text = report.servers.every(({ online }) => online)
      ? t('All servers of {0} are online. Stop a server before you remove it.', report.context)
      : t('No offline server in {0} hosts the selected streams. Stop a server before you remove it.', report.context);
    throw new BackupError('notSupported', text);
  }
  const choices = offline.map(({ name, offlineSince }) => ({
    label: name,
    value: name,
    description: offlineSince === undefined ? t('offline') : t('offline since {0}', offlineSince),
  }));
  return await pickIfSeveral(t('Remove a peer from {0}', report.context), t('Which server?'), choices);
}

/** Prompts for the scope: the streams from which the server can be removed without loss, or the whole cluster. */
async function chooseRemovalScope(report: RecoveryReport, peer: string): Promise<string[] | 'all' | undefined> {
  const hostedStreams = report.streams
    .filter(({ peers }) => peers.some(({ server }) => server === peer))
    .map(({ name }) => name);
  const planned = planStreamRemoval(report, { streams: hostedStreams, peer });
  const removable = planned.flatMap(({ name, error }) => (error === undefined ? [name] : []));
  const choices: Choice<string[] | 'all'>[] = [
    {
      label: t('Remove it from {0}', formatStreamNameOrCount(removable)),
      detail: t(
        'Another server replaces it. Streams stored only on this server are unchanged, in case it comes back online.',
      ),
      value: removable,
    },
    {
      label: t('Remove it from the cluster…'),
      detail: t(
        'Permanent, and affects all accounts. Streams stored only on this server are recreated empty, so restore them first.',
      ),
      value: 'all',
    },
  ];
  return await pickIfSeveral(
    t('{0} is offline', peer),
    t('What do you want to do?'),
    removable.length === 0 ? choices.slice(1) : choices,
  );
}

/** Prompts the user to type the server's name and, if messages may be lost, the number of affected streams. */
async function confirmByTyping(plan: ServerRemovalPlan): Promise<boolean> {
  const { peer, atStake } = plan;
  const expectedCount = String(atStake.length);
  const countStep: TextStep = {
    kind: 'text',
    prompt: t('How many streams may lose messages? Type the number to confirm.'),
    validate: (text) =>
      text === expectedCount ? undefined : t('The number does not match. {0}', describeStreamsAtRisk(plan)),
    apply: () => undefined,
  };
  const name = createTypedConfirmationStep(peer, t('Type the name of the server to confirm.'));
  return await runPromptSteps(t('Remove {0} from the cluster', peer), () =>
    atStake.length === 0 ? [name] : [name, countStep],
  );
}
