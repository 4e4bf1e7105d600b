import { endOfFirstBlock } from '../../archive/s2/firstBlock';
import { replaceArchivedConfig } from '../../archive/replaceArchivedConfig';
import { withoutApplyMark } from '../../config/fields/applyMark';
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
  const target = withOwnConfig(sink, task.configBeforePause && withoutApplyMark(task.configBeforePause));
  await connections.use(task.settings, signal, (connection) =>
    takeSnapshot(connection, serverRules(task.serverVersion), task, target, signal),
  );
}

/**
 * Returns a sink that receives the user's configuration instead of a temporary one.
 *
 * @param config Replaces the configuration in the server's reply and in the archive.
 */
function withOwnConfig(sink: SnapshotSink, config: StreamConfig | undefined): SnapshotSink {
  let head: Buffer | undefined = Buffer.alloc(0);
  return {
    failed: sink.failed,
    get waiting() {
      return sink.waiting;
    },
    get room() {
      return sink.room;
    },
    announce: ({ config: live, state }) => sink.announce({ config: config ?? withoutApplyMark(live), state }),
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
