import { readManifest } from '../../../../backupSet/manifest/manifestFile';
import { messageOf } from '../../../../errors';
import { maxBigint } from '../../../../util/bigintBounds';
import type { UnfinishedOperation } from '../../../journal/findOperations';
import type { PlannedStream } from '../restorePlan';
import { describeReusedSequences, findReusedSequences } from '../../rewrite/nextSequence';

/**
 * Returns the highest sequence in the safety backups of an operation. An unreadable backup is only a warning, because
 * finishing may then be the only way to get the stream back.
 */
export async function readDeletedLastSequence(
  operation: UnfinishedOperation,
): Promise<{ lastSeq: bigint; warnings: string[] }> {
  const { stream, attempts = [] } = operation;
  let lastSeq = 0n;
  const warnings: string[] = [];
  for (const set of new Set([operation, ...attempts].flatMap(({ original }) => original?.savedIn ?? []))) {
    try {
      const { streams } = await readManifest(set);
      lastSeq = maxBigint(lastSeq, BigInt(streams.find(({ name }) => name === stream)?.lastSeq ?? 0));
    } catch (error) {
      warnings.push(
        `Stream ${stream} may use sequences again, because its safety backup cannot be read. ${messageOf(error)}`,
      );
    }
  }
  return { lastSeq, warnings };
}

/** Warns if a restore reuses sequences of a deleted stream, unless the replace of an existing stream reports them. */
export function warnOfDeletedSequences(
  deletedLastSeq: bigint | undefined,
  streams: readonly PlannedStream[],
): string[] {
  const live = deletedLastSeq ?? 0n;
  return streams.flatMap(({ name, upload, replaces }) => {
    if (upload === undefined || (replaces?.state.lastSeq ?? 0n) >= live) return [];
    const reused = findReusedSequences(upload.config, { restored: upload.summary.lastSeq, live });
    return reused === undefined ? [] : describeReusedSequences(name, reused);
  });
}
