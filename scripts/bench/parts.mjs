// Measures the commands that return parts of a stream that is in use, and the drill of a bucket. The NATS CLI has none of them.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { startRun } from './comparisons.mjs';
import { appendMessages, forEachConcurrently, listNames, removeStreams } from './streams.mjs';

/** @typedef {import('./comparisons.mjs').Comparison} Comparison */

/**
 * Times the return of overwritten keys.
 * @param {Comparison} comparison
 */
export async function measureKeyRestores(comparison) {
  const { workload, runs, nc, url, folder, tool, measure } = comparison;
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const [stream = ''] = listNames(workload);
  const readLastSeq = async () => (await jsm.streams.info(stream)).state.last_seq;
  await tool.backup(url, join(folder, tool.name));
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await appendMessages(nc, { ...workload, messageSize: workload.messageSize + 1 });
    const lastSeq = await readLastSeq();
    await measure('restore --key', tool, () =>
      tool.restore(url, join(folder, tool.name), '--stream', stream, '--key', '*'),
    );
    if ((await readLastSeq()) !== lastSeq + workload.messages) throw new Error('not every key returned');
  }
}

/**
 * Times the return of all keys into a purged bucket.
 * @param {Comparison} comparison
 */
export async function measureMissingKeyRestores(comparison) {
  const { workload, runs, nc, url, folder, tool, measure } = comparison;
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const [stream = ''] = listNames(workload);
  await tool.backup(url, join(folder, tool.name));
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await jsm.streams.purge(stream);
    await measure('restore --key', tool, () =>
      tool.restore(url, join(folder, tool.name), '--stream', stream, '--key', '*'),
    );
    if ((await jsm.streams.info(stream)).state.messages !== workload.messages)
      throw new Error('not every key returned');
  }
}

/**
 * Times the history of a key that has another revision in each increment.
 * @param {Comparison} comparison
 */
export async function measureKeyHistory(comparison) {
  const { workload, runs, nc, url, folder, tool, measure } = comparison;
  const [stream = ''] = listNames(workload);
  for (let count = 0; count <= (workload.revisions ?? 0); count++) {
    await appendMessages(nc, { ...workload, messages: 2 });
    await tool.backup(url, join(folder, tool.name), '--incremental');
  }
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await measure(
      'get --history',
      tool,
      async () => (await tool.history?.(join(folder, tool.name), stream, 'key-1')) ?? unsupported(),
    );
  }
}

/**
 * Times the return of overwritten objects, and the repair of their recreated bucket.
 * @param {Comparison} comparison
 */
export async function measureObjectRestores(comparison) {
  const { workload, runs, nc, url, folder, tool, measure } = comparison;
  const ourFolder = join(folder, tool.name);
  const names = Array.from({ length: workload.messages }, (_, index) => `object-${index}`);
  const open = () => nc.jetstream().views.os('bench');
  /** @type {(selected: string[], filling: string) => Promise<void>} */
  const put = async (selected, filling) => {
    const store = await open();
    await forEachConcurrently(selected, (name) =>
      store.putBlob({ name }, Buffer.alloc(workload.messageSize, filling + name)),
    );
  };
  const check = async () => {
    const store = await open();
    for (const name of names)
      if (!Buffer.alloc(workload.messageSize, `saved${name}`).equals((await store.getBlob(name)) ?? Buffer.of()))
        throw new Error(`object ${name} did not return`);
  };
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await removeStreams(nc);
    await put(names, 'saved');
    await tool.backup(url, ourFolder);
    await put(names, 'wrong');
    await measure('restore --key', tool, () => tool.restore(url, ourFolder, '--stream', 'OBJ_bench', '--key', '*'));
    await check();
    await removeStreams(nc);
    await put(['new'], 'new');
    await measure('repair', tool, async () => (await tool.repair?.(url, ourFolder, '--confirm', '*')) ?? unsupported());
    await check();
    rmSync(ourFolder, { recursive: true });
  }
}

/**
 * Times the return of all deleted consumers of a stream.
 * @param {Comparison} comparison
 */
export async function measureConsumerRestores(comparison) {
  const { workload, runs, nc, url, folder, tool, measure } = comparison;
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const [stream = ''] = listNames(workload);
  const listConsumers = async () => (await jsm.consumers.list(stream).next()).map(({ name }) => name);
  await tool.backup(url, join(folder, tool.name));
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await forEachConcurrently(await listConsumers(), (name) => jsm.consumers.delete(stream, name));
    await measure('restore --consumer', tool, () =>
      tool.restore(url, join(folder, tool.name), '--stream', stream, '--consumer', '*'),
    );
    if ((await listConsumers()).length !== workload.consumers) throw new Error('not every consumer returned');
  }
}

/**
 * Times a drill.
 * @param {Comparison} comparison
 * @param {string} serverProgram
 */
export async function measureDrills(comparison, serverProgram) {
  const { runs, url, folder, tool, measure } = comparison;
  await tool.backup(url, join(folder, tool.name));
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await measure(
      'drill',
      tool,
      async () => (await tool.drill?.(join(folder, tool.name), serverProgram)) ?? unsupported(),
    );
  }
}

/** @returns {never} */
function unsupported() {
  throw new Error('the implementation lacks this operation');
}
