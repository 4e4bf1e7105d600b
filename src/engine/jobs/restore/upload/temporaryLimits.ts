import { withRestoreMark } from '../../../config/fields/marks';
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
import { pollIntervalMs } from '../../steps/awaitSettled';
import { endUpload } from '../../steps/endUpload';
import { holderName } from '../../steps/holdMessages';
import { listLiftedLimits } from '../../steps/sizeLimits';
import type { RelaxedLimit } from '../checks/findRelaxedLimits';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import { listConsumers, listDurableConsumers, type PlannedUpload, type RestoreRequest } from '../plan/restorePlan';
import { diffValues } from './diffValues';

/** Time in which a cluster assigns the next consumer of an archive, which it starts to do after its reply. */
const consumerAssignmentTimeoutMs = 10_000;

/**
 * The limits that are relaxed for one upload, and their record on disk. After a kill, the record shows that the process has
 * ended, and has the limits if the server stores no mark. The caller must call {@link reset} or {@link abandon} after {@link record}. No method throws.
 */
export class TemporaryLimits {
  private operation: RecordedOperation | undefined;
  private writeDeferredRecord: (() => Promise<void>) | undefined;

  constructor(
    private readonly upload: PlannedUpload,
    readonly limits: readonly RelaxedLimit[],
  ) {}

  /** Writes the record. A failure is at most a warning, because a restore must also work from a read-only location. */
  async record(
    { safetyFolder, settings, server }: RestoreRequest & { server: KnownServer },
    emit: Emit,
    canMark: boolean,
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
      if (canMark) return;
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
    const { name: stream } = config;
    const marked = withRestoreMark(config, limits);
    let latest = marked;
    const send = (sent: StreamConfig) =>
      retry(api.connection, `Updating stream ${stream}`, signal, async () => {
        // A client may have opened a closed upload. Closing it again would make it look as if it had accepted no message.
        const { subjects } = hasPlaceholderSubject(config) ? (await api.streamInfo(stream)).config : config;
        await api.updateStream({ ...sent, ...(subjects && { subjects }) });
        latest = sent;
      });
    try {
      if (limits.some(({ field }) => field === 'retention')) await assertConsumersExist(api, upload, signal);
      const restored = findUploadMethod(upload)?.ephemeralReplicas ? listConsumers(upload) : [];
      const { warnings, keepsHolder } = await endUpload(marked, config, {
        api,
        stream,
        signal,
        send,
        durable: listDurableConsumers(upload).map(({ name }) => name),
        ephemeral: restored.flatMap((each) => (each.config.durable_name === undefined ? each.name : [])),
      });
      await this.operation?.end();
      const differences = keepsHolder
        ? diffValues('configuration', `consumer ${holderName}`, 'deleted', 'unconfirmed')
        : [];
      return { differences, ...(warnings.length > 0 && { nextSteps: warnings }) };
    } catch (thrown) {
      await this.writeDeferredRecord?.();
      await this.operation?.interrupt();
      const { message, serverCode } = toBackupError(thrown);
      const remaining = limits.filter(({ field, relaxed }) => latest[field] === relaxed);
      const canFinish = this.operation !== undefined || api.rules.supportsClosedUpload;
      const sentences = [
        // An update without the sweep would evict the backlog.
        listLiftedLimits(marked).length > 0
          ? `Stream ${config.name} still has ${describeTemporaryValues(remaining)}.`
          : `Set ${describePlannedValues(limits)} in stream ${config.name}, because the restore could not undo its temporary change.`,
        message,
        ...(isOutOfSpace(serverCode) ? ['Raise the storage limit, or lower max_bytes of another stream.'] : []),
        ...(canFinish ? ['To try again, finish the operation.'] : []),
      ];
      return {
        differences:
          remaining.length === 0
            ? diffValues('configuration', 'mark of the restore', 'removed', 'unconfirmed')
            : remaining.flatMap(({ field, planned, relaxed }) =>
                diffValues('configuration', field, String(planned), String(relaxed)),
              ),
        nextSteps: [sentences.join(' ')],
        ...(canFinish && {
          steps: [
            {
              kind: 'resolve',
              stream,
              resolution: 'finish',
              ...(this.operation && { location: this.operation.location }),
            },
          ],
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
  const missing = await poll(() => readMissingConsumers(api, upload, signal), {
    delayMs: pollIntervalMs,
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

async function readMissingConsumers(api: JetStreamApi, upload: PlannedUpload, signal: AbortSignal): Promise<string[]> {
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
