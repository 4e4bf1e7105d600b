import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { RetentionPolicy, StorageType } from 'nats';
import { commandTable } from '../../../src/cli/commandTable';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { listTaskPages, readPage } from '../../support/manual';
import { damageOrder } from '../../support/salvage/sampleStore';
import { scriptModule } from '../../support/scriptModule';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { natsCliPath, natsServerPath, natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { consume, createConsumer, deleteConsumer, readConsumer } from '../../support/streams/consumerClients';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

/** A `sh` block of a task page, with the `text` block that directly follows it. */
interface Example {
  /** The entire text of both blocks. */
  source: string;
  script: string;
  output: string | undefined;
}

/** The circumstances that a section of a task page assumes, and the result that it promises. */
interface Situation {
  prepare?: () => unknown;
  /** Exit code of each example of the section. Default: 0. */
  exitCodes?: number[];
  /** The answer to each prompt, if the section shows a command on a terminal. Default: the output is piped. */
  answers?: Record<string, string>;
  check?: () => Promise<void>;
}

/** Whether to write the real output into the pages, instead of comparing it. */
const isUpdating = process.env['JETSTREAM_TEST_UPDATE_MANUAL'] === '1';

/** Matches the examples that need npm, rclone or a bucket. installation.test.ts and the tests in server/storage cover those. */
const needsOtherServices = /^npm install|^rclone |s3:\/\//m;

/** Returns the examples of a page by the heading of their section. */
function readSections(page: string): { heading: string; examples: Example[] }[] {
  return readPage(page)
    .split(/^##+ /m)
    .map((section) => ({
      heading: section.slice(0, section.indexOf('\n')),
      examples: [...section.matchAll(/^```sh\n([^]*?)^```\n(?:\n```text\n([^]*?)^```\n)?/gm)]
        .map(([source, script = '', output]) => ({ source, script, output }))
        .filter(({ script }) => !needsOtherServices.test(script)),
    }));
}

/** Removes the times, sizes, durations and patch versions from an output, which differ between runs. */
function maskMeasurements(output: string): string {
  return output
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.-]+Z(-\d+)?/g, '<time>')
    .replaceAll(/age1\w+/g, '<key>')
    .replaceAll(/(?<=erasure )[\da-f]{8}/g, '<id>')
    .replaceAll(/\d\d:\d\d UTC/g, '<time>')
    .replaceAll(/\([^()]* ago\)/g, '<age>')
    .replaceAll(/[\d.]+ (B|KiB|ms|s|min)\b/g, '<amount>')
    .replaceAll(/(?<=the manifest lists )\d+/g, '<amount>')
    .replaceAll(/(?<=nats-server 2\.\d+\.)\d+/g, '<patch>')
    .replaceAll(/ +/g, ' ')
    .trim();
}

