import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listTemporaryFields, withApplyMark, withMark, withoutMark } from '../../../../src/engine/config/fields/marks';
import { listSteps } from '../../../../src/engine/jobs/steps/listSteps';
import { listLimitsAgainstMove } from '../../../../src/engine/jobs/steps/sizeLimits';
import type { Step, StreamChange } from '../../../../src/engine/jobs/steps/step';
import type { StreamConfig } from '../../../../src/engine/model';
import { repositoryRoot } from '../../../support/servers/tools';

const tableFile = join(repositoryRoot, 'test', 'fixtures', 'steps.txt');

const legend = `The steps of each change, by server. A standalone server appears only if a change has nothing to do with replicas.

A request to the stream is named after its purpose. It is followed by its temporary fields in brackets, by = if it has the wanted
configuration, and by ! if it protects ephemeral consumers. wait? is optional, and wait:… excuses offline servers.
`;

const plain = { name: 'S', subjects: ['a'], retention: 'limits', num_replicas: 3 };
const interest = { ...plain, retention: 'interest' };
const single = { ...interest, num_replicas: 1 };
const mirror = { name: 'S', mirror: { name: 'O' }, retention: 'interest', num_replicas: 1 };
const placement = { tags: ['x'] };
const limit = { max_msgs: 100 };
const worker = { durable_name: 'C' };
const filtered = { ...worker, filter_subject: 'a' };
const ephemeral = { hasEphemeralConsumers: true, canHold: true };

type Case = Partial<StreamChange> & Pick<StreamChange, 'live' | 'wanted'>;

const update = (live: StreamConfig, changes: object, facts = {}): Case => ({
  live,
  wanted: { ...live, ...changes },
  ...facts,
});
const create = (wanted: StreamConfig, consumer = worker, facts = {}): Case => ({
  live: undefined,
  wanted,
  consumers: [{ wanted: consumer }],
  ...facts,
});
const finish = (live: StreamConfig, facts = {}): Case => ({ live, wanted: withoutMark(live), ...facts });
const upload = (config: StreamConfig, values: Record<string, string | number>, facts = {}) =>
  finish(withMark('restore', config, values), facts);

const cases: Record<string, Case> = {
  'A new plain stream': create(plain),
  'A new interest stream': create(interest),
  'A new interest mirror': create(mirror),
  'A new interest mirror with a size limit': create({ ...mirror, ...limit }),
  'The same with a filtered consumer': create({ ...mirror, ...limit }, filtered),
  'The same with max_bytes, which the account requires': create({ ...mirror, max_bytes: 1e6 }, filtered, {
    isMaxBytesRequired: true,
  }),
  'A new replicated interest mirror': create({ ...mirror, num_replicas: 3 }),
  'A new interest mirror whose apply was killed before its consumer': finish(
    withApplyMark({ ...mirror, ...limit }, ['retention', 'max_msgs']),
    { consumers: [{ wanted: filtered }] },
  ),
  'A lower limit': update(plain, limit),
  'Lower consumer_limits, with a consumer that exceeds them': update(
    single,
    { consumer_limits: { max_ack_pending: 5 } },
    { consumers: [{ live: { ...worker, max_ack_pending: 9 }, wanted: worker }] },
  ),
  'A move': update(plain, { placement }),
  'A move with a lower limit': update(plain, { placement, ...limit }),
  'A move with a lower limit, of a single replica': update({ ...plain, num_replicas: 1 }, { placement, ...limit }),
  'More replicas with a lower max_age': update(plain, { num_replicas: 5, max_age: 1e9 }),
  'More replicas with a higher limit': update({ ...plain, ...limit }, { num_replicas: 5, max_msgs: 200 }),
  'More replicas for a replicated interest stream': update({ ...interest, ...limit }, { num_replicas: 5 }),
  'The same from two to four': update({ ...interest, num_replicas: 2 }, { num_replicas: 4 }),
  'More replicas with the end of interest retention': update(
    { ...interest, ...limit },
    { num_replicas: 5, retention: 'limits' },
  ),
  'The first replicas of an interest stream': update(single, { num_replicas: 3 }),
  'The same with a size limit': update({ ...single, ...limit }, { num_replicas: 3 }),
  'The same with an ephemeral consumer': update(single, { num_replicas: 3 }, ephemeral),
  'The same with an ephemeral consumer that cannot be held': update(
    single,
    { num_replicas: 3 },
    { hasEphemeralConsumers: true },
  ),
  'The same with the end of interest retention, from one replica': update(single, {
    num_replicas: 3,
    retention: 'limits',
  }),
  'The first replicas of an interest mirror with a size limit': update({ ...mirror, ...limit }, { num_replicas: 3 }),
  'A move of an interest stream': update(interest, { placement }),
  'The same with a size limit that it keeps': update({ ...interest, ...limit }, { placement }),
  'The same with discard "new"': update({ ...interest, ...limit, discard: 'new' }, { placement }),
  'The same with a size limit that it loses': update({ ...interest, ...limit }, { placement, max_msgs: -1 }),
  'The same with a size limit that it gains': update(interest, { placement, ...limit }),
  'The same with a size limit, down to one replica': update({ ...interest, ...limit }, { placement, num_replicas: 1 }),
  'A move with the end of interest retention': update(interest, { placement, retention: 'limits' }),
  'The same with a new size limit': update(interest, { placement, retention: 'limits', ...limit }),
  'The start of interest retention, with an ephemeral consumer': update(plain, { retention: 'interest' }, ephemeral),
  'The same with another subject': update(plain, { retention: 'interest', subjects: ['b'] }, ephemeral),
  'An upload with a temporary limit': upload({ ...single, max_msg_size: 5 }, { max_msg_size: 9 }),
  'An upload with temporary retention': upload(single, { retention: 'limits' }),
  'The same with all replicas': upload(interest, { retention: 'limits' }),
  'An upload of a mirror with a lifted limit': upload({ ...mirror, ...limit }, { retention: 'limits', max_msgs: -1 }),
};

