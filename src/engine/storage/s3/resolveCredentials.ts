import { parseKnownFiles } from '@smithy/core/config';
import type { HttpHandler } from '@smithy/core/protocols';
import { BackupError, isBackupError, messageOf } from '../../errors';
import { rememberSecrets } from '../../redact';
import { Semaphore } from '../../util/async/semaphore';
import type { S3Credentials, S3Settings } from '../s3Settings';

interface Identity {
  accessKeyId: string;
  secretAccessKey: string;
  sessionToken?: string;
  expiration?: Date;
}

/** Settings for the clients of STS and SSO. */
interface ClientConfig {
  region: string;
  defaultsMode: 'standard';
  requestHandler: Record<string, unknown> | HttpHandler;
}

/** Fields that make a profile a source of credentials. */
const credentialFields = [
  'aws_access_key_id',
  'role_arn',
  'credential_source',
  'credential_process',
  'sso_session',
  'sso_start_url',
  'login_session',
];

/**
 * Returns the credentials of the first source that is configured. Unlike the SDK's default chain, it never falls back
 * to another identity after a failure, and runs programs and contacts the instance metadata service only with consent.
 *
 * @throws BackupError `storageDenied`
 */
export async function resolveCredentials(
  settings: S3Settings,
  clientConfig: ClientConfig,
  approveProgram: (command: string) => Promise<void>,
): Promise<Identity> {
  const identity =
    readKeys(settings) ??
    (await withProfiles(settings, (profiles) => resolveProfile(profiles, settings, clientConfig, approveProgram))) ??
    (await resolveWorkloadIdentity(settings, clientConfig));
  rememberSecrets([identity.secretAccessKey, identity.sessionToken]);
  return identity;
}

function readKeys({ credentials, profile }: S3Settings): Identity | undefined {
  const fromEnvironment: Partial<Record<keyof S3Credentials, string | undefined>> = {
    accessKeyId: readEnvironment('AWS_ACCESS_KEY_ID'),
    secretAccessKey: readEnvironment('AWS_SECRET_ACCESS_KEY'),
    sessionToken: readEnvironment('AWS_SESSION_TOKEN'),
  };
  const { accessKeyId, secretAccessKey, sessionToken } = credentials ?? (profile === undefined ? fromEnvironment : {});
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (!accessKeyId || !secretAccessKey) {
    throw new BackupError('storageDenied', 'the access key is incomplete. Specify both its ID and its secret.');
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

async function resolveProfile(
  { name, profile, all }: Profiles,
  settings: S3Settings,
  clientConfig: ClientConfig,
  approveProgram: (command: string) => Promise<void>,
): Promise<Identity | undefined> {
  if (!credentialFields.some((field) => field in profile)) return undefined;
  const chain = new Set<Profile>([profile]);
  for (const { source_profile: source } of chain) if (source !== undefined) chain.add(all[source] ?? {});
  let runsProgram = false;
  for (const { credential_process: command, credential_source: source, ...fields } of chain) {
    rememberSecrets([fields['aws_secret_access_key'], fields['aws_session_token']]);
    if (source === 'Ec2InstanceMetadata' && !canUseInstanceMetadata(settings)) {
      const text = `the AWS profile "${name}" uses the instance metadata service, which is not enabled. Enable it, or choose another profile.`;
      throw new BackupError('storageDenied', text);
    }
    if (command !== undefined) await approveProgram(command);
    runsProgram ||= command !== undefined;
  }
  const { fromIni } = await import('@aws-sdk/credential-provider-ini');
  // A failed program's error quotes its command line and output, which may contain secrets.
  const hint = runsProgram ? 'Run its credential_process in a terminal to see the cause' : undefined;
  // A region in `clientConfig` would override `sso_region`. That of the caller is only the default for other services.
  const { region, ...withoutRegion } = clientConfig;
  const provider = fromIni({ profile: name, clientConfig: withoutRegion, parentClientConfig: { region } });
  const callerClientConfig = { region: () => Promise.resolve(region) };
  return await loadFrom(`the AWS profile "${name}"`, () => provider({ callerClientConfig }), hint);
}

async function resolveWorkloadIdentity(settings: S3Settings, clientConfig: ClientConfig): Promise<Identity> {
  if (readEnvironment('AWS_WEB_IDENTITY_TOKEN_FILE') !== undefined) {
    const { fromTokenFile } = await import('@aws-sdk/credential-provider-web-identity');
    return await loadFrom('the web identity token', fromTokenFile({ clientConfig }));
  }
  if (readEnvironment('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI', 'AWS_CONTAINER_CREDENTIALS_FULL_URI') !== undefined) {
    const { fromHttp } = await import('@aws-sdk/credential-provider-http');
    return await loadFrom('the container credentials endpoint', () => fromHttp({})());
  }
  if (canUseInstanceMetadata(settings)) {
    const { fromInstanceMetadata } = await import('@smithy/credential-provider-imds');
    return await loadFrom('the instance metadata service', fromInstanceMetadata({ maxRetries: 2 }));
  }
  const text =
    'no credentials were found. Specify an access key (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY) or an AWS profile. On EC2, enable the instance metadata service.';
  throw new BackupError('storageDenied', text);
}

function canUseInstanceMetadata({ usesInstanceMetadata = false }: S3Settings): boolean {
  return usesInstanceMetadata && (readEnvironment('AWS_EC2_METADATA_DISABLED') ?? 'false') === 'false';
}

/** @param hint Text that replaces the provider's own error message. */
async function loadFrom(source: string, provider: () => Promise<Identity>, hint?: string): Promise<Identity> {
  try {
    return await provider();
  } catch (error) {
    if (isBackupError(error)) throw error;
    const detail = hint ?? messageOf(error).replace(/\.$/, '');
    throw new BackupError('storageDenied', `${source} provided no credentials. ${detail}.`);
  }
}

type Profile = Record<string, string | undefined>;

interface Profiles {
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
