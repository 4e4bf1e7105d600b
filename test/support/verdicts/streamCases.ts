import type { JsonObject, StreamConfig } from '../../../src/engine/model';
import { createCaseBuilders, hour, none, second } from './changes';
import type { VerdictCase } from './predictionChecker';

const { change: changeCase, walk: transitionCases, wrong: invalidValueCases } = createCaseBuilders('stream');

const notIntegers = ['x', 1.5, true, 2n ** 70n, []];
const limitFieldCases = (field: string) => [
  ...transitionCases(field, [none, 10, 20, 5, -1, 0, 7, -5, 8, none, -5, none]),
  ...invalidValueCases(field, notIntegers),
];
const booleanFieldCases = (field: string, base: JsonObject = {}) => [
  ...transitionCases(field, [none, true, true, false, false, none, true, none], base),
  ...invalidValueCases(field, ['x', 1, []]),
];

const origin: StreamConfig = { name: 'NAME_O', subjects: ['NAME_O.>'], storage: 'memory' };
const directGetStream: StreamConfig = { name: 'NAME_D', subjects: ['NAME_D.>'], storage: 'memory', allow_direct: true };
const also = [origin, directGetStream];
const withoutSubjects = (config: JsonObject): JsonObject => ({ subjects: [], ...config });
const mirror = (overrides: JsonObject = {}) => withoutSubjects({ mirror: { name: 'NAME_O', ...overrides } });
const sources = (...list: JsonObject[]) => withoutSubjects({ sources: list });
const externalApi = { api: '$JS.there.API', deliver: 'deliver.here' };

