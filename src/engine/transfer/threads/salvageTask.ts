import type { WrittenFile } from '../../disk/privateFile';
import type { Encryption } from '../../encryption/fileKeys';
import type { ArchiveSummary, ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import type { SalvageFindings } from '../../results/salvageResults';
import type { SubstituteConfiguration } from '../../serverStore/salvage/salvageStream';
import type { StreamAccess } from '../../serverStore/salvage/streamFiles';

/** A task that reads the folder of a stream in a server's store, and writes an archive of what it still holds. */
export interface SalvageTask {
  kind: 'salvage';
  stream: string;
  source: StreamAccess;
  substitute: SubstituteConfiguration | undefined;
  /** The stream's empty folder in the new set. Undefined for a dry run. The files are not flushed. */
  folder: string | undefined;
  encryption: Encryption | undefined;
}

export interface SalvageTaskResult {
  config: StreamConfig;
  /** Creation time of the stream, if it is known. */
  created: string | undefined;
  state: JsonObject;
  consumers: ConsumerConfig[];
  findings: SalvageFindings;
  /** Absent after a dry run. */
  archive?: { summary: ArchiveSummary; files: WrittenFile[] };
}
