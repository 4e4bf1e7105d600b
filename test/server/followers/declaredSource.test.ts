import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { StoreCompression, type StreamConfig } from 'nats';
import { readFollower } from '../../support/application/followers';
import { useToolWithServer } from '../../support/cli/useConfigurationTool';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const version = newestVersion;
const replace = ['restore', '--stream', 'ORDERS', '--existing', 'replace', '--confirm', 'ORDERS', '--yes'];
const declaration = JSON.stringify({ name: 'ALL', sources: [{ name: 'ORDERS' }] });

describe(`an application that declares its sourcing stream on nats-server ${version}`, () => {
  const tool = useToolWithServer(version);
  /** Returns the server's error. */
  const declare = (verb: 'CREATE' | 'UPDATE', url = tool.url()) =>
    withClient(
      url,
      async (nc) =>
        (await nc.request(`$JS.API.STREAM.${verb}.ALL`, declaration, { timeout: 60_000 })).json<{ error?: object }>()
          .error,
    );
  const publishAndCopy = async (payload: string, url = tool.url()) => {
    await withClient(url, (nc) => nc.jetstream().publish('ORDERS', payload));
    return await readFollower(url, 'ALL', payload);
  };
  const create = async (config: Partial<StreamConfig> = {}, payload = 'saved') => {
    await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS', ...config }));
    await declare('CREATE');
    await publishAndCopy(payload);
    await tool.run(0, 'backup');
  };

  it('can declare it directly after a replace that continues the sequences', async () => {
    await create();
    await publishAndCopy('bad');
    const { out, log } = await tool.run(0, ...replace);
    assert.doesNotMatch(out + log, /opt_start_seq/);
    assert.deepEqual([await declare('CREATE'), await declare('UPDATE')], [undefined, undefined]);
    await tool.restart();
    assert.deepEqual(await publishAndCopy('new'), ['saved', 'bad', 'new']);
    await tool.run(0, 'backup');
    await tool.run(0, 'status');
  });

  it('gets the new messages after the replace of an origin that was rewound behind it', async () => {
    const folderIn = (store: string) => join(store, 'jetstream', '$G', 'streams', 'ORDERS');
    await create();
    await tool.restart((store) => cpSync(folderIn(store), tool.folder('copy'), { recursive: true }));
    await publishAndCopy('lost');
    await tool.restart((store) => {
      rmSync(folderIn(store), { recursive: true });
      cpSync(tool.folder('copy'), folderIn(store), { recursive: true });
    });
    await tool.run(0, ...replace);
    await withClient(tool.url(), (nc) => nc.jetstream().publish('ORDERS', 'new'));
    assert.deepEqual(await publishAndCopy('last'), ['saved', 'lost', 'new', 'last']);
  });

  for (const [operation, command, config] of [
    ['a restore of both streams', ['restore', '--yes'], {}],
    ['a replace that can reuse sequences', [...replace, '--next-sequence', 'backup'], {}],
    ['the replace of a compressed origin', replace, { compression: StoreCompression.S2 }],
  ] as const)
    it(`gets advice that works after ${operation}`, async () => {
      await create(config);
      if (command.length === 2) for (const name of ['ALL', 'ORDERS']) await deleteStream(tool.url(), name);
      const { out, log } = await tool.run(0, ...command);
      assert.equal((out + log).match(/opt_start_seq/g)?.length, 1, out + log);
      assert.match(out, /If an application creates or updates ALL, have it skip that until/);
      assert.notEqual(await declare('CREATE'), undefined);

      await tool.restart();
      await publishAndCopy('new');
      assert.deepEqual([await declare('UPDATE'), await declare('CREATE')], [undefined, undefined]);
      await tool.restart();
      assert.deepEqual(await publishAndCopy('last'), ['saved', 'new', 'last']);
    });

  it('gets no message twice if max_payload makes a replace upload a V1 archive', async () => {
    const large = 'x'.repeat(20_000);
    await create({}, large);
    await withNatsServer({ version, config: 'max_payload: 16384' }, async ({ url }) => {
      tool.select(url);
      await tool.run(0, 'restore', '--yes');
      assert.deepEqual(await publishAndCopy('first', url), [large, 'first']);
      const { out, log } = await tool.run(0, ...replace);
      assert.match(out + log, /max_payload/);
      assert.deepEqual(await publishAndCopy('second', url), [large, 'first', 'second']);
    });
  });
});
