import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { readConfigurationSource } from '../../../../../src/engine/jobs/configuration/read/readSource';
import { useTempDir } from '../../../../support/disk/tempDir';
import { createContext } from '../../../../support/engine/engineRun';

describe('readConfigurationSource with several sources', () => {
  const temp = useTempDir();

  it('returns the requested streams of each source and omits a stream on which two sources conflict', async () => {
    const write = (path: string, value: object) => {
      mkdirSync(dirname(temp(path)), { recursive: true });
      writeFileSync(temp(path), JSON.stringify(value));
    };
    for (const name of ['A', 'B']) write(`files/stream_${name}.json`, { name });
    write('account/B/backup.json', { config: { name: 'B', max_msgs: 1 }, state: {} });
    write('account/C/backup.json', { config: { name: 'C' }, state: {} });
    const read = async (streams: string[]) => {
      const also = [{ source: temp('account'), streams }];
      const request = { source: temp('files'), also };
      return await readConfigurationSource(request, createContext());
    };
    const readStreamNames = async (streams: string[]) =>
      (await read(streams)).configurations.map(({ stream }) => stream);
    assert.deepEqual(await readStreamNames(['C']), ['A', 'B', 'C']);
    assert.deepEqual(await readStreamNames(['B', 'C']), ['A', 'C']);
    const [problem] = (await read(['B'])).problems;
    assert.match(
      problem?.error.message ?? '',
      /backup\.json.* defines stream B, which is also defined in .*stream_B\.json/,
    );
  });

  it('reports a conflict between a .json file and a source with another extension', async () => {
    writeFileSync(temp('a.json'), '{"name":"A","max_msgs":1}');
    writeFileSync(temp('b.conf'), '{"name":"A","max_msgs":2}');
    const request = { source: temp('a.json'), also: [{ source: temp('b.conf') }] };
    const { problems } = await readConfigurationSource(request, createContext());
    assert.match(problems[0]?.error.message ?? '', /also defined in/);
  });
});