describe('the shell examples of the task pages', () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const version = natsServerVersions.at(-1) ?? '';
  let prod: NatsServer;
  let newCluster: NatsServer;
  let local: NatsServer;
  /** Replaces the time after `--before` in an example. */
  let timeBeforeDamage = '';
  /** Replaces the name of the first set of a `diff`. */
  let olderSet = '';
  /** Replaces the time that a `jq` example compares with. */
  let searchStartTime = '';

  const startServer = async (options: Partial<NatsServerOptions> = {}) =>
    cleanUp(await startNatsServer({ version, ...options }), (server) => server.stop());
  const startLocalServer = async () => {
    local = await startServer();
    writeContextFiles(folder(), { local: { url: local.url } });
  };
  const backups = (...parts: string[]) => folder('mnt', 'backups', 'prod', ...parts);
  const findNewest = (path: string) =>
    readdirSync(path)
      .filter((name) => /^\d{4}-/.test(name))
      .sort()
      .at(-1) ?? '';

  const createEnv = () => ({
    PATH: [folder('bin'), dirname(process.execPath), '/usr/bin', '/bin'].join(delimiter),
    HOME: folder('work'),
    XDG_CONFIG_HOME: folder(),
    XDG_CACHE_HOME: folder('cache'),
  });
  const toLocalNames = (script: string) =>
    script.replaceAll('/mnt/', `${folder('mnt')}/`).replaceAll('nats://nats.example.com:4222', prod.url);
  const toExampleNames = (output: string) =>
    output
      .replaceAll(folder('mnt'), '/mnt')
      .replaceAll(folder('work'), '/home/ops')
      .replaceAll(`127.0.0.1:${prod.port}`, 'nats.example.com:4222')
      .replaceAll(`127.0.0.1:${newCluster.port}`, 'new.example.com:4222');

  /** Runs a script in which the commands that prompt on a terminal are approved. */
  async function run(script: string, exitCode = 0): Promise<string> {
    const approving = script.replaceAll(/jetstream-backup (restore|repair|apply) /g, '$&--yes ');
    const child = spawn('/bin/sh', ['-ec', toLocalNames(approving)], {
      cwd: folder('work'),
      env: createEnv(),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    assert.equal(child.exitCode, exitCode, `${script}\n${out}\n${log}`);
    return toExampleNames(out);
  }

  /** Runs one command of the tool on a terminal that is too wide to wrap a line. Only `script` from Linux is supported. */
  async function runOnTerminal(command: string, answers: Record<string, string>): Promise<string> {
    const [, ...args] = toLocalNames(command).trim().split(' ');
    const { code, rows } = await answerOnTerminal(
      { folder: () => folder('work'), env: createEnv() },
      args,
      answers,
      500,
    );
    assert.equal(code, 0, rows.join('\n'));
    return toExampleNames(rows.join('\n'));
  }

  const backUp = () => run('jetstream-backup backup --context prod --directory /mnt/backups');
  const publishOrders = (first: number, last: number) =>
    withClient(prod.url, async (nc) => {
      for (let id = first; id <= last; id++) {
        await nc.jetstream().publish(`orders.${id % 2 === 0 ? 'eu' : 'us'}.new`, `order ${id} of the example shop`);
      }
    });
  const runApplication = async (firstOrder: number, lastOrder: number, billedCount: number) => {
    await withClient(prod.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
    await publishOrders(firstOrder, lastOrder);
    await createConsumer(prod.url, 'ORDERS', 'billing');
    await consume(prod.url, 'ORDERS', 'billing', billedCount);
  };
  const putUrl = (value: string) =>
    withClient(prod.url, async (nc) => (await nc.jetstream().views.kv('CONFIG', { history: 1 })).put('db.url', value));
  const purgeOrders = () => withClient(prod.url, (_, jsm) => jsm.streams.purge('ORDERS'));
  const assertUrlIsIntact = () =>
    withClient(prod.url, async (nc) => {
      const entry = await (await nc.jetstream().views.kv('CONFIG')).get('db.url');
      assert.equal(entry?.string(), 'postgres://db.example.com/shop');
    });
  const assertOrders = async (count: number, server = prod, stream = 'ORDERS') => {
    const { state } = await withClient(server.url, (_, jsm) => jsm.streams.info(stream));
    assert.equal(state.messages, count);
  };
  const assertMigrated = async () =>
    assert.deepEqual(await readStream(newCluster.url, 'ORDERS'), await readStream(prod.url, 'ORDERS'));

  /** The situations by the heading of their section. Each page starts with a new account and no backups. */
  const situations: Record<string, Situation> = {
    // Something went wrong
    'A key was overwritten': {
      prepare: () => backUp().then(() => putUrl('wrong')),
      check: assertUrlIsIntact,
    },
    'A bucket was wiped': {
      prepare: async () => {
        timeBeforeDamage = new Date().toISOString();
        await withClient(prod.url, async (nc) => (await nc.jetstream().views.kv('CONFIG')).delete('db.url'));
        await backUp();
      },
      check: assertUrlIsIntact,
    },
    'A consumer is gone': {
      prepare: () => backUp().then(() => deleteConsumer(prod.url, 'ORDERS', 'billing')),
      check: async () => assert.equal((await readConsumer(prod.url, 'ORDERS', 'billing')).num_pending, 20),
    },
    'A stream is empty or missing': {
      prepare: async () => {
        // The earlier sections have left other losses in the history.
        rmSync(backups(), { recursive: true });
        await backUp();
        await withClient(prod.url, async (_, jsm) => {
          for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
        });
        await runApplication(501, 505, 2);
      },
      answers: { 'Type prod': 'prod' },
      check: () => assertOrders(505).then(assertUrlIsIntact),
    },
    'A stream has bad messages': { prepare: () => publishOrders(506, 530), check: () => assertOrders(500) },
    // Get started. Outputs name the account of a credentials file, which differs between runs.
    'Back up': { prepare: () => writeContextFiles(folder(), { prod: { url: prod.url } }) },
    'Restore a copy': { check: () => assertOrders(500, prod, 'ORDERS_COPY') },
    // Encrypt backups
    'Restore with only age and the NATS CLI': { check: () => assertOrders(500, newCluster) },
    // Schedule and retain
    'Remove old backups': { prepare: () => backUp().then(backUp).then(backUp) },
    // Control what your backups hold
    'Find what fills the location': { prepare: backUp },
    'Find what changed': {
      prepare: async () => {
        olderSet = findNewest(backups());
        timeBeforeDamage = new Date().toISOString();
        await backUp();
        await putUrl('wrong').then(backUp);
      },
      exitCodes: [5],
      check: assertUrlIsIntact,
    },
    'Erase a customer': {
      prepare: async () => {
        rmSync(backups(), { recursive: true });
        await withClient(prod.url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'INVOICES' });
          for (let id = 1; id <= 83; id++) await nc.jetstream().publish('orders.c7.new', `order ${id} of a customer`);
        });
        await backUp();
      },
    },
    'Change a key': {
      prepare: () => run('age-keygen -o old.key && age-keygen -o new.key && age-keygen -y new.key > new.txt'),
    },
    // Restore
    'Find a backup': { prepare: backUp },
    'Search a backup': {
      prepare: async () => {
        await withClient(prod.url, async (nc, jsm) => {
          searchStartTime = (await jsm.streams.getMessage('ORDERS', { seq: 500 })).timestamp.replace('Z', '');
          await jsm.streams.update('KV_CONFIG', { max_msgs_per_subject: 2 });
          const bucket = await nc.jetstream().views.kv('CONFIG');
          await bucket.put('db.url', 'outdated');
          await bucket.put('db.url', 'postgres://db.example.com/shop');
          await bucket.put('deleted', 'outdated');
          await bucket.delete('deleted');
        });
        await backUp();
      },
      // The next sections expect a bucket with one entry, and a history without a loss.
      check: async () => {
        await withClient(prod.url, (_, jsm) => jsm.streams.delete('KV_CONFIG'));
        await putUrl('postgres://db.example.com/shop');
        rmSync(backups(), { recursive: true });
        await backUp();
      },
    },
    'Restore streams': { answers: { '[y/N]': 'y' }, check: assertMigrated },
    'Replace an existing stream': { prepare: () => publishOrders(501, 530), check: () => assertOrders(500) },
    'Restore next to the original': { check: () => assertOrders(100, prod, 'ORDERS_EU') },
    // Develop with a local server
    'Pull a stream from production': { prepare: startLocalServer, check: () => assertOrders(500, local) },
    'Go back after an experiment': { check: () => assertOrders(500, local) },
    'Load a fixture': { prepare: startLocalServer, check: () => assertOrders(500, local) },
    // Recover a server
    'If all data is lost': {
      prepare: async () => {
        await backUp();
        await withClient(newCluster.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      },
      check: assertMigrated,
    },
    'Prepare for a failure': { answers: {} },
    // Salvage a store directory
    'Copy the directory': {
      prepare: async () => {
        await prod.end();
        damageOrder(folder('mnt', 'nats-store'), 250);
      },
    },
    'Salvage the copy': { exitCodes: [3, 3] },
    'Restore the salvaged set': { check: () => assertOrders(499, newCluster) },
    // Manage configuration
    'Find differences': {
      prepare: () => {
        const path = folder('work', 'infra', 'nats', 'prod', 'stream_ORDERS.json');
        writeFileSync(path, readFileSync(path, 'utf8').replace('"max_msgs": -1', '"max_msgs": 400'));
      },
      exitCodes: [5],
    },
    'Apply a change': { check: () => assertOrders(400) },
    'Delete a stream or consumer': {
      prepare: () =>
        withClient(prod.url, async (_, jsm) => void (await jsm.consumers.add('ORDERS', { durable_name: 'audit' }))),
      check: () => withClient(prod.url, (_, jsm) => assert.rejects(jsm.consumers.info('ORDERS', 'audit'), /not found/)),
    },
    'Undo a change': { check: () => publishOrders(501, 501).then(() => assertOrders(401)) },
    // Troubleshoot
    'Read the whole error': { exitCodes: [1] },
    'A backup is incomplete': {
      prepare: async () => {
        const { url } = await startServer({ version: natsServerVersions.at(-2) ?? '' });
        writeContextFiles(folder(), { legacy: { url } });
        await withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'JOBS', storage: StorageType.Memory, retention: RetentionPolicy.Workqueue });
          await jsm.streams.add({ name: 'ORDERS' });
          await nc.jetstream().publish('JOBS', 'entry');
        });
      },
      exitCodes: [3],
    },
    'A backup is damaged': {
      prepare: async () => {
        await backUp();
        truncateSync(backups(findNewest(backups()), 'data', 'ORDERS', 'stream.arc.s2'), 1000);
      },
      exitCodes: [4],
    },
    'A data loss was intended': { prepare: () => backUp().then(purgeOrders).then(backUp), exitCodes: [7, 0] },
  };

  /** Starts the servers `prod` and `new-cluster`, and installs the programs that the examples use. */
  async function setUp(): Promise<void> {
    for (const name of ['bin', 'work', 'mnt/backups']) mkdirSync(folder(name), { recursive: true });
    prod = await startServer({ storeDirectory: folder('mnt', 'nats-store') });
    newCluster = await startServer();
    await runApplication(1, 500, 480);
    await putUrl('postgres://db.example.com/shop');
    writeContextFiles(folder(), { prod: { url: prod.url }, 'new-cluster': { url: newCluster.url } });
    writeFileSync(folder('work', 'backup.creds'), createOperatorSetup().createUser('backup').creds);
    const tools = await scriptModule<{ getAgePrograms: () => Promise<[string, string]> }>('tools/age.mjs');
    const [age, ageKeygen] = await tools.getAgePrograms();
    const { getJq } = await scriptModule<{ getJq: () => Promise<string> }>('tools/debianPrograms.mjs');
    const programs = {
      'jetstream-backup': join(repositoryRoot, 'dist', 'cli.js'),
      'backup-job.sh': join(repositoryRoot, 'docs', 'examples', 'backup-job.sh'),
      'nats-server': natsServerPath(version),
      nats: natsCliPath(),
      age,
      'age-keygen': ageKeygen,
      jq: await getJq(),
    };
    for (const [name, path] of Object.entries(programs)) symlinkSync(path, folder('bin', name));
  }

  /** Replaces the times in an example with those of this run. A set's name stands for the newest set. */
  function insertTimes(script: string): string {
    return script
      .replace(/(undo\/)?\d{4}-[\d-]+T[\d-]+Z(-\d+)?/, (_, undo: string = '') => undo + findNewest(backups(undo)))
      .replace(/(?<= diff )\S+/, olderSet)
      .replace(/(?<=--before |--changed-since )\S+/, timeBeforeDamage)
      .replace(/(?<=\.time >= ")[^"]+/, searchStartTime);
  }

  it('print the lines that the README shows', async () => {
    await setUp();
    const [, session = ''] = /^```console\n([^]*?)^```/m.exec(readPage('README.md')) ?? [];
    const examples = session.split(/^\$ /m).slice(1);
    assert.equal(examples.length, 2);
    for (const [command = '', ...lines] of examples.map((each) => each.trim().split('\n'))) {
      const actual = maskMeasurements(await run(command));
      for (const line of lines) assert.ok(actual.includes(maskMeasurements(line.replace('…', ''))), actual);
      await withClient(prod.url, async (_, jsm) => {
        for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      });
    }
  });

  for (const page of listTaskPages()) {
    it(`give the results that ${page} shows`, async () => {
      await setUp();
      let updatedText = readPage(page);
      for (const { heading, examples } of readSections(page)) {
        const { prepare, exitCodes = [], answers, check } = situations[heading] ?? {};
        await prepare?.();
        for (const [index, { source, script, output }] of examples.entries()) {
          const currentScript = insertTimes(script);
          const actual = await (answers ? runOnTerminal(currentScript, answers) : run(currentScript, exitCodes[index]));
          if (output === undefined) continue;
          const blocks = `\`\`\`sh\n${currentScript}\`\`\`\n\n\`\`\`text\n${actual.trimEnd()}\n\`\`\`\n`;
          updatedText = updatedText.replace(source, () => blocks);
          if (!isUpdating) assert.equal(maskMeasurements(actual), maskMeasurements(output), `${heading}:\n${actual}`);
        }
        await check?.();
      }
      if (isUpdating) writeFileSync(join(repositoryRoot, page), updatedText);
    });
  }

  it('include every command of the tool', () => {
    const examples = listTaskPages().flatMap((page) => readSections(page).flatMap((section) => section.examples));
    const missing = Object.keys(commandTable).filter(
      (name) => !examples.some(({ script }) => script.includes(`jetstream-backup ${name} `)),
    );
    assert.deepEqual(missing, []);
  });

  it('have a section for every situation of this test', () => {
    const headings = listTaskPages().flatMap((page) => readSections(page).map(({ heading }) => heading));
    assert.deepEqual(
      Object.keys(situations).filter((heading) => !headings.includes(heading)),
      [],
    );
  });
});
