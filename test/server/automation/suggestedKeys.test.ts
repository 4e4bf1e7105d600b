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

describe('the keys of a suggested command', () => {
  const { folder, run } = useTool();
  const cleanUp = useCleanUp();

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
      return formatted.map(({ command }) => /--\S+ '<.*>'/.exec(command)?.[0] ?? 'none');
    };
    await run(0, 'backup', ...options);
    assert.deepEqual(await listPlaceholders(), ['none', 'none', 'none']);

    await run(0, 'backup', ...options, '--recipient', testKey.recipient);
    await run(0, 'backup', ...options, '--no-data');
    const identity = "--identity '<KEY FILE>'";
    assert.deepEqual(await listPlaceholders(), ["--recipient '<PUBLIC KEY>'", identity, identity]);
  });
});
