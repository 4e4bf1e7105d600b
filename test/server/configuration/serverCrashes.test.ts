import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../support/streams/streamFolder';
import { natsServerVersions } from '../../support/servers/tools';

const config = { name: 'S', subjects: ['s.*'] };
/** A consumer configuration that crashes old servers. Editing a single number in a backup is enough to produce it. */
const hugeMaxWaitingConsumer = {
  durable_name: 'C',
  ack_policy: 'explicit',
  deliver_policy: 'all',
  max_waiting: 2 ** 53,
};
const zeroPartitionStream = { ...config, republish: { src: 's.*', dest: 'other.{{partition(0,1)}}' } };

eachServer('configurations that crash old servers', (server, version) => {
  const folder = useTempDir();
  const isAffected = version === natsServerVersions[0];
  const settings = () => plainSettings(server().url);
  const expectedAction = isAffected ? 'refused' : 'create';

  beforeEach(() => withClient(server().url, (_, jsm) => jsm.streams.delete('S').catch(() => false)));

  /** Runs the restore, then expects either a rejection on an affected server or a stream that accepts a message. */
  async function assertRestoreOutcome(source: string, expected: RegExp): Promise<void> {
    const { plan, result } = await runRestore(restoreRequest(settings(), source));
    await withClient(server().url, async (nc, jsm) => {
      if (isAffected) return void assert.deepEqual(await jsm.streams.names().next(), []);
      await nc.jetstream().publish('s.1');
    });
    assert.equal(result.streams[0]?.outcome, isAffected ? 'failed' : 'restored', result.streams[0]?.error?.message);
    if (isAffected) assert.match(plan.streams[0]?.error?.message ?? '', expected);
  }

  it('rejects an archived consumer with a huge max_waiting on affected versions', async () => {
    const backup = { format: 'v1' as const, config, consumers: [{ name: 'C', config: hugeMaxWaitingConsumer }] };
    await assertRestoreOutcome(
      await writeStreamFolder(folder('S'), backup),
      /Consumer C of stream S: A max_waiting of 9007199254740992 would crash .*\. Set/,
    );
  });

  it('rejects a stream that republishes to 0 partitions on affected versions', async () => {
    await assertRestoreOutcome(
      await writeStreamFolder(folder('S'), { format: 'v1', config: zeroPartitionStream }),
      /Stream S: .* 0 partitions/,
    );
  });

  it('rejects a huge max_waiting on affected versions if the consumer appears only in the manifest', async () => {
    await withClient(server().url, (_, jsm) => jsm.streams.add(config));
    const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams: ['S'] }));
    await withClient(server().url, (_, jsm) => jsm.streams.delete('S'));
    const set = result.directory ?? '';
    const manifest = JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as { streams: [object] };
    const zeroSequences = { consumer: '0', stream: '0' };
    const position = { delivered: zeroSequences, ackFloor: zeroSequences, ackPending: 0, redelivered: 0 };
    Object.assign(manifest.streams[0], { missingConsumers: [{ name: 'C', config: hugeMaxWaitingConsumer, position }] });
    writeFileSync(join(set, 'manifest.json'), JSON.stringify(manifest));
    await assertRestoreOutcome(set, /Consumer C of stream S: A max_waiting of 9007199254740992 would crash .*\. Set/);
  });

  it('rejects configuration files with 0 partitions or a huge max_waiting on affected versions', async () => {
    mkdirSync(folder('config'));
    writeFileSync(folder('config', 'stream_S.json'), JSON.stringify(zeroPartitionStream));
    writeFileSync(folder('config', 'stream_T.json'), JSON.stringify({ name: 'T', subjects: ['t'] }));
    writeFileSync(folder('config', 'stream_T_consumer_C.json'), JSON.stringify(hugeMaxWaitingConsumer));
    const request = { settings: settings(), source: folder('config'), updateStreams: true };
    const { result } = await finishRun((ctx) => planConfiguration(request, ctx));
    const actions = result.items.map(({ change }) => [change.stream, change.kind, change.action]);
    assert.deepEqual(actions.sort(), [
      ['S', 'stream', expectedAction],
      ['T', 'consumer', expectedAction],
      ['T', 'stream', 'create'],
    ]);
  });
});
