import { describePlannedValues, describeTemporaryValues } from '../../../config/fields/temporaryValue';
import { hasPlaceholderSubject } from '../../../config/names/pausedSubject';
import { BackupError, isBackupError, messageOf, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { isOutOfSpace } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import type { Emit } from '../../../progress';
import type { StreamRestoreResult } from '../../../results/runResults';
import { poll } from '../../../util/async/retry';
import { joinFirstNames } from '../../../util/text/format';
import { RecordedOperation } from '../../journal/recordedOperation';
import type { KnownServer } from '../../server/knownServer';
import { retryRequest } from '../../server/retryRequest';
import type { RelaxedLimit } from '../checks/findRelaxedLimits';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import { listConsumers, listDurableConsumers, type PlannedUpload, type RestoreRequest } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { awaitGroups, groupPollIntervalMs, readConsumerGroups } from './readGroups';
import { returnToInterest } from './returnToInterest';
import { listLimitsToSweep, sweepCopies } from './sweepCopies';
import { noShortfall } from './withShortfall';

/** Time in which a cluster assigns the next consumer of an archive, which it starts to do after its reply. */
const consumerAssignmentTimeoutMs = 10_000;

/**
 * The limits that are relaxed for one upload, and their record on disk, from which they can be set back if the process
 * is killed. The caller must call {@link reset} or {@link abandon} after {@link record}. No method throws.
 */
export class TemporaryLimits {
  private operation: RecordedOperation | undefined;
  private writeDeferredRecord: (() => Promise<void>) | undefined;

  constructor(
    private readonly upload: PlannedUpload,
    readonly limits: readonly RelaxedLimit[],
  ) {}

  /** Writes the record. A failure is only a warning, because a restore must also work from a read-only location. */
  async record(
    { safetyFolder, settings, server }: RestoreRequest & { server: KnownServer },
    emit: Emit,
  ): Promise<void> {
    if (this.limits.length === 0 || safetyFolder === undefined) return;
    const { name: stream } = this.upload.config;
    const limits = this.limits.map(({ field, relaxed, planned }) => ({ field, relaxed, planned }));
    try {
      this.operation = await RecordedOperation.begin(safetyFolder, {
        kind: 'restore',
        context: settings.context,
        stream,
        server,
        limits,
      });
    } catch (error) {
      const text = `If the restore of stream ${stream} is interrupted, set ${describePlannedValues(limits)}, because the temporary change could not be recorded.`;
      emit({ kind: 'message', level: 'warning', text: `${text} ${messageOf(error)}` });
    }
  }

  /** Like {@link record}, but writes the record only if {@link reset} fails. Use it for an upload that is discarded after a kill. */
  deferRecord(...args: Parameters<TemporaryLimits['record']>): void {
    this.writeDeferredRecord = () => this.record(...args);
  }

  /** Sets the limits back. Returns those that still differ, with advice, and keeps their record. */
  async reset(
    api: JetStreamApi,
    signal: AbortSignal,
    retry = retryRequest,
  ): Promise<Pick<StreamRestoreResult, 'differences' | 'nextSteps' | 'steps'>> {
    const { upload, limits } = this;
    const { config } = upload;
    if (limits.length === 0) return { differences: [] };
    const update = (changes: Partial<StreamConfig>) =>
      retry(api.connection, `Updating stream ${config.name}`, signal, async () => {
        // A client may have opened a closed upload. Closing it again would make it look as if it had accepted no message.
        const { subjects } = hasPlaceholderSubject(config) ? (await api.streamInfo(config.name)).config : config;
        await api.updateStream({ ...config, ...(subjects && { subjects }), ...changes });
      });
    const lifted = listLimitsToSweep(config, limits);
    let remaining = limits;
    try {
      let left = noShortfall;
      if (limits.some(({ field }) => field === 'retention')) {
        await assertConsumersExist(api, upload, signal);
        await assertConsumersReplicated(api, upload, signal);
        const names = (findUploadMethod(upload)?.ephemeralReplicas ? listConsumers(upload) : []).flatMap((each) =>
          each.config.durable_name === undefined ? each.name : [],
        );
        const sizes = Object.fromEntries(lifted.map(({ field, relaxed }) => [field, relaxed]));
        left = await returnToInterest(api, config, (retention) => update({ ...sizes, retention }), signal, names);
        remaining = lifted;
        if (lifted.length > 0) await sweepCopies(api, config.name, lifted, signal);
      }
      if (remaining.length > 0) await update({});
      await this.operation?.end();
      return left.nextSteps.length > 0 ? left : { differences: [] };
    } catch (thrown) {
      await this.writeDeferredRecord?.();
      await this.operation?.interrupt();
      const { message, serverCode } = toBackupError(thrown);
      const sentences = [
        // An update without the sweep would evict the backlog.
        lifted.length > 0
          ? `Stream ${config.name} still has ${describeTemporaryValues(remaining)}.`
          : `Set ${describePlannedValues(limits)} in stream ${config.name}, because the restore could not undo its temporary change.`,
        message,
        ...(isOutOfSpace(serverCode) ? ['Raise the storage limit, or lower max_bytes of another stream.'] : []),
        ...(this.operation === undefined ? [] : ['To try again, finish the operation.']),
      ];
      return {
        differences: remaining.flatMap(({ field, planned, relaxed }) =>
          diffValues('configuration', field, String(planned), String(relaxed)),
        ),
        nextSteps: [sentences.join(' ')],
        ...(this.operation && {
          steps: [{ kind: 'resolve', stream: config.name, resolution: 'finish', location: this.operation.location }],
        }),
      };
    }
  }

  /** Ends a failed upload. */
  async abandon({ keepsRecord }: { keepsRecord: boolean }): Promise<void> {
    await (keepsRecord ? this.operation?.interrupt() : this.operation?.end());
  }
}

/** @throws BackupError `restoredDiffers` if interest retention would remove the messages of a consumer that is missing. */
async function assertConsumersExist(api: JetStreamApi, upload: PlannedUpload, signal: AbortSignal): Promise<void> {
  let fewest = Infinity;
  let lastProgressTime = 0;
  const missing = await poll(() => listMissingConsumers(api, upload, signal), {
    delayMs: groupPollIntervalMs,
    isDone: ({ length }) => {
      if (length < fewest) lastProgressTime = performance.now();
      fewest = Math.min(fewest, length);
      return length === 0 || !api.clustered || performance.now() > lastProgressTime + consumerAssignmentTimeoutMs;
    },
  });
  if (missing.length === 0) return;
  const text = `Restore these consumers first, because interest retention would delete their messages: ${joinFirstNames(missing, 10)}.`;
  throw new BackupError('restoredDiffers', text);
}

/** @throws BackupError `timeout` if a replica still lacks a durable consumer, and would discard its messages under interest retention. */
async function assertConsumersReplicated(api: JetStreamApi, upload: PlannedUpload, signal: AbortSignal): Promise<void> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  if (replicas <= 1) return;
  const current = { ...upload, config: { ...upload.config, retention: 'limits' as const } };
  if (await awaitGroups(() => readConsumerGroups(api, current, replicas), signal)) return;
  throw new BackupError('timeout', `The consumers of stream ${name} do not have all their replicas yet.`);
}

async function listMissingConsumers(api: JetStreamApi, upload: PlannedUpload, signal: AbortSignal): Promise<string[]> {
  const { name: stream } = upload.config;
  const live = await retryRequest(api.connection, `Reading stream ${stream}`, signal, () =>
    orDenial(api.listConsumers(stream)),
  );
  const durable = listDurableConsumers(upload);
  if (isBackupError(live)) {
    if ((await api.streamInfo(stream)).state.consumerCount < durable.length) throw live;
    return [];
  }
  const existing = new Set(live.map(({ name }) => name));
  return durable.flatMap(({ name }) => (existing.has(name) ? [] : name));
}
