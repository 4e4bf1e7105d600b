import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeIdleArchives } from '../../src/engine/jobs/source/fetchArchives';
import { minorVersionOf } from '../../src/engine/util/serverVersion';
import { deletedSetDirectories, runPrune } from '../support/engine/catalogRun';
import { plainSettings, restoreRequest, runRestore } from '../support/engine/engineRun';
import { SeededRandom } from '../support/mutation/seededRandom';
import type { NatsServer } from '../support/servers/natsServer';
import { deleteStream } from '../support/streams/sampleStreams';
import { createLedger } from './ledger';
import {
  applyRandomOperations,
  backUp,
  createStreams,
  restoreAndCompare,
  type ModelReport,
  type ModelRunOptions,
  type ModelStream,
} from './modelRun';
import { PlainClient } from './plainClient';
import { randomFilter } from './randomFilter';
import type { StreamBackupStates } from './streamBackupStates';

/** The remaining sets, each with the states of its streams. */
type Sets = Map<string, Map<string, StreamBackupStates>>;

/**
 * Changes, recreates and rewinds random streams between incremental backups and prunes. Then restores every remaining
 * restore point, and compares it with the stream at the time of its backup.
 */
export async function runChainModel({ seed, origin, targets, quiet }: ModelRunOptions): Promise<ModelReport> {
  const random = new SeededRandom(seed);
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-model-'));
  const client = await PlainClient.connect(origin.url);
  const report = { steps: 0, backups: 0, increments: 0, live: 0, restores: 0, refused: 0, accepted: [], faults: [] };
  const sets: Sets = new Map();
  const chainOptions = {
    incremental: true,
    memoryStreams: true,
    ignoresIncrementSize: seed % 3 !== 0,
    alwaysScansSequences: seed % 2 === 0,
  };
  try {
    const streams = await createStreams(client, random, `C${seed}`, minorVersionOf(origin.version), {
      retention: 'limits',
    });
    for (const stream of streams) await applyRandomOperations(stream, random.between(5, 15), report);
    for (let round = random.between(4, 8); round > 0; round -= 1) {
      const inUse = !quiet && random.chance(0.3);
      const { backedUp, directory } = await backUp(origin, streams, folder, inUse, report, chainOptions);
      if (directory !== undefined) sets.set(directory, backedUp);
      for (const stream of streams) {
        const { increment, fullBecause } = backedUp.get(stream.stream)?.result ?? {};
        stream.history.push(`saved in ${directory}: ${increment ? `${increment.messages} new` : fullBecause}`);
        if (increment !== undefined) report.increments += 1;
        if (random.chance(0.04)) await recreate(stream, origin);
        else if (random.chance(0.12)) await rewind(stream, origin, sets, random.pickFrom([...sets.keys()]));
        await applyRandomOperations(stream, random.pick([0, 1, 2, 4, 8]), report);
      }
      if (!random.chance(0.25)) continue;
      const pruned = await runPrune(folder, { keepLast: random.between(1, 3) });
      for (const set of deletedSetDirectories(pruned)) sets.delete(set);
    }
    for (const [directory, backedUp] of sets) {
      const [sameVersion = origin, other = sameVersion] = targets;
      const target = random.chance(0.25) ? other : sameVersion;
      const filter = random.chance(0.15) ? randomFilter(random, [...backedUp.values()]) : undefined;
      await restoreAndCompare({ target, origin, directory, filter }, backedUp, streams, report);
    }
    for (const { stream } of streams) await client.sendRequest(`STREAM.DELETE.${stream}`);
    return report;
  } finally {
    await client.close();
    await removeIdleArchives();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function recreate(model: ModelStream, origin: NatsServer): Promise<void> {
  const { stream, client, config, history } = model;
  await deleteStream(origin.url, stream);
  await client.requestOrThrow(`STREAM.CREATE.${stream}`, config);
  model.ledger = createLedger();
  history.push('recreate');
}

/** Replaces a stream with one of its backups, which can be from a history that an earlier rewind abandoned. */
async function rewind(model: ModelStream, origin: NatsServer, sets: Sets, source: string | undefined): Promise<void> {
  if (source === undefined) return;
  const { stream, client, config, history } = model;
  await deleteStream(origin.url, stream);
  const { result } = await runRestore(restoreRequest(plainSettings(origin.url), source, { streams: [stream] }));
  const isRestored = result.streams[0]?.outcome === 'restored';
  if (!isRestored) await client.sendRequest(`STREAM.CREATE.${stream}`, config);
  const saved = isRestored ? sets.get(source)?.get(stream)?.ledger : undefined;
  model.ledger = structuredClone(saved) ?? createLedger();
  // The backup can contain a message that was deleted while it ran.
  model.ledger.deleted.clear();
  history.push(isRestored ? `rewind to ${source}` : 'recreate');
}
