import { formatScope } from '../../../catalog/backupScope';
import type { JobRecord } from '../../../catalog/jobs/jobLog';
import { overwriteIfDiskFull } from '../../../disk/overwriteIfDiskFull';
import { readSmallFile } from '../../../disk/readJson';
import { replaceFile } from '../../../disk/replaceFile';
import { messageOf } from '../../../errors';
import { redactName } from '../../../redact';
import { waitUnlessAborted } from '../../../util/async/abort';
import type { RunReport } from '../../run/assessment';
import { exitCodes, type RunStatus } from '../../run/exitCodes';
import type { BackupStatus, Coverage } from './backupStatus';

const prefix = 'jetstream_backup_';
const maxPreviousFileBytes = 16 * 1024 * 1024;

/** Time to wait for the file of a canceled run, in milliseconds. A hung disk must not block the cancellation. */
const canceledTimeoutMs = 500;

/** The collector usually runs as another user. */
const metricsFileMode = 0o644;

/** Help text of each gauge. Times are timestamps, because an age would freeze when the job stops. */
const gauges = {
  last_success_timestamp_seconds: 'End of the last successful backup, or 0 if there was none.',
  last_run_timestamp_seconds: 'End of the last backup run.',
  last_run_exit_code: 'Exit code of the last backup run.',
  last_duration_seconds: 'Duration of the last backup run.',
  last_size_bytes: 'Size of the archives that the last backup run kept.',
  streams: 'Streams of the last backup run, by outcome.',
  status_timestamp_seconds: 'Time of the last status check.',
  status_exit_code: 'Exit code of the last status check.',
  oldest_stream_timestamp_seconds: "Oldest of the streams' latest good backups, or 0 if a stream has none.",
  open_resets: 'Streams with a loss of messages that was neither restored nor accepted.',
  stream_stored_bytes: "Size of a stream's archives in all sets.",
  last_drill_success_timestamp_seconds: 'End of the last drill that passed, or 0 if there was none.',
  last_drill_timestamp_seconds: 'End of the last drill.',
  last_drill_exit_code: 'Exit code of the last drill.',
};

interface Sample {
  gauge: keyof typeof gauges;
  labels: Record<string, string>;
  value: number;
}

/** The outcome of a status check for one name. */
export interface CheckedName {
  context: string;
  status: RunStatus;
  /** Absent if the check failed. */
  result?: BackupStatus | undefined;
}

/**
 * Writes the gauges of the backup jobs of one run. A last success is kept from the previous file if the location has lost it, as
 * happens if its disk is not mounted or its bucket is unreachable.
 *
 * @returns The report, with the reason if the file was not written.
 */
export async function withJobMetrics<Report extends RunReport<unknown>>(
  report: Report,
  path: string,
  jobs: readonly { context: string; job: JobRecord }[],
  signal: AbortSignal,
): Promise<Report> {
  const write = async () => {
    const samples = jobs.flatMap(({ context, job }) => buildJobSamples(context, job));
    const lost = samples.filter(({ gauge, value }) => gauge === 'last_success_timestamp_seconds' && value === 0);
    if (lost.length > 0) await restorePreviousValues(path, lost);
    await writeSamples(path, samples);
  };
  let result = report;
  const written = write().catch((error: unknown) => {
    if (!signal.aborted) result = addMetricsFailure(report, error);
  });
  await waitUnlessAborted(written, signal, canceledTimeoutMs);
  return result;
}

/**
 * Writes the gauges of a status check, and of every job of its names.
 *
 * @param coverage The result for the cluster's accounts, if they were checked.
 * @returns The report, with the reason if the file was not written.
 */
export async function withStatusMetrics<Report extends RunReport<unknown>>(
  report: Report,
  path: string,
  names: readonly CheckedName[],
  coverage?: Coverage,
): Promise<Report> {
  const samples = [
    ...names.flatMap(buildStatusSamples),
    // Without any series, no alert would fire for a location that is empty or cannot be listed.
    ...(names.length === 0 ? buildCheckSamples({}, report.status) : []),
    ...(coverage ? buildCoverageSamples(coverage) : []),
  ];
  return await writeSamples(path, samples).then(
    () => report,
    (error: unknown) => addMetricsFailure(report, error),
  );
}

/** Adds to a report that its metrics file was not written. An otherwise successful run becomes incomplete. */
function addMetricsFailure<Report extends RunReport<unknown>>(report: Report, error: unknown): Report {
  return {
    ...report,
    status: report.status === 'ok' ? 'incomplete' : report.status,
    details: [...report.details, `The metrics file was not written. ${messageOf(error)}`],
  };
}

