import { messageOf, type S3Credentials } from '../../../engine';
import { parseAddress, resolvePath } from '../../../engine/helpers';
import { readLocations, type RemoteLocation } from '../../services/storage/locationSetting';
import { t } from '../../ui/l10n';
import type { Choice, Step, TextStep } from '../../ui/questions/ask';

type CredentialSource = 'keys' | 'temporaryKeys' | 'profile' | 'environment' | 'instanceMetadata';
type TextField = 'url' | 'endpoint' | 'region' | 'profile' | 'accessKeyId' | 'secretAccessKey' | 'sessionToken';

const credentialSources: readonly Choice<CredentialSource>[] = [
  { label: t('Access keys'), detail: t("Stored in VS Code's secret storage."), value: 'keys' },
  { label: t('Temporary access keys'), detail: t('Access keys with a session token.'), value: 'temporaryKeys' },
  { label: t('AWS profile'), detail: t('A named profile in your AWS configuration.'), value: 'profile' },
  {
    label: t('Environment'),
    detail: t('The AWS variables of this window, web identity, or the default profile.'),
    value: 'environment',
  },
  {
    label: t('Instance metadata service'),
    detail: t('The role of the cloud instance on which the extension runs.'),
    value: 'instanceMetadata',
  },
];

const addressStyles: readonly Choice<boolean | null>[] = [
  { label: t('Automatic'), detail: t('In the path for a custom endpoint, otherwise in the host name.'), value: null },
  { label: t('In the path'), value: true },
  { label: t('In the host name'), value: false },
];

/** The user's answers about a remote location, and the prompts that collect them. Each prompt shows its last answer. */
export class LocationForm {
  private readonly texts: Record<TextField, string>;
  private source: CredentialSource;
  private pathStyle: boolean | undefined;

  /** @param existing The location to change. Its address is fixed. */
  constructor(private readonly existing?: RemoteLocation) {
    const { url = '', endpoint = '', region = '', profile = '', pathStyle, instanceMetadata } = existing ?? {};
    this.texts = { url, endpoint, region, profile, accessKeyId: '', secretAccessKey: '', sessionToken: '' };
    this.source = profile !== '' ? 'profile' : instanceMetadata ? 'instanceMetadata' : 'keys';
    this.pathStyle = pathStyle;
  }

  get location(): RemoteLocation {
    const { url, endpoint, region, profile } = this.texts;
    return {
      url: resolvePath(url),
      endpoint: endpoint || undefined,
      region: region || undefined,
      pathStyle: this.pathStyle,
      profile: this.source === 'profile' ? profile : undefined,
      instanceMetadata: this.source === 'instanceMetadata' || undefined,
      // The form has no prompts for these settings, and keeps them.
      serverSideEncryption: this.existing?.serverSideEncryption,
      kmsKeyId: this.existing?.kmsKeyId,
    };
  }

  get credentials(): S3Credentials | undefined {
    const { accessKeyId, secretAccessKey, sessionToken } = this.texts;
    if (this.source === 'temporaryKeys') return { accessKeyId, secretAccessKey, sessionToken };
    return this.source === 'keys' ? { accessKeyId, secretAccessKey } : undefined;
  }

  /** @param includesAll Whether to include the settings that few users need, such as after a failed test. */
  steps(includesAll: boolean): Step[] {
    const url = this.textStep('url', t('Address of the bucket, with an optional prefix'), {
      placeholder: 's3://bucket/prefix',
      validate: findAddressProblem,
    });
    const endpoint = this.textStep('endpoint', t('URL of the S3-compatible service. Leave it empty for Amazon S3.'), {
      placeholder: 'https://s3.example.com',
      validate: findEndpointProblem,
    });
    const region = this.textStep('region', t('Region of the bucket. Leave it empty for the default.'), {
      validate: () => undefined,
    });
    const addressStyle: Step = {
      kind: 'pick',
      prompt: t('Where does the service expect the name of the bucket?'),
      choices: addressStyles,
      active: this.pathStyle ?? null,
      apply: (value: boolean | null) => (this.pathStyle = value ?? undefined),
    };
    return [
      ...(this.existing === undefined ? [url] : []),
      ...(this.existing === undefined || includesAll ? [endpoint] : []),
      ...(includesAll ? [region, addressStyle] : []),
      ...this.credentialSteps(),
    ];
  }

  credentialSteps(): Step[] {
    const source: Step = {
      kind: 'pick',
      prompt: t('Which credentials should be used for {0}?', this.texts.endpoint || t('Amazon S3')),
      choices: credentialSources,
      active: this.source,
      apply: (value: CredentialSource) => (this.source = value),
    };
    const keys = [
      this.textStep('accessKeyId', t('Access key ID')),
      this.textStep('secretAccessKey', t('Secret access key'), { secret: true }),
    ];
    const stepsBySource: Record<CredentialSource, Step[]> = {
      keys,
      temporaryKeys: [...keys, this.textStep('sessionToken', t('Session token'), { secret: true })],
      profile: [this.textStep('profile', t('Name of the AWS profile'))],
      environment: [],
      instanceMetadata: [],
    };
    return [source, ...stepsBySource[this.source]];
  }

  private textStep(field: TextField, prompt: string, options: Partial<TextStep> = {}): TextStep {
    return {
      kind: 'text',
      prompt,
      value: this.texts[field],
      validate: (text) => (text === '' ? t('Enter a value.') : undefined),
      apply: (text) => (this.texts[field] = text.trim()),
      ...options,
    };
  }
}

function findAddressProblem(text: string): string | undefined {
  try {
    const url = parseAddress(text);
    if (url === undefined) return t('The address must start with s3://.');
    return readLocations().some((each) => each.url === url) ? t('This location has already been added.') : undefined;
  } catch (error) {
    return messageOf(error);
  }
}

function findEndpointProblem(text: string): string | undefined {
  if (text === '') return undefined;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'https:' && url?.protocol !== 'http:') return t('The URL must start with https:// or http://.');
  return url.username + url.password === '' ? undefined : t('Remove the credentials. You will enter them next.');
}
