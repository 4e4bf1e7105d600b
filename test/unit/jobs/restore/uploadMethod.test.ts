import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findRelaxedLimits } from '../../../../src/engine/jobs/restore/checks/findRelaxedLimits';
import {
  dependsOnInterest,
  mayDiscardNewMessages,
  needsSingleReplica,
} from '../../../../src/engine/jobs/restore/plan/planClosedSwap';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { acceptsPublishes, buildCopiedMessageWarnings } from '../../../../src/engine/jobs/safety/intakeWarnings';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { repositoryRoot } from '../../../support/servers/tools';

const tableFile = join(repositoryRoot, 'test', 'fixtures', 'uploadMethods.txt');

const position = { redelivered: 0, ackPending: 0, ackFloor: { stream: 1n } };
const toConsumer = (config: object, changes = {}) => ({ name: 'c', config, position: { ...position, ...changes } });
const durable = toConsumer({ durable_name: 'worker' });
const named = toConsumer({ name: 'watcher' });
const filtered = toConsumer({ durable_name: 'eu', filter_subject: 'orders.eu' });
const failing = toConsumer({ durable_name: 'worker', max_deliver: 3 }, { redelivered: 1 });
const sourcing = toConsumer({ durable_name: 'JS_SRC_COPY_abc', sourcing: true });
const repeat = (count: number, consumer: object) => Array.from({ length: count }, () => consumer);

const subjects = ['orders.*'];
const origin = { name: 'ORIGIN' };
const streams = {
  subjects: { subjects },
  mirror: { mirror: origin },
  'mirror, max_msgs': { mirror: origin, max_msgs: 100 },
  'mirror, max_bytes': { mirror: origin, max_bytes: 100 },
  'mirror, per subject': { mirror: origin, max_msgs_per_subject: 1 },
  'sources, subjects': { sources: [origin], subjects },
  'sources, subjects, max': { sources: [origin], subjects, max_msgs: 100 },
  sealed: { sources: [origin], subjects, sealed: true },
  'limits retention': { subjects, retention: 'limits' },
  'work queue': { subjects, retention: 'workqueue' },
};

interface Backup {
  consumers?: object[];
  omitted?: object[];
  messages?: number;
  expiring?: number;
}
const backups: Record<string, Backup> = {
  'no consumer': {},
  durable: { consumers: [durable] },
  named: { consumers: [named] },
  'durable, named': { consumers: [durable, named] },
  filtered: { consumers: [durable, filtered] },
  '20 filtered': { consumers: repeat(20, filtered) },
  '21 filtered': { consumers: repeat(21, filtered) },
  '21 durable': { consumers: repeat(21, durable) },
  'omitted durable': { omitted: [durable] },
  'omitted named': { omitted: [named] },
  'omitted filtered': { omitted: [filtered] },
  'durable, omitted': { consumers: [durable], omitted: [durable] },
  'durable, omitted, empty': { consumers: [durable], omitted: [durable], messages: 0 },
  'named, omitted': { consumers: [named], omitted: [durable] },
  'failed job': { consumers: [failing] },
  'inactive TTL': { consumers: [durable], expiring: 1 },
  "follower's consumer": { consumers: [durable, sourcing] },
};

const usual = {
  operation: 'restore' as 'restore' | 'repair' | 'swap',
  canUpdate: true,
  canClose: true,
  canFence: true,
  canScaleUp: true,
  hasRoomForCopies: false,
};
const conditions: Record<string, Partial<typeof usual>> = {
  usual: {},
  repair: { operation: 'repair' },
  swap: { operation: 'swap' },
  'swap, no fence': { operation: 'swap', canFence: false },
  'no fence': { canFence: false },
  'no update': { canUpdate: false, canClose: false },
  'no scale-up': { canScaleUp: false },
  room: { hasRoomForCopies: true },
};

/** `S` is a standalone server, and `R1` and `R3` are the replicas in a cluster. */
const targets = [
  ...['S 2.9 v1', 'S 2.12 v1', 'S 2.14 v1', 'S 2.15 v1', 'S 2.15 v2', 'R1 2.9 v1', 'R1 2.14 v1', 'R1 2.15 v2'],
  ...['R3 2.9 v1', 'R3 2.10 v1', 'R3 2.14 v1', 'R3 2.15 v2'],
];

