import assert from 'node:assert/strict';
import { commands, extensions } from 'vscode';
import { readAnnouncedNames, readRecordedSurface, shortNameOf } from '../support/surface/surface';

type Api = Record<string, ((options: object) => Promise<unknown>) | undefined>;

/** Checks the running extension against the recorded surface. The unit test compares only the declarations. */
describe('the public surface of the latest release in VS Code @quick', () => {
  const { names, inputs, definitions } = readRecordedSurface();
  const announced = readAnnouncedNames();
  const isKept = (name: string): boolean => !announced.has(shortNameOf(name));
  let api: Api;
  before(async () => {
    api = await extensions.getExtension<Api>('jetstream-backup.jetstream-backup')!.activate();
  });

  it('has all of its commands registered', async () => {
    const registered = (await commands.getCommands()).map((id) => `command ${id}`);
    const missing = names.filter((name) => name.startsWith('command ') && isKept(name) && !registered.includes(name));
    assert.deepEqual(missing, []);
  });

  it('has every API method, and none rejects a released option as unknown', async () => {
    for (const [name, { $ref }] of Object.entries(inputs).filter(
      ([key]) => key.startsWith('options ') && isKept(key),
    )) {
      const method = api[shortNameOf(name)];
      assert.ok(method, `${name}: the method is missing`);
      if ($ref === undefined) continue;
      // A method rejects the first unknown option before it acts, so the call has no effect.
      const options = Object.entries(definitions[$ref]?.properties ?? {})
        .filter(([option]) => option !== 'token' && isKept(option))
        .map(([option, { type }]) => [option, type === 'boolean' ? false : 'none'] as const);
      const call = method({ ...Object.fromEntries(options), notAnOption: true });
      await assert.rejects(call, { code: 'invalidOption', option: 'notAnOption' }, name);
    }
  });
});
