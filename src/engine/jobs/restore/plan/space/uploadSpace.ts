import type { StreamConfig } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import type { Emit } from '../../../../progress';
import type { PlannedStream } from '../restorePlan';
import { probeKeyOf, SpaceProbe, storageTypeOf } from './spaceProbe';

/**
 * Returns whether the streams of a run may not fit if they are uploaded concurrently with their own `max_bytes`. They
 * must then be uploaded in the order that the plan has checked, each after {@link selectFittingVariant}.
 */
export async function isSpaceTight(api: JetStreamApi, streams: readonly PlannedStream[], emit: Emit): Promise<boolean> {
  const totals = { file: 0, memory: 0 };
  const toTest = new Map<string, StreamConfig>();
  for (const planned of streams) {
    const { upload, variants: [preferred] = [] } = planned;
    if (upload === undefined || preferred === undefined) continue;
    if (preferred.limits.length > 0) return true;
    totals[storageTypeOf(upload.config)] += preferred.peakBytes;
    if (hasSmallerVariant(planned)) toTest.set(probeKeyOf(upload.config), upload.config);
  }
  if (toTest.size === 0) return false;
  const probe = new SpaceProbe(api, emit);
  for (const config of toTest.values())
    if ((await probe.test(config, totals[storageTypeOf(config)])).kind === 'full') return true;
  await probe.settle();
  return false;
}

/**
 * Returns the stream with its variants from the first one for which the server has space now. Rejects nothing: if none
 * fits, the server decides.
 */
export async function selectFittingVariant(
  api: JetStreamApi,
  planned: PlannedStream,
  emit: Emit,
): Promise<PlannedStream> {
  const { upload, variants = [] } = planned;
  if (upload === undefined || !hasSmallerVariant(planned)) return planned;
  const probe = new SpaceProbe(api, emit);
  for (const [index, { peakBytes }] of variants.entries()) {
    if ((await probe.test(upload.config, peakBytes)).kind === 'full') continue;
    await probe.settle();
    return { ...planned, variants: variants.slice(index) };
  }
  return planned;
}

function hasSmallerVariant({ variants: [preferred, ...others] = [] }: PlannedStream): boolean {
  return preferred !== undefined && others.some(({ peakBytes }) => peakBytes < preferred.peakBytes);
}
