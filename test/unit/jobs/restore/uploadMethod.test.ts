import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chooseUploadMethod } from '../../../../src/engine/jobs/restore/plan/chooseUploadMethod';
import type {
  PlannedUpload,
  UploadConditions,
  UploadMethod,
} from '../../../../src/engine/jobs/restore/plan/restorePlan';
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
  needsOneIdentity?: true;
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
  'one identity': { needsOneIdentity: true },
  'durable, one identity': { consumers: [durable], needsOneIdentity: true },
};

const conditions: Record<string, Partial<UploadConditions>> = {
  usual: {},
  repair: { operation: 'repair' },
  swap: { operation: 'swap' },
  'swap, no fence': { operation: 'swap', hasFenceObstacle: true },
  'no fence': { hasFenceObstacle: true },
  'no update': { isUpdateDenied: true, hasClosingObstacle: true },
  'no scale-up': { hasScaleUpObstacle: true },
  'no hold': { hasHoldObstacle: true },
  'max_bytes required': { isMaxBytesRequired: true },
};

/** `S` is a standalone server, and `R1` and `R3` are the replicas in a cluster. A version has the patch number 11 unless it states one. */
const targets = [
  ...['S 2.9 v1', 'S 2.12 v1', 'S 2.14 v1', 'S 2.15 v1', 'S 2.15 v2', 'R1 2.9 v1', 'R1 2.14 v1', 'R1 2.15 v2'],
  ...['R3 2.9 v1', 'R3 2.10 v1', 'R3 2.14.4 v1', 'R3 2.14 v1', 'R3 2.15 v2'],
];

const legend = `How a stream is uploaded, by its consumers and its target. It has interest retention unless its heading names another.
G: under a SwapGuard; C: closed; 1: one replica first; D: declared again; L: temporary limits retention;
U: size limits lifted; E: explicit replicas for ephemeral consumers.
The remaining risks are !p for published messages, !c for the first copies, and !a for all copies because the hold is impossible.
`;

function decide(stream: object, backup: Backup, changes: Partial<UploadConditions>, target: string): UploadMethod {
  const [kind = '', version = '', format] = target.split(' ');
  const { consumers = [], omitted = [], messages = 1, expiring, needsOneIdentity } = backup;
  const upload = {
    config: { name: 'ORDERS', retention: 'interest', num_replicas: kind === 'R3' ? 3 : 1, ...stream },
    summary: { format, messages, firstSeq: 1n, consumers, expiring },
    source: { missingConsumers: omitted },
    needsOneIdentity,
  } as unknown as PlannedUpload;
  const server = {
    rules: serverRules(version.split('.').length === 3 ? version : `${version}.11`),
    clustered: kind !== 'S',
  };
  return chooseUploadMethod(upload, { ...server, operation: 'restore', ...changes });
}

function toCell({ temporaryRetention, risks, ...method }: UploadMethod): string {
  const marks = [
    method.isGuarded && 'G',
    method.isClosed && 'C',
    method.hasOneReplicaFirst && '1',
    method.isDeclaredAgain && 'D',
    temporaryRetention && 'L',
    method.liftedLimits.length > 0 && 'U',
    method.ephemeralReplicas && 'E',
    risks.published && '!p',
    risks.copied && (risks.copied === 'all' ? '!a' : '!c'),
  ];
  return marks.filter(Boolean).join('') || '-';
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
  const toColumns = (cells: string[]) =>
    `    ${cells.map((cell, index) => cell.padEnd(targets[index]!.length + 1)).join('')}`;
  const buildRows = (stream: object, backup: Backup) =>
    groupByResult(conditions, (changes) =>
      toColumns(targets.map((target) => toCell(decide(stream, backup, changes, target)))),
    )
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

  it('never gains limits retention by losing its closing', () => {
    for (const stream of Object.values(streams))
      for (const [name, backup] of Object.entries(backups))
        for (const target of targets) {
          const isRelaxed = (hasClosingObstacle: boolean) =>
            decide(stream, backup, { hasClosingObstacle }, target).temporaryRetention !== undefined;
          assert.ok(isRelaxed(false) || !isRelaxed(true), `${JSON.stringify(stream)}, ${name}, ${target}`);
        }
  });
});
