import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { ConfigurationReader } from '../../../../src/engine/backupSet/sources/configurationReader';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import { useSavedFiles } from '../../../support/disk/useSavedFiles';

describe('templates in a configuration folder', () => {
  const { temp, stream, consumer, write, read } = useSavedFiles();

  /** Returns the names of the files that a warning reports as not read. */
  async function listSkipped(): Promise<string[]> {
    const { warnings = [] } = await readConfigurations(temp('f'));
    return warnings.map(({ text }) => basename(text.slice(0, text.indexOf(' is not read'))));
  }

  const templates: Record<string, string | object> = {
    'a placeholder as its name': { name: '${TENANT}', subjects: ['${TENANT}.>'] },
    'a leading comment': '# Copy this {\n{ "name": "$NAME", "subjects": ["$SUBJECT"] }',
    'an invalid name': { name: '{{ .Name }}', subjects: ['a'] },
    'a placeholder in a subject': { name: 'A', subjects: ['{{env}}.a'] },
    'a variable as part of its name': stream('A_$ENV'),
    'a marker for sed as its name': stream('__STREAM__'),
    'a name in angle brackets': stream('<name>'),
    'a placeholder as a number': '{ "name": "A", "subjects": ["a"], "max_msgs": $MAX }',
    'a placeholder as its stream': { ...consumer, stream_name: '$STREAM' },
  };
  for (const [description, content] of Object.entries(templates)) {
    it(`skips a template with ${description}, unless it is the source`, async () => {
      write('f/a.json', stream('A'));
      for (const name of ['a.conf', 'tenant.conf']) write(`f/${name}`, content);
      assert.deepEqual(await read(), { names: ['A'], problems: new Map() });
      assert.deepEqual(await listSkipped(), ['tenant.conf']);
      const { configurations, problems } = await readConfigurations(temp('f/tenant.conf'));
      assert.deepEqual(configurations, []);
      assert.match(problems[0]?.error.message ?? '', /tenant\.conf is a template/);
    });
  }

  const worker = { ...consumer, stream_name: 'A', filter_subject: 'A.dev' };
  const filledTemplates: [template: string | object, generated: object][] = [
    ...[
      '$ENV',
      '$(ENV)',
      '__ENV__',
      '@ENV@',
      '%ENV%',
      '<env>',
      "{{ env | default('dev') }}",
      '<%=env%>',
      'changeme',
    ].map((variable): [object, object] => [{ name: 'A', subjects: [`${variable}.>`] }, stream('A')]),
    ...['A_@ENV@', 'A$SUFFIX', 'A__SUFFIX__', 'CHANGEME', 'ACHANGEME'].map((name): [object, object] => [
      stream(name),
      stream('A'),
    ]),
    ['{ "name": "A", "subjects": ["A.>"], "num_replicas": @REPLICAS@ }', stream('A')],
    ['{ "name": @NAME@, "subjects": ["A.>"] }', stream('A')],
    ['{ "name": "A", {% if big %} "max_msgs": 9, {% endif %} "subjects": ["A.>"] }', stream('A')],
    [
      { name: 'A', subjects: ['$ENV.>'] },
      { ...stream('A'), description: 'Generated for $ENV' },
    ],
    [{ ...worker, filter_subject: 'A.$ENV' }, worker],
    [{ ...worker, durable_name: 'NEW_@ENV@' }, worker],
    [{ ...worker, stream_name: 'A_@ENV@' }, worker],
    [{ ...consumer, filter_subject: 'A.$ENV' }, worker],
  ];
  for (const [template, generated] of filledTemplates) {
    const text = typeof template === 'string' ? template : JSON.stringify(template);
    it(`names and skips the template ${text} next to its .json file`, async () => {
      write('f/a.json', generated);
      if (generated === worker) write('f/stream.json', stream('A'));
      write('f/a.conf', text);
      assert.deepEqual(await read(), { names: generated === worker ? ['A', 'A/NEW'] : ['A'], problems: new Map() });
      assert.deepEqual(await listSkipped(), ['a.conf']);
      assert.deepEqual((await new ConfigurationReader(temp('f')).read())?.problems, []);
    });
  }

  const otherItems: [content: object, generated: object, name: string][] = [
    [{ name: 'B', subjects: ['$EVENTS.orders.>'] }, stream('A'), 'B'],
    [stream('SHOP__EU__ORDERS'), stream('A'), 'SHOP__EU__ORDERS'],
    [stream('EXCHANGEMETRICS'), stream('A'), 'EXCHANGEMETRICS'],
    [stream('US$D'), stream('A'), 'US$D'],
    [{ ...worker, durable_name: 'A', filter_subject: 'A.$EVENTS' }, stream('A'), 'A/A'],
    [{ ...worker, durable_name: 'OLD', filter_subject: 'A.$EVENTS' }, worker, 'A/OLD'],
    [{ ...worker, stream_name: 'B', filter_subject: '$EVENTS.>' }, worker, 'B/NEW'],
  ];
  for (const [content, generated, name] of otherItems) {
    it(`reads ${name} from a .conf file that only resembles a template of its .json file`, async () => {
      write('f/a.json', generated);
      write('f/a.conf', content);
      assert.ok((await read()).names.includes(name));
      assert.deepEqual(await listSkipped(), []);
    });
  }

  it('reports an edited copy whose placeholders are only in remarks, or also in its .json file', async () => {
    const original = { name: 'A', subjects: ['$EVENTS.>'] };
    const edited = { ...original, max_msgs: 9 };
    write('f/a.json', original);
    for (const conf of [
      edited,
      { ...edited, description: 'Amounts in $USD' },
      { ...edited, metadata: { owner: '@TEAM@' } },
      { $schema: 'stream.json', $comment: 'CHANGEME', ...edited },
      { ...edited, subjects: ['$JS.EVENT.>'] },
      `// Ask $OWNER.\n${JSON.stringify(edited)}`,
    ]) {
      write('f/a.conf', conf);
      assert.equal((await read()).problems.size, 1, JSON.stringify(conf));
    }
  });

  it('names a template that is the only file, or whose .json file is no configuration', async () => {
    write('f/a.conf', '{ "name": "A", "subjects": ["a"], "num_replicas": $REPLICAS }');
    await assert.rejects(read(), { message: /a\.conf is not read: it is a template/ });
    write('f/a.json', { name: 'app', version: '1.0.0' });
    write('f/b.json', stream('B'));
    assert.deepEqual(await listSkipped(), ['a.conf']);
  });

  it('reads a file whose dollar signs and braces are not placeholders', async () => {
    write('f/a.conf', { name: 'US$', subjects: ['$KV.A.>'], metadata: { owner: '${TEAM}' }, '//': 'See ${DOCS}' });
    write('f/b.json', stream('$B'));
    assert.deepEqual(await read(), { names: ['$B', 'US$'], problems: new Map() });
  });

  const ordinaryFiles: Record<string, { name: string } & Record<string, unknown>> = {
    'a dollar sign inside its name': stream('US$D'),
    'the name of an MQTT stream': { name: '$MQTT_msgs', subjects: ['$MQTT.msgs.>'] },
    'underscores inside its name': stream('SHOP__EU__ORDERS'),
    'a subject that is one token with a dollar sign': { name: 'A', subjects: ['$AUDIT', '$JS.EVENT.>'] },
    'such a republish destination': { name: 'A', subjects: ['a'], republish: { src: 'a', dest: '$OUT' } },
    'a transform': { ...stream('A'), subject_transform: { src: 'A.*.*', dest: '$1.{{ wildcard(2) }}' } },
  };
  for (const [description, content] of Object.entries(ordinaryFiles)) {
    it(`reads a .conf file with ${description}`, async () => {
      write('f/a.conf', content);
      assert.deepEqual(await read(), { names: [content.name], problems: new Map() });
    });
  }
});
