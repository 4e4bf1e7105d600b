import assert from 'node:assert/strict';
import type { StreamHints } from '../../../../src/engine/backupSet/configuration/inferConsumerStreams';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import { readConfigurationSource } from '../../../../src/engine/jobs/configuration/read/readSource';
import { useTempDir } from '../../../support/disk/tempDir';
import { writeFiles, type FileTree } from '../../../support/disk/writeFiles';
import { createContext } from '../../../support/engine/engineRun';

const stream = (name: string) => ({ name, subjects: [`${name}.>`] });
const consumer = { durable_name: 'NEW', ack_policy: 'explicit' };
const filtered = (name: string) => ({ ...consumer, filter_subject: `${name}.new` });
const oneStream = { 'streams/first.json': stream('A') };
const twoStreams = { ...oneStream, 'streams/second.json': stream('B') };

describe('the stream of a consumer file', () => {
  const temp = useTempDir();

  /** Describes the stream of each consumer and its evidence, or else the candidates. The server has the stream LIVE. */
  async function resolve(path = '', hints: StreamHints = {}): Promise<string> {
    const listServerStreams = () => Promise.resolve([stream('LIVE')]);
    const source = await readConfigurations(temp('nats', path), undefined, undefined, { listServerStreams, ...hints });
    const consumers = source.configurations.filter(({ kind }) => kind === 'consumer');
    return [
      ...consumers.map((each) => `${each.stream} by ${each.inference?.chosenBy ?? 'file'}`),
      ...source.problems.flatMap(({ candidates }) => (candidates ? `one of ${candidates.join(', ')}` : [])),
    ].join('; ');
  }

  const cases: [condition: string, others: FileTree, path: string, content: object, expected: string][] = [
    ['it has stream_name', twoStreams, 'A/new.json', { ...consumer, stream_name: 'B' }, 'B by file'],
    ['it has stream', {}, 'new.json', { ...consumer, stream: 'B' }, 'B by file'],
    ['it is a create request', {}, 'new.json', { stream_name: 'B', config: consumer }, 'B by file'],
    ['it is named after a distant file', twoStreams, 'second_consumer_NEW.json', consumer, 'B by fileName'],
    ['it has a default name', oneStream, 'stream_LIVE_consumer_NEW.json', consumer, 'LIVE by fileName'],
    ['its folder has that name', twoStreams, 'consumers/B/new.json', consumer, 'B by folderName'],
    ['an outer folder has that name', twoStreams, 'b/consumers/new.json', consumer, 'B by folderName'],
    ['only the server has that stream', oneStream, 'live/new.json', consumer, 'LIVE by folderName'],
    ['the source has one stream', oneStream, 'consumers/new.json', consumer, 'A by onlyStream'],
    ['its folder has one stream', { ...oneStream, 'x/s.json': stream('B') }, 'x/c.json', consumer, 'B by onlyStream'],
    [
      'that is a mirror',
      { 'm.json': { name: 'M', mirror: { name: 'A' } } },
      'c.json',
      filtered('A'),
      'M by onlyStream',
    ],
    ['the source has no stream', {}, 'new.json', consumer, 'one of LIVE'],
    ['the source has two streams', twoStreams, 'new.json', consumer, 'one of A, B, LIVE'],
    ['its filter matches one of two streams', twoStreams, 'new.json', filtered('B'), 'B by filter'],
    ['its filter contradicts its folder', twoStreams, 'consumers/A/new.json', filtered('B'), 'one of B, A, LIVE'],
    [
      'its filter may match an unreadable stream',
      { ...twoStreams, 'stream_C.json': '{' },
      'new.json',
      filtered('B'),
      'one of B, A, LIVE',
    ],
    ['its filter contradicts the only stream', oneStream, 'new.json', filtered('LIVE'), 'one of LIVE, A'],
    ['it is named after a missing stream', oneStream, 'stream_a_consumer_NEW.json', consumer, 'one of A, LIVE'],
    ['its folder names a missing stream', oneStream, 'consumers/GONE/new.json', consumer, 'one of A, LIVE'],
    ['its folder may name a future stream', oneStream, 'BILLING/new.json', consumer, 'one of A, LIVE'],
    ['its folder defines another stream', { 'live/a.json': stream('A') }, 'live/c.json', consumer, 'one of LIVE, A'],
    ['a stream file is unreadable', { ...oneStream, 'stream_B.json': '{' }, 'new.json', consumer, 'one of A, LIVE'],
  ];
  for (const [condition, others, path, content, expected] of cases) {
    it(`is ${expected} if ${condition}`, async () => {
      writeFiles(temp('nats'), { ...others, [path]: content });
      assert.equal(await resolve(), expected);
      assert.equal(await resolve(path, { root: temp('nats') }), expected);
    });
  }

  it('comes from the files next to a single file, unless the user specifies one', async () => {
    writeFiles(temp('nats'), { 'stream.json': stream('A'), 'new.json': consumer });
    assert.equal(await resolve('new.json'), 'A by onlyStream');
    assert.equal(await resolve('new.json', { defaultStream: 'B' }), 'B by answer');
    assert.equal(await resolve('', { consumerStreams: { [temp('nats', 'new.json')]: 'B' } }), 'B by answer');
  });

  it('is ambiguous for a single file if a subfolder defines a second stream', async () => {
    writeFiles(temp('nats'), { 'a.json': stream('A'), 'more/b.json': stream('B'), 'new.json': consumer });
    assert.equal(await resolve('new.json'), 'one of A, B, LIVE');
  });

  it('is ambiguous for a single file if there are too many subfolders to search', async () => {
    const notes = Object.fromEntries(Array.from({ length: 201 }, (_, index) => [`${index}/notes.md`, '']));
    writeFiles(temp('nats'), { ...notes, 'a.json': stream('A'), 'new.json': consumer });
    assert.equal(await resolve('new.json'), 'one of A, LIVE');
  });

  it('is not the selected stream if the folder defines another one', async () => {
    writeFiles(temp('nats'), { ...twoStreams, 'new.json': consumer });
    assert.equal(await resolve('', { defaultStream: 'B' }), 'one of A, B, LIVE');
  });

  it('is the selected stream only if nothing points to another one', async () => {
    const others = {
      'LIVE/new.json': consumer,
      'other.json': filtered('A'),
      'stream_GONE_consumer_NEW.json': consumer,
    };
    writeFiles(temp('nats'), { ...others, 'old.json': { ...consumer, durable_name: 'OLD' } });
    const expected = 'LIVE by folderName; LIVE by selected; one of LIVE; one of LIVE';
    assert.equal(await resolve('', { defaultStream: 'LIVE' }), expected);
  });

  it('is found in another selected file', async () => {
    writeFiles(temp(), { ...oneStream, 'consumers/new.json': consumer });
    const request = { source: temp('consumers', 'new.json'), also: [{ source: temp('streams', 'first.json') }] };
    const { configurations } = await readConfigurationSource(request, createContext());
    assert.deepEqual(
      configurations.map((each) => each.stream),
      ['A', 'A'],
    );
  });

  it('is also determined for an invalid file', async () => {
    const invalid = { ...consumer, ack_wait: '30s' };
    writeFiles(temp(), { ...twoStreams, 'A/1.json': invalid, 'A/2.json': { ...invalid, stream_name: 'B' } });
    const { problems } = await readConfigurations(temp());
    assert.deepEqual(
      problems.map(({ defines }) => defines?.stream),
      ['A', 'B'],
    );
  });
});
