import type { IndexedContent } from '../../archive/messages/contentIndexer';
import type { FileIdentity } from '../../disk/archiveFile';
import type { ArchiveSummary, ConsumerSnapshot, JsonObject, StreamConfig } from '../../model';

/** The result of verifying and indexing an archive. */
export interface IndexedArchive extends IndexedContent {
  summary: ArchiveSummary;
  identity: FileIdentity;
}

/** An archive to merge, and the facts that its backup set records about it. */
export interface MergedArchive {
  archivePath: string;
  stream: string;
  /** Whether `stream` is only a guess, so that the archive may contain any stream. */
  anyStream?: boolean;
  /** Expected hash, from the manifest. */
  sha256?: string | undefined;
  config: StreamConfig | undefined;
  state: JsonObject | undefined;
  omittedConsumers: readonly ConsumerSnapshot[];
  consumersAhead: readonly string[];
  /** An earlier verification of the archive, so that publishers do not wait for another one. */
  verified?: IndexedArchive | undefined;
}

/** The temporary backup of a mirror, whose later messages continue a backup of its origin. */
export interface MirrorArchive extends MergedArchive {
  /** Whether its messages are used only if a shared one shows that it has copied the same stream. */
  needsProof: boolean;
  /** Set if the roles are reversed, and the archive is that of the origin whose mirror is continued. */
  isOrigin?: true;
  /** The last sequence that a sourcing stream has copied through a consumer of the origin, by that consumer's name. */
  followerPositions?: ReadonlyMap<string, bigint>;
}
