import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { effectiveFiltersOf, hasWrongReplicas } from '../../../../src/engine/config/fields/consumerSettings';
import { listNamesToConfirm } from '../../../../src/engine/jobs/configuration/plan/confirmations';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { ChangingApplication, type Commit } from '../../../support/application/changingApplication';
import { rejectionsOf, useConfigurationRuns } from '../../../support/engine/configurationRun';
import { plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { SeededRandom, testSeed } from '../../../support/mutation/seededRandom';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { publishSubjectsOf } from '../../../support/servers/documentedRoles';
import { connectTestClient } from '../../../support/servers/testClient';
import { natsServerVersions } from '../../../support/servers/tools';

const streamCount = 20;
const commitsPerStream = 10;
const placements = [undefined, { tags: ['left'] }, { tags: ['right'] }];
const serverTags: Record<string, string> = { n1: 'left', n2: 'left', n3: 'left, right', n4: 'right', n5: 'right' };
const consumerDefaults = { ack_policy: 'explicit', ack_wait: 10e9 };

type Edit = (commit: Commit, random: SeededRandom) => unknown;

const pickConsumer = ({ consumers }: Commit, random: SeededRandom) => random.pick(Object.values(consumers));

function addSubject({ stream }: Commit): string {
  const subject = `${stream.name}.${stream.subjects?.length}`;
  stream.subjects?.push(subject);
  return subject;
}

function setFilters(commit: Commit, name: string | undefined, filters: string[]): void {
  const config = { ...commit.consumers[name ?? ''], filter_subject: undefined, filter_subjects: undefined };
  const fields = filters.length > 1 ? { filter_subjects: filters } : { filter_subject: filters[0] };
  commit.consumers[name ?? ''] = { ...consumerDefaults, ...config, durable_name: name ?? '', ...fields };
}

const edits: Record<string, Edit> = {
  replicas: ({ stream }, random) =>
    (stream.num_replicas = random.pick([1, 1, 2, 3, 3].filter((n) => n !== stream.num_replicas))),
  placement: ({ stream }, random) =>
    Object.assign(stream, {
      placement: random.pick(placements.filter((each) => each?.tags[0] !== stream.placement?.tags?.[0])),
    }),
  retention: ({ stream }) =>
    (stream.retention = { limits: 'interest', interest: 'limits' }[stream.retention ?? ''] ?? 'workqueue'),
  sizeLimit: ({ stream }) => (stream.max_msgs = stream.max_msgs === 1e6 ? -1 : 1e6),
  maxAge: ({ stream }, random) => (stream.max_age = random.between(1, 9) * 3600e9),
  subjectWithConsumer: (commit) => setFilters(commit, `added${commit.stream.subjects?.length}`, [addSubject(commit)]),
  subjectWithWiderFilter: (commit, random) => {
    const consumer = pickConsumer(commit, random);
    const filters = [...effectiveFiltersOf(consumer), addSubject(commit)];
    if (!filters.includes('>')) setFilters(commit, consumer.durable_name, filters);
  },
  filter: (commit, random) => {
    const consumer = pickConsumer(commit, random);
    const filters = effectiveFiltersOf(consumer).includes('>') ? [`${commit.stream.name}.0`] : [];
    if (commit.stream.retention !== 'workqueue') setFilters(commit, consumer.durable_name, filters);
  },
  consumerReplicas: (commit, random) =>
    (pickConsumer(commit, random).num_replicas = random.pick([0, 1, commit.stream.num_replicas ?? 1])),
  consumerSetting: (commit, random) => (pickConsumer(commit, random)['max_ack_pending'] = random.between(2000, 9000)),
};
/** The changes of the cluster are the most likely to fail, so they come twice. */
const editNames = [...Object.keys(edits), 'replicas', 'placement'];

function createFirstCommit(name: string, random: SeededRandom): Commit {
  const retention = random.pick(['interest', 'interest', 'limits', 'workqueue']);
  const stream = { name, subjects: [`${name}.0`, `${name}.1`], retention, num_replicas: random.pick([1, 3]) };
  const commit = { stream, consumers: {} as Commit['consumers'] };
  setFilters(commit, 'worker', [`${name}.0`]);
  setFilters(commit, 'idle', retention === 'workqueue' || random.oneIn(2) ? [`${name}.1`] : []);
  for (const consumer of Object.values(commit.consumers))
    if (retention === 'limits' && random.oneIn(2)) consumer.num_replicas = 1;
  return commit;
}

function createNextCommit(previous: Commit, names: string[], random: SeededRandom): Commit {
  const commit = structuredClone(previous);
  for (const name of names) edits[name]?.(commit, random);
  // A user usually remembers the consumers that no longer fit their stream.
  for (const consumer of Object.values(commit.consumers))
    if (hasWrongReplicas(consumer, commit.stream) && !random.oneIn(8))
      consumer.num_replicas = random.pick([0, commit.stream.num_replicas ?? 1]);
  return commit;
}

for (const version of natsServerVersions.slice(-2)) {
  describe(`random commits on a cluster of nats-server ${version} @versions`, () => {
    // See "A consumer can miss a message in flight" in the manual's known faults. Plain requests show it too.
    const maxMissedInFlight = serverRules(version).coordinatesReplicaChanges ? 0 : 6;
    let cluster: Cluster;
    let client: NatsConnection;
    before(async () => {
      const publish = JSON.stringify(publishSubjectsOf('Apply configuration'));
      const users = `{ user: app, password: app }, { user: ci, password: ci, permissions: { publish: ${publish}, subscribe: "_INBOX.>" } }`;
      const accounts = `accounts { APP { jetstream: enabled, users: [${users}] } }\nno_auth_user: app`;
      cluster = await startCluster({
        version,
        size: 5,
        config: (name) => `server_tags: [${serverTags[name]}]\n${accounts}`,
      });
      client = await connectTestClient({ servers: cluster.url });
    });
    const runs = useConfigurationRuns(() => ({
      ...plainSettings(cluster.url),
      credentials: { user: 'ci', password: 'ci' },
    }));
    after(async () => {
      await client.close();
      await cluster.stop();
    });

    /** A listing omits a stream or consumer during an election, and the plan then refuses it. */
    const plan = ({ stream, consumers }: Commit) =>
      eventually(async () => {
        const planned = await runs.plan(stream, ...Object.values(consumers));
        assert.doesNotMatch(rejectionsOf(planned), /no server replied|has no leader/);
        return planned;
      });

    async function runCommits(name: string, random: SeededRandom, refusals: string[]): Promise<string[]> {
      const first = createFirstCommit(name, random);
      await runs.apply(await plan(first));
      const application = await ChangingApplication.start(client, first);
      const history = [JSON.stringify(first)];
      const apply = async (commit: Commit, names: string[]) => {
        const planned = await plan(commit);
        if (rejectionsOf(planned) !== '') return refusals.push(rejectionsOf(planned)) < 0;
        // Under publishers, these can delete a message that arrives after the plan.
        const mayDelete = names.includes('filter') || names.includes('retention');
        const { applied } = await runs.apply(planned, ...(mayDelete ? [name] : listNamesToConfirm(planned)));
        assert.deepEqual(
          applied.flatMap(({ differences }) => differences),
          [],
        );
        assert.deepEqual(
          (await plan(commit)).items.flatMap(({ change }) => change.changes),
          [],
        );
        return true;
      };
      try {
        for (let count = 0; count < commitsPerStream; count += 1) {
          const names = Array.from({ length: random.between(1, 3) }, () => random.pick(editNames));
          const commit = createNextCommit(application.current, names, random);
          history.push(`${new Date().toISOString()} ${names.join()} ${JSON.stringify(commit)}`);
          await application.deploy(commit, () => apply(commit, names));
        }
        assert.deepEqual(await application.listFaults(maxMissedInFlight), []);
        return [];
      } catch (error) {
        await application.stop();
        return [`${name}: ${String(error)}\n${history.join('\n')}`];
      }
    }

    it('end without drift and without a lost message or position, or are refused by their plans', async () => {
      const refusals: string[] = [];
      const streams = Array.from({ length: streamCount }, (_, index) =>
        runCommits(`S${index}`, new SeededRandom(testSeed * 1000 + index), refusals),
      );
      const faults = (await Promise.all(streams)).flat();
      assert.ok(faults.length === 0, `Repeat with JETSTREAM_TEST_SEED=${testSeed}.\n${faults.join('\n\n')}`);
      assert.deepEqual(
        refusals.filter((text) => !/num_replicas|could lose its backlog/.test(text)),
        [],
      );
      assert.ok(refusals.length <= (streamCount * commitsPerStream) / 20, refusals.join('\n'));
    });
  });
}
