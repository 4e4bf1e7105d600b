import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import {
  ConfigurationReader,
  type FolderConfigurations,
} from '../../../../src/engine/backupSet/sources/configurationReader';
import { useTempDir } from '../../../support/disk/tempDir';

describe('ConfigurationReader', () => {
  const temp = useTempDir();
  const write = (name: string, value: object) => writeFileSync(temp('config', name), JSON.stringify(value));
  const fileNamesOf = (content?: FolderConfigurations) => content?.configurations.map(({ file }) => basename(file));

  it('parses a file again only if it changed', async () => {
    const reader = new ConfigurationReader(temp('config'));
    assert.equal(await reader.read(), undefined);
    mkdirSync(temp('config', 'below'), { recursive: true });
    write('stream_A.json', { name: 'A' });
    write('stream_A_consumer_C.json', { durable_name: 'C' });
    write('mine.json', { name: 'B', subjects: ['b'] });
    writeFileSync(temp('config', 'below', 'stream_X.json'), '{"name":"X"}');
    const before = await reader.read();
    assert.deepEqual(fileNamesOf(before), ['stream_A.json', 'stream_A_consumer_C.json', 'mine.json', 'stream_X.json']);
    write('stream_A.json', { name: 'A', max_msgs: 5 });
    const after = await reader.read();
    const isReusedByFile = before?.configurations.map(
      ({ config }, index) => config === after?.configurations[index]?.config,
    );
    assert.deepEqual(isReusedByFile, [false, true, true, true]);
    assert.equal(after?.configurations[0]?.config['max_msgs'], 5);
    rmSync(temp('config'), { recursive: true });
    assert.equal(await reader.read(), undefined);
  });

  it('announces each folder that it reads, and matches folder names with the streams of the server', async () => {
    for (const name of ['ORDERS', 'undo']) mkdirSync(temp('config', name), { recursive: true });
    write('ORDERS/new.json', { durable_name: 'NEW' });
    const visited: string[] = [];
    const options = { visit: (folder: string) => visited.push(folder), serverStreams: [{ name: 'ORDERS' }] };
    const content = await new ConfigurationReader(temp('config')).read(options);
    assert.deepEqual(visited, [temp('config'), temp('config', 'ORDERS')]);
    assert.equal(content?.configurations[0]?.stream, 'ORDERS');
  });

  it('reports the invalid and conflicting configuration files, and ignores other files', async () => {
    mkdirSync(temp('config'));
    write('stream_A.json', { name: 'A' });
    write('copy.json', { name: 'A', subjects: ['a'] });
    writeFileSync(temp('config', 'stream_B.json'), '{');
    writeFileSync(temp('config', 'package.json'), '{"dependencies":{}}');
    const content = await new ConfigurationReader(temp('config')).read();
    assert.deepEqual(fileNamesOf(content), []);
    assert.equal(content?.problems.length, 2);
  });
});
