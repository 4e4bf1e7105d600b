import type { BackupError } from '../../errors';
import type { ConsumerConfig, StreamConfig } from '../../model';
import type { Advice } from '../../nextStep';
import type { StreamChoice } from '../../results/configurationResults';

/** The configuration of one stream or consumer, and the file it was read from. */
export type SourceConfiguration = {
  /** Absolute path of the source file. Empty for a change that does not come from a file. */
  file: string;
  /**
   * Format of the source. `plain` means that the file contains only the configuration and can be edited, and `wrapped`
   * that such a file has it in `config`. Otherwise the configuration is embedded in a legacy envelope, a `backup.json` or other
   * server response, an archive, or a backup set's manifest, or it is the live configuration with a change applied.
   */
  form: 'plain' | 'wrapped' | 'envelope' | 'backupJson' | 'archive' | 'manifest' | 'change';
  stream: string;
  /** Lowercase hex SHA-256 of the file's text when it was read, from `sha256OfText`. Set only for files that users edit. */
  sha256?: string;
  /** Warnings to show the user before the configuration is applied. */
  warnings?: string[];
  /** Present if the stream of a consumer file was inferred. */
  inference?: StreamInference;
} & ({ kind: 'stream'; config: StreamConfig } | { kind: 'consumer'; consumer: string; config: ConsumerConfig });

/** The evidence for the stream of a consumer file. */
export interface StreamInference {
  chosenBy: StreamChoice;
  /** The folder in which a file for another stream would invalidate the evidence. */
  scope?: string;
}

/** A file that is not a valid configuration. It does not prevent other files from being used. */
export interface ConfigurationProblem {
  /** Absolute path of the file. */
  file: string;
  /** 1-based line number. */
  line?: number;
  /** Name of the stream whose configuration is unavailable as a result, if another file identifies it. */
  stream?: string;
  /** The stream or consumer that the file appears to define. A consumer's stream is absent if it is unknown. */
  defines?: { stream?: string; consumer?: string };
  /** Contents of a consumer file whose only problem is that its stream is unknown. */
  unassigned?: { config: ConsumerConfig; sha256: string; form: SourceConfiguration['form'] };
  /** Configuration of a file such as `orders.conf` whose only problem is its comments. */
  uncommented?: StreamConfig | ConsumerConfig;
  /** Possible streams of the `unassigned` consumer, likeliest first. */
  candidates?: string[];
  error: BackupError;
}

/**
 * An archive that may contain configurations that no other file provides. Archives are large, so a worker reads them.
 */
export interface ConfigurationArchive {
  /** Absolute path of the archive. */
  path: string;
  bytes: number;
  /** Stream name. Guessed from the file name if `configurationKnown` is false. */
  stream: string;
  /** Whether the stream's own configuration is available in a file, so that only its consumers are needed. */
  configurationKnown: boolean;
  /** SHA-256 that the download of a remote archive must have, from the manifest. */
  sha256?: string | undefined;
}

/** All configurations found at a path. */
export interface ConfigurationSource {
  kind: 'set' | 'configurationFolder' | 'file' | 'streamFolder' | 'accountFolder';
  /** Absolute path. For a backup set, this is the set's folder even if a subfolder was requested. */
  path: string;
  /** Configurations sorted by stream name, with each stream before its consumers. */
  configurations: SourceConfiguration[];
  problems: ConfigurationProblem[];
  /** Files that have no effect, although they are valid. Absent if there are none. */
  warnings?: Advice[];
  /** Archives that may contain additional configurations. */
  archives: ConfigurationArchive[];
  /** Name of the context that the backup set was created from. */
  context?: string;
}

/** A configuration and, if known, the line number of its name. */
export type FoundConfiguration = SourceConfiguration & { line?: number };

/** Configurations collected from the parts of a source, before duplicates are resolved. */
export interface CollectedConfigurations {
  found: FoundConfiguration[];
  problems: ConfigurationProblem[];
  archives: ConfigurationArchive[];
  /** Absolute paths of the backup sets that the configurations came from. */
  sets?: string[];
  warnings?: Advice[];
}

/** The usable and the unusable configuration files of a source. */
export type CollectedFiles = Pick<CollectedConfigurations, 'found' | 'problems'>;

export function mergeCollectedConfigurations(
  parts: readonly Partial<CollectedConfigurations>[],
): CollectedConfigurations {
  return {
    found: parts.flatMap(({ found = [] }) => found),
    problems: parts.flatMap(({ problems = [] }) => problems),
    archives: parts.flatMap(({ archives = [] }) => archives),
    sets: parts.flatMap(({ sets = [] }) => sets),
    warnings: parts.flatMap(({ warnings = [] }) => warnings),
  };
}
