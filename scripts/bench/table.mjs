/**
 * @typedef {object} Measurement
 * @property {string} workload Workload title.
 * @property {string} server Server version.
 * @property {string} operation
 * @property {string} who
 * @property {number} seconds
 * @property {number} processor CPU time of the implementation in seconds.
 * @property {number} serverProcessor CPU time of the servers in seconds.
 * @property {number | undefined} memory Peak memory in bytes above the idle level.
 * @property {number | undefined} [requests] Number of requests to object storage, if they were counted.
 * @property {number} bytes Total size of all streams.
 */

const header = [
  '',
  'server',
  'ours s',
  'min–max',
  'nats s',
  'min–max',
  'nats ÷ ours',
  'ours ÷ nats',
  'ours MB/s',
  'ours MB over idle',
  'cpu s ours+server',
  'nats+server',
  'requests',
];
const columnWidths = [19, 9, 9, 14, 9, 14, 13, 13, 11, 19, 19, 14, 10];

/**
 * Prints one row per operation, with the median, minimum and maximum time of both implementations.
 * @param {readonly Measurement[]} measurements
 */
export function printTable(measurements) {
  for (const workloadMeasurements of groupMeasurements(measurements, ({ workload }) => workload)) {
    console.log(`\n${workloadMeasurements[0]?.workload}`);
    printLine(header);
    for (const row of summarizeMeasurements(workloadMeasurements)) printLine(formatCells(row));
  }
}

/**
 * Returns one row for each combination of workload, operation and server. Values that were not measured are NaN.
 * @param {readonly Measurement[]} measurements
 */
export function summarizeMeasurements(measurements) {
  return groupMeasurements(measurements, ({ workload, server, operation }) => `${workload} ${operation} ${server}`).map(
    rowOf,
  );
}

/**
 * Groups measurements by key, in order of first appearance.
 * @param {readonly Measurement[]} measurements
 * @param {(each: Measurement) => string} keyOf
 */
function groupMeasurements(measurements, keyOf) {
  return [...Map.groupBy(measurements, keyOf).values()];
}

/** @param {string[]} cells */
function printLine(cells) {
  console.log(cells.map((cell, index) => cell[index < 2 ? 'padEnd' : 'padStart'](columnWidths[index] ?? 0)).join(''));
}

/** @param {readonly Measurement[]} group Measurements of one operation on one server. */
function rowOf(group) {
  const { workload = '', server = '', operation = '', bytes = NaN } = group[0] ?? {};
  const ours = summarizeRuns(group.filter(({ who }) => who !== 'nats'));
  const nats = summarizeRuns(group.filter(({ who }) => who === 'nats'));
  return { workload, server, operation, bytes, ours, nats, ratio: nats.seconds.median / ours.seconds.median };
}

/** @param {readonly Measurement[]} runs */
function summarizeRuns(runs) {
  return {
    seconds: computeMedianAndRange(runs.map(({ seconds }) => seconds)),
    processor: computeMedianAndRange(runs.map(({ processor }) => processor)).median,
    serverProcessor: computeMedianAndRange(runs.map(({ serverProcessor }) => serverProcessor)).median,
    memory: computeMedianAndRange(runs.flatMap(({ memory }) => memory ?? [])).max,
    requests: computeMedianAndRange(runs.flatMap(({ requests }) => requests ?? [])).max,
  };
}

/** @param {ReturnType<typeof rowOf>} row */
function formatCells({ operation, server, bytes, ours, nats, ratio }) {
  return [
    operation,
    server,
    ...[ours, nats].flatMap(({ seconds: { median, min, max } }) => [
      formatNumber(median),
      formatNumberPair(min, '–', max),
    ]),
    formatNumber(ratio),
    formatNumber(1 / ratio),
    formatNumber(operation === 'start' ? NaN : bytes / 1e6 / ours.seconds.median, 0),
    formatNumber(ours.memory / 1e6, 0),
    ...[ours, nats].map(({ processor, serverProcessor }) => formatNumberPair(processor, '+', serverProcessor)),
    formatNumber(ours.requests, 0),
  ];
}

/**
 * @param {number} one
 * @param {string} separator
 * @param {number} other
 */
function formatNumberPair(one, separator, other) {
  return Number.isFinite(one) ? `${formatNumber(one)}${separator}${formatNumber(other)}` : '–';
}

/** @param {readonly number[]} values */
function computeMedianAndRange(values) {
  const sorted = values.toSorted((a, b) => a - b);
  const valueAt = (/** @type {number} */ index) => sorted[index] ?? NaN;
  const middle = sorted.length / 2;
  return {
    median: (valueAt(Math.ceil(middle) - 1) + valueAt(Math.floor(middle))) / 2,
    min: valueAt(0),
    max: valueAt(sorted.length - 1),
  };
}

/**
 * Formats a number, or returns a dash if it was not measured.
 * @param {number} value
 */
function formatNumber(value, digits = 2) {
  return Number.isFinite(value) ? value.toFixed(digits) : '–';
}
