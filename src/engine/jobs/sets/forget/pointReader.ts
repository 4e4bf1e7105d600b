import type { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { readListedStreams } from '../../../backupSet/read/readSet';
import type { SourceStream } from '../../../backupSet/read/source';
import type { DataRestorePoint } from '../../../catalog/restorePoint';
import { decodeSample, encodeArchiveSample, type StreamSample } from '../../../catalog/streamSample';
import type { ErasedCounts, Omission, OmittedSubject } from '../../../model';
import type { OperationContext } from '../../run/operationContext';
import { openBackup } from '../../source/openBackup';

/** A restore point without the messages to forget. */
interface Reading {
  erased: ErasedCounts;
  sample: StreamSample;
}

/** Reads a stream's entry in its set. */
export async function readPointStream(
  { set, stream }: DataRestorePoint,
  manifests: ManifestCache,
): Promise<SourceStream> {
  const manifest = await manifests.read(set.directory);
  return (
    await readListedStreams(
      set.directory,
      manifest,
      manifest.streams.filter(({ name }) => name === stream),
    )
  )[0]!;
}

/** Reads restore points as a planned erasure would leave them, each at most once. */
export class PointReader {
  private readonly readings = new Map<DataRestorePoint, Reading>();

  constructor(
    private readonly omission: { id: string; subjects: OmittedSubject[] },
    private readonly manifests: ManifestCache,
    private readonly ctx: OperationContext,
  ) {}

  async read(point: DataRestorePoint): Promise<Reading> {
    const reading = this.readings.get(point) ?? (await this.readWithout(point, [this.omission]));
    this.readings.set(point, reading);
    return reading;
  }

  /** Counts the remaining messages of a restore point up to a time (RFC 3339). */
  async countUntil(point: DataRestorePoint, until: string): Promise<number> {
    const older = { id: until, subjects: [{ subject: '>', until }] };
    return (await this.readWithout(point, [this.omission, older])).erased.last.messages;
  }

  /** Returns the subjects that the restore points read so far have. */
  listMatchedSubjects(): Set<string> {
    return new Set([...this.readings.values()].flatMap(({ erased }) => erased.matchedSubjects));
  }

  private async readWithout(point: DataRestorePoint, omissions: Omission[]): Promise<Reading> {
    const { manifests, ctx } = this;
    const stream = { ...(await readPointStream(point, manifests)), omissions };
    if (stream.problem !== undefined) throw stream.problem;
    const backup = openBackup(point.set.directory, manifests);
    const read = async () => (await backup.fetch([stream], ctx)).copyOf(stream.archivePath)!;
    const { combined, erased } = await backup.read(read, ctx.signal).finally(() => backup.close());
    const stored = encodeArchiveSample(stream.config ?? {}, combined!.state, combined!.verified.summary);
    return { erased: erased!, sample: decodeSample({ ...stored, created: point.sample.created }) };
  }
}
