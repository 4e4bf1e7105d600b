import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { BackupError, toBackupError } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';
import { askAboutStream } from '../../nats/api/dryRun';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { RunEvent } from '../../progress';
import type { RestoreResult, StreamRestoreResult } from '../../results';
import { withOverrides } from '../configuration/plan/overrides';
import { runEvents } from '../run/runEvents';
import { figuresOfState } from '../verify/archiveFigures';
import { giveUp, type LossBasis } from './giveUp';
import { seeMirror, streamsBeside, type MirrorRequest } from './lookAtMirror';
import { decidePromotion, ofItsOwn, type WantedPromotion } from './promotion';
import { withApi, type Target } from './withApi';

type PromoteRequest = MirrorRequest & WantedPromotion & Target;

/**
 * Makes a mirror a stream of its own that takes the subjects of its origin, by an update (2.12+). All is looked at once more
 * before. An origin that no server answers for is given up, as it would keep its subjects.
 *
 * @throws BackupError as `decidePromotion`, and why the server refuses it; then the mirror is as it was
 */
export function promoteInPlace(
  request: PromoteRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RestoreResult>, void> {
  return runEvents(() => withApi(request, signal, (api) => promote(api, request, signal)));
}

async function promote(api: JetStreamApi, request: PromoteRequest, signal: AbortSignal): Promise<RestoreResult> {
  const begin = performance.now();
  const { stream } = request;
  const listing = await api.listStreams();
  const seen = await seeMirror(api, stream, listing);
  const promotion = decidePromotion(seen, request);
  if (promotion.way !== 'update') throw new BackupError('internal', `Mirror ${stream} is copied, not updated.`);
  const isLost = seen.originIs === 'lost';
  const before = await api.streamInfo(stream);
  const config = withoutServerMetadata(withOverrides(before.config, { config: ofItsOwn(seen, promotion.subjects) }));
  const others = await streamsBeside(listing, isLost ? [seen.origin] : []);
  const overlap = others.overlapWith(config);
  if (overlap !== undefined) throw taken(stream, overlap);
  await assertTaken(api, config);
  const basis = { isAssumedLost: request.assumeLost?.includes(seen.origin) === true };
  const after = isLost ? await replaceLost(api, seen.origin, config, basis, signal) : await api.updateStream(config);
  const result: StreamRestoreResult = {
    name: stream,
    restoredAs: stream,
    outcome: 'updated',
    expected: figuresOfState(before.state),
    actual: figuresOfState(after.state),
    compared: 'notCompared',
    notComparedBecause: 'Its messages stayed where they are.',
    differences: [],
    explained: [],
    leftBehind: 'nothing',
  };
  return { streams: [result], seconds: (performance.now() - begin) / 1000 };
}

/** No cancel is heard between the two steps: with the origin given up, and a mirror still, nobody could publish. */
async function replaceLost(
  api: JetStreamApi,
  origin: string,
  config: StreamConfig,
  basis: LossBasis,
  signal: AbortSignal,
): Promise<StreamInfo> {
  await giveUp(api, origin, signal, basis);
  try {
    return await api.updateStream(config);
  } catch (thrown) {
    const { code, message } = toBackupError(thrown);
    const text = `${origin} was given up, and ${config.name} may still be a mirror. Try again. ${message}`;
    // The end of a run that was cancelled is shown to nobody.
    throw new BackupError(code === 'cancelled' ? 'connectionLost' : code, text, { cause: thrown });
  }
}

/** Once the origin is given up there must be nothing left to refuse. @throws BackupError `serverError` */
async function assertTaken(api: JetStreamApi, config: StreamConfig): Promise<void> {
  const answer = await askAboutStream(api, config);
  if (answer.valid) return;
  const text = `${config.name} stays a mirror, as nats-server ${api.rules.version} refuses it as a stream: ${answer.text} (${answer.code}).`;
  throw new BackupError('serverError', text, { serverCode: answer.code, option: 'subjects' });
}

function taken(stream: string, { subject, taken, stream: other }: { subject: string; taken: string; stream: string }) {
  const text = `${stream} cannot take subject ${subject}, which overlaps ${taken} of stream ${other}. Name other subjects.`;
  return new BackupError('serverError', text, { option: 'subjects', serverCode: 10065 });
}
