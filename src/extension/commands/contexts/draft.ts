import { type ContextFile } from '../../../engine';
import { secretFields, type KeptSecrets } from '../../services/contexts/secrets';

/** Authentication method of a context. `other` is an nsc lookup, which the form does not prompt for. */
export type CredentialsKind = 'none' | 'user' | 'token' | 'creds' | 'nkey' | 'jwt' | 'other';

/** Optional context settings other than the address and credentials. */
export type Extra = 'ca' | 'clientCert' | 'tlsFirst' | 'domain' | 'apiPrefix' | 'inboxPrefix' | 'description';

const fieldsOfKind: Readonly<Record<CredentialsKind, readonly string[]>> = {
  none: [],
  user: ['user', 'password'],
  token: ['token'],
  creds: ['creds'],
  nkey: ['nkey'],
  jwt: ['user_jwt', 'user_seed'],
  other: ['nsc'],
};

const fieldsOfExtra: Readonly<Record<Extra, readonly string[]>> = {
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
  extras: ReadonlySet<Extra>;
  /** Whether secrets are stored in the context file instead of VS Code's secret storage. */
  keepInFile: boolean;

  /** @param kept Secrets from VS Code's secret storage. The form shows them as if they were in the file. */
  constructor(
    public name: string,
    file: ContextFile = {},
    kept: KeptSecrets = {},
  ) {
    this.file = { ...file, ...kept };
    this.kind = kindOf(this.file);
    const extras = Object.keys(fieldsOfExtra) as Extra[];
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
  result(): { file: ContextFile; kept: KeptSecrets } {
    const file: ContextFile = { ...this.file };
    const wanted = new Set([...fieldsOfKind[this.kind], ...[...this.extras].flatMap((extra) => fieldsOfExtra[extra])]);
    // A token can be combined with any other kind of credentials. In that case the form neither prompts for it nor
    // removes it.
    if (this.kind !== 'none') wanted.add('token');
    const asked = [...Object.values(fieldsOfKind), ...Object.values(fieldsOfExtra)].flat();
    for (const field of asked) if (!wanted.has(field)) delete file[field];
    if (this.extras.has('tlsFirst')) file.tls_first = true;
    const kept: KeptSecrets = {};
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
