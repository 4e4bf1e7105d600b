import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { commands, ConfigurationTarget, workspace, type ThemeIcon } from 'vscode';
import { Disposables } from '../../../src/extension/services/disposables';
import { RefreshRequests } from '../../../src/extension/services/refreshRequests';
import type { ScheduleServices } from '../../../src/extension/services/schedules/scheduleRunner';
import { Schedules } from '../../../src/extension/services/schedules/schedules';
import { readSchedules } from '../../../src/extension/services/schedules/scheduleSetting';
import { createContextsBadge } from '../../../src/extension/views/contexts/contextsBadge';
import { backdateSet, createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, newestV1Version } from '../../support/servers/tools';
import { createBigStream } from '../../support/streams/bigStream';
import { createSplitQueue, startShortLeaderRelay } from '../../support/streams/imitateShortLeader';
import { withClient } from '../../support/streams/sampleStreams';
import { createContextsTree } from '../../support/vscode/trees/contextsTree';
import { writeContext } from '../../support/vscode/hostContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'scheduled';

describe('backup schedules', () => {
  const prompts = useScriptedPrompts();
  let server: NatsServer;
  let disposables: Disposables;
  beforeEach(async () => {
    disposables = new Disposables();
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext(context, { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
  });
  afterEach(async () => {
    disposables.dispose();
    await writeSetting(undefined);
    await server.stop();
  });
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  const writeSetting = (value: object | undefined) =>
    workspace.getConfiguration('jetstream').update('schedules', value, ConfigurationTarget.Global);
  const schedule = async (options: object) =>
    await commands.executeCommand('jetstream.scheduleBackups', { context, hours: 24, directory: temp(), ...options });
  const addStream = () => withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
  const createOldSet = async (day: string) => backdateSet(await createBackup(server.url, context, temp()), day);
  const countSets = () => readdirSync(temp(context)).filter((name) => /^\d[^.]*$/.test(name)).length;
  const assertOneFailedRun = () =>
    assert.equal(
      readdirSync(temp(context, '.catalog', 'failed-runs')).filter((name) => name.endsWith('.json')).length,
      1,
    );

  /**
   * Simulates another VS Code window that never runs a backup itself. Returns a function that reads the warning icon,
   * badge and tooltip shown in that window.
   */
  function simulateOtherWindow() {
    const services = { contexts: { canAutoConnect: () => false }, notifier: { warn: () => undefined } };
    const requests = disposables.add(new RefreshRequests());
    const schedules = disposables.add(new Schedules(services as unknown as ScheduleServices, requests, temp('state')));
    const { tree } = createContextsTree(disposables, schedules);
    return async () => {
      requests.request();
      const row = (await tree.getChildren()).find((each) => each.context === context) ?? assert.fail('no row');
      assert.ok(schedules.stateOf(context));
      return {
        isWarned: (row.item().iconPath as ThemeIcon).color?.id === 'list.warningForeground',
        badge: createContextsBadge(schedules.listContextsWithWarnings(), new Map())?.value,
        tooltip: (row.tooltip()?.value ?? '').replaceAll('&nbsp;', ' '),
      };
    };
  }

  it('offer to move a leader that seems to lack messages', async () => {
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSplitQueue(url, 'JOBS');
    writeContext(context, { url: cleanUp(await startShortLeaderRelay(url), (each) => each.cut()).url });
    await commands.executeCommand('jetstream.refresh', {});
    await schedule({});
    await prompts.notification(/^The backup of stream JOBS may lack messages/, 'Step Down Leader of JOBS…');
    await prompts.waitFor('dialog', /^Step down the leader of JOBS/);
  });

  for (const memoryStreams of [undefined, false])
    it(`${memoryStreams === false ? 'omit' : 'save'} the messages of a memory stream before 2.15 if "memoryStreams" is ${memoryStreams}`, async () => {
      const { url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
      await createBigStream(url, { name: 'CACHE', megabytes: 0.1, isInMemory: true });
      writeContext(context, { url });
      await commands.executeCommand('jetstream.refresh', {});
      await schedule({ memoryStreams });
      await eventually(() => assert.equal(countSets(), 1));
      const set = readdirSync(temp(context)).find((name) => /^\d[^.]*$/.test(name)) ?? '';
      assert.equal(existsSync(temp(context, set, 'data', 'CACHE', 'backup.json')), memoryStreams !== false);
    });

  it('warn about a failed backup in a new window until a backup succeeds', async () => {
    // The backup of an account without streams fails.
    await schedule({});
    await eventually(assertOneFailedRun);
    const readWarningState = simulateOtherWindow();
    await eventually(async () => {
      const { isWarned, badge, tooltip } = await readWarningState();
      assert.deepEqual([isWarned, badge], [true, 1]);
      assert.match(tooltip, /The account has no streams/);
    });
    await addStream();
    await commands.executeCommand('jetstream.backupAccount', { context, data: true, directory: temp() });
    await eventually(async () => {
      const { isWarned, badge } = await readWarningState();
      assert.deepEqual([isWarned, badge], [false, undefined]);
    });
  });

  it('repeat a failed backup immediately from its notification', async () => {
    await schedule({});
    await prompts.waitFor('notification', /did not succeed/);
    await addStream();
    await prompts.notification(/did not succeed; the next attempt is at .*The account has no streams\.$/, 'Try Again');
    await eventually(() => assert.equal(countSets(), 1));
  });

  it('warn about an overdue backup', async () => {
    await addStream();
    await createOldSet('2020-01-01');
    const settings = workspace.getConfiguration('jetstream');
    await settings.update('protectedContexts', [context], ConfigurationTarget.Global);
    try {
      await schedule({});
      const readWarningState = simulateOtherWindow();
      await eventually(async () => {
        const { isWarned, badge, tooltip } = await readWarningState();
        assert.deepEqual([isWarned, badge], [true, 1]);
        assert.match(tooltip, /has been overdue since 2020/);
      });
    } finally {
      await writeSetting(undefined);
      await settings.update('protectedContexts', undefined, ConfigurationTarget.Global);
    }
  });

  it('apply the retention rule after a successful backup', async () => {
    await addStream();
    const sets = [await createOldSet('2020-01-01'), await createOldSet('2020-01-02'), await createOldSet('2020-01-03')];
    await schedule({ retention: { keepLast: 2 } });
    await eventually(() =>
      assert.deepEqual(
        sets.map((set) => existsSync(join(set, 'manifest.json'))),
        [false, false, true],
      ),
    );
  });

  it('save the time of day and the retention rule that the user enters', async () => {
    await addStream();
    await createBackup(server.url, context, temp());
    await schedule({});
    const done = prompts.run('scheduleBackups', { context });
    await prompts.pick('Every 24 hours');
    await prompts.type(/Local time/, '2:30');
    await prompts.pick(/^Configuration and data/);
    await prompts.pick(/^Delete old backups/);
    await prompts.pick('The last 10');
    await prompts.pick(temp());
    await prompts.notification(/are scheduled, with the next run at .*02:30\. They are not encrypted/);
    await done;
    await prompts.run('closeBackupFolder', { path: temp() });
    assert.deepEqual(readSchedules().schedules, [
      { context, hours: 24, directory: temp(), data: true, timeOfDay: '02:30', retention: { keepLast: 10 } },
    ]);
  });

  it('start with a backup into a folder that the user chooses, even if it has a recent backup', async () => {
    await addStream();
    const existing = await createBackup(server.url, context, temp());
    const chooseFolder = async (folder: string) => {
      const done = prompts.run('scheduleBackups', { context });
      await prompts.pick('Every 24 hours');
      await prompts.type(/Local time/, '');
      await prompts.pick(/^Configuration and data/);
      await prompts.pick('Keep all backups');
      await prompts.pick('Choose a Folder…');
      await prompts.chooseFolder(folder);
      await done;
    };
    for (const folder of [existing, temp(context)]) {
      await chooseFolder(folder);
      await prompts.notification(/cannot receive backups/);
      assert.deepEqual(readSchedules().schedules, []);
    }

    await chooseFolder(temp());
    const details = await prompts.readDetails(/are scheduled, with a run now and the next at /);
    assert.ok(details.includes(`They are not encrypted, and are saved in ${temp()}.`), details);
    await eventually(() => assert.equal(countSets(), 2));
    await prompts.run('closeBackupFolder', { path: temp() });
  });

  it('reject an invalid time of day, retention rule or stream pattern', async () => {
    const invalid = [
      { timeOfDay: '24:00' },
      { timeOfDay: '02:30', hours: 5 },
      { retention: {} },
      { retention: { keepLast: 0 } },
      { retention: { keepLast: 1, montly: 12 } },
      { retention: { keepDeletedDays: 30 } },
      { expectResets: ['a b'] },
    ];
    for (const options of invalid) {
      await assert.rejects(schedule(options), /"(timeOfDay|retention|expectResets)"/);
      await writeSetting({ [context]: { hours: 24, directory: temp(), ...options } });
      assert.deepEqual(readSchedules(), { schedules: [], invalid: [context] });
    }
  });
});
