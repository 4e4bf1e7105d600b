import { connectionFlags, flagVariables, outputFlags, storageFlags, type FlagName } from '../flags';

/** A page of the help about the flags that many commands share. */
interface HelpTopic {
  description: string;
  flags: readonly FlagName[];
}

const namesOf = (group: Partial<Record<FlagName, unknown>>) => Object.keys(group) as FlagName[];

export const helpTopics: ReadonlyMap<string, HelpTopic> = new Map([
  [
    'connection',
    {
      description:
        'The tool connects with a context of the NATS CLI: --context, then $NATS_CONTEXT, then the selected one. Flags override the context. Unlike in the NATS CLI, the context overrides variables such as $NATS_URL and $NATS_USER; to use those, pass --no-context.',
      flags: ['context', 'no-context', 'allow-programs', ...namesOf(connectionFlags)],
    },
  ],
  [
    'storage',
    {
      description:
        'Backups are stored in <directory>/<name>/<UTC time>. The directory is a folder, by default jetstream-backups, or an address in S3-compatible storage. Its credentials come from the standard AWS variables and profiles. For SFTP, Azure or Google Cloud Storage, see "Other storage services" in the manual.' +
        ` These variables stand in for their flags: ${Object.values(flagVariables)
          .map((name) => `$${name}`)
          .join(', ')}.`,
      flags: ['directory', 'name', 'allow-programs', ...namesOf(storageFlags)],
    },
  ],
  [
    'output',
    {
      description:
        'The plan and the result go to standard output, and the log and errors to standard error. A terminal shows a progress bar and one line for each stream instead of the full log. $NO_COLOR turns off colors.',
      flags: namesOf(outputFlags),
    },
  ],
]);
