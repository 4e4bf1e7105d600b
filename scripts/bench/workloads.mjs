/**
 * The data to back up and restore, and the network conditions.
 * @typedef {object} Workload
 * @property {string} id Value for `--only`.
 * @property {string} title
 * @property {number} streams
 * @property {number} messages Number of messages in each stream.
 * @property {number} messageSize Size of each message body in bytes.
 * @property {number} roundTripMs Added round-trip latency. 0 means plain loopback.
 * @property {boolean} cluster Whether to use three servers instead of one.
 * @property {boolean} inQuick Whether `--quick` includes the workload.
 * @property {boolean} [onlyByName] Whether the workload runs only if `--only` names it.
 * @property {number} [growth] If set, time increments. Before each, the streams grow by this fraction of their size.
 * @property {boolean} [uploads] Whether to time only an encrypted backup to object storage.
 * @property {boolean} [filters] Whether to also time a restore that drops the last tenth of the messages.
 */

/** @type {Workload[]} */
export const workloads = [
  {
    id: 'many-far',
    title: '300 streams of 20 messages, 40 ms round trip',
    streams: 300,
    messages: 20,
    messageSize: 256,
    roundTripMs: 40,
    cluster: false,
    inQuick: true,
  },
  {
    id: 'many-far-cluster',
    title: '300 streams of 20 messages in a cluster, 40 ms round trip',
    streams: 300,
    messages: 20,
    messageSize: 256,
    roundTripMs: 40,
    cluster: true,
    inQuick: false,
  },
  {
    id: 'many',
    title: '300 streams of 20 messages, loopback',
    streams: 300,
    messages: 20,
    messageSize: 256,
    roundTripMs: 0,
    cluster: false,
    inQuick: true,
  },
  {
    id: 'few',
    title: '20 streams of 20 messages, loopback',
    streams: 20,
    messages: 20,
    messageSize: 256,
    roundTripMs: 0,
    cluster: false,
    inQuick: true,
  },
  {
    id: 'big',
    title: 'one stream of 1.1 GB, loopback',
    streams: 1,
    messages: 1_000_000,
    messageSize: 1024,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
  },
  {
    id: 'filtered',
    title: 'one stream of 1.1 GB, restored with and without a filter, loopback',
    streams: 1,
    messages: 1_000_000,
    messageSize: 1024,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
    filters: true,
    onlyByName: true,
  },
  {
    id: 'filtered-small',
    title: 'one stream of 1 GB in 128-byte messages, restored with and without a filter, loopback',
    streams: 1,
    messages: 6_000_000,
    messageSize: 128,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
    filters: true,
    onlyByName: true,
  },
  {
    id: 'encrypted-s3',
    title: 'one stream of 1.1 GB, encrypted, to S3 on loopback',
    streams: 1,
    messages: 1_000_000,
    messageSize: 1024,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
    uploads: true,
    onlyByName: true,
  },
  {
    id: 'encrypted-s3-small',
    title: 'one stream of 55 MB, encrypted, to S3 on loopback',
    streams: 1,
    messages: 50_000,
    messageSize: 1024,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
    uploads: true,
    onlyByName: true,
  },
  {
    id: 'huge',
    title: 'one stream of 10 GB, loopback',
    streams: 1,
    messages: 9_500_000,
    messageSize: 1024,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
    onlyByName: true,
  },
  {
    id: 'far',
    title: 'one stream of 60 MB, 40 ms round trip',
    streams: 1,
    messages: 60_000,
    messageSize: 960,
    roundTripMs: 40,
    cluster: false,
    inQuick: true,
  },
  {
    id: 'increments',
    title: 'one stream of 1.1 GB that grows by 1% before each increment, loopback',
    streams: 1,
    messages: 1_000_000,
    messageSize: 1024,
    roundTripMs: 0,
    cluster: false,
    inQuick: false,
    growth: 0.01,
  },
  {
    id: 'unchanged-far',
    title: '300 unchanged streams of 1 MB, 40 ms round trip',
    streams: 300,
    messages: 1000,
    messageSize: 960,
    roundTripMs: 40,
    cluster: false,
    inQuick: false,
    growth: 0,
  },
];
