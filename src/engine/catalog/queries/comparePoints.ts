import type { DataRestorePoint } from '../restorePoint';

/** Returns whether a stream is known not to have been recreated, rewound or restored between two restore points. */
export function continuesLineage(newer: DataRestorePoint, older: DataRestorePoint): boolean {
  return older.time >= (newer.verdict?.survivedSince ?? Infinity) && older.sample.created === newer.sample.created;
}

/** Returns whether the manifests show that a restore point has every message of an older one. */
export function hasAllMessagesOf(newer: DataRestorePoint, older: DataRestorePoint): boolean {
  if (older.sample.messages === 0) return true;
  const countRemoved = ({ sample }: DataRestorePoint) => BigInt(sample.lastSeq) - BigInt(sample.messages);
  return (
    newer.isComplete &&
    older.isComplete &&
    continuesLineage(newer, older) &&
    countRemoved(newer) === countRemoved(older)
  );
}