const legend = `How a stream is uploaded, by its consumers and its target. It has interest retention unless its heading names another.
G: under a SwapGuard; C: closed; 1: one replica first; D: declared again; L: temporary limits retention.
The remaining risks are !p for published messages and !c for copied ones.
`;

function decide(stream: object, backup: Backup, changes: object, target: string): string {
  const [kind = '', version = '', format] = target.split(' ');
  const { consumers = [], omitted = [], messages = 1, expiring } = backup;
  const facts = { ...usual, ...changes };
  const server = { rules: serverRules(`${version}.11`), clustered: kind !== 'S' };
  const isFollowed = !server.clustered && format === 'v1' && consumers.includes(sourcing);
  const upload = {
    config: { name: 'ORDERS', retention: 'interest', num_replicas: kind === 'R3' ? 3 : 1, ...stream },
    summary: { format, messages, firstSeq: 1n, consumers, expiring },
    source: { missingConsumers: omitted },
    keepsRetention: !facts.canUpdate && !isFollowed,
    hasRoomForCopies: facts.hasRoomForCopies,
  } as unknown as PlannedUpload;
  const { config } = upload;
  const isFollower = buildCopiedMessageWarnings(config).length > 0;
  const canClose = facts.canClose && server.rules.supportsClosedUpload && !isFollower && acceptsPublishes(config);
  const isAtRisk = needsSingleReplica(upload) || dependsOnInterest(upload);
  const isRequired = facts.operation === 'swap' || (facts.operation === 'repair' && isAtRisk);
  const mayDiscard = mayDiscardNewMessages(server, upload);
  const isGuarded = isRequired || (mayDiscard && canClose && facts.canFence);
  const isClosed = isGuarded && canClose;
  const isSingle = isClosed && facts.canScaleUp && needsSingleReplica(upload);
  const sent = { ...upload, config: isSingle ? { ...config, num_replicas: 1 } : config };
  const limits = findRelaxedLimits({ ...sent, missingConsumers: upload.source.missingConsumers }, server);
  const marks = {
    G: isGuarded,
    C: isClosed,
    '1': isSingle,
    D: isSingle && config.retention === 'interest' && server.rules.crashUndoesInterestScaleUp,
    L: limits.some(({ field }) => field === 'retention'),
    '!p': mayDiscard && !isClosed && acceptsPublishes(config),
    '!c': mayDiscard && isFollower,
  };
  return [...'GC1DL', '!p', '!c'].filter((mark) => marks[mark as keyof typeof marks]).join('') || '-';
}

/** Returns each distinct result, with the names of the inputs that lead to it. */
function groupByResult<T>(inputs: Record<string, T>, evaluate: (input: T) => string): [string, string][] {
  const names = new Map<string, string[]>();
  for (const [name, input] of Object.entries(inputs)) {
    const result = evaluate(input);
    names.set(result, [...(names.get(result) ?? []), name]);
  }
  return [...names].map(([result, each]) => [each.join(' | '), result]);
}

function buildTable(): string {
  const toColumns = (cells: string[]) => `    ${cells.map((cell) => cell.padEnd(11)).join('')}`;
  const buildRows = (stream: object, backup: Backup) =>
    groupByResult(conditions, (changes) => toColumns(targets.map((target) => decide(stream, backup, changes, target))))
      .map(([names, cells], index) => `${cells}${index === 0 ? 'otherwise' : names}\n`)
      .join('');
  const sections = Object.entries(streams).flatMap(([name, stream]) => [
    `\nStream: ${name}\n${toColumns(targets)}Condition\n`,
    ...groupByResult(backups, (backup) => buildRows(stream, backup)).map(([names, rows]) => `  ${names}\n${rows}`),
  ]);
  return [legend, ...sections].join('');
}

describe('the method of an upload', () => {
  it('is the one in the table for every stream, backup, condition and target', () => {
    const table = buildTable();
    // Review the file's diff afterward, because it lists every situation that a changed rule reaches.
    if (process.env['JETSTREAM_TEST_UPDATE_TABLE']) writeFileSync(tableFile, table);
    assert.equal(table, readFileSync(tableFile, 'utf8'));
  });
});
