import { parseKnownFiles } from '@smithy/core/config';
import { BackupError } from '../../errors';
import { Semaphore } from '../../util/async/semaphore';
import type { S3Settings } from '../s3Settings';

export type Profile = Record<string, string | undefined>;

export interface Profiles {
  /** Name of the selected profile. */
  name: string;
  /** The selected profile. Empty if there is no default profile. */
  profile: Profile;
  /** All sections of the AWS files, by name. */
  all: Record<string, Profile | undefined>;
}

const filesLock = new Semaphore(1);

/**
 * Reads the AWS configuration and credentials files again, and calls `body` with them. The SDK uses this same content
 * until `body` settles, so a command that `body` has approved is the command that runs.
 *
 * @throws BackupError `storageDenied` if the selected profile does not exist.
 */
export function withProfiles<T>(settings: S3Settings, body: (profiles: Profiles) => Promise<T>): Promise<T> {
  return filesLock.run(async () => {
    const all: Profiles['all'] = await parseKnownFiles({ ignoreCache: true });
    const name = settings.profile ?? readEnvironment('AWS_PROFILE') ?? 'default';
    const profile = Object.hasOwn(all, name) ? all[name] : undefined;
    if (profile === undefined && name !== 'default' && settings.credentials === undefined) {
      const text = `the AWS profile "${name}" does not exist. Check its name with "aws configure list-profiles".`;
      throw new BackupError('storageDenied', text);
    }
    return await body({ name, profile: profile ?? {}, all });
  });
}

/** Returns the value of the first environment variable that is not empty. */
export function readEnvironment(...names: string[]): string | undefined {
  return names.map((name) => process.env[name]).find(Boolean);
}
