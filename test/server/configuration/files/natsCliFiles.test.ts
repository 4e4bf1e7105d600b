import assert from 'node:assert/strict';
import { readdirSync, symlinkSync } from 'node:fs';
import { findPrintedCommand, useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { runNatsCliOrThrow } from '../../../support/servers/natsCli';
import { natsCliPath, natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const stream = {
  name: 'PARCELS',
  subjects: ['parcels.>'],
  retention: 'limits',
  storage: 'file',
  num_replicas: 1,
  max_msgs: 50,
};
const consumer = { durable_name: 'labeler', ack_policy: 'explicit', deliver_policy: 'all', max_ack_pending: 50 };

const inUpperCase = (fields: object) => JSON.stringify(fields).replace(/"\w+":/g, (name) => name.toUpperCase());

/** A stream file and a consumer file in each form. */
const layouts: Record<string, Record<string, object | string>> = {
  'a config wrapper': { 'a.json': { config: stream }, 'b.json': { config: consumer } },
  'parts of saved info': {
    'a.json': { config: stream, created: '2026-01-01T00:00:00Z' },
    'a_consumer_labeler.json': { stream_name: '', name: 'labeler', config: consumer },
  },
  'other extensions': { 'a.conf': stream, 'b.cfg': consumer },
  'uppercase field names': { 'a.json': inUpperCase(stream), 'b.json': inUpperCase(consumer) },
  'the aliases of default values': {
    'a.json': { ...stream, compression: '' },
    'b.json': { ...consumer, deliver_policy: 'undefined' },
  },
};

for (const version of natsServerVersions)
  describe(`files that the NATS CLI reads, on nats-server ${version}`, () => {
    const { folder, url, write, read, apply, plan, run, runInShell } = useToolWithServer(version);
    const quickTag = version === natsServerVersions.at(-1) ? ' @quick' : '';
    const nats = (...args: string[]) => runNatsCliOrThrow(['--server', url(), ...args]);
    const readServer = () =>
      withClient(url(), async (_, jsm) => [
        (await jsm.streams.info('PARCELS')).config,
        // The NATS CLI adds `name`, and the zero time for a consumer that is not paused.
        { ...(await jsm.consumers.info('PARCELS', 'labeler')).config, name: 'labeler', pause_until: undefined },
      ]);
    const raiseLimits = () =>
      withClient(url(), async (_, jsm) => {
        await jsm.streams.update('PARCELS', { max_msgs: 70 });
        await jsm.consumers.update('PARCELS', 'labeler', { max_ack_pending: 70 });
      });

    for (const [title, files] of Object.entries(layouts)) {
      const names = Object.keys(files);

      it(`give the same configuration as the NATS CLI with ${title}`, async () => {
        write(files);
        const [streamFile = '', consumerFile = ''] = names.map((name) => folder('nats', name));
        await nats('stream', 'add', '--config', streamFile);
        await nats('consumer', 'add', 'PARCELS', '--config', consumerFile);
        await run(0, 'drift', 'nats');
        const expected = await readServer();
        await deleteStream(url(), 'PARCELS');
        await apply(0);
        assert.deepEqual(await readServer(), expected);
      });

      it(`are updated in place by an export with ${title}`, async () => {
        write(files);
        const before = names.map(read);
        await apply(0);
        await run(0, 'export', 'nats');
        assert.deepEqual(names.map(read), before);
        await raiseLimits();
        await run(0, 'export', 'nats');
        assert.deepEqual(readdirSync(folder('nats')), names);
        assert.deepEqual(
          names.map((name) => read(name).toLowerCase()),
          before.map((text) =>
            text.toLowerCase().replace('50', '70').replace('"compression":""', '"compression":"none"'),
          ),
        );
      });
    }

    it('keep their consumer if an export adds a second stream', async () => {
      write({
        'a.conf': { config: stream },
        'b.cfg': { config: consumer },
        'c.json': { stream_name: '', config: { ...consumer, durable_name: 'c' } },
      });
      await apply(0);
      await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
      await run(0, 'export', 'nats');
      await run(0, 'drift', 'nats');
    });

    it('give way to a .json file only until they are edited', async () => {
      write({ 'old/x.conf': stream, 'y.cfg': consumer, 'server.conf': 'jetstream { store_dir: "data" }' });
      write({ 'a.json': stream, 'b.json': consumer });
      await apply(0);
      await run(0, 'drift', 'nats');
      write({ 'old/x.conf': { ...stream, max_msgs: 1 }, 'y.cfg': { ...consumer, max_ack_pending: 1 } });
      assert.match(await apply(1), /x\.conf.*also defined in .*a\.json/);
      assert.match((await run(1, 'drift', 'nats')).out, /y\.cfg.*b\.json|b\.json.*y\.cfg/);
      assert.match(JSON.stringify(await readServer()), /"max_msgs":50.*"max_ack_pending":50/);
    });

    it(`are updated by an export together with their equal .json file${quickTag}`, async () => {
      const copies = { 'a.conf': stream, 'old/x.conf': stream, 'b.cfg': consumer, 'y.cfg': consumer };
      write({ ...copies, 'a.json': stream, 'b.json': consumer });
      symlinkSync('a.json', folder('nats', 'link.conf'));
      await apply(0);
      // A second stream makes the export add `stream_name` to the consumer's files.
      await nats('stream', 'add', 'OTHER', '--subjects', 'other', '--defaults');
      await raiseLimits();
      await run(0, 'export', 'nats');
      for (const name of Object.keys(copies)) assert.match(read(name), /:70/, name);
      await run(0, 'drift', 'nats');
    });

    it('are named by every command if they are templates', async () => {
      write({ 'a.json': stream, 'a.conf': { ...stream, name: 'CHANGEME' }, 'lone.conf': { ...stream, name: '$NAME' } });
      for (const output of [await apply(0), (await run(0, 'drift', 'nats')).out, (await run(0, 'export', 'nats')).out])
        assert.match(output, /a\.conf is not read: it looks like the template of a\.json[^]*lone\.conf is not read/);
    });

    it(`keep their comments if an export updates them${quickTag}`, async () => {
      write({ 'a.json': stream, 'a.conf': `# A copy.\n${JSON.stringify(stream)}`, 'b.json': consumer });
      await apply(0);
      await run(0, 'export', 'nats');
      await raiseLimits();
      await run(0, 'export', 'nats');
      assert.match(read('a.conf'), /^# A copy\.\n.*:70/);
      await run(0, 'drift', 'nats');
    });

    it('win over saved stream info, and are the file that an export updates', async () => {
      write({ 'parcels.conf': stream, 'b.cfg': consumer });
      await apply(0);
      await runInShell(`'${natsCliPath()}' --server ${url()} stream info PARCELS --json > nats/info.json`);
      write({ 'parcels.conf': { ...stream, max_msgs: 60 } });
      assert.match(await apply(0), /info\.json is ignored, because .*parcels\.conf defines the same stream/);
      assert.match(JSON.stringify(await readServer()), /"max_msgs":60/);
      await raiseLimits();
      await run(0, 'export', 'nats');
      assert.match(read('parcels.conf'), /"max_msgs":70/);
    });

    it("get their stream's replicas for a consumer with --replicas", async () => {
      write({ 'a.json': { ...stream, num_replicas: 3 }, 'b.json': { ...consumer, num_replicas: 3 } });
      await apply(0, '--replicas', '1');
      await run(0, 'drift', 'nats', '--replicas', '1');
      await run(0, 'apply', 'nats/b.json', '--replicas', '1', '--yes');
    });

    it('do not include lists, which get a working command for an export', async () => {
      write({ 'all.json': { streams: [stream] } });
      await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'PARCELS' }));
      const output = await plan(3);
      assert.match(output, /Deploy it as usual, then export/);
      await runInShell(findPrintedCommand(output).replace(/'?<[A-Z ]+>'?/, 'exported'));
      await run(0, 'drift', 'exported');
    });
  });
