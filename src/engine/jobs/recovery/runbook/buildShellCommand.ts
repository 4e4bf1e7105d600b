/** Matches words that every shell treats as literal text. */
const shellSafeWordPattern = /^[\w.][\w.:@%+=/-]*$/;

/**
 * Builds a command line that is safe to paste into a terminal. Stream names come from servers, so an unsafe name is
 * omitted and the NATS CLI prompts for it. The CLI does not prompt for a context but uses the selected one, so an
 * unsafe or unknown context name is replaced with a placeholder that no shell will run.
 *
 * @param name Stream name, or an empty string if the command takes none.
 */
export function buildShellCommand(command: string, name: string, context: string, placeholder?: string): string {
  const words = [command, ...(shellSafeWordPattern.test(name) ? [name] : [])];
  // Without a context, flags specified the connection.
  if (context === '' && placeholder === undefined) return [...words, '<CONNECTION OPTIONS>'].join(' ');
  return [...words, `--context ${shellSafeWordPattern.test(context) ? context : (placeholder ?? '<CONTEXT>')}`].join(
    ' ',
  );
}

/** Adds `--js-domain` to a command if there is a domain. An unsafe one is replaced with a placeholder. */
export function withDomainFlag(command: string, domain: string | undefined): string {
  if (domain === undefined) return command;
  return `${command} --js-domain ${shellSafeWordPattern.test(domain) ? domain : '<DOMAIN>'}`;
}
