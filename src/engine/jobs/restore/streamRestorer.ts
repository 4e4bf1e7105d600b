import { BackupError, toBackupError, toPlainError, type PlainError } from '../../errors';
import type { StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { RunEvent } from '../../progress';
import type { RestoreResult, StreamFigures, StreamRestoreResult } from '../../results';
import { onAbort, throwIfAborted } from '../../util/abort';
import { formatBytes } from '../../util/formatBytes';
import { askPatiently } from './askPatiently';
import { FinalAnswer } from './finalAnswer';
import { describeLeft, tidyUp } from './leftOvers';
import { readBack, type RestoreAnswer } from './readBack';
import { recreateConsumers } from './recreateConsumers';
import { notRestored, type PlannedStream, type PlannedUpload, type RestoreRequest } from './restorePlan';
import { isSmall } from './restoreLanes';
import type { RunMeter } from '../run/runMeter';
import type { ServerTurn } from '../run/serverTurns';
import type { RestoreTaskResult, RestoreTaskSuccess } from '../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../transfer/threads/workerPool';
import { figuresOfState } from '../verify/archiveFigures';
import { canBeOf, whatIsLeft } from './whoseStream';
import { countOf } from '../../util/countOf';

/** Maximum attempts to create a consumer if it starts at an earlier sequence than expected. */
const consumerAttempts = 5;
/** Grace period after cancellation for querying the stream's state on the server. */
const askAfterCancelMs = 1500;
/** Grace period after cancellation for a cleanup that the user confirmed. */
const cleanAfterCancelMs = 10_000;
const cleanFarewellMs = 3000;

/**
 * Restores the individual streams of a run: uploads each archive, waits for the server to recover it, compares the
 * result with the backup, and handles the leftovers of a failure.
 */
export class StreamRestorer {
  private readonly askUntil: AbortSignal;
  private readonly cleanUntil: AbortSignal;

  constructor(
    private readonly api: JetStreamApi,
    private readonly request: RestoreRequest,
    private readonly pool: WorkerPool,
    private readonly meter: RunMeter,
    private readonly emit: (event: RunEvent<RestoreResult>) => void,
    private readonly signal: AbortSignal,
  ) {
    this.askUntil = delayed(signal, askAfterCancelMs);
    this.cleanUntil = delayed(signal, cleanAfterCancelMs);
  }

  /**
   * Restores one stream. Never throws: failures are reported in the result.
   *
   * @param turn The server lock. It is acquired when the upload starts and released here once the stream is restored.
   * After a failure it is still held during the cleanup.
   */
  async restore(planned: PlannedStream, turn: ServerTurn): Promise<StreamRestoreResult> {
    const { name, upload } = planned;
    if (upload === undefined) return notRestored(planned);
    const sent = await this.send(planned, upload, turn);
    if (sent.error === undefined) {
      await turn.end();
      this.tell(name, sent);
      return await this.compare(planned, upload, sent);
    }
    const left = whatIsLeft(sent, upload.summary.format, this.api.clustered);
    const whole = left === 'all' ? await this.becameWhole(planned, upload) : undefined;
    if (whole !== undefined) {
      const text = `${sent.error.message} However, the server had already received all of stream ${name} and restored it.`;
      this.emit({ kind: 'message', level: 'warning', text });
      await turn.end();
      return await this.compare(planned, upload, { state: whole, clockAhead: 0 });
    }
    const confirmed = this.request.cleanUp.includes(name);
    const until = confirmed ? this.cleanUntil : this.askUntil;
    const leftBehind = await tidyUp(this.api, upload, left, confirmed, until);
    const error = this.signal.aborted ? cancelled(name) : sent.error;
    // Error messages from the server do not end with a period.
    const why = /[.!?]$/.test(error.message) ? error.message : `${error.message}.`;
    this.emit({ kind: 'message', level: 'error', text: `${why} ${describeLeft(name, leftBehind)}` });
    const outcome = error.code === 'cancelled' ? 'cancelled' : 'failed';
    return { ...notRestored(planned), outcome, leftBehind, error };
  }

  private async send(planned: PlannedStream, upload: PlannedUpload, turn: ServerTurn): Promise<RestoreTaskResult> {
    const { name: stream } = planned;
    const { source, config, sha256, identity, summary, redirectsConsumers } = upload;
    const { archiveBytes, format, index, ahead } = summary;
    const { archivePath, state } = source;
    const { settings, idleTimeoutMs, cleanUp } = this.request;
    const idle = idleTimeoutMs === undefined ? {} : { idleTimeoutMs };
    const farewell = cleanUp.includes(stream) ? { farewellMs: cleanFarewellMs } : {};
    const { rules, clustered } = this.api;
    const to = { settings, serverVersion: rules.version, clustered, stream, config, state };
    const changes = {
      ...(index && { index }),
      ...(ahead && { ahead }),
      ...(redirectsConsumers && { redirectsConsumers }),
    };
    const renamed = format === 'v1' && source.name !== stream ? { renamed: true as const } : {};
    const archive = { archivePath, format, sha256, identity, archiveBytes, changes, ...renamed };
    const alone = this.api.restoresAlone;
    const what = `The restore of stream ${stream}`;
    try {
      throwIfAborted(this.signal, what);
      // The plan may be minutes old. A stream that was created since then must not be mistaken for the leftover of a
      // failure.
      const taken = await askPatiently(this.api.connection, what, this.signal, () => this.api.findStream(stream));
      if (taken !== undefined) {
        throw new BackupError('streamExists', `Stream ${stream} already exists`, { serverCode: 10058 });
      }
      throwIfAborted(this.signal, what);
    } catch (error) {
      return { error: toPlainError(error) };
    }
    let mayHaveSent = !alone;
    try {
      return await this.pool.run(
        { kind: 'restore', ...to, ...archive, ...idle, ...farewell, alone, isSmall: alone || isSmall(planned) },
        (progress) => this.emit({ kind: 'progress', progress: this.meter.report(progress) }),
        this.signal,
        async () => {
          await turn.begin();
          mayHaveSent = true;
        },
      );
    } catch (error) {
      // The worker has exited, so it is unknown how far the upload got.
      return { error: toPlainError(error), ...(mayHaveSent ? { step: 'last' as const } : {}) };
    }
  }

  /**
   * Waits to see whether the server completed the restore, and returns the stream's state if so. Once the server has
   * the last chunk, it finishes the restore even if its reply never arrives.
   */
  private async becameWhole(
    { name, expected }: PlannedStream,
    upload: PlannedUpload,
  ): Promise<StreamState | undefined> {
    const isWhole = (state: StreamState) => state.lastSeq >= BigInt(expected.lastSeq) && canBeOf(state, upload);
    const answer = new FinalAnswer(upload.summary);
    try {
      return await askPatiently(this.api.connection, `Checking stream ${name}`, this.askUntil, async () => {
        const state = (await this.api.findStream(name))?.state;
        if (state !== undefined && isWhole(state)) return state;
        if (answer.isFinal(state)) return undefined;
        throw new BackupError('timeout', `Stream ${name} is not complete yet.`);
      });
    } catch {
      return undefined;
    }
  }

  /**
   * Recreates missing consumers and compares the restored stream with its backup. The server has already confirmed the
   * restore, so an error during these steps is reported as `notCompared` instead of a failure.
   */
  private async compare(
    planned: PlannedStream,
    upload: PlannedUpload,
    answer: RestoreAnswer,
  ): Promise<StreamRestoreResult> {
    const { name, renamedFrom = name, expected } = planned;
    const to = {
      name: renamedFrom,
      restoredAs: name,
      outcome: 'restored' as const,
      expected,
      leftBehind: 'nothing' as const,
    };
    const patiently = <T>(what: string, ask: () => Promise<T>) =>
      askPatiently(this.api.connection, what, this.signal.aborted ? this.askUntil : this.signal, ask);
    try {
      const notes = await patiently(`Creating the consumers of stream ${name}`, () =>
        recreateConsumers(this.api, upload.config, upload.source.missingConsumers),
      );
      for (const text of notes) this.emit({ kind: 'message', level: 'warning', text });
      const found = await patiently(`Comparing stream ${name}`, () => this.readBack(planned, upload, answer));
      const { actual, differences, explained, lost } = found;
      const compared = differences.length === 0 ? ('equal' as const) : ('differs' as const);
      const result = { ...to, actual, compared, differences, explained };
      if (!lost) return result;
      const error = restoredDiffers(name, answer.state, expected);
      this.emit({ kind: 'message', level: 'error', text: error.message });
      return { ...result, outcome: 'failed', leftBehind: 'partial', error };
    } catch (thrown) {
      const notComparedBecause = toBackupError(thrown).message;
      const text = `Stream ${name} was restored, but not compared with the backup. ${notComparedBecause}`;
      this.emit({ kind: 'message', level: 'warning', text });
      const actual = figuresOfState(answer.state);
      return { ...to, actual, compared: 'notCompared', notComparedBecause, differences: [], explained: [] };
    }
  }

  /**
   * Reads the stream back, and recreates unused consumers that start too early. If a cluster places a consumer on a
   * replica that is still catching up, the consumer may start at the first message regardless of its configured start
   * (seen on 2.9.10). On an interest stream the difference is only reported, because deleting the consumer would remove
   * messages.
   */
  private async readBack({ name, expected }: PlannedStream, upload: PlannedUpload, answer: RestoreAnswer) {
    const { config } = upload;
    for (let attempt = 1; ; attempt += 1) {
      const found = await readBack(this.api, expected, upload, answer);
      if (found.early.length === 0 || config.retention === 'interest' || attempt === consumerAttempts) return found;
      for (const consumer of found.early) await this.api.deleteConsumer(name, consumer.name);
      await recreateConsumers(this.api, config, found.early);
    }
  }

  private tell(stream: string, { chunks, archiveBytes, uploadSeconds, recoverSeconds }: RestoreTaskSuccess): void {
    const text =
      `Sent ${formatBytes(archiveBytes)} of compressed data in ${chunks} chunks for stream "${stream}" in ` +
      `${uploadSeconds.toFixed(1)} s; the server took ${recoverSeconds.toFixed(1)} s more to recover it`;
    this.emit({ kind: 'message', level: 'info', text });
  }
}

/** Returns a signal that is aborted `milliseconds` after `signal`. */
function delayed(signal: AbortSignal, milliseconds: number): AbortSignal {
  const late = new AbortController();
  onAbort(signal, () => void setTimeout(() => late.abort(), milliseconds).unref());
  return late.signal;
}

function cancelled(stream: string): PlainError {
  return { code: 'cancelled', message: `The restore of stream ${stream} was canceled.` };
}

/**
 * Returns the error for a stream that the server restored successfully but that differs from the archive. This does not
 * justify deleting the stream.
 */
function restoredDiffers(stream: string, { messages, lastSeq }: StreamState, expected: StreamFigures): PlainError {
  const message =
    `Stream ${stream} was restored with ${countOf(messages, 'message')} up to sequence ${lastSeq}, but the backup has ` +
    `${expected.messages} up to ${expected.lastSeq}. Limits, message age and consumers do not explain the difference. ` +
    `Compare the stream with the backup before you use it.`;
  return { code: 'restoredDiffers', message };
}
