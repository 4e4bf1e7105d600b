import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { splitUnknownFields } from '../../../src/engine/config/fields/serverFields';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import type { JsonObject } from '../../../src/engine/model';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

const second = 1e9;
const mirror = { subjects: undefined, mirror: { name: 'ORIGIN' } };
const sourcing = { sources: [{ name: 'ORIGIN' }] };
const transforms = [{ src: 'origin.a', dest: 'a' }];

/** Each value is on one side of a rule. The server decides on which. */
const cases: JsonObject[] = [
  ...[-1, 1, 0.1 * second, 60 * second].map((age) => ({ max_age: age })),
  ...[-1, 1, 0.1 * second].map((window) => ({ duplicate_window: window })),
  ...[60, 120].map((age) => ({ max_age: age * second, duplicate_window: 120 * second })),
  ...[-1, 1, second].map((ttl) => ({ subject_delete_marker_ttl: ttl })),
  { discard_new_per_subject: true, discard: 'new' },
  { discard_new_per_subject: true, max_msgs_per_subject: 1 },
  { discard_new_per_subject: true, discard: 'new', max_msgs_per_subject: 1 },
  { deny_purge: true },
  { deny_purge: true, allow_rollup_hdrs: true },
  { deny_purge: true, subject_delete_marker_ttl: second },
  ...[{}, { discard: 'new' }, sourcing].map((other) => ({ allow_msg_schedules: true, ...other })),
  ...[{}, { discard: 'new' }, { retention: 'interest' }, { allow_msg_ttl: true }, { allow_msg_schedules: true }].map(
    (other) => ({ allow_msg_counter: true, ...other }),
  ),
  ...[{}, { storage: 'memory' }, { allow_atomic: true }].map((other) => ({ persist_mode: 'async', ...other })),
  ...[{}, { subjects: ['own'] }, sourcing, { first_seq: 5 }, { subject_delete_marker_ttl: second }].map((other) => ({
    ...mirror,
    ...other,
  })),
  ...['allow_msg_counter', 'allow_atomic', 'allow_batched', 'allow_msg_schedules'].map((field) => ({
    ...mirror,
    [field]: true,
  })),
  ...[mirror, sourcing].flatMap((origin) => [999, 1000].map((size) => ({ ...origin, max_msg_size: size }))),
  { sources: [{ name: 'ORIGIN', subject_transforms: transforms }] },
  { sources: [{ name: 'ORIGIN', filter_subject: 'origin.a', subject_transforms: transforms }] },
  ...[['a..b'], ['a', 'a'], ['a.*', 'a.b'], ['a.*.c', 'a.b.*'], ['a.*', 'a.b.c', 'a']].map((subjects) => ({
    subjects,
  })),
  ...['own.copy.>', 'copy.>'].map((dest) => ({ republish: { src: 'own.>', dest } })),
];

eachServer('a plan that the server does not validate', (server, version) => {
  const temp = useTempDir();

  async function isRefused(config: JsonObject, askServer: boolean): Promise<boolean> {
    mkdirSync(temp('config'), { recursive: true });
    writeFileSync(temp('config', 'stream.json'), JSON.stringify({ name: 'S', subjects: ['own.>'], ...config }));
    const request = { settings: plainSettings(server().url), source: temp('config'), updateStreams: true, askServer };
    const { items } = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    return items[0]?.change.action === 'refused';
  }

  it('rejects the same streams as the server @versions', async () => {
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'ORIGIN', max_msg_size: 1000 }));
    const supported = cases.filter((config) => splitUnknownFields('stream', config, version).unknown.length === 0);
    const disagreements: JsonObject[] = [];
    for (const config of supported)
      if ((await isRefused(config, false)) !== (await isRefused(config, true))) disagreements.push(config);
    assert.deepEqual(disagreements, []);
  });
});