function buildCheckSamples(labels: Sample['labels'], status: RunStatus): Sample[] {
  return [
    { gauge: 'status_timestamp_seconds', labels, value: Date.now() / 1000 },
    { gauge: 'status_exit_code', labels, value: exitCodes[status] },
  ];
}

function buildStatusSamples({ context, status, result }: CheckedName): Sample[] {
  const labels = { context };
  if (result === undefined) return buildCheckSamples(labels, status);
  const { jobs, streams } = result;
  const times = streams.filter(({ state }) => state !== 'missing').map(({ takenAt }) => Date.parse(takenAt ?? '') || 0);
  const oldest = times.reduce((min, time) => Math.min(min, time), times[0] ?? 0);
  const hasNeverRun = jobs.length === 0 && streams.every(({ takenAt }) => takenAt === undefined);
  return [
    ...buildCheckSamples(labels, status),
    ...(hasNeverRun ? [{ gauge: 'last_success_timestamp_seconds', labels, value: 0 } as const] : []),
    ...jobs.flatMap((job) => buildJobSamples(context, job)),
    { gauge: 'oldest_stream_timestamp_seconds', labels, value: oldest / 1000 },
    { gauge: 'open_resets', labels, value: streams.filter(({ hasOpenReset }) => hasOpenReset).length },
    ...streams.map(({ name: stream, storedBytes: value }): Sample => ({
      gauge: 'stream_stored_bytes',
      labels: { ...labels, stream },
      value,
    })),
    ...buildDrillSamples(result),
  ];
}

function buildCoverageSamples({ unprotected, problem }: Coverage): Sample[] {
  return [
    ...buildCheckSamples({ check: 'accounts' }, problem === undefined ? 'ok' : 'incomplete'),
    ...unprotected.flatMap(({ id, name, domain }) =>
      buildCheckSamples(
        { account: name, ...(id !== name && { account_id: id }), ...(domain && { domain }) },
        'overdue',
      ),
    ),
  ];
}

async function writeSamples(path: string, samples: readonly Sample[]): Promise<void> {
  const text = formatSamples(samples);
  await overwriteIfDiskFull(path, text, () => replaceFile(path, text, metricsFileMode));
}

function buildJobSamples(context: string, { scope, lastRun, lastSuccess }: JobRecord): Sample[] {
  // Jobs that share a collector need distinct labels.
  const selection = formatScope(scope);
  const labels = { context, ...(selection !== '' && { selection }) };
  return [
    { gauge: 'last_success_timestamp_seconds', labels, value: lastSuccess / 1000 },
    { gauge: 'last_run_timestamp_seconds', labels, value: lastRun.ended / 1000 },
    { gauge: 'last_run_exit_code', labels, value: lastRun.exitCode },
    { gauge: 'last_duration_seconds', labels, value: lastRun.durationMs / 1000 },
    { gauge: 'last_size_bytes', labels, value: lastRun.bytes },
    ...Object.entries(lastRun.outcomes).map(([outcome, value]): Sample => ({
      gauge: 'streams',
      labels: { ...labels, outcome },
      value,
    })),
  ];
}

function buildDrillSamples({ context, lastDrill, lastPassedDrill }: BackupStatus): Sample[] {
  const labels = { context };
  const lastSuccess = Date.parse(lastPassedDrill?.ended ?? '') || 0;
  const samples: Sample[] = [{ gauge: 'last_drill_success_timestamp_seconds', labels, value: lastSuccess / 1000 }];
  if (lastDrill === undefined) return samples;
  return [
    ...samples,
    { gauge: 'last_drill_timestamp_seconds', labels, value: Date.parse(lastDrill.ended) / 1000 },
    { gauge: 'last_drill_exit_code', labels, value: lastDrill.exitCode },
  ];
}

function formatSamples(samples: readonly Sample[]): string {
  const lines = Object.entries(gauges).flatMap(([name, help]) => {
    const rows = samples.filter(({ gauge }) => gauge === name).map((each) => `${formatSeries(each)} ${each.value}`);
    return rows.length === 0 ? [] : [`# HELP ${prefix}${name} ${help}`, `# TYPE ${prefix}${name} gauge`, ...rows];
  });
  return `${lines.join('\n')}\n`;
}

function formatSeries({ gauge, labels }: Sample): string {
  const escape = (text: string) => redactName(text).replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escape(value)}"`);
  return `${prefix}${gauge}{${pairs.join(',')}}`;
}

async function restorePreviousValues(path: string, samples: readonly Sample[]): Promise<void> {
  const lines = (await readSmallFile(path, maxPreviousFileBytes).then(String, () => '')).split('\n');
  for (const sample of samples) {
    const series = `${formatSeries(sample)} `;
    sample.value = Number(lines.find((each) => each.startsWith(series))?.slice(series.length)) || 0;
  }
}
