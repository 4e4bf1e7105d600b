import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, RetentionPolicy } from 'nats';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { rollBackStream } from '../../../../src/engine/jobs/restore/replace/rollback';
import { TransferSlot } from '../../../../src/engine/jobs/run/transferSlot';
import type { SwapGuard } from '../../../../src/engine/jobs/safety/swapGuard';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { createContext, plainSettings } from '../../../support/engine/engineRun';
import { numbered } from '../../../support/engine/useMergeSite';
import type { Relay } from '../../../support/servers/network/relay';
import { useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const names = numbered('S', 16);
const replace = ['restore', '--existing', 'replace', ...names.flatMap((name) => ['--confirm', name])];
const snapshotRequest = /STREAM\.SNAPSHOT\.S\d+ \S+ [1-9]/;

describe('an outage during a wave of 16 swaps whose transfers take turns', () => {
  const tool = useConfigurationTool();
  const link = useFlakyLink(newestVersion);
  let url: string;
  let relay: Relay;
  let hold: ((text: string) => Promise<unknown> | undefined) | undefined;

  beforeEach(async () => {
    ({ url } = await link.startServer());
    await withClient(url, async (nc, jsm) => {
      for (const name of names) {
        await jsm.streams.add({ name, retention: RetentionPolicy.Interest });
        await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        await nc.jetstream().publish(name, randomBytes(300_000));
      }
    });
    hold = undefined;
    relay = await link.connect(url, (bytes) => hold?.(bytes.toString('latin1')));
    tool.select(relay.url);
    await tool.run(0, 'backup');
  });

  /** Returns the seconds for which a command runs after the link has gone silent at a request. */
  async function measureSilence(request: RegExp, exitCode: number, command: string[]): Promise<number> {
    let silentSince: number | undefined;
    hold = (text) => {
      if (request.test(text)) silentSince ??= performance.now();
      return silentSince === undefined ? undefined : new Promise(() => undefined);
    };
    await tool.run(exitCode, ...command, '--yes');
    return (performance.now() - silentSince!) / 1000;
  }

  it('fails only the running replace if it is short', async () => {
    let fault: Promise<void> | undefined;
    hold = (text) =>
      text.includes('Temporary stream with which') && !fault ? (fault = relay.dropFor(3000)) : undefined;
    const { result } = await tool.runWithJson<RestoreResult>(3, ...replace, '--yes');
    assert.equal(result.streams.filter(({ outcome }) => outcome === 'restored').length, 15);
  });

  it('ends a replace within a minute if the link stays silent', async () => {
    const seconds = await measureSilence(snapshotRequest, 1, replace);
    assert.ok(seconds < 60, `${seconds} s`);
  });

  it('ends the repair of missing streams within a minute if the link stays silent', async () => {
    for (const name of names) await deleteStream(url, name);
    const seconds = await measureSilence(/STREAM\.RESTORE\.S\d+ \S+ [1-9]/, 3, ['repair']);
    assert.ok(seconds < 60, `${seconds} s`);
  });
});

describe('a rollback in a wave whose link is silent', () => {
  const link = useFlakyLink(newestVersion);

  it('waits once for the server, without taking the turn of another stream', async () => {
    const relay = await link.connect((await link.startServer()).url, () => new Promise(() => undefined));
    const guard = { target: { settings: plainSettings(relay.url) }, stream: 'S1' } as SwapGuard;
    const failed = { upload: {} as PlannedUpload, removeLeftover: () => Promise.resolve() };
    const slot = new TransferSlot(() => assert.fail('The slot was acquired.'));
    const startTime = performance.now();
    await assert.rejects(rollBackStream(guard, '', failed, { ...createContext(), slot }), { code: 'timeout' });
    assert.ok(performance.now() - startTime < 120_000);
  });
});
