import { resolve } from 'node:path';
import { ContextFieldError, type ContextFile } from '../engine';
import type { FlagValues } from './flags';
import { usageError } from './readArguments';

/** Flag, variable and context field of each setting, in groups that are taken from one source as a whole. */
const fieldGroups = {
  credentials: [
    ['user', 'NATS_USER', 'user'],
    ['password', 'NATS_PASSWORD', 'password'],
    ['token', 'NATS_TOKEN', 'token'],
    ['creds', 'NATS_CREDS', 'creds'],
    ['nkey', 'NATS_NKEY', 'nkey'],
    ['jwt', 'NATS_JWT', 'user_jwt'],
    ['seed', 'NATS_SEED', 'user_seed'],
  ],
  certificate: [
    ['tlscert', 'NATS_CERT', 'cert'],
    ['tlskey', 'NATS_KEY', 'key'],
  ],
  authority: [['tlsca', 'NATS_CA', 'ca']],
  proxy: [['socks-proxy', 'NATS_SOCKS_PROXY', 'socks_proxy']],
} as const;

/** Flag, variable and context field of every setting that has a value. */
const fieldSources = [
  ['server', 'NATS_URL', 'url'],
  ...Object.values(fieldGroups).flat(),
  ['js-domain', undefined, 'jetstream_domain'],
  ['js-api-prefix', undefined, 'jetstream_api_prefix'],
  ['inbox-prefix', undefined, 'inbox_prefix'],
] as const;

const pathFields: readonly string[] = ['creds', 'nkey', 'cert', 'key', 'ca'];
/** Fields of a context that identify the user to a server. */
const secretFields = [
  'url',
  'nsc',
  ...[...fieldGroups.credentials, ...fieldGroups.certificate].map(([, , field]) => field),
];

/**
 * Combines the connection settings from flags, a context and variables, in that order of precedence.
 *
 * The credentials of a context are never used for an address from `--server`. The variables belong to `NATS_URL`, so they
 * are all ignored if a context's address is used instead of it. They never change the route to that address or whom the
 * connection trusts.
 *
 * @throws BackupError `invalidOption`
 */
export function mergeConnectionFields(
  flags: FlagValues,
  context: ContextFile | undefined,
  env: NodeJS.ProcessEnv,
): ContextFile {
  const usesContextAddress = context !== undefined && flags.server === undefined;
  const variables = !usesContextAddress ? env : env['NATS_URL'] ? {} : { ...env, NATS_SOCKS_PROXY: '', NATS_CA: '' };
  const merged: ContextFile = usesContextAddress
    ? { ...context }
    : { ...omit(context ?? {}, secretFields), url: flags.server ?? env['NATS_URL'] ?? '' };
  const specified = { ...flags, ...readSecretFileFlags(flags) };
  for (const group of Object.values(fieldGroups)) {
    const fromFlags = readFields(group.map(([flag, , field]) => [field, specified[flag]]));
    const fromVariables = readFields(group.map(([, variable, field]) => [field, variables[variable]]));
    const fields = group.map(([, , field]) => field);
    const isInContext =
      fields.some((field) => merged[field]) || (group === fieldGroups.credentials && Boolean(merged.nsc));
    if (!isInContext) Object.assign(merged, fromVariables);
    for (const field of fields)
      if (Object.keys(fromFlags).some((flagged) => replaces(flagged, field))) delete merged[field];
    Object.assign(merged, fromFlags);
    for (const field of ['password', 'user_seed'] as const)
      if (fromVariables[field]) merged[field] ||= fromVariables[field];
  }
  // As in the NATS CLI, a user name without a password is a token.
  if (merged.user && !merged.password && merged.user !== context?.user)
    Object.assign(merged, { token: merged.user, user: '' });
  // The NATS CLI uses these values to turn off the proxy of a context.
  if (/^(none|NONE|-)$/.test(merged.socks_proxy ?? '')) delete merged.socks_proxy;
  if (!merged.cert !== !merged.key && (merged.cert !== context?.cert || merged.key !== context?.key))
    throw usageError('A client certificate needs both --tlscert or NATS_CERT, and --tlskey or NATS_KEY.');
  return { ...merged, ...readApiFields(flags) };
}

/**
 * Returns the names of the variables with credentials that a context overrides. The NATS CLI prefers the variables, so it
 * may connect to another account. A variable that a flag overrides is not included.
 *
 * @param merged The result of {@link mergeConnectionFields}.
 */
