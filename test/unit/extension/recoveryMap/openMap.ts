import assert from 'node:assert/strict';
import type { RecoveryReport } from '../../../../src/engine';
import { assessStreams } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import type { RecoveryPicture, SeenStream } from '../../../../src/engine/results/recoveryResults';
import type { MapAction } from '../../../../src/extension/commands/recovery/map/mapActions';
import { RecoveryMap } from '../../../../src/extension/commands/recovery/map/recoveryMap';
import { ContextRecovery } from '../../../../src/extension/services/recovery/contextRecovery';
import { createStream, createTopology, sampleBackup } from '../../jobs/recovery/pictures';

export async function buildReport(topology: RecoveryPicture, streams: readonly SeenStream[]): Promise<RecoveryReport> {
  return { ...topology, streams: await assessStreams(streams, topology) };
}

/** Builds the report of a large account. Every fifth stream has one replica, and every other stream has a backup. */
export async function buildLargeReport(streamCount: number, serverCount: number): Promise<RecoveryReport> {
  const names = Array.from({ length: serverCount }, (_, index) => `nats-east-${index}`);
  const peers = names.map((server) => ({ server, state: 'current' as const }));
  const topology = createTopology('', {
    servers: names.map((name) => ({ name, online: true, version: '2.15.2', cluster: 'east', tags: [] })),
    quorumOfMeta: { held: true, size: serverCount, needed: Math.floor(serverCount / 2) + 1, peers },
  });
  const streams = Array.from({ length: streamCount }, (_, index) => {
    const replicas = (index % 5 === 0 ? [0] : [0, 7, 19]).flatMap((step) => peers[(index + step) % serverCount] ?? []);
    return createStream('n1', {
      name: `STREAM_${String(index).padStart(5, '0')}`,
      leader: replicas[0]?.server ?? '',
      peers: replicas,
      replicas: replicas.length,
      ...(index % 2 === 0 && { lastVerifiedBackup: sampleBackup }),
    });
  });
  return await buildReport(topology, streams);
}

/** Opens a map without VS Code. `assess` stands in for the servers, and `actions` records what the map runs. */
export async function openMap(assess: () => RecoveryReport | Promise<RecoveryReport>) {
  const actions: MapAction[] = [];
  const changes: boolean[] = [];
  let nextAssess = assess;
  const recovery = new ContextRecovery(
    'test',
    async () => await nextAssess(),
    (isSignificant) => changes.push(isSignificant),
    () => false,
  );
  const map = new RecoveryMap(recovery, (action) => Promise.resolve(actions.push(action)));
  await recovery.refresh();
  const readGrid = () => map.buildView().grid ?? assert.fail('the map has no grid');
  return {
    map,
    recovery,
    actions,
    changes,
    readGrid,
    /** Runs a periodic assessment that returns this report. Later assessments use `assess` again. */
    poll: async (report: RecoveryReport | Promise<RecoveryReport>) => {
      nextAssess = () => {
        nextAssess = assess;
        return report;
      };
      await recovery.poll();
    },
    readRows: () => readGrid().streams.map(({ name, status }) => `${name}: ${status.text}`),
    readStream: (name: string) => readGrid().streams.find(({ id }) => id === name) ?? assert.fail(`no row ${name}`),
  };
}
