import { hideSecrets, namesOf } from './formatFlags';
import type { Invocation } from './readArguments';

/** Overwrites the secrets among the arguments that other users of this machine can list. The others stay, because monitors match them. */
export function hideSecretsInProcessList(args: readonly string[], { flags }: Invocation): void {
  const shown = hideSecrets(flags);
  const secrets = namesOf(shown).flatMap((name) => (shown[name] === flags[name] ? [] : String(flags[name])));
  if (secrets.length === 0 || process.platform === 'win32') return;
  const hide = (arg: string) => (secrets.some((each) => arg === each || arg.endsWith(`=${each}`)) ? '*' : arg);
  process.title = ['jetstream-backup', ...args.map(hide)].join(' ');
}