export function findIgnoredCredentials(flags: FlagValues, merged: ContextFile, env: NodeJS.ProcessEnv): string[] {
  const specified = { ...flags, ...readSecretFileFlags(flags) };
  return [fieldGroups.credentials, fieldGroups.certificate].flatMap((group) => {
    const flagged = group.flatMap(([flag, , field]) => (specified[flag] === undefined ? [] : field));
    return group.flatMap(([flag, variable, field]) => {
      if (flagged.some((each) => replaces(each, field))) return [];
      const value = readFields([[field, env[variable]]])[field];
      const used = merged[field] || (field === 'user' ? merged.token : undefined);
      const forms = [value, env[variable], `env://${variable}`, `$${variable}`, `\${${variable}}`];
      return value === undefined || specified[flag] !== undefined || forms.includes(used) ? [] : variable;
    });
  });
}

/** Returns the flags and variables that would give every context the same address or user. */
export function listCredentialSources(flags: FlagValues, env: NodeJS.ProcessEnv): string[] {
  const sources = [...fieldGroups.credentials, ...fieldGroups.certificate];
  const names = ['server', 'password-file', 'token-file', ...sources.map(([flag]) => flag)] as const;
  return [
    ...names.flatMap((flag) => (flags[flag] === undefined ? [] : `--${flag}`)),
    ...sources.flatMap(([, variable]) => (env[variable] ? variable : [])),
  ];
}

/**
 * Returns whether the flag for one field replaces another field of its group. A password or seed alone completes the user
 * of the next source. A token keeps a credentials file, which an auth callout needs as its sentinel.
 */
function replaces(flagged: string, field: string): boolean {
  return flagged === 'token' ? field !== 'creds' : flagged !== 'password' && flagged !== 'user_seed';
}

/**
 * Returns the text of an error. If it is about a value from a flag or a variable, the text names those instead of the context.
 *
 * @param saved The context before {@link mergeConnectionFields}. Undefined if there is no context.
 */
export function describeFieldProblem(error: Error, merged: ContextFile, saved: ContextFile | undefined): string {
  if (!(error instanceof ContextFieldError) || merged[error.field] === saved?.[error.field]) return error.message;
  const [flag, variable] = fieldSources.find(([, , field]) => field === error.field) ?? [];
  if (flag === undefined) return error.message;
  const flags = flag === 'password' || flag === 'token' ? `--${flag}, --${flag}-file` : `--${flag}`;
  return `${variable === undefined ? flags : `${flags} or ${variable}`} ${error.problem}`;
}

function readApiFields(flags: FlagValues): ContextFile {
  const { 'js-domain': domain, 'js-api-prefix': prefix, 'inbox-prefix': inbox, tlsfirst } = flags;
  if (domain && prefix) throw usageError('Use either --js-domain or --js-api-prefix.');
  return {
    ...((domain ?? prefix) !== undefined && { jetstream_domain: domain ?? '', jetstream_api_prefix: prefix ?? '' }),
    ...(inbox !== undefined && { inbox_prefix: inbox }),
    ...(tlsfirst === true && { tls_first: true }),
  };
}

function readSecretFileFlags(flags: FlagValues): Pick<FlagValues, 'password' | 'token'> {
  const references: Pick<FlagValues, 'password' | 'token'> = {};
  for (const secret of ['password', 'token'] as const) {
    const file = flags[`${secret}-file`];
    if (file === undefined) continue;
    if (flags[secret] !== undefined) throw usageError(`Use either --${secret} or --${secret}-file.`);
    references[secret] = `file://${toAbsolutePath(file)}`;
  }
  return references;
}

function readFields(entries: readonly (readonly [field: string, value: string | undefined])[]): ContextFile {
  return Object.fromEntries(
    entries.flatMap(([field, value]) =>
      value ? [[field, pathFields.includes(field) ? toAbsolutePath(value) : value]] : [],
    ),
  );
}

/** Resolves a relative path. Leaves `~`, variables and references such as `env://NAME` to the context's reader. */
function toAbsolutePath(path: string): string {
  return /^([~$]|[a-z]{2,}:)/i.test(path) ? path : resolve(path);
}

function omit(file: ContextFile, fields: readonly string[]): ContextFile {
  return Object.fromEntries(Object.entries(file).filter(([field]) => !fields.includes(field)));
}
