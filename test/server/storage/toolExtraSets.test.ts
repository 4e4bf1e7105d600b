import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { parseSetFolderTime, type BackupResult, type CopyBackupResult } from '../../../src/engine';
import { eventually } from '../../support/eventually';
import { createArchiveRules } from '../../support/storage/archiveMock';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { withClient } from '../../support/streams/sampleStreams';

describe('copy latest to a bucket that already has its sets @quick', () => {
  const tool = useS3Tool();
  const location = () => tool.folder('backups');
  before(async () => {
    for (const name of ['RETIRED', 'ORDERS']) {
      await withClient(tool.url(), async (nc, jsm) => {
        await jsm.streams.add({ name });
        await nc.jetstream().publish(name, Buffer.from('message'));
      });
      const { directory = '' } = await tool.succeed<BackupResult>(location(), ['backup', '--stream', name]);
      // The name of an archived set shows its time only to the second.
      await eventually(() => assert.ok(Date.now() >= parseSetFolderTime(basename(directory)) + 1000));
    }
  });

  for (const flags of [[], ['--full']]) {
    describe(flags.length === 0 ? 'as they are' : 'as standalone copies @full', () => {
      let copy: string[];
      let newest: string;
      let extra: string;
      before(async () => {
        copy = ['copy', 'latest', await tool.s3.newLocation(), ...flags];
        const { directory, extraSets } = await tool.succeed<CopyBackupResult>(location(), copy);
        newest = directory;
        extra = extraSets?.[0]?.copy?.directory ?? assert.fail();
      });

      const archivesOf = (set: string) => new RegExp(`/${basename(set)}/.*\\.s2$`);
      async function copyAgain(expectedCode: number, archived?: string | RegExp) {
        const { archive, hook } = createArchiveRules();
        if (archived !== undefined) archive(archived);
        const { code, out, log, requests } = await tool.run(location(), copy, { hook, isLogged: true });
        assert.equal(code, expectedCode, out);
        return { output: out + log, requests };
      }

      it('downloads only the archives of the newest set @full', async () => {
        const { requests } = await copyAgain(0);
        const archives = requests.filter(({ method, key }) => method === 'GET' && key.endsWith('.s2'));
        assert.deepEqual([...new Set(archives.map(({ key }) => key.split('/').at(-2)))], ['ORDERS']);
      });

      for (const [title, expectedCode, select] of [
        ['warns if the archives of an extra set are archived @full', 0, () => archivesOf(extra)],
        ['warns if every object of an extra set is archived @full', 0, () => extra],
        ['fails without reporting damage if the archives of the newest set are archived', 1, () => archivesOf(newest)],
      ] as const) {
        it(title, async () => {
          const { output } = await copyAgain(expectedCode, select());
          assert.match(output, /aws s3api restore-object/);
          assert.doesNotMatch(output, /damaged/);
        });
      }

      it('is incomplete if it copies from that bucket, in which an extra set is archived @full', async () => {
        const { archive, hook } = createArchiveRules();
        archive(archivesOf(extra));
        const target = tool.folder(`onward${flags.length}`);
        const { code, out } = await tool.run(copy[2] ?? '', ['copy', 'latest', target, ...flags], { hook });
        assert.equal(code, 3, out);
      });

      it('is incomplete if it copies from that bucket, in which the manifest of an extra set is archived @full', async () => {
        const { archive, hook } = createArchiveRules();
        archive(extra);
        const target = tool.folder(`thawed${flags.length}`);
        const { code, out } = await tool.run(copy[2] ?? '', ['copy', 'latest', target, ...flags], { hook });
        assert.equal(code, 3, out);
      });

      it('fails if the copy of an extra set lacks an archive', async () => {
        await tool.s3.delete(`${extra}/${(await tool.s3.keys(extra)).find((key) => key.endsWith('.s2'))}`);
        assert.ok((await copyAgain(flags.length === 0 ? 1 : 4)).output.includes(`${extra} already exists`));
      });
    });
  }
});
