import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { suggestCorrection } from '../../../src/cli/usage/suggestCorrection';
import { useTempDir } from '../../support/disk/tempDir';

describe('suggestCorrection', () => {
  const temp = useTempDir();
  const suggest = async (line: string) => (await suggestCorrection(line.split(' '))).map(String);
  const corrections = {
    bakcup: 'backup',
    snapshots: 'list',
    'backup --steam A': '--stream',
    'backup -stream A': '--stream',
    'backup --dir x': '--directory',
    '-r x backup': '--directory',
    'restore --dryrun': '--dry-run',
    'restore --force': '--yes',
  };
  for (const [line, meant] of Object.entries(corrections))
    it(`suggests ${meant} for ${line}`, async () => assert.deepEqual(await suggest(line), [`Did you mean ${meant}?`]));

  it('suggests nothing that is unrelated, or that the command would reject', async () => {
    for (const line of ['constructor', 'verify --steam A', 'backup --force', 'backup --parallel 9', 'backup ORDERS'])
      assert.deepEqual(await suggest(line), [], line);
  });

  const translations = {
    'stream backup ORDERS dir --no-consumers': 'backup --stream ORDERS --no-consumers --context p --directory dir',
    'nats backup stream ORDERS dir': 'backup --stream ORDERS --context p --directory dir',
    'account backup dir --data -f': 'backup --context p --directory dir',
    'backup dir --data': 'backup --context p --directory dir',
    'stream restore dir --replicas 3': 'restore dir --replicas 3 --context p',
    'str restore ORDERS dir': 'restore dir --stream ORDERS --context p',
    'account restore dir --update-streams': 'restore dir --existing update --context p',
    'backup restore account dir --user u --password s': "restore dir --context p --user u --password '<PASSWORD>'",
    'account backup rest:https://u:secret@host/': "backup --context p --directory '<FOLDER>'",
    'backup validate dir': 'verify dir --context p',
  };
  for (const [line, ours] of Object.entries(translations)) {
    it(`translates ${line}`, async () => {
      assert.deepEqual((await suggest(`${line} --context p`)).slice(1), [`  jetstream-backup ${ours}`]);
    });
  }

  it('names the flags that a translation omits', async () => {
    const lines = await suggest('stream backup A dir --chunk-size 1k --context p');
    assert.equal(lines.at(-1), 'There is no equivalent of --chunk-size.');
  });

  it('translates the restore of a configuration backup to apply', async () => {
    writeFileSync(temp('stream_ORDERS.json'), '{}');
    const [, line = ''] = (
      await suggestCorrection(['account', 'restore', temp(), '--update-streams', '--context=p'])
    ).map(String);
    assert.match(line, /jetstream-backup apply .* --update-streams/);
  });
});
