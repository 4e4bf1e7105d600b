import assert from 'node:assert/strict';
import type { BackupStatus } from '../../../src/engine/jobs/unattended/status/backupStatus';
import { useTempDir } from '../../support/disk/tempDir';
import { applicationIncidents } from '../../support/incidents/applicationIncidents';
import { bucketIncidents } from '../../support/incidents/bucketIncidents';
import type { Incident } from '../../support/incidents/incident';
import { IncidentSite, type SiteOptions } from '../../support/incidents/incidentSite';
import { serverIncidents } from '../../support/incidents/serverIncidents';
import { streamIncidents } from '../../support/incidents/streamIncidents';
import { natsServerVersions } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';

const incidents = [...serverIncidents, ...streamIncidents, ...applicationIncidents, ...bucketIncidents];

describe('the printed commands, with backups in a folder,', () => {
  const selected = incidents.filter(({ setup }) => !setup?.includes('s3'));
  defineTests(selected, () => Promise.resolve({ location: 'my backups', env: {} }));
});

describe('the printed commands, with backups in S3,', () => {
  const s3 = useS3Server();
  const selected = incidents.filter(({ setup }) => setup?.includes('s3'));
  defineTests(selected, async () => ({ location: await s3.newLocation(), env: s3.envWith({}) }));
});

function defineTests(
  selected: readonly Incident[],
  createLocation: () => Promise<Pick<SiteOptions, 'location' | 'env'>>,
): void {
  const folder = useTempDir();
  for (const incident of selected) {
    const { title, setup = [] } = incident;
    const resolve = async (isClustered: boolean) => {
      const site = await IncidentSite.start({
        ...(await createLocation()),
        folder: folder(),
        version: natsServerVersions.at(setup.includes('oldest') ? 0 : -1) ?? '',
        isEncrypted: setup.includes('encrypted'),
        isClustered,
        connection: setup.find((each) => each === 'flags' || each === 'otherUser') ?? 'context',
      });
      try {
        await assertResolved(site, incident, await followAdvice(site, incident));
      } finally {
        await site.stop();
      }
    };
    it(`resolve ${title}${setup.includes('cluster') ? ', on a cluster' : ''}`, () =>
      resolve(setup.includes('cluster')));
    if (setup.includes('weeklyCluster')) it(`resolve ${title}, on a cluster @matrix`, () => resolve(true));
  }
}

/** Plays an incident, and returns everything that the operator saw. */
async function followAdvice(site: IncidentSite, incident: Incident): Promise<string> {
  await site.create('ORDERS', 40);
  await site.create('EVENTS', 30);
  const arranged = await incident.arrange(site);
  let printed = await site.run(arranged ? `${incident.start} '${arranged.source}'` : incident.start);
  let transcript = printed.output;
  assert.equal(printed.exitCode, incident.exits ?? printed.exitCode, transcript);
  const listCommands = () => printed.output.match(/(?<=^ +)jetstream-backup .*$/gm) ?? [];
  const firstCommands = listCommands();
  for (const [index, { matching = '', isFromStart, exits }] of incident.paste.entries()) {
    const commands = isFromStart ? firstCommands.slice(index) : listCommands();
    const command = commands.find((each) => each.includes(matching)) ?? assert.fail(`No command in:\n${transcript}`);
    printed = await site.paste(command);
    transcript += `$ ${command}\n${printed.output}`;
    assert.equal(printed.exitCode, exits, transcript);
  }
  return transcript;
}

async function assertResolved(site: IncidentSite, incident: Incident, transcript: string): Promise<void> {
  const { contents, pending, open = [], prints = [] } = incident;
  const actual = await site.readContents();
  assert.deepEqual(actual, { ORDERS: '1-40', EVENTS: '1-30', ...contents }, transcript + JSON.stringify(actual));
  assert.deepEqual(await site.readContents('other'), {});
  for (const pattern of prints) assert.match(transcript, pattern);
  if (pending !== undefined) {
    const consumer = await site.connect((jsm) => jsm.consumers.info('ORDERS', 'billing'));
    assert.equal(consumer.num_pending + consumer.num_ack_pending, pending, transcript);
  }
  await incident.check?.(site, transcript);
  const backup = await site.run('backup');
  assert.equal(backup.exitCode, 0, backup.output);
  const { exitCode, out } = await site.run('status --json');
  const { result, details } = JSON.parse(out) as { result: BackupStatus; details: string[] };
  const lost = result.streams.flatMap(({ name, hasOpenReset }) => (hasOpenReset ? name : []));
  assert.deepEqual([exitCode, lost], [open.length === 0 ? 0 : 7, open], transcript + details.join('\n'));
}
