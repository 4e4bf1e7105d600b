import { downloadArchive } from '../../../backupSet/location/s3/downloadArchive';
import type { Manifest, ManifestStream, SetEncryption } from '../../../backupSet/manifest/manifest';
import { listChainPoints, type ChainPoint } from '../../../backupSet/read/ancestorFinder';
import { readListedStreams } from '../../../backupSet/read/readSet';
import type { SourceStream } from '../../../backupSet/read/source';
import { decodeStoredSequences } from '../../../backupSet/read/storedSequences';
import { selectErasures, type Erasure } from '../../../catalog/logs/erasureLog';
import { encodeArchiveSample } from '../../../catalog/streamSample';
import { BackupError } from '../../../errors';
import { traitsOf } from '../../../storage/address';
import type { ResealTask } from '../../../transfer/threads/transferTasks';
import type { OperationContext } from '../../run/operationContext';
import { openBackup } from '../../source/openBackup';
import { buildVerifyTask } from '../verify/archiveStatistics';
import { copyDataFiles, type DerivedStream } from '../derive/deriveSet';

/** The copy of the restore point that an increment continues. */
type CopiedParent = ChainPoint & { manifest: Manifest };

/** Writes the streams of a context's sets without erased messages, or to new recipients. Sets must be written oldest first. */
export class StreamRewriter {
  /** The restore points of the copies so far, by the start of their set and their stream. */
  private readonly parents = new Map<string, CopiedParent>();

  /** @param encryption Undefined if each set keeps its recipients. */
  constructor(
    private readonly erasures: readonly Erasure[],
    private readonly encryption: SetEncryption | undefined,
    private readonly ctx: OperationContext,
  ) {}

  /** Makes a copy available as a parent. Of two sets with the same restore point, the first is used. */
  addCopy(set: string, manifest: Manifest): void {
    for (const [stream, point] of listChainPoints(set, manifest)) {
      const key = `${manifest.started} ${stream}`;
      if (!this.parents.has(key)) this.parents.set(key, { ...point, manifest });
    }
  }

  /** Writes a stream's data files, and returns its new entry. */
  async write(derived: DerivedStream): Promise<ManifestStream> {
    const { source, manifest, entry, folder } = derived;
    const { name, increment } = entry;
    const parent = increment && this.parents.get(`${increment.parent.started} ${name}`);
    if (increment !== undefined && parent === undefined)
      throw new BackupError('archiveMismatch', `The increment of ${name} in ${source} needs a set that is missing.`);
    const continued = increment && parent ? { ...entry, increment: { ...increment, parent: parent.reference } } : entry;
    const isErased = (point?: ManifestStream) =>
      point !== undefined && selectErasures(this.erasures, name, Date.parse(point.takenAt ?? '') || 0).length > 0;
    // A V1 block keeps the bytes of purged messages. The first increment after an erasure must be checked against its new parent.
    const mayHavePurgedBytes = entry.format === 'v1' && !increment && selectErasures(this.erasures, name, 0).length > 0;
    const isRebuilt = isErased(entry) || isErased(parent?.entry) || mayHavePurgedBytes;
    if (!isRebuilt && this.encryption === undefined) {
      await copyDataFiles(derived, ['archive', 'json'], this.ctx.signal);
      return continued;
    }
    const stream = await readStream(source, manifest, entry);
    const encryption = this.encryption ?? manifest.encryption;
    const task = { kind: 'reseal', stream: name, folder, encryption, isIncrement: increment !== undefined } as const;
    if (isRebuilt) return await this.rebuild({ ...derived, entry: continued }, stream, task, parent);
    await this.encryptAgain(derived, stream, task);
    return continued;
  }

  private async encryptAgain(
    derived: DerivedStream,
    stream: SourceStream,
    task: Omit<ResealTask, 'archive'>,
  ): Promise<void> {
    const { set, pool, onProgress } = derived;
    const { archivePath: path = '', archiveBytes: size, sha256 } = stream;
    const copy = traitsOf(path).isOnDisk ? undefined : await downloadArchive({ path, size, sha256 }, this.ctx);
    const archive = { ...buildVerifyTask(stream), archivePath: copy?.path ?? path, isIncrement: false };
    const { files } = await pool.run({ ...task, archive }, onProgress, this.ctx.signal).finally(() => copy?.remove());
    for (const file of files) set.addDataFile(stream.name, file);
    await copyDataFiles(derived, ['json'], this.ctx.signal);
  }

  /** Writes only the live messages that are not erased, and corrects the entry's counts. */
  private async rebuild(
    { source, entry, set, pool, onProgress }: DerivedStream,
    stream: SourceStream,
    task: Omit<ResealTask, 'archive'>,
    parent: CopiedParent | undefined,
  ): Promise<ManifestStream> {
    const { name, increment } = entry;
    const saved = parent && (await readStream(parent.link.set, parent.manifest, parent.entry));
    const ranges = saved?.sequences && decodeStoredSequences(saved.sequences, saved.folder).ranges;
    const backup = openBackup(source);
    const write = async () => {
      const whole = { ...stream, omissions: [] };
      const local = (await backup.fetch([whole], this.ctx)).toLocal(whole);
      const { config = { name }, state = {} } = local;
      const link = increment && ranges && { after: increment.after, ranges };
      const content = {
        config,
        state,
        recordsSequences: stream.sequences !== undefined,
        ...(link && { parent: link }),
      };
      return {
        content,
        ...(await pool.run({ ...task, archive: buildVerifyTask(local), content }, onProgress, this.ctx.signal)),
      };
    };
    const { content, summary, own, files, isIncrement } = await backup.use(write).finally(() => backup.close());
    for (const file of files) set.addDataFile(name, file);
    const { messages, bytes, firstSeq } = summary;
    const { created, consumers, short_leader, raft_group } = entry.sample ?? {};
    const sample = encodeArchiveSample(content.config, content.state, summary);
    const rebuilt: ManifestStream = {
      ...entry,
      messages,
      bytes,
      firstSeq: String(firstSeq),
      archiveBytes: own.archiveBytes,
      uncompressedBytes: own.uncompressedBytes,
      ...(messages !== entry.messages && { sample: { ...sample, created, consumers, short_leader, raft_group } }),
    };
    if (isIncrement && increment) return { ...rebuilt, increment: { ...increment, messages: own.messages } };
    delete rebuilt.increment;
    return { ...rebuilt, isCombined: true };
  }
}

async function readStream(set: string, manifest: Manifest, entry: ManifestStream): Promise<SourceStream> {
  const stream = (await readListedStreams(set, manifest, [entry]))[0]!;
  if (stream.problem !== undefined) throw stream.problem;
  return stream;
}
