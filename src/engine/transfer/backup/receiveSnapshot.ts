import { endOfFirstBlock } from '../../archive/s2/firstBlock';
import { replaceArchivedConfig } from '../../archive/replaceArchivedConfig';
import type { StreamConfig } from '../../model';
import { serverRules } from '../../nats/api/serverRules';
import { takeSnapshot, type SnapshotSink } from '../../nats/stream/snapshot';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import type { BackupTask, UnverifiedSnapshotTask } from '../threads/transferTasks';

/** Passes a stream's snapshot to `sink`. Throws like {@link takeSnapshot}. */
export async function receiveSnapshot(
  task: BackupTask | UnverifiedSnapshotTask,
  connections: TransferConnectionPool,
  sink: SnapshotSink,
  signal: AbortSignal,
): Promise<void> {
  const target = task.configBeforePause === undefined ? sink : withConfig(sink, task.configBeforePause);
  await connections.use(task.settings, signal, (connection) =>
    takeSnapshot(connection, serverRules(task.serverVersion), task, target, signal),
  );
}

/** Returns a sink that replaces the stream's configuration in the server's reply and in the archive. */
function withConfig(sink: SnapshotSink, config: StreamConfig): SnapshotSink {
  let head: Buffer | undefined = Buffer.alloc(0);
  return {
    failed: sink.failed,
    get waiting() {
      return sink.waiting;
    },
    get room() {
      return sink.room;
    },
    announce: ({ state }) => sink.announce({ config, state }),
    chunk(bytes) {
      if (head === undefined) return sink.chunk(bytes);
      head = Buffer.concat([head, bytes]);
      const end = endOfFirstBlock(head);
      if (head.length < end) return;
      sink.chunk(Buffer.concat([replaceArchivedConfig(head.subarray(0, end), config), head.subarray(end)]));
      head = undefined;
    },
  };
}
