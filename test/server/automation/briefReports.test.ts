import assert from 'node:assert/strict';
import { checkStatus, groupRisks, type BackupListing, type RecoveryReport } from '../../../src/engine';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { useTool } from '../../support/engine/useTool';
import { IncidentSite } from '../../support/incidents/incidentSite';
import { natsServerVersions } from '../../support/servers/tools';

describe('the reports of an incident on a terminal', () => {
  const tool = useTool();
  const names = ['AUDIT', 'EVENTS', 'JOBS', 'KV_CONFIG', 'MAIL', 'ORDERS'];
  const location = () => tool.folder('jetstream-backups');
  let site: IncidentSite;

  before(function () {
    if (process.platform !== 'linux') this.skip();
  });
  beforeEach(async () => {
    const version = natsServerVersions.at(-1) ?? '';
    site = await IncidentSite.start({
      version,
      folder: tool.folder(),
      location: location(),
      env: {},
      isEncrypted: false,
      connection: 'context',
    });
    for (const name of names) await site.create(name, 10);
    await site.backUp();
  });
  afterEach(() => site.stop());

  /** Returns the lines of a command, with placeholders for times. Asserts that a short form fits the screen. */
  async function show(exitCode: number, ...args: string[]): Promise<string[]> {
    const { code, screen, rows } = await answerOnTerminal(tool, [...args, '--context', 'prod'], {});
    assert.equal(code, exitCode, screen);
    if (!args.includes('--verbose')) assert.ok(rows.length < 24, screen);
    return screen
      .replace(/\S+ \S+ UTC/g, 'TIME')
      .replace(/\d+ (s|min)\b/g, 'AGE')
      .trim()
      .split('\r\n');
  }

  async function readMarks(): Promise<unknown[]> {
    const { result } = await tool.runWithJson<BackupListing>(0, 'list', '--context', 'prod');
    return result.sets.map(({ isBeforeReset, isAfterReset }) => (isBeforeReset ? 'before' : isAfterReset && 'after'));
  }

  it('count a missing stream in the long form of an assessment, and do not deny its loss', async () => {
    await site.connect((jsm) => jsm.streams.delete('MAIL'));
    const lines = await show(0, 'assess', '--verbose');
    assert.equal(lines.at(-1), 'No existing stream needs an action. 1 stream exists only in backups.');
  });

  it('state a wipe once, and print a command that repairs it', async () => {
    await site.wipe();
    for (const name of names) await site.create(name, 2);
    const lines = await show(8, 'assess');
    assert.deepEqual(lines, [
      '6 streams lost data: AUDIT, EVENTS, JOBS, KV_CONFIG, MAIL and ORDERS.',
      'The backup of TIME (AGE ago) has 60 of their messages.',
      'To repair the lost streams, run:',
      '  jetstream-backup repair --context prod',
    ]);
    await site.paste(lines[3]!.trim());
    assert.deepEqual(await show(0, 'assess'), ['6 streams are healthy and backed up (at most AGE ago).']);
  });

  it('do not imply that status has checked the server', async () => {
    await site.wipe();
    assert.equal((await show(0, 'status'))[0], 'Only the backups were checked. To check the server too, run assess.');
    await show(8, 'assess');
  });

  it('put the repair of a rolled-back stream before the restore of its consumer', async () => {
    const volume = await site.copyVolume();
    await site.publish('ORDERS', 5);
    await site.consume(12);
    await site.backUp();
    await site.rollBackVolume(volume);
    assert.match((await show(0, 'repair', '--dry-run')).join(' '), /restore consumer billing once ORDERS is repaired/);
  });

  it('give the same figures for a loss in status and assess', async () => {
    await site.purge('ORDERS');
    await site.backUp();
    const checked = await checkStatus({ location: location(), context: 'prod' });
    assert.ok('result' in checked);
    const { result } = await tool.runWithJson<RecoveryReport>(8, 'assess', '--context', 'prod');
    for (const { losses } of [checked, groupRisks(result)])
      assert.deepEqual(
        losses.map(({ stream, isMissing, count, backup }) => [stream, isMissing, count, backup?.messages]),
        [['ORDERS', false, 1, 10]],
      );
  });

  it('name every stream of a large loss only with --verbose', async () => {
    for (let index = 0; index < 30; index += 1) await site.create(`TENANT_${index}`, 1);
    await site.backUp();
    await site.wipe();
    await site.backUp();
    for (const [command, exitCode] of [
      ['status', 7],
      ['assess', 8],
    ] as const) {
      const text = (await show(exitCode, command)).join('\n');
      assert.match(text, /36 streams[^]* 90 /);
      assert.doesNotMatch(text, /TENANT_29/);
      assert.match((await show(exitCode, command, '--verbose')).join('\n'), /TENANT_29/);
    }
  });

  it('keep the failure to write the metrics file', async () => {
    assert.match((await show(3, 'status', '--metrics-file', 'key.txt/metrics')).join('\n'), /metrics file/);
  });

  it('mark the sets around a loss until it is accepted', async () => {
    await site.backUp();
    await site.wipe();
    await site.create('NEW', 1);
    await site.backUp();
    await site.backUp('--stream NEW');
    assert.deepEqual(await readMarks(), [undefined, 'before', 'after', undefined]);
    await site.paste((await show(7, 'status')).find((line) => line.includes('--accept-reset'))!.trim());
    assert.deepEqual((await readMarks()).filter(Boolean), []);
  });
});
