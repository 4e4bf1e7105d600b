import { type ContextFile } from '../../../engine';
import type { Protection } from '../../services/contexts/contextGuard';
import { secretFields, type StoredSecrets } from '../../services/contexts/secrets';

/** Authentication method of a context. `other` is an nsc lookup, which the form does not prompt for. */
export type CredentialsKind = 'none' | 'user' | 'token' | 'creds' | 'nkey' | 'jwt' | 'other';

/** Optional context settings other than the address and credentials. */
export type OptionalContextSetting =
  | 'ca'
  | 'clientCert'
  | 'tlsFirst'
  | 'socksProxy'
  | 'domain'
  | 'apiPrefix'
  | 'inboxPrefix'
  | 'description';

const fieldsByCredentialsKind: Readonly<Record<CredentialsKind, readonly string[]>> = {
  none: [],
  user: ['user', 'password'],
  token: ['token'],
  creds: ['creds'],
  nkey: ['nkey'],
  jwt: ['user_jwt', 'user_seed'],
  other: ['nsc'],
};

const fieldsByOptionalSetting: Readonly<Record<OptionalContextSetting, readonly string[]>> = {
  ca: ['ca'],
  clientCert: ['cert', 'key'],
  tlsFirst: ['tls_first'],
  socksProxy: ['socks_proxy'],
  domain: ['jetstream_domain'],
  apiPrefix: ['jetstream_api_prefix'],
  inboxPrefix: ['inbox_prefix'],
  description: ['description'],
};

/** A context that the user is editing in the form. Nothing is saved until the form is complete. */
export class ContextDraft {
  readonly file: ContextFile;
  kind: CredentialsKind;
  optionalSettings: ReadonlySet<OptionalContextSetting>;
  /** Whether secrets are stored in the context file instead of VS Code's secret storage. */
  shouldKeepSecretsInFile: boolean;
  /** Protection to add to the user settings when the context is saved. */
  addedProtection: Protection = 'none';
  /** Credential programs that the user allowed for a connection test. The consent is stored with the context. */
  readonly allowedPrograms = new Set<string>();

  /**
   * Creates a draft from the fields of a context file.
   *
   * @param storedSecrets Secrets from VS Code's secret storage. The form shows them as if they were in the file.
   */
  constructor(
    public name: string,
    file: ContextFile = {},
    storedSecrets: StoredSecrets = {},
  ) {
    this.file = { ...file, ...storedSecrets };
    this.kind = detectCredentialsKind(this.file);
    const extras = Object.keys(fieldsByOptionalSetting) as OptionalContextSetting[];
    this.optionalSettings = new Set(
      extras.filter((extra) => fieldsByOptionalSetting[extra].some((field) => this.file[field])),
    );
    this.shouldKeepSecretsInFile = Object.keys(storedSecrets).length === 0;
  }

  text(field: string): string {
    const value = this.file[field];
    return typeof value === 'string' ? value : '';
  }

  /**
   * Returns the file to save and the secrets to store in VS Code. Fields of options that were not chosen are cleared,
   * and unknown fields are preserved.
   */
  buildFileAndSecrets(): { file: ContextFile; kept: StoredSecrets } {
    const file: ContextFile = { ...this.file };
    const chosenFields = new Set([
      ...fieldsByCredentialsKind[this.kind],
      ...[...this.optionalSettings].flatMap((extra) => fieldsByOptionalSetting[extra]),
    ]);
    // A token can be combined with any other kind of credentials. In that case the form neither prompts for it nor
    // removes it.
    if (this.kind !== 'none') chosenFields.add('token');
    const formFields = [...Object.values(fieldsByCredentialsKind), ...Object.values(fieldsByOptionalSetting)].flat();
    for (const field of formFields) if (!chosenFields.has(field)) delete file[field];
    if (this.optionalSettings.has('tlsFirst')) file.tls_first = true;
    const storedSecrets: StoredSecrets = {};
    if (this.shouldKeepSecretsInFile) return { file, kept: storedSecrets };
    for (const field of secretFields) {
      if (!file[field]) continue;
      storedSecrets[field] = file[field];
      delete file[field];
    }
    return { file, kept: storedSecrets };
  }
}

function detectCredentialsKind(file: ContextFile): CredentialsKind {
  if (file.user) return 'user';
  if (file.creds) return 'creds';
  if (file.nkey) return 'nkey';
  if (file.user_jwt) return 'jwt';
  if (file.nsc) return 'other';
  return file.token ? 'token' : 'none';
}
