import assert from 'node:assert/strict';
import { RetentionPolicy, type StreamConfig } from 'nats';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { assertNeedsNoRepair, repairAll } from '../../support/incidents/incident';
import { IncidentSite, type Printed } from '../../support/incidents/incidentSite';
import { natsServerVersions } from '../../support/servers/tools';

type Followers = Record<string, Partial<StreamConfig>>;

const sourcing = (name: string) => ({ subjects: [], sources: [{ name }] });
const copies: Followers = {
  ARCHIVE: sourcing('ORDERS'),
  CHAIN: sourcing('ARCHIVE'),
  MIRROR: { mirror: { name: 'ORDERS' } },
};
const listCommands = ({ output }: Printed): string[] => output.match(/(?<=^ +)jetstream-backup re.*$/gm) ?? [];

for (const version of natsServerVersions) {
  describe(`followers that were used after a wipe, on nats-server ${version}`, () => {
    const folder = useTempDir();
    let site: IncidentSite;
    beforeEach(async function () {
      site = await IncidentSite.start({
        version,
        folder: folder(),
        location: 'backups',
        env: {},
        isEncrypted: false,
        isClustered: this.currentTest?.title.includes('on a cluster') ?? false,
        connection: 'context',
      });
    });
    afterEach(() => site.stop());

    const assertHold = (names: string[], range: string) =>
      eventually(async () => {
        const contents = await site.readContents();
        for (const name of names) assert.equal(contents[name], range, JSON.stringify(contents));
      });

    /** Loses the messages 1 to 40, and publishes 41 to 45 to the recreated streams. */
    const wipeAndUse = async (
      followers: Followers,
      origin: Partial<StreamConfig> = {},
      whileUnused?: () => Promise<unknown>,
    ) => {
      const declare = async () => {
        for (const [name, fields] of Object.entries({ ORDERS: origin, ...followers }))
          await site.create(name, 0, fields);
      };
      await declare();
      await site.publish('ORDERS', 40);
      await assertHold(Object.keys(followers), '1-40');
      if (origin.retention === RetentionPolicy.Workqueue) await assertHold(['ORDERS'], '');
      await site.backUp();
      await site.wipe();
      await declare();
      await whileUnused?.();
      await site.publish('ORDERS', 5);
      await assertHold(Object.keys(followers), '41-45');
    };

    /** Repairs the origin, and returns the commands that both the repair and `status` print. */
    const repairOrigin = async (afterward?: () => Promise<void>) => {
      const repair = await site.run(repairAll);
      await afterward?.();
      const status = await site.run('status');
      assert.deepEqual([repair.exitCode, status.exitCode], [3, 7], repair.output + status.output);
      for (const { output } of [repair, status]) assert.equal(output.match(/gaps or repeat/g)?.length, 1, output);
      assert.deepEqual(listCommands(status), listCommands(repair));
      return listCommands(repair);
    };

    const paste = async (command = '') => {
      const { exitCode, output } = await site.paste(command);
      assert.equal(exitCode, 0, output);
    };

    for (const state of ['used', 'unused', 'refilled']) {
      it(`get every message once from one command, if a backup found them ${state}${state === 'used' ? ' @versions' : ''}`, async () => {
        await wipeAndUse(copies, {}, state === 'unused' ? () => site.backUp() : undefined);
        if (state === 'used') await site.backUp();
        const [command, ...others] = await repairOrigin(async () => {
          // After a restart, the followers read the repaired origin without waiting for a missed heartbeat.
          await site.restart();
          await assertHold(['MIRROR'], '41-45 6-45');
          if (state === 'refilled') await site.backUp();
        });
        assert.deepEqual(others, []);
        await paste(command);
        await site.publish('ORDERS', 1);
        await assertHold(['ORDERS', ...Object.keys(copies)], '1-46');
        await assertNeedsNoRepair(site);
      });
    }

    it('get every message once from one command on a cluster', async () => {
      await wipeAndUse(copies);
      await site.backUp();
      await paste((await repairOrigin())[0]);
      await site.publish('ORDERS', 1);
      await assertHold(['ORDERS', ...Object.keys(copies)], '1-46');
    });

    it('get the same command from a dry run and from assess, before any backup has found the loss', async () => {
      await wipeAndUse(copies);
      for (const command of ['repair --dry-run', 'assess']) {
        const { output } = await site.run(command);
        assert.match(
          output,
          /publishers stopped[^]*repair --stream ARCHIVE --stream CHAIN --stream MIRROR --existing replace/,
        );
        assert.doesNotMatch(output, /--rename-to/);
      }
    });

    it('are offered only a copy if they read a work queue', async () => {
      await wipeAndUse({ ARCHIVE: sourcing('ORDERS') }, { retention: RetentionPolicy.Workqueue });
      await site.backUp();
      const [command, ...others] = await repairOrigin();
      assert.deepEqual(others, []);
      await paste(command);
      await assertHold(['ARCHIVE_restored'], '1-40');
      await assertHold(['ARCHIVE'], '41-45');
    });

    it('are offered only a copy if they have subjects, or read a follower that has', async () => {
      await wipeAndUse({ ...copies, ARCHIVE: { sources: [{ name: 'ORDERS' }] } });
      await site.backUp();
      const commands = await repairOrigin();
      assert.deepEqual(
        commands.map((command) => /--stream .*?(replace|_restored)/.exec(command)?.[0]),
        [
          '--stream MIRROR --existing replace',
          '--stream ARCHIVE --rename-to ARCHIVE_restored',
          '--stream CHAIN --rename-to CHAIN_restored',
        ],
      );
      for (const command of commands) await paste(command);
      await assertHold(['MIRROR', 'ARCHIVE_restored'], '1-45');
    });
  });
}
