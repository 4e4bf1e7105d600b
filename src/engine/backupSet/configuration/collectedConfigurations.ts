import type { ConfigurationArchive, ConfigurationProblem, SourceConfiguration } from './configurationSource';

/** A configuration and, if known, the line number of its name. */
export type FoundConfiguration = SourceConfiguration & { line?: number };

/** Configurations collected from the parts of a source, before duplicates are resolved. */
export interface CollectedConfigurations {
  found: FoundConfiguration[];
  problems: ConfigurationProblem[];
  archives: ConfigurationArchive[];
  /** Absolute paths of the backup sets that the configurations came from. */
  sets?: string[];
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
  };
}