function toCell(step: Step, wanted: StreamConfig | undefined): string {
  if (step.kind === 'wait') return `wait${step.isOptional ? '?' : ''}${step.until ? `:${step.until}` : ''}`;
  if (step.kind !== 'stream') return step.kind;
  const temporary = listTemporaryFields(step.config).join();
  return `${step.purpose}${temporary && `[${temporary}]`}${step.config === wanted ? '=' : ''}${step.protectsConsumers ? '!' : ''}`;
}

function buildRows(input: Case): string {
  const isSingle = [input.live, input.wanted].every((each) => !each?.placement && (each?.num_replicas ?? 1) === 1);
  const rows = [...(isSingle ? ['standalone'] : []), '2.10', '2.12', '2.14', '2.15'].map((server) => {
    const facts = { version: isNaN(Number(server)) ? '2.15.4' : `${server}.15`, clustered: server !== 'standalone' };
    const change = {
      consumers: [],
      liveConsumers: [],
      hasEphemeralConsumers: false,
      hasDownServer: false,
      canClose: true,
      ...facts,
      ...input,
    };
    const isRefused =
      change.live && change.wanted && listLimitsAgainstMove(change.live, change.wanted, facts).length > 0;
    return {
      server,
      cells: isRefused
        ? 'refused'
        : listSteps(change)
            .map((step) => toCell(step, change.wanted))
            .join(' '),
    };
  });
  return [...Map.groupBy(rows, ({ cells }) => cells)]
    .map(
      ([cells, group]) =>
        `  ${(group.length === rows.length ? 'all' : group.map(({ server }) => server).join(' ')).padEnd(21)}${cells}\n`,
    )
    .join('');
}

describe('the steps of a change', () => {
  it('are those in the table for every change and server', () => {
    const table =
      legend +
      Object.entries(cases)
        .map(([name, input]) => `\n${name}\n${buildRows(input)}`)
        .join('');
    // Review the file's diff afterward, because it lists every situation that a changed rule reaches.
    if (process.env['JETSTREAM_TEST_UPDATE_TABLE']) writeFileSync(tableFile, table);
    assert.equal(table, readFileSync(tableFile, 'utf8'));
  });
});
