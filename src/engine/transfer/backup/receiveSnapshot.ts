import { endOfFirstBlock } from '../../archive/s2/firstBlock';
import { replaceArchivedConfig } from '../../archive/replaceArchivedConfig';
import { toSavedConfig } from '../../config/fields/marks';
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
  const target = withOwnConfig(sink, task);
  await connections.use(task.settings, signal, (connection) =>
    takeSnapshot(connection, serverRules(task.serverVersion), task, target, signal),
  );
}

/** Returns a sink that receives the user's configuration instead of a temporary one. That of a paused stream replaces the one in the archive too. */
function withOwnConfig(sink: SnapshotSink, task: BackupTask | UnverifiedSnapshotTask): SnapshotSink {
  const { configBeforePause, keepsRestoreMark } = task;
  const config = configBeforePause && toSavedConfig(configBeforePause, keepsRestoreMark);
  let head: Buffer | undefined = Buffer.alloc(0);
  return {
    failed: sink.failed,
    get waiting() {
      return sink.waiting;
    },
    get room() {
      return sink.room;
    },
    announce: ({ config: live, state }) =>
      sink.announce({ config: config ?? toSavedConfig(live, keepsRestoreMark), state }),
    chunk(bytes) {
      if (head === undefined || config === undefined) return sink.chunk(bytes);
      head = Buffer.concat([head, bytes]);
      const end = endOfFirstBlock(head);
      if (head.length < end) return;
      sink.chunk(Buffer.concat([replaceArchivedConfig(head.subarray(0, end), config), head.subarray(end)]));
      head = undefined;
    },
  };
}
