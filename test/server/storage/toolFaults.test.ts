import assert from 'node:assert/strict';
import type { BackupResult } from '../../../src/engine';
import { withNatsServer } from '../../support/servers/natsServer';
import { namedFaults, type Fault } from '../../support/storage/faultyProxy';
import { useS3Tool, type ToolOptions, type ToolRun } from '../../support/storage/useS3Tool';
import { createBigStream } from '../../support/streams/bigStream';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { matrixUnless } from '../../support/tiers';

type NamedFault = (typeof namedFaults)[number];
type Hook = NonNullable<ToolOptions['hook']>;

describe('the command-line tool with a faulty object storage', () => {
  const { s3, version, url, run, succeed, intactSets, snapshot } = useS3Tool();
  /** A location with one set, which the commands only read. */
  let source = '';
  let set = '';
  /** A location with two sets, and a function that undoes a prune. */
  let pruned: { location: string; newest: string; reset: () => Promise<void> };
  let original: Awaited<ReturnType<typeof readStream>>;
  before(async () => {
    await createBigStream(url(), { name: 'BIG', megabytes: 9 });
    await createBigStream(url(), { name: 'SMALL', megabytes: 0.1 });
    original = await readStream(url(), 'BIG');
    source = await s3.newLocation();
    set = (await succeed<BackupResult>(source, ['backup'])).directory ?? '';
    const location = await s3.newLocation();
    await succeed(location, ['backup', '--stream', 'SMALL']);
    const { directory: newest = '' } = await succeed<BackupResult>(location, ['backup', '--stream', 'SMALL']);
    pruned = { location, newest, reset: await snapshot(location) };
  });

  /** Each runs a command with a fault, checks the outcome against the bucket or the server, and returns the run. */
  const commands: Record<string, (hook: Hook) => Promise<ToolRun>> = {
    async backup(hook) {
      const location = await s3.newLocation();
      const result = await run(location, ['backup'], { hook });
      const sets = await intactSets(location);
      if (result.code === 0)
        assert.equal((await s3.keys(sets[0] ?? '')).filter((key) => key.endsWith('.s2')).length, 2);
      return result;
    },
    restore: (hook) =>
      withNatsServer({ version }, async (target) => {
        const result = await run(source, ['restore', '--yes'], { hook, url: target.url });
        const names = await withClient(target.url, (_, jsm) => jsm.streams.names().next());
        if (result.code === 0) assert.deepEqual(names.sort(), ['BIG', 'SMALL']);
        if (names.includes('BIG')) assert.deepEqual(await readStream(target.url, 'BIG'), original);
        return result;
      }),
    async copy(hook) {
      const target = await s3.newLocation();
      const result = await run(source, ['copy', set, target], { hook });
      const sets = await intactSets(target);
      if (result.code === 0) assert.equal(sets.length, 1);
      return result;
    },
    verify: (hook) => run(source, ['verify'], { hook }),
    async list(hook) {
      const result = await run(source, ['list'], { hook });
      if (result.code === 0) assert.ok(result.out.includes(set), result.out);
      return result;
    },
    status: (hook) => run(source, ['status', '--max-age', '1d'], { hook }),
    async prune(hook) {
      const { location, newest, reset } = pruned;
      await reset();
      const result = await run(location, ['prune', '--keep-last', '1', '--yes'], { hook });
      const sets = await intactSets(location);
      assert.deepEqual(result.code === 0 ? sets : sets.filter((each) => each === newest), [newest], result.out);
      return result;
    },
  };

  /** Runs commands concurrently, because they mostly wait to retry. Returns their exit codes. */
  async function runAll(createHook: () => Hook, names = Object.keys(commands)): Promise<Record<string, number | null>> {
    const outcomes = await Promise.allSettled(
      names.map(async (name) => {
        const { code, out } = await commands[name]!(createHook());
        assert.ok(code === 0 || code === 1 || code === 3, `${name}: ${out}`);
        assert.doesNotMatch(out, /is damaged|"code": ?"(archive|internal|notABackup|fileAccess)/, name);
        return [name, code] as const;
      }),
    );
    const codes = outcomes.map((outcome) =>
      outcome.status === 'fulfilled' ? outcome.value : assert.fail(outcome.reason as Error),
    );
    // No failed run may have recorded the set as damaged.
    assert.deepEqual(await intactSets(source), [set]);
    if (codes.some(([, code]) => code !== 0)) await succeed(source, ['status', '--max-age', '1d']);
    return Object.fromEntries(codes);
  }
  const allWith = (code: number, names = Object.keys(commands)) =>
    Object.fromEntries(names.map((name) => [name, code]));

  /** Fails the first attempt of every request. A stall takes 15 seconds, so it hits only the first request of a method. */
  const failFirstAttempts = (fault: NamedFault) => (): Hook => {
    const failed = new Set<string>();
    return ({ method, key, query }) => {
      const id = fault.startsWith('stall') ? `${method} ${key === ''}` : `${method} ${key} ${String(query)}`;
      // A page with status 200 is a valid reply to DELETE.
      const isUndetectable = fault === 'htmlPage' && method === 'DELETE';
      return failed.has(id) || isUndetectable ? undefined : (failed.add(id), fault);
    };
  };
  /** Faults that can pass the storage client, so that each command must detect them. The client retries the others, as storageFaults.test.ts shows. */
  const contentFaults: NamedFault[] = ['htmlPage', 'cutReply', 'corruptReply'];
  /** Commands that together send every kind of request. */
  const coveringCommands = ['backup', 'restore', 'prune'];
  for (const fault of namedFaults) {
    const names = contentFaults.includes(fault) ? Object.keys(commands) : coveringCommands;
    it(`completes the commands if "${fault}" hits first attempts${matrixUnless(contentFaults.includes(fault) || fault === 'reset')}`, async () => {
      assert.deepEqual(await runAll(failFirstAttempts(fault), names), allWith(0, names));
    });
  }

  const lastingFaults: NamedFault[] = ['unavailable', 'expired', 'htmlPage', 'reset', 'truncateReply'];
  for (const fault of lastingFaults) {
    it(`fails every command if "${fault}" hits every request${matrixUnless(fault !== 'reset' && fault !== 'truncateReply')}`, async () => {
      assert.deepEqual(await runAll(() => () => fault), allWith(1));
    });
  }

  const archiveFaults: [Fault & string, string, string[]][] = [
    ['corruptRequest', 'PUT', ['backup', 'copy']],
    ['truncateRequest', 'PUT', ['backup', 'copy']],
    ['corruptReply', 'GET', ['restore', 'copy', 'verify']],
    ['cutReply', 'GET', ['restore', 'copy', 'verify']],
  ];
  for (const [fault, faultyMethod, failing] of archiveFaults) {
    it(`fails the commands that transfer archives if "${fault}" hits every archive`, async () => {
      const hook: Hook = ({ method, key }) => (method === faultyMethod && key.endsWith('.s2') ? fault : undefined);
      const codes = await runAll(() => hook, failing);
      assert.ok(!Object.values(codes).includes(0), JSON.stringify(codes));
    });
  }
});
