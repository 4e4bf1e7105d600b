import { descriptorOf, redact } from '../engine/helpers';
import { connectionFlags, type FlagName, type FlagValues } from './flags';

type FlagValue = string | boolean | readonly string[] | undefined;

/** Replaces the secrets among the flags with placeholders. */
export function hideSecrets(flags: FlagValues): Partial<Record<FlagName, FlagValue>> {
  const hide = (value: string | undefined, placeholder: string) => value && placeholder;
  const hideUserInfo = (url: string | undefined, placeholder: string) => (url?.includes('@') ? placeholder : url);
  const hasPassword = Boolean(flags.password ?? flags['password-file'] ?? process.env['NATS_PASSWORD']);
  return {
    ...flags,
    server: hideUserInfo(flags.server, '<SERVER URL>'),
    'socks-proxy': hideUserInfo(flags['socks-proxy'], '<PROXY URL>'),
    // A user name without a password is a token.
    user: hasPassword ? flags.user : hide(flags.user, '<TOKEN>'),
    password: hide(flags.password, '<PASSWORD>'),
    token: hide(flags.token, '<TOKEN>'),
    jwt: hide(flags.jwt, '<JWT>'),
    seed: hide(flags.seed, '<SEED>'),
  };
}

export function namesOf<Name extends FlagName>(group: Partial<Record<Name, unknown>>): Name[] {
  return Object.keys(group) as Name[];
}

/** Repeats flags. A placeholder replaces a configuration with a secret, and the path that a shell gave to `<(…)`, which no other command can read. */
export function repeatFlags(values: Partial<Record<FlagName, FlagValue>>, names: readonly FlagName[]): string[] {
  return names.flatMap((name) => {
    const placeholder = name === 'identity' ? '<KEY FILE>' : '<FILE>';
    const isHidden = (word: string) => (descriptorOf(word) ?? 0) > 0 || (name === 'config' && redact(word) !== word);
    return formatFlag(name, values[name]).map((word) => (isHidden(word) ? placeholder : word));
  });
}

export function formatFlag(name: string, value: FlagValue): string[] {
  if (typeof value === 'boolean') return value ? [`--${name}`] : [];
  // The parser would take a separate value that starts with a dash for another flag.
  return [value ?? []].flat().flatMap((each) => (each.startsWith('-') ? [`--${name}=${each}`] : [`--${name}`, each]));
}

/** Returns whether any flag describes the connection, so that a context alone may lead to another server or account. */
export function hasConnectionFlags(flags: FlagValues): boolean {
  return namesOf(connectionFlags).some((name) => flags[name] !== undefined);
}
