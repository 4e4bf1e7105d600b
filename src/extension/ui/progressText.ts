import type { Phase, RunProgress, Wait } from '../../engine';
import { formatBytes, groupDigits } from '../../engine/helpers';
import { t } from './l10n';
import { sanitizeLine } from './sanitize';
import { countOf } from './format';

/** Number of seconds without a progress report after which the transfer rate is considered stale. */
export const staleAfterSeconds = 3;

/** Phases that report no progress. */
const phasesWithoutProgress: ReadonlySet<Phase> = new Set(['recover', 'wait', 'flush']);

const phaseTexts: Record<Phase, (streams: string) => string> = {
  wait: (streams) => t('Waiting for another operation before processing {0}', streams),
  backup: (streams) => t('Backing up {0}', streams),
  flush: () => t('Writing to disk'),
  verify: (streams) => t('Verifying {0}', streams),
  merge: (streams) => t('Merging {0}', streams),
  upload: (streams) => t('Uploading {0}', streams),
  recover: (streams) => t('Waiting for the server to recover {0}', streams),
  extract: (streams) => t('Extracting {0}', streams),
  store: (streams) => t('Uploading {0} to object storage', streams),
  download: (streams) => t('Downloading {0}', streams),
  copy: (streams) => t('Copying {0}', streams),
  compare: (streams) => t('Comparing {0}', streams),
  read: (streams) => t('Reading {0}', streams),
  apply: (streams) => t('Applying changes to {0}', streams),
  replicate: (streams) => t('Waiting for the replicas of {0}', streams),
};

const waitTexts: Record<Wait['reason'], (streams: string, elapsed: string, usual: string) => string> = {
  consumers: (streams, elapsed, usual) =>
    t('Waiting for the consumers of {0}: {1}, usually up to {2}', streams, elapsed, usual),
  replicas: (streams, elapsed, usual) =>
    t('Waiting for the replicas of {0}: {1}, usually up to {2}', streams, elapsed, usual),
  followers: (streams, elapsed, usual) =>
    t('Waiting for the streams that copy {0}: {1}, usually up to {2}', streams, elapsed, usual),
};

/**
 * Formats progress as `45 % · 210 MiB of 466 MiB · 95 MiB/s · 3 s left · 2 of 5 streams · Backing up ORDERS`. Unknown
 * values are omitted: a server reports no progress while it recovers a stream, and a stalled transfer has no rate.
 *
 * @param idleSeconds Seconds since this progress was reported.
 */
export function describeProgress(progress: RunProgress, idleSeconds = 0): string {
  const { phase, bytes, total, streamsDone, streamsTotal, active, wait } = progress;
  const isProgressing = !phasesWithoutProgress.has(phase) && idleSeconds < staleAfterSeconds;
  const { bytesPerSecond, secondsLeft } = isProgressing ? progress : { bytesPerSecond: 0, secondsLeft: undefined };
  const percent = percentOf(progress);
  const names = active.length > 2 ? countOf(active.length, 'stream') : active.join(', ');
  const activity = wait
    ? waitTexts[wait.reason](names, describeSeconds(wait.seconds + idleSeconds), describeSeconds(wait.usualSeconds))
    : describePhase(phase, names, idleSeconds);
  const parts = [
    percent === undefined || wait ? '' : `${percent} %`,
    total > 0 ? t('{0} of {1}', formatBytes(bytes), formatBytes(total)) : '',
    bytesPerSecond > 0 ? `${formatBytes(bytesPerSecond)}/s` : '',
    secondsLeft === undefined ? '' : t('{0} left', describeSeconds(secondsLeft)),
    streamsTotal > 1
      ? t(
          '{0} of {1}',
          groupDigits(streamsDone),
          progress.unit === 'set' ? countOf(streamsTotal, 'backup') : countOf(streamsTotal, 'stream'),
        )
      : '',
    names === '' && phase !== 'flush' ? '' : activity,
  ];
  return sanitizeLine(parts.filter((part) => part !== '').join(' · '));
}

/** Returns the completion percentage, or undefined if it is unknown. */
export function percentOf({ fraction }: RunProgress): number | undefined {
  return fraction === undefined ? undefined : Math.floor(fraction * 100);
}

function describePhase(phase: Phase, streams: string, idleSeconds: number): string {
  const activity = phaseTexts[phase](streams);
  if (idleSeconds < staleAfterSeconds) return activity;
  return phasesWithoutProgress.has(phase)
    ? t('{0} for {1}', activity, describeSeconds(idleSeconds))
    : t('{0}, no progress for {1}', activity, describeSeconds(idleSeconds));
}

function describeSeconds(seconds: number): string {
  if (seconds < 90) return t('{0} s', Math.max(1, Math.round(seconds)));
  if (seconds < 90 * 60) return t('{0} min', Math.round(seconds / 60));
  return t('{0} h', (seconds / 3600).toFixed(1));
}
