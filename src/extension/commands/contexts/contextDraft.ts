import { type ContextFile } from '../../../engine';
import { secretFields, type StoredSecrets } from '../../services/contexts/secrets';

/** Authentication method of a context. `other` is an nsc lookup, which the form does not prompt for. */
export type CredentialsKind = 'none' | 'user' | 'token' | 'creds' | 'nkey' | 'jwt' | 'other';

/** Optional context settings other than the address and credentials. */
export type OptionalContextSetting =
  'ca' | 'clientCert' | 'tlsFirst' | 'domain' | 'apiPrefix' | 'inboxPrefix' | 'description';

const fieldsOfKind: Readonly<Record<CredentialsKind, readonly string[]>> = {
  none: [],
  user: ['user', 'password'],
  token: ['token'],
  creds: ['creds'],
  nkey: ['nkey'],
  jwt: ['user_jwt', 'user_seed'],
  other: ['nsc'],
};

const fieldsOfExtra: Readonly<Record<OptionalContextSetting, readonly string[]>> = {
  ca: ['ca'],
  clientCert: ['cert', 'key'],
  tlsFirst: ['tls_first'],
  domain: ['jetstream_domain'],
  apiPrefix: ['jetstream_api_prefix'],
  inboxPrefix: ['inbox_prefix'],
  description: ['description'],
};

/** A context that the user is editing in the form. Nothing is saved until the form is complete. */
export class ContextDraft {
  readonly file: ContextFile;
  kind: CredentialsKind;
  extras: ReadonlySet<OptionalContextSetting>;
  /** Whether secrets are stored in the context file instead of VS Code's secret storage. */
  keepInFile: boolean;

  /** @param kept Secrets from VS Code's secret storage. The form shows them as if they were in the file. */
  constructor(
    public name: string,
    file: ContextFile = {},
    kept: StoredSecrets = {},
  ) {
    this.file = { ...file, ...kept };
    this.kind = kindOf(this.file);
    const extras = Object.keys(fieldsOfExtra) as OptionalContextSetting[];
    this.extras = new Set(extras.filter((extra) => fieldsOfExtra[extra].some((field) => this.file[field])));
    this.keepInFile = Object.keys(kept).length === 0;
  }

  text(field: string): string {
    const value = this.file[field];
    return typeof value === 'string' ? value : '';
  }

  /** Whether the user entered a secret that needs to be stored securely. */
  get hasSecret(): boolean {
    return secretFields.some((field) => fieldsOfKind[this.kind].includes(field) && this.text(field) !== '');
  }

  /**
   * Returns the file to save and the secrets to store in VS Code. Fields of options that were not chosen are cleared,
   * and unknown fields are preserved.
   */
  result(): { file: ContextFile; kept: StoredSecrets } {
    const file: ContextFile = { ...this.file };
    const chosenFields = new Set([
      ...fieldsOfKind[this.kind],
      ...[...this.extras].flatMap((extra) => fieldsOfExtra[extra]),
    ]);
    // A token can be combined with any other kind of credentials. In that case the form neither prompts for it nor
    // removes it.
    if (this.kind !== 'none') chosenFields.add('token');
    const formFields = [...Object.values(fieldsOfKind), ...Object.values(fieldsOfExtra)].flat();
    for (const field of formFields) if (!chosenFields.has(field)) delete file[field];
    if (this.extras.has('tlsFirst')) file.tls_first = true;
    const kept: StoredSecrets = {};
    if (this.keepInFile) return { file, kept };
    for (const field of secretFields) {
      if (!file[field]) continue;
      kept[field] = file[field];
      delete file[field];
    }
    return { file, kept };
  }
}

function kindOf(file: ContextFile): CredentialsKind {
  if (file.user) return 'user';
  if (file.creds) return 'creds';
  if (file.nkey) return 'nkey';
  if (file.user_jwt) return 'jwt';
  if (file.nsc) return 'other';
  return file.token ? 'token' : 'none';
}
