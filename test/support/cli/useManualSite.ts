import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { swapSteps } from '../application/useSwapSite';
import { useCleanUp } from '../disk/cleanUp';
import { useTempDir } from '../disk/tempDir';
import { readPage } from '../manual';
import { damageOrder } from '../salvage/sampleStore';
import { scriptModule } from '../scriptModule';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../servers/natsServer';
import { startRelay } from '../servers/network/relay';
import { createOperatorSetup } from '../servers/operator';
import { natsCliPath, natsServerPath, natsServerVersions, repositoryRoot } from '../servers/tools';
import { consume, createConsumer } from '../streams/consumerClients';
import { withClient } from '../streams/sampleStreams';
import { writeContextFiles } from '../vscode/contextFiles';
import { answerOnTerminal } from './answerOnTerminal';

/** A `sh` block of the manual, with the `text` block that directly follows it. */
interface Example {
  /** The entire text of both blocks. */
  source: string;
  script: string;
  output: string | undefined;
}

interface Section {
  heading: string;
  examples: Example[];
}

/** The circumstances that a section of the manual assumes, and the result that it promises. */
export interface Situation {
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
export function readSections(page: string): Section[] {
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
export function maskMeasurements(output: string): string {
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

/** Asserts that an output is the one that a page shows. A line that has only `…` stands for omitted lines. */
function assertShown(actual: string, shown: string, heading: string): void {
  const parts = `${maskMeasurements(shown)}\n`
    .split(/^…\n/m)
    .map((part) => part.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  assert.match(`${maskMeasurements(actual)}\n`, new RegExp(`^${parts.join('(?:.*\\n)+')}$`), `${heading}:\n${actual}`);
}

/** Provides the servers, data and programs that the examples of the manual assume. Call this inside a `describe`. */
export function useManualSite() {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const version = natsServerVersions.at(-1) ?? '';
  let prod: NatsServer;
  let newCluster: NatsServer;
  /** The address at which the tool reaches `prod`. */
  let prodUrl = '';

  const startServer = async (options: Partial<NatsServerOptions> = {}) =>
    cleanUp(await startNatsServer({ version, ...options }), (server) => server.stop());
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
      .replaceAll(new URL(prodUrl).host, 'nats.example.com:4222')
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
  async function runOnTerminal(command: string, answers: Record<string, string>, exitCode = 0): Promise<string> {
    const [, ...args] = toLocalNames(command)
      .replaceAll(/'|\\\n/g, '')
      .trim()
      .split(/ +/);
    const { code, rows } = await answerOnTerminal(
      { folder: () => folder('work'), env: createEnv() },
      args,
      answers,
      500,
    );
    assert.equal(code, exitCode, rows.join('\n'));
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
  const damageStore = async () => {
    await prod.end();
    damageOrder(folder('mnt', 'nats-store'), 250);
  };
  const assertUrlIsIntact = () =>
    withClient(prod.url, async (nc) => {
      const entry = await (await nc.jetstream().views.kv('CONFIG')).get('db.url');
      assert.equal(entry?.string(), 'postgres://db.example.com/shop');
    });
  const assertOrders = async (count: number, server = prod, stream = 'ORDERS') => {
    const { state } = await withClient(server.url, (_, jsm) => jsm.streams.info(stream));
    assert.equal(state.messages, count);
  };

  /** Starts a replace of ORDERS, and kills the tool after it has deleted the stream. */
  async function killReplace(): Promise<void> {
    const relay = await startRelay({
      target: new URL(prod.url).host,
      hold: (bytes) => {
        if (child.killed || !swapSteps['before the upload'].test(bytes.toString('latin1'))) return undefined;
        child.kill('SIGKILL');
        return new Promise(() => undefined);
      },
    });
    cleanUp(relay, () => relay.cut());
    prodUrl = relay.url;
    writeContextFiles(folder(), { prod: { url: relay.url } });
    const flags = '--context prod --directory /mnt/backups --stream ORDERS --existing replace --confirm ORDERS --yes';
    const child = spawn('jetstream-backup', ['restore', ...toLocalNames(flags).split(' ')], {
      env: createEnv(),
      stdio: 'ignore',
    });
    await once(child, 'close');
    relay.dropConnections();
  }

  /** Starts the servers `prod` and `new-cluster`, and installs the programs that the examples use. */
  async function setUp(): Promise<void> {
    for (const name of ['bin', 'work', 'mnt/backups']) mkdirSync(folder(name), { recursive: true });
    prod = await startServer({ storeDirectory: folder('mnt', 'nats-store') });
    prodUrl = prod.url;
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

  /**
   * Defines a test for each page, which starts with a new account and no backups.
   *
   * @param situations The situations by the heading of their section.
   * @param adaptScript Replaces the values of an example that differ between runs.
   */
  function itGivesResults(
    pages: { page: string; sections: Section[] }[],
    situations: Record<string, Situation>,
    adaptScript = (script: string) => script,
  ): void {
    for (const { page, sections } of pages) {
      it(`give the results that ${page} shows`, async () => {
        await setUp();
        let updatedText = readPage(page);
        for (const { heading, examples } of sections) {
          const { prepare, exitCodes = [], answers, check } = situations[heading] ?? {};
          await prepare?.();
          for (const [index, { source, script, output }] of examples.entries()) {
            const currentScript = adaptScript(script);
            const actual = await (answers
              ? runOnTerminal(currentScript, answers, exitCodes[index])
              : run(currentScript, exitCodes[index]));
            if (output === undefined) continue;
            // Which lines to omit is the author's choice, so such an output is never rewritten.
            if (!isUpdating || /^…$/m.test(output)) {
              assertShown(actual, output, heading);
              continue;
            }
            const blocks = `\`\`\`sh\n${currentScript}\`\`\`\n\n\`\`\`text\n${actual.trimEnd()}\n\`\`\`\n`;
            updatedText = updatedText.replace(source, () => blocks);
          }
          await check?.();
        }
        if (isUpdating) writeFileSync(join(repositoryRoot, page), updatedText);
      });
    }

    it('have a section for every situation of this test', () => {
      const headings = pages.flatMap(({ sections }) => sections.map(({ heading }) => heading));
      assert.deepEqual(
        Object.keys(situations).filter((heading) => !headings.includes(heading)),
        [],
      );
    });
  }

  return {
    get prod() {
      return prod;
    },
    get newCluster() {
      return newCluster;
    },
    folder,
    startServer,
    backups,
    findNewest,
    run,
    backUp,
    publishOrders,
    runApplication,
    putUrl,
    purgeOrders,
    damageStore,
    assertUrlIsIntact,
    assertOrders,
    killReplace,
    setUp,
    itGivesResults,
  };
}
