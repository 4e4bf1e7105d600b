import type { SetChanges } from '../backupSet/check/detectSetChanges';
import { joinPath } from '../storage/address';
import type { Verification } from './logs/verificationLog';

/** Health of a set's files, derived from their sizes and times and from stored verification results. */
export interface SetHealth {
  /** Descriptions of the damage, by stream. Damage that belongs to no stream is under `undefined`. */
  damage: ReadonlyMap<string | undefined, readonly string[]>;
  /** Time at which a file last passed verification, in milliseconds since 1970, by absolute path. */
  verifiedAt: ReadonlyMap<string, number>;
  /** Archives that are presumably intact but were not verified in their present form, by absolute path, with the reason. */
  unverified: ReadonlyMap<string, string>;
  /** Streams with a file that must be thawed before it can be read. `undefined` stands for the manifest. */
  archived: ReadonlySet<string | undefined>;
}

/** Determines a set's health from the detected file changes and the stored verification results. */
export function assessSet(set: string, changes: SetChanges, verifications: readonly Verification[]): SetHealth {
  const damage = new Map<string | undefined, string[]>();
  const addDamage = (stream: string | undefined, text: string) => {
    const texts = damage.get(stream) ?? [];
    damage.set(stream, texts);
    texts.push(text);
  };
  const archived = new Set(changes.archived.map(changes.streamOf));
  for (const { stream, problem } of changes.problems) {
    if (problem.code === 'archived') archived.add(stream);
    else addDamage(stream, problem.message);
  }
  const reported = new Set(changes.problems.map(({ path }) => path));
  const verifiedAt = new Map<string, number>();
  const unverified = new Map(changes.unverified);
  for (const { file, problem, time, isOutdated } of verifications) {
    const path = joinPath(set, file);
    if (problem !== undefined) {
      // Ignore an outdated failure for a small file, because the change detection has just hashed it. A large file
      // counts as damaged until it passes verification.
      if (!reported.has(file) && (!isOutdated || unverified.has(path))) addDamage(changes.streamOf(file), problem);
    } else if (!isOutdated) {
      verifiedAt.set(path, time);
      unverified.delete(path);
    }
  }
  return { damage, verifiedAt, unverified, archived };
}

/** Returns the sentences that explain how to make an archived set readable. */
export function describeThawing(set: string): string {
  return `Thaw every object below ${set}/ in the service's console or with "aws s3api restore-object". That can take hours.`;
}
