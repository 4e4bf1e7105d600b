import assert from 'node:assert/strict';
import { formatNextSteps } from '../../../src/cli/formatNextStep';
import { readArguments } from '../../../src/cli/readArguments';
import type { NextStep } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { testKey } from '../../support/encryption/testKeys';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createNumberedStream } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the options of a suggested command', () => {
  const { folder, run } = useTool();
  const cleanUp = useCleanUp();

  it('have a placeholder in status if the backup added connection flags to its context', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    writeContextFiles(folder(), { prod: { url } });
    await createNumberedStream(url, 'ORDERS', 50);
    await run(0, 'backup', '--context', 'prod');
    await withClient(url, (_, jsm) => jsm.streams.purge('ORDERS'));
    await run(0, 'backup', '--context', 'prod');
    assert.match((await run(7, 'status', '--context', 'prod')).out, / repair .*--context prod$/m);
    await run(0, 'backup', '--context', 'prod', '--user', 'two', '--password', 'hunter22');
    assert.match((await run(7, 'status', '--context', 'prod')).out, / repair .*--context prod <CONNECTION OPTIONS>$/m);
  });

  it('have placeholders once the backups are encrypted, although the invocation had no key', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createNumberedStream(url, 'ORDERS', 5);
    const location = folder('backups');
    const options = ['--server', url, '--name', 'prod', '--directory', location];
    const steps: NextStep[] = [
      { kind: 'backUp' },
      { kind: 'repair' },
      { kind: 'resolve', stream: 'ORDERS', resolution: 'roll-back', location },
    ];
    const listPlaceholders = async () => {
      const formatted = await formatNextSteps(readArguments(['assess', ...options]), steps);
      return formatted.map(({ command }) => /--\S+ '<.*>'/.exec(command.toString())?.[0] ?? 'none');
    };
    await run(0, 'backup', ...options);
    assert.deepEqual(await listPlaceholders(), ['none', 'none', 'none']);

    await run(0, 'backup', ...options, '--recipient', testKey.recipient);
    await run(0, 'backup', ...options, '--no-data');
    const identity = "--identity '<KEY FILE>'";
    assert.deepEqual(await listPlaceholders(), ["--recipient '<PUBLIC KEY>'", identity, identity]);
  });
});
