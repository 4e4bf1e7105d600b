import assert from 'node:assert/strict';
import { readFileSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { updateConfigurationFile } from '../../../../src/engine/backupSet/configuration/configurationFolder';
import { ConfigurationReader } from '../../../../src/engine/backupSet/sources/configurationReader';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import { createSampleSet } from '../../../support/disk/backupSetFixtures';
import { useSavedFiles } from '../../../support/disk/useSavedFiles';
import { textEncodings, unsupportedEncodings } from '../../../support/disk/textEncodings';

describe('configuration files as users save them', () => {
  const { temp, stream, consumer, write, read } = useSavedFiles();

  it('reads files of any name, letter case and depth', async () => {
    write('f/streams/payments.json', stream('A'));
    write('f/streams/payments_consumer_NEW.json', consumer);
    write('f/a/b/c/d/e/f/stream_B.json', stream('B'));
    write('f/stream_C.JSON', stream('C'));
    write('f/stream_C_consumer_NEW.Json', consumer);
    write('f/manifest.json', { name: 'D', mirror: { name: 'A' } });
    write('f/info/e.json', { config: stream('E'), created: '2026-01-01T00:00:00Z', state: {} });
    assert.deepEqual(await read(), { names: ['A', 'A/NEW', 'B', 'C', 'C/NEW', 'D', 'E'], problems: new Map() });
  });

  const nackStream = 'apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\nspec:\n  name: RETURNS\n';
  for (const [name, content, format] of [
    ['returns.yaml', nackStream, 'NACK'],
    ['ok.yaml', nackStream, 'NACK'],
    ['all.yml', `apiVersion: v1\nkind: Namespace\n---\n${nackStream}`.replaceAll('\n', '\r\n'), 'NACK'],
    ['list.yaml', 'items:\n- apiVersion: "jetstream.nats.io/v1beta2"\n  kind: Consumer\n', 'NACK'],
    ['returns.json', { apiVersion: 'jetstream.nats.io/v1beta2', kind: 'KeyValue', spec: {} }, 'NACK'],
    ['main.tf', 'resource "jetstream_stream" "returns" {\n  name = "RETURNS"\n}\n', 'Terraform'],
    ['main.tf.json', { resource: { jetstream_consumer: { a: {} } } }, 'Terraform'],
  ] as const) {
    it(`names the format ${format} for ${name}, in a folder or alone`, async () => {
      write('f/ok.json', stream('OK'));
      write(`f/${name}`, content);
      const expected = new RegExp(` is a .*${format}.* save the server's configuration`);
      assert.match((await read()).problems.get(name) ?? '', expected);
      assert.match((await read(temp('f', name))).problems.get('') ?? '', expected);
    });
  }

  it('ignores Kubernetes and Terraform files that define no stream or consumer', async () => {
    write('f/ok.json', stream('OK'));
    write('f/account.yaml', nackStream.replace('Stream', 'Account'));
    write('f/disabled.yaml', nackStream.replaceAll(/^/gm, '# '));
    write(
      'f/crd.yaml',
      'apiVersion: apiextensions.k8s.io/v1\nspec:\n  group: jetstream.nats.io\n  names:\n    kind: Stream\n',
    );
    write('f/main.tf', 'provider "jetstream" {}\n# resource "jetstream_stream" "old" {}\n');
    assert.deepEqual(await read(), { names: ['OK'], problems: new Map() });
  });

  it('reads a valid stream file that also has unknown fields', async () => {
    write('f/a.json', { name: 'A', storage: 'file', max_age: 0, version: 1 });
    write('f/b.json', { name: 'B', subject: ['p.*'], replicas: 3, storage: 'file', maxAge: 5 });
    assert.deepEqual(await read(), { names: ['A', 'B'], problems: new Map() });
  });

  it('reads only stream_*.json below a hidden folder, unless that folder was chosen', async () => {
    write('f/.history/stream_A.json', stream('A'));
    write('f/.history/pay_20260101.json', stream('B'));
    write('f/.history/streams/pay_20260102.json', stream('C'));
    assert.deepEqual(await read(), { names: ['A'], problems: new Map() });
    assert.deepEqual((await read(temp('f/.history'))).names, ['A', 'B', 'C']);
  });

  it('finds the renamed stream file of a consumer file that is chosen alone', async () => {
    write('f/orders.json', stream('ORDERS'));
    write('f/stream_ORDERS_consumer_NEW.json', consumer);
    assert.deepEqual(await read(temp('f/stream_ORDERS_consumer_NEW.json')), {
      names: ['ORDERS/NEW'],
      problems: new Map(),
    });
  });

  for (const [encoding, encode] of Object.entries(textEncodings)) {
    it(`reads ${encoding} with CRLF line endings, and does not rewrite the unchanged file`, async () => {
      const text = '{\n  "name": "Ä",\n  "subjects": [\n    "a"\n  ]\n}\n';
      write('f/a.json', encode(text.replaceAll('\n', '\r\n')));
      assert.deepEqual(await read(), { names: ['Ä'], problems: new Map() });
      assert.equal(await updateConfigurationFile(temp('f'), { name: 'a.json', text }), false);
    });
  }

  for (const [encoding, encode] of Object.entries(unsupportedEncodings)) {
    it(`reports a stream's file of any name in ${encoding}, and ignores unrelated files`, async () => {
      const names = ['a.conf', 'b', 'c.json', 'stream_D.json'];
      for (const name of names) write(`f/${name}`, encode('{"description": "Ä", "name": "A", "subjects": ["a"]}'));
      for (const name of ['package.json', 'app.conf', 'LICENSE'])
        write(`f/${name}`, encode('{"name": "Ä", "version": "1"}'));
      const { problems } = await read();
      assert.deepEqual([...problems.keys()].sort(), names);
      for (const message of problems.values()) assert.match(message, /Save it as UTF-8/);
    });
  }

  const unusableFiles: [name: string, content: string | object, cause: RegExp][] = [
    ['duration.json', { ...stream('A'), max_age: '24h' }, /Write 86400000000000/],
    ['below/comma.json', '{"name": "A", "subjects": ["a"],}', /trailing comma/],
    ['empty.json', '', /is empty/],
    ['cut.json', '{"name": "A", "subjects": ["a', /not valid JSON/],
    ['quotes.json', "{'name': 'A', 'subjects': ['a']}", /straight double quotes/],
    ['brace.json', '  "name": "A",\n  "subjects": ["a"]\n}', /not valid JSON/],
    ['case.json', { name: 'A', Name: 'B', Subjects: ['a'] }, /both "name" and "Name"/],
    ['camel.json', { durableName: 'A', ackPolicy: 'none' }, /Did you mean "durable_name"/],
    ['nameless.json', { subjects: ['a'] }, /does not specify a stream name/],
    ['list.json', [stream('A'), stream('B')], /Deploy it as usual, then export/],
    ['wrapped.json', { streams: [stream('A')] }, /Deploy it as usual, then export/],
    ['large.json', { ...stream('A'), description: 'x'.repeat(1024 * 1024) }, /exceeds the 1\.0 MiB limit/],
    ['stream_A.json.txt', stream('A'), /only JSON in .* files is read\. Save it as JSON in stream_A\.json/],
    ['pay.conf', { ...stream('PAY'), max_age: '24h' }, /Write 86400000000000/],
    ['noted.cfg', `// Payments\n${JSON.stringify(stream('PAY'))}`, /Write the comment as a field/],
    ['block.cfg', `/* Payments\n */\n${JSON.stringify(stream('PAY'))}`, /Write the comment as a field/],
    ['unquoted.conf', '{ "name": "A", "subjects": [$KV.A.>] }', /is not valid JSON/],
    ['braces.conf', '{ "name": "A", "subjects": ["a"], "placement": {{ "cluster": "c" } }', /is not valid JSON/],
    ['described.conf', { ...stream('A'), description: '${HOME}', max_age: '24h' }, /Write 86400000000000/],
    ['owned.conf', { ...stream('A'), metadata: { a: '${A}', b: '{{b}}' }, max_age: '24h' }, /Write 86400000000000/],
    ['remark.conf', { ...stream('A'), '//': '${HOME}', max_age: '24h' }, /Write 86400000000000/],
    ['inner.json', { config: { ...stream('PAY'), max_age: '24h' } }, /Write 86400000000000/],
    ['versioned.json', { name: 'A', storage: 'file', max_age: '24h', version: 1 }, /Write 86400000000000/],
    ['source.json', { name: 'A', sources: [{ name: 1 }] }, /sources/],
    ['sourced.yaml', 'name: A\nsources:\n  - name: B\n', /only JSON in .* files is read/],
    ['a.yaml', 'name: A\nsubjects:\n  - a\n', /only JSON in .* files is read/],
    ['ok-new.json', consumer, /Candidates: FIRST, OK\. Add "stream_name" to the file/],
    ['number.json', { ...consumer, stream_name: 5 }, /"stream_name" that is not a string/],
    ['dotted.json', { ...consumer, stream: 'a.b' }, /invalid stream name "a\.b"/],
    ['both.json', { ...consumer, stream_name: 'OK', stream: 'FIRST' }, /names two streams, OK and FIRST/],
  ];
  for (const [name, content, cause] of unusableFiles) {
    it(`reports the cause if it cannot use ${name}`, async () => {
      write('f/first.json', stream('FIRST'));
      write('f/ok.json', stream('OK'));
      write(`f/${name}`, content);
      const { names, problems } = await read();
      assert.deepEqual([names, [...problems.keys()]], [['FIRST', 'OK'], [name]]);
      assert.match(problems.get(name) ?? '', cause);
    });
  }

  it('reads JSON in a file whose name implies no format', async () => {
    for (const name of ['A.conf', 'B.CFG', 'C.config', 'D']) write(`f/${name}`, stream(name.charAt(0)));
    assert.deepEqual(await read(), { names: ['A', 'B', 'C', 'D'], problems: new Map() });
  });

  it('ignores a template or an equal copy that is named like its .json file', async () => {
    write('f/a.json', stream('A'));
    write('f/a.conf', stream('$STREAM'));
    write('f/a.cfg', stream('__STREAM__'));
    write('f/a.config', { ...consumer, durable_name: 'OTHER' });
    write('f/new.json', { ...consumer, stream_name: 'A' });
    write('f/new.conf', consumer);
    assert.deepEqual(await read(), { names: ['A', 'A/NEW', 'A/OTHER'], problems: new Map() });
    assert.equal((await readConfigurations(temp('f'))).warnings, undefined);
  });

  it('reads a .conf file if the .json file of its name defines something else', async () => {
    const others = [stream('OTHER'), { name: 'app', version: '1.0.0' }, { bucket: 'CARTS', history: 5 }];
    write('f/a.conf', stream('A'));
    for (const [index, other] of others.entries()) {
      write('f/a.json', other);
      assert.deepEqual(await read(), { names: index === 0 ? ['A', 'OTHER'] : ['A'], problems: new Map() });
    }
  });

  it('reports an invalid .conf file if the .json file of its name defines another stream', async () => {
    write('f/a.json', stream('OTHER'));
    write('f/a.conf', { ...stream('A'), max_age: '24h' });
    const { names, problems } = await read();
    assert.deepEqual([names, [...problems.keys()]], [['OTHER'], ['a.conf']]);
  });

  it('reports an empty or cut .json file instead of reading the .conf file of its name', async () => {
    write('f/b/ok.json', stream('OK'));
    write('f/a.conf', stream('A'));
    for (const text of ['', '{ "subjects": ["a"], "na']) {
      write('f/a.json', text);
      const { names, problems } = await read();
      assert.deepEqual([names, [...problems.keys()]], [['OK'], ['a.json']]);
    }
  });

  it("reports an invalid consumer in a .cfg file that is named like its stream's file", async () => {
    write('f/a.json', stream('A'));
    write('f/a.cfg', { ...consumer, ack_wait: '30s' });
    assert.deepEqual([...(await read()).problems.keys()], ['a.cfg']);
  });

  it('does not fall back to a .conf file if the .json file of its stream is invalid', async () => {
    write('f/old.conf', stream('A'));
    write('f/a.json', { config: { ...stream('A'), max_age: '24h' } });
    const { names, problems } = await read();
    assert.deepEqual([names, [...problems.keys()]], [[], ['a.json']]);
  });

  for (const name of ['a.json', 'stream_A.json', 'old/a.json']) {
    const edited = { ...stream('A'), max_msgs: 9000 };
    const bothNames = (message = '') => ['a.conf', name].map((each) => message.includes(temp('f', each)));

    it(`uses neither a.conf nor ${name} if they differ, and names both`, async () => {
      const withLimit = { ...stream('A'), max_msgs: 500 };
      const withTypo = JSON.stringify(edited).replace('9000', '9000,');
      const withComment = `# Raised for the sale.\n${JSON.stringify(edited)}`;
      const withText = { ...withLimit, description: 'Uses ${HOME}' };
      const withTransform = { ...withLimit, republish: { src: 'A.*', dest: '$JS.{{wildcard(1)}}' } };
      write(`f/${name}`, withLimit);
      for (const conf of [edited, stream('A'), withTypo, withComment, withText, withTransform]) {
        write('f/a.conf', conf);
        const { names, problems } = await read();
        assert.deepEqual([names, [...problems.values()].map(bothNames)], [[], [[true, true]]], JSON.stringify(conf));
        assert.deepEqual((await new ConfigurationReader(temp('f')).read())?.configurations, []);
      }
    });

    it(`ignores an a.conf that has the same effect as ${name}`, async () => {
      const withDefaults = { ...stream('A'), retention: 'limits', max_msgs: -1, num_replicas: 1 };
      const pairs = [
        [stream('A'), withDefaults],
        [withDefaults, stream('A')],
        [`// A copy.\n${JSON.stringify(edited)}`, edited],
      ] as const;
      for (const [conf, json] of pairs) {
        write('f/a.conf', conf);
        write(`f/${name}`, json);
        const { configurations, problems, warnings } = await readConfigurations(temp('f'));
        assert.deepEqual(
          [configurations.map(({ file }) => file), problems, warnings],
          [[temp('f', name)], [], undefined],
        );
      }
    });

    it(`prefers a.conf to the saved stream info in ${name}, with a warning`, async () => {
      write('f/a.conf', edited);
      write(`f/${name}`, { config: { ...stream('A'), max_msgs: 500 }, state: { messages: 0 } });
      const { configurations, warnings = [] } = await readConfigurations(temp('f'));
      assert.deepEqual(
        [configurations.map(({ config }) => config), warnings.map(({ text }) => bothNames(text))],
        [[edited], [[true, true]]],
      );
    });

    it(`does not fall back to the saved stream info in ${name} if a.conf is invalid`, async () => {
      write('f/a.conf', { ...edited, max_age: '24h' });
      write(`f/${name}`, { config: stream('A'), state: { messages: 0 } });
      const { names, problems } = await read();
      assert.deepEqual([names, [...problems.keys()]], [[], ['a.conf']]);
    });
  }

  it('reports an edited consumer whose stream only its .json file names', async () => {
    for (const name of ['A', 'B']) write(`f/${name}.json`, stream(name));
    write('f/new.json', { ...consumer, stream_name: 'A' });
    for (const edit of [{ max_deliver: 3 }, { ack_wait: '30s' }]) {
      write('f/new.conf', { ...consumer, ...edit });
      const { names, problems } = await read();
      assert.deepEqual(names, ['A', 'B']);
      assert.match([...problems.values()].join(), /new\.json.*new\.conf|new\.conf.*new\.json/);
    }
  });

  it('ignores unrelated files and those that other software adds', async () => {
    write('f/stream_A.json', stream('A'));
    write('f/package.json', { name: 'app', version: '1.0.0', description: 'An app', sources: ['src'], private: true });
    write('f/package-lock.json', { name: 'app', packages: { a: 'x'.repeat(2 * 1024 * 1024) } });
    write('f/tsconfig.json', '{ // comment\n "compilerOptions": {},}');
    write('f/dist/app.js.map.json', { version: 3, sources: ['a.ts'], names: [] });
    write('f/schema.json', { type: 'object', properties: { name: {}, subjects: {}, max_msgs: {} } });
    write('f/role.yaml', 'kind: RoleBinding\nmetadata:\n  name: a\nsubjects:\n  - name: b\n');
    write('f/stream_A.yaml', 'name: A\nsubjects: [A.>]\n');
    write('f/web.json', { name: 'web', sources: ['src'] });
    write('f/site.yaml', 'name: site\nsources:\n  - src\n');
    write('f/server.conf', 'jetstream {\n  limits { duplicate_window: 600s }\n}\n');
    write('f/json-server.conf', { port: 4222, jetstream: { limits: { duplicate_window: '600s' } } });
    write('f/app/package.json', { name: 'app', config: { name: 'web' } });
    write('f/api/package.json', { name: 'api', config: { backoff: [100], port: 80 } });
    write('f/db.json', { config: { name: 'db', storage: 'memory', host: 'db', port: 1, user: 'app' } });
    write('f/appsettings.json', { Name: 'shop', Storage: 'file', Logging: {}, Urls: '', AllowedHosts: '*' });
    write('f/Makefile', 'max_msgs:\n\techo\n');
    write('f/undo/pay.json', stream('B'));
    write('f/dist/empty.json', '');
    write('f/.operations/1/operation.json', { config: stream('B') });
    for (const name of ['stream_A.json~', 'stream_A.json.orig', '.#stream_A.json']) write(`f/${name}`, stream('C'));
    for (const name of ['._stream_A.json', '.DS_Store']) write(`f/${name}`, Buffer.from('00051607ff', 'hex'));
    assert.deepEqual(await read(), { names: ['A'], problems: new Map() });
  });

  it('reports an invalid file with another name to the views too', async () => {
    write('f/payments.json', { ...stream('A'), max_age: '24h' });
    write('f/package.json', { name: 'app', version: '1.0.0' });
    const { problems = [] } = (await new ConfigurationReader(temp('f')).read()) ?? {};
    assert.deepEqual(
      problems.map(({ file }) => file),
      [temp('f/payments.json')],
    );
  });

  it("reads or reports what was added to a set's config folder", async () => {
    const set = await createSampleSet(temp('backups'), ['A']);
    write(relative(temp(), join(set, 'config', 'payments.json')), stream('B'));
    write(relative(temp(), join(set, 'config', 'more', 'stream_C.json')), stream('C'));
    write(relative(temp(), join(set, 'config', '@eaDir', 'index')), readFileSync(join(set, 'manifest.json')));
    const { names, problems } = await read(set);
    assert.deepEqual([names, [...problems.keys()]], [['A', 'B'], ['config/more']]);
  });

  it('reports a broken link, and a link to a folder whose configurations are not read', async function () {
    if (process.platform === 'win32') this.skip();
    write('f/real/stream_A.json', stream('A'));
    write('shared/deep/b.json', stream('B'));
    write('unrelated/package.json', { name: 'app', version: '1.0.0' });
    const links = {
      'f/alias': 'f/real',
      'f/loop': 'f',
      'f/shared': 'shared',
      'f/other': 'unrelated',
      'shared/back': 'f',
      'f/c.json': 'missing',
    };
    for (const [link, target] of Object.entries(links)) symlinkSync(temp(target), temp(link));
    const { names, problems } = await read();
    assert.deepEqual([names, [...problems.keys()]], [['A'], ['c.json', 'shared']]);
  });
});
