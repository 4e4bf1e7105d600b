import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useBuckets } from '../../support/engine/useBuckets';
import { toolFile, useTool } from '../../support/engine/useTool';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('the get command', (server) => {
  const { nats, create, backUp, putObject } = useBuckets(() => server().url);
  const { folder, env, start, run, runWithJson } = useTool();

  it('prints exactly the value of the chosen revision', async () => {
    const bucket = await create('kv', '--history=5');
    for (const value of ['first', 'second']) await nats('kv', 'put', bucket.name, 'a', value);
    const get = ['get', await backUp(bucket), bucket.name];
    assert.equal((await run(0, ...get, 'a')).out, 'second');
    assert.equal((await run(0, ...get, 'a', '--revision', '1')).out, 'first');
    assert.match((await run(0, ...get, 'a', '--history')).out, /^REVISION.*\n2 .*present.*\n1 .*present/);
    const missing = await run(1, ...get, 'b');
    assert.deepEqual([missing.out, /There is no key "b".*\[entryNotFound\]/.test(missing.log)], ['', true]);
    for (const flags of [['--json'], ['--revision', '0'], ['--history', '--output', 'x']])
      await run(2, ...get, 'a', ...flags);
  });

  it('lists each revision of a chain with the restore points that have it, and records a damaged increment', async () => {
    const bucket = await create('kv', '--history=2');
    await nats('kv', 'put', bucket.name, 'large', randomBytes(10_000).toString('hex'));
    const location = ['--name', 'chain', '--directory', folder('chain')];
    const sets: string[] = [];
    for (const value of ['1', '2', '3']) {
      await nats('kv', 'put', bucket.name, 'a', value);
      const backup = ['backup', '--server', server().url, '--stream', `KV_${bucket.name}`, '--incremental'];
      sets.push((await runWithJson<{ directory: string }>(0, ...backup, ...location)).result.directory);
    }
    const list = async (source: string) => {
      const history = ['get', source, bucket.name, 'a', '--history', ...location];
      return (await run(0, ...history)).out.match(/^\d+(?= )/gm);
    };
    assert.ok(existsSync(join(sets[2]!, 'data', `KV_${bucket.name}`, 'increment.arc.s2')));
    assert.deepEqual(
      [await list(sets[1]!), await list(sets[2]!), await list('latest')],
      [
        ['3', '2'],
        ['4', '3'],
        ['4', '3', '2'],
      ],
    );

    const damaged = join(sets[1]!, 'data', `KV_${bucket.name}`, 'increment.arc.s2');
    writeFileSync(damaged, readFileSync(damaged).reverse());
    const { out, log } = await run(3, 'get', 'latest', bucket.name, 'a', '--history', ...location);
    assert.ok((out + log).includes(damaged), out + log);
    assert.equal((await run(0, 'list', ...location)).out.match(/damaged/g)?.length, 2);
  });

  it('writes a binary object to standard output or a file', async () => {
    const bucket = await create('object');
    const content = randomBytes(3_000_000);
    const name = '~/$HOME b.bin';
    await putObject(bucket, name, content);
    const get = ['get', await backUp(bucket), bucket.name, name];
    assert.ok(
      content.equals(execFileSync(process.execPath, [toolFile, ...get, '--quiet'], { env, maxBuffer: Infinity })),
    );
    const { result } = await runWithJson<{ entry: { size: number }; path: string }>(0, ...get, '--output', 'saved');
    assert.deepEqual([result.entry.size, result.path], [content.length, folder('saved')]);
    assert.ok(content.equals(readFileSync(result.path)));
    assert.match((await run(1, ...get, '--output', folder())).log, /not a regular file/);
    assert.match((await run(1, ...get, '--output', folder('missing', 'saved'))).log, /its folder does not exist/);
    const { child, ended } = start(...get);
    child.stdout.once('data', () => child.stdout.destroy());
    await ended.catch(() => once(child, 'exit'));
    assert.equal(child.exitCode, 0);
  });

  it('exits with 4 and writes no file if the object is damaged', async () => {
    const bucket = await create('object');
    await putObject(bucket, 'a', randomBytes(300_000));
    await withClient(server().url, (_, jsm) => jsm.streams.deleteMessage(`OBJ_${bucket.name}`, 2, false));
    const get = ['get', await backUp(bucket), bucket.name, 'a'];
    await run(4, ...get);
    await run(4, ...get, '--output', 'saved');
    assert.equal(existsSync(folder('saved')), false);
  });

  it('requires the stream name if a KV bucket and an object store have the same name', async () => {
    const bucket = await create('kv');
    await nats('object', 'add', bucket.name);
    await nats('kv', 'put', bucket.name, 'a', 'value');
    const source = await backUp(bucket, { ...bucket, kind: 'object' });
    await run(2, 'get', source, bucket.name, 'a');
    assert.equal((await run(0, 'get', source, `KV_${bucket.name}`, 'a')).out, 'value');
  });
});
