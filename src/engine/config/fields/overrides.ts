import { BackupError } from '../../errors';
import type { JsonObject, StreamConfig } from '../../model';
import { optionName } from '../../util/userTerms';
import { keepAddedStarts, listAddedStarts, withoutAddedStarts } from './addedStarts';
import { withoutApplyMark } from './marks';
import { findMisspelling } from './fieldSpelling';
import { withoutNullFields } from './withoutNullFields';

/** Settings that override the backup's stream configuration during a restore. */
export interface RestoreOverrides {
  replicas?: number;
  cluster?: string;
  tags?: string[];
  /** Fields that replace those in the backup's configuration. Null removes a field. The name cannot be overridden. */
  config?: JsonObject;
}

/**
 * Rejects stream fields in an option that the server would read as different fields, because it ignores case.
 *
 * @throws BackupError `invalidOption`
 */
export function assertFieldSpelling(option: string, fields: JsonObject | undefined): void {
  const misspelled = findMisspelling('stream', fields ?? {});
  if (misspelled === undefined) return;
  throw new BackupError('invalidOption', `The option ${optionName(option)} ${misspelled.message}`, { option });
}

/** Applies the overrides to a backup's configuration. */
export function withOverrides(config: StreamConfig, overrides: RestoreOverrides): StreamConfig {
  const { replicas, cluster, tags } = overrides;
  const overridesPlacement = cluster !== undefined || tags !== undefined;
  const overridden = {
    ...withoutNullFields({ ...withoutApplyMark(withoutAddedStarts(config)), ...overrides.config }),
    name: config.name,
    ...(replicas === undefined ? {} : { num_replicas: replicas }),
    ...(overridesPlacement
      ? {
          placement: {
            ...config.placement,
            ...(cluster === undefined ? {} : { cluster }),
            ...(tags === undefined ? {} : { tags }),
          },
        }
      : {}),
  };
  return keepAddedStarts(overridden, listAddedStarts(config));
}