/** Test cases that change each stream configuration field, grouped by field. */
export const streamCases: VerdictCase[] = [
  changeCase('name', {}, { name: 'NAME_X' }),
  ...transitionCases('description', [none, 'one', 'two', '', 'three', none, 'x'.repeat(4097)]),
  ...invalidValueCases('description', [7, {}]),

  ...transitionCases('subjects', [
    none,
    ['NAME.a'],
    ['NAME.b', 'NAME.c'],
    ['NAME.c', 'NAME.b'],
    [],
    ['NAME'],
    ['NAME.*.x'],
  ]),
  ...transitionCases('subjects', [['NAME.a'], ['NAME.a', 'NAME.*'], ['NAME.a'], ['NAME.a', 'NAME.a']]),
  ...invalidValueCases('subjects', ['NAME', [7], ['NAME..x'], ['NAME.>.x'], [''], ['NAME x'], ['NAME.a', 'NAME.>']]),
  changeCase('subjects', {}, { subjects: ['NAME_O.x'] }, { also }),
  changeCase('subjects', {}, { subjects: ['NAME_O'] }, { also }),
  ...invalidValueCases('subjects', [
    ['$JS.API.NAME'],
    ['$JS.NAME'],
    ['$SYS.NAME'],
    ['$JS.EVENT.NAME'],
    ['$SYS.ACCOUNT.NAME'],
    ['$NRG.NAME'],
  ]),
  ...invalidValueCases('subjects', [['$SYS.NAME'], ['$JSC.NAME']], { no_ack: true }),
  changeCase('subjects', {}, { subjects: ['>'] }, { alone: true }),
  changeCase('subjects', { no_ack: true }, { no_ack: true, subjects: ['>'] }, { alone: true }),
  changeCase('subjects', { no_ack: true, subjects: ['>'] }, { subjects: ['>'] }, { alone: true }),

  ...transitionCases('retention', [
    none,
    'limits',
    'interest',
    'limits',
    'workqueue',
    'limits',
    none,
    'interest',
    'workqueue',
    'interest',
    none,
  ]),
  ...invalidValueCases('retention', ['bogus', 7, 'LIMITS', '']),
  ...limitFieldCases('max_consumers'),
  ...limitFieldCases('max_msgs'),
  ...transitionCases('max_msgs', [none, 9007199254740993n, 9223372036854775807n]),
  ...limitFieldCases('max_bytes'),
  ...limitFieldCases('max_msgs_per_subject'),
  ...limitFieldCases('max_msg_size'),
  ...invalidValueCases('max_msg_size', [2147483648, 2147483647]),
  ...transitionCases('max_age', [none, hour, 2 * hour, 60 * second, 0, hour, none, second, none, -1, none]),
  ...invalidValueCases('max_age', ['1h', 50_000_000, 100_000_000, -hour, 1.5, 2n ** 70n]),
  ...transitionCases('max_age', [2 * hour, hour, 30 * 60 * second], { duplicate_window: hour }),
  ...transitionCases('max_age', [2 * hour, hour, 0], { sealed: false }),
  ...transitionCases('discard', [none, 'new', 'old', 'new', none]),
  ...invalidValueCases('discard', ['bogus', true, '']),
  ...transitionCases('discard', ['new', 'old'], { discard_new_per_subject: true, max_msgs_per_subject: 1 }),
  ...transitionCases('storage', [none, 'file', 'memory', 'memory', 'file', none, 'memory', none]),
  ...invalidValueCases('storage', ['disk', 1, '']),
  ...transitionCases('num_replicas', [none, 1, 0, 1, 3, 1, none, 2]),
  ...invalidValueCases('num_replicas', [6, -1, 'x', 1.5]),
  ...booleanFieldCases('no_ack'),
  ...transitionCases('template_owner', [none, 'someone', none]),
  ...invalidValueCases('template_owner', [7]),

  ...transitionCases('duplicate_window', [none, hour, 2 * hour, 0, hour, none, 120 * second]),
  ...transitionCases('duplicate_window', [none, 60 * second, 2 * hour, none, 0], { max_age: hour }),
  ...invalidValueCases('duplicate_window', [-1, 1000, 'x', 1.5]),
  ...transitionCases('duplicate_window', [none, hour, none, 0], sources({ name: 'NAME_O' }), { also }),
  ...transitionCases('duplicate_window', [none, hour, none], mirror(), { also }),

  ...transitionCases('placement', [
    none,
    { tags: ['a'] },
    { tags: ['b', 'a'] },
    { tags: ['a', 'b'] },
    { cluster: 'C' },
    {},
    { tags: [] },
    none,
    { cluster: '' },
    null,
  ]),
  ...invalidValueCases('placement', [
    'x',
    { tags: 'x' },
    { cluster: 7 },
    { preferred: 'server' },
    { preferred: '' },
    { bogus: 1 },
  ]),

  changeCase('mirror', {}, mirror(), { also }),
  changeCase('mirror', mirror(), {}, { also }),
  changeCase('mirror', mirror(), { subjects: [] }, { also }),
  changeCase('mirror', mirror(), withoutSubjects({ mirror: { name: 'NAME_D' } }), { also }),
  changeCase('mirror', mirror(), mirror({ filter_subject: 'NAME_O.a' }), { also }),
  changeCase('mirror', mirror({ filter_subject: 'NAME_O.a' }), mirror({ filter_subject: 'NAME_O.b' }), { also }),
  changeCase('mirror', mirror(), mirror({ filter_subject: 'other' }), { also }),
  changeCase('mirror', mirror(), mirror({ filter_subject: 'NAME_O..a' }), { also }),
  changeCase('mirror', mirror({ opt_start_seq: 5 }), mirror({ opt_start_seq: 6 }), { also }),
  changeCase(
    'mirror',
    mirror({ opt_start_time: '2030-01-01T00:00:00Z' }),
    mirror({ opt_start_time: '2030-01-01T01:00:00+01:00' }),
    { also },
  ),
  changeCase('mirror', mirror(), mirror({ opt_start_time: 'noon' }), { also }),
  changeCase('mirror', mirror(), mirror({ subject_transforms: [{ src: 'NAME_O.>', dest: 'x.>' }] }), { also }),
  changeCase('mirror', mirror(), mirror({ subject_transforms: [{ src: 'NAME_O.>', dest: 'x' }] }), { also }),
  changeCase(
    'mirror',
    mirror(),
    mirror({ filter_subject: 'NAME_O.a', subject_transforms: [{ src: 'NAME_O.>', dest: 'x.>' }] }),
    { also },
  ),
  changeCase(
    'mirror',
    mirror({ external: externalApi }),
    mirror({ external: { ...externalApi, deliver: 'deliver.there' } }),
    {
      also,
    },
  ),
  changeCase('mirror', mirror(), mirror({ external: { ...externalApi, api: '$JS.API' } }), { also }),
  changeCase('mirror', mirror(), mirror({ external: { api: 'a.*', deliver: 'b' } }), { also }),
  changeCase('mirror', mirror(), mirror({ consumer: { name: 'M', deliver_subject: 'to.M' } }), { also }),
  changeCase('mirror', mirror(), mirror({ consumer: { name: 'M', deliver_subject: '' } }), { also }),
  changeCase('mirror', {}, { mirror: { name: 'NAME_O' } }, { also }),
  changeCase('mirror', {}, withoutSubjects({ mirror: { name: 'NAME_O' }, sources: [{ name: 'NAME_D' }] }), { also }),
  changeCase('mirror', {}, withoutSubjects({ mirror: { name: 'NAME_O' }, first_seq: 5 }), { also }),
  changeCase('mirror', {}, withoutSubjects({ mirror: { name: 'NAME_O' }, subject_delete_marker_ttl: hour }), { also }),
  ...['allow_msg_counter', 'allow_atomic', 'allow_msg_schedules', 'allow_batched'].map((field) =>
    changeCase('mirror', mirror(), { ...mirror(), [field]: true }, { also }),
  ),
  changeCase('mirror', {}, withoutSubjects({ mirror: { name: 'a.b' } })),
  changeCase('mirror', {}, withoutSubjects({ mirror: { name: 'NAME' } })),
  changeCase('mirror', {}, withoutSubjects({ mirror: { name: 'NOT_THERE' } })),
  changeCase('mirror', {}, withoutSubjects({ mirror: 'NAME_O' }), { also }),
  changeCase('mirror', mirror(), { ...mirror(), max_msg_size: 10 }, { also: [{ ...origin, max_msg_size: 100 }] }),

  changeCase('sources', {}, { sources: [{ name: 'NAME_O' }] }, { also }),
  changeCase(
    'sources',
    { sources: [{ name: 'NAME_O' }] },
    { sources: [{ name: 'NAME_O' }, { name: 'NAME_D' }] },
    { also },
  ),
  changeCase(
    'sources',
    { sources: [{ name: 'NAME_O' }, { name: 'NAME_D' }] },
    { sources: [{ name: 'NAME_D' }] },
    { also },
  ),
  changeCase('sources', { sources: [{ name: 'NAME_O' }] }, {}, { also }),
  changeCase('sources', sources({ name: 'NAME_O' }), { subjects: [] }, { also }),
  changeCase('sources', sources({ name: 'NAME_O' }), sources({ name: 'NAME_O', filter_subject: 'NAME_O.a' }), { also }),
  changeCase('sources', sources({ name: 'NAME_O' }), sources({ name: 'NAME_O', filter_subject: 'other' }), { also }),
  changeCase('sources', sources({ name: 'NAME_O' }), sources({ name: 'NAME_O', filter_subject: 'a..b' }), { also }),
  changeCase('sources', sources({ name: 'NAME_O' }), sources({ name: 'NAME_O', opt_start_seq: 5 }), { also }),
  changeCase('sources', sources({ name: 'NAME_O' }), sources({ name: 'NAME_O' }, { name: 'NAME_O' }), { also }),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O' }, { name: 'NAME_O', filter_subject: 'NAME_O.a' }),
    { also },
  ),
  changeCase('sources', sources({ name: 'NAME_O' }), sources({ name: 'NAME_O', external: externalApi }), { also }),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O', external: { ...externalApi, api: '$JS.API' } }),
    { also },
  ),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O', subject_transforms: [{ src: 'NAME_O.*', dest: 'x.$1' }] }),
    { also },
  ),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O', subject_transforms: [{ src: 'NAME_O.*', dest: 'x.$2' }] }),
    { also },
  ),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O', filter_subject: 'NAME_O.a', subject_transforms: [{ src: 'NAME_O.*', dest: 'x.$1' }] }),
    { also },
  ),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({
      name: 'NAME_O',
      subject_transforms: [
        { src: 'NAME_O.>', dest: '' },
        { src: 'NAME_O.a', dest: '' },
      ],
    }),
    { also },
  ),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O', consumer: { name: 'M', deliver_subject: 'to.M' } }),
    { also },
  ),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    sources({ name: 'NAME_O', opt_start_seq: 5, consumer: { name: 'M', deliver_subject: 'to.M' } }),
    { also },
  ),
  changeCase('sources', {}, sources({ name: 'a.b' })),
  changeCase('sources', {}, sources({ name: 'NAME' })),
  changeCase(
    'sources',
    {},
    { sources: [{ name: 'NAME_S' }] },
    { also: [{ name: 'NAME_S', subjects: ['NAME_S'], sources: [{ name: 'NAME' }] }] },
  ),
  changeCase('sources', {}, sources({ name: 'NAME_O', bogus: 1 }), { also }),
  changeCase('sources', {}, { sources: {} }),
  changeCase('sources', {}, { ...sources({ name: 'NAME_O' }), allow_msg_schedules: true }, { also }),
  changeCase(
    'sources',
    sources({ name: 'NAME_O' }),
    { ...sources({ name: 'NAME_O' }), max_msg_size: 10 },
    { also: [{ ...origin, max_msg_size: 100 }] },
  ),

  ...transitionCases('compression', [none, 's2', 'none', 's2', none]),
  ...invalidValueCases('compression', ['gzip', true, '']),
  ...transitionCases('first_seq', [none, 10, 20, none, 0]),
  ...invalidValueCases('first_seq', [-1, 'x', 1.5]),
  ...transitionCases('subject_transform', [
    none,
    { src: 'NAME.>', dest: 'x.>' },
    { src: 'NAME.>', dest: 'y.>' },
    none,
    { src: '', dest: '' },
    { dest: 'z.>' },
    null,
  ]),
  ...invalidValueCases('subject_transform', [
    { src: 'a..b', dest: 'x' },
    { src: 'a.*', dest: 'x.*' },
    { src: 'a.>', dest: 'x' },
    { src: 'a.*', dest: 'x.$2' },
    { src: 'a.*', dest: 'x.{{wildcard(1)}}' },
    'x',
  ]),
  ...transitionCases('republish', [
    none,
    { src: 'NAME.>', dest: 'again.>' },
    { src: 'NAME.>', dest: 'more.>' },
    { src: 'NAME.>', dest: 'more.>', headers_only: true },
    none,
    { dest: 'again.>' },
    { src: '>', dest: 'again.>' },
    null,
  ]),
  ...invalidValueCases('republish', [
    { src: 'NAME.>', dest: 'NAME.again.>' },
    { src: 'other', dest: 'again' },
    { src: 'NAME.>', dest: 'again' },
    { src: 'NAME.*', dest: 'again.*' },
    { src: '>', dest: '>' },
    {},
    7,
  ]),
  changeCase(
    'republish',
    { subject_transform: { src: 'NAME.>', dest: 'NAME_T.>' } },
    { subject_transform: { src: 'NAME.>', dest: 'NAME_T.>' }, republish: { src: '>', dest: '>' } },
  ),
  ...booleanFieldCases('allow_direct'),
  ...booleanFieldCases('mirror_direct'),
  ...booleanFieldCases('mirror_direct', mirror()).map((each) => ({ ...each, also })),
  ...booleanFieldCases('mirror_direct', withoutSubjects({ mirror: { name: 'NAME_D' } })).map((each) => ({
    ...each,
    also,
  })),
  ...booleanFieldCases('mirror_direct', withoutSubjects({ mirror: { name: 'NAME_D', external: externalApi } })).map(
    (each) => ({
      ...each,
      also,
    }),
  ),
  ...booleanFieldCases('discard_new_per_subject'),
  ...booleanFieldCases('discard_new_per_subject', { discard: 'new' }),
  ...booleanFieldCases('discard_new_per_subject', { discard: 'new', max_msgs_per_subject: 1 }),
  ...booleanFieldCases('sealed'),
  ...buildSealedStreamCases(),
  ...booleanFieldCases('deny_delete'),
  ...booleanFieldCases('deny_purge'),
  ...booleanFieldCases('deny_purge', { allow_rollup_hdrs: true }),
  ...booleanFieldCases('deny_purge', { subject_delete_marker_ttl: hour }),
  ...booleanFieldCases('allow_rollup_hdrs'),
  ...booleanFieldCases('allow_rollup_hdrs', { deny_purge: true }),
  ...booleanFieldCases('allow_rollup_hdrs', { subject_delete_marker_ttl: hour }),
  ...booleanFieldCases('allow_rollup_hdrs', { allow_msg_schedules: true }),

  ...transitionCases('consumer_limits', [
    none,
    { max_ack_pending: 10 },
    { max_ack_pending: 5, inactive_threshold: hour },
    {},
    { inactive_threshold: hour },
    none,
    { max_ack_pending: -1 },
  ]),
  ...invalidValueCases('consumer_limits', [7, { max_ack_pending: 'x' }, { inactive_threshold: -1 }, { bogus: 1 }]),
  ...booleanFieldCases('allow_msg_ttl'),
  ...booleanFieldCases('allow_msg_ttl', { subject_delete_marker_ttl: hour }),
  ...transitionCases('subject_delete_marker_ttl', [none, hour, 2 * hour, 0, hour, none, second]),
  ...invalidValueCases('subject_delete_marker_ttl', [-1, 1000, 'x']),
  ...transitionCases('subject_delete_marker_ttl', [none, hour], { deny_purge: true }),
  ...booleanFieldCases('allow_msg_counter'),
  ...['discard', 'allow_msg_ttl', 'allow_msg_schedules', 'retention', 'subject_delete_marker_ttl'].map((field) => {
    const values: JsonObject = { discard: 'new', retention: 'interest', subject_delete_marker_ttl: hour };
    return changeCase(
      'allow_msg_counter',
      { allow_msg_counter: true },
      { allow_msg_counter: true, [field]: values[field] ?? true },
    );
  }),
  ...booleanFieldCases('allow_atomic'),
  ...booleanFieldCases('allow_atomic', { persist_mode: 'async' }),
  ...booleanFieldCases('allow_msg_schedules'),
  ...booleanFieldCases('allow_msg_schedules', { discard: 'new' }),
  ...booleanFieldCases('allow_msg_schedules', { deny_purge: true }),
  ...transitionCases('persist_mode', [none, 'async', 'default', 'async', none, 'default', '']),
  ...transitionCases('persist_mode', [none, 'async'], { storage: 'memory' }),
  ...invalidValueCases('persist_mode', ['bogus', 7]),
  ...booleanFieldCases('allow_batched'),
  ...transitionCases('metadata', [none, { a: '1' }, { a: '2', b: '' }, { b: '' }, {}, { c: 'x'.repeat(200_000) }]),
  ...invalidValueCases('metadata', ['x', { a: 1 }, { a: null }]),
  changeCase(
    'metadata',
    { metadata: { '_nats.req.level': '9', own: '1' } },
    { metadata: { '_nats.ver': '1', own: '1' } },
  ),
  changeCase('unheard_of', {}, { unheard_of: 1 }),
  changeCase('unheard_of', {}, { unheard_of: 0 }),
];

/** Builds the cases for sealed streams. A stream cannot be created sealed, so an update seals it. */
function buildSealedStreamCases(): VerdictCase[] {
  const sealed = { sealed: true, deny_delete: true, deny_purge: true, discard: 'new' };
  const fields: JsonObject[] = [
    {},
    { sealed: false },
    { description: 'x' },
    { max_age: hour },
    { discard: 'old' },
    { deny_delete: false },
    { allow_rollup_hdrs: true },
    { max_msgs: 10 },
  ];
  const updatesAfterSealing = fields.map((each) =>
    changeCase('sealed', {}, { ...sealed, ...each }, { prepare: { sealed: true } }),
  );
  const updatesWhileSealing = fields.map((each) =>
    changeCase('sealed', { max_age: hour, allow_rollup_hdrs: true }, { sealed: true, max_age: hour, ...each }),
  );
  return [
    ...updatesAfterSealing,
    ...updatesWhileSealing,
    changeCase('sealed', {}, { sealed: true }, { prepare: { sealed: true } }),
  ];
}
