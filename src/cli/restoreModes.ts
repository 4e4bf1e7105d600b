import { everyRestoreMode, placement, replacement, selection, type CommandMode } from './commandSpec';

export const restoreModes: readonly CommandMode[] = [
  {
    flag: 'consumer',
    description:
      'Returns the consumers of one live stream to their backed-up position, or to the message after --until. The stream is not changed.',
    acceptsSource: true,
    ownFlags: ['start-sequence'],
    flags: ['stream', 'before', 'until', 'rename-to', 'confirm', 'parallel', ...everyRestoreMode],
    flagHelp: {
      stream: 'Name of the one stream that has the consumers',
      until: 'Deliver the messages after this sequence or time',
      'rename-to': 'Name of the live stream, if it differs',
    },
    examples: ['restore --stream ORDERS --consumer billing', "restore --stream ORDERS --consumer '*' --until 1500"],
  },
  {
    flag: 'key',
    description:
      'Gives deleted or overwritten keys or objects their backed-up values as new revisions. The bucket stays in use, and the values that are replaced are saved first.',
    acceptsSource: true,
    ownFlags: ['revision', 'changed-since', 'changed-until'],
    flags: ['stream', 'before', ...everyRestoreMode],
    flagHelp: { stream: "Name of the bucket's stream, such as KV_CONFIG" },
    examples: [
      "restore --stream KV_CONFIG --key 'db.*'",
      "restore --stream KV_CONFIG --key '*' --changed-since '2h ago'",
    ],
  },
  {
    flag: 'resolve',
    description:
      'Finishes or rolls back the replaces, merges and deletions that a killed run left unfinished, or dismisses their records.',
    acceptsSource: false,
    flags: [...selection, 'next-sequence', 'confirm', 'parallel', ...everyRestoreMode],
    examples: ['restore --resolve finish --dry-run', 'restore --resolve roll-back --stream ORDERS'],
  },
  {
    flag: 'from-mirror',
    description:
      "Replaces a lost stream with a copy of its mirror, which has the mirror's limits and consumers. With --existing merge, merges a backup and the mirror's later messages into the stream instead.",
    acceptsSource: false,
    unless: 'existing',
    flags: ['until', 'subject', 'keep-outputs', ...placement, ...replacement, 'parallel', ...everyRestoreMode],
    examples: [
      'restore --from-mirror ORDERS_MIRROR',
      'restore --stream ORDERS --existing merge --from-mirror ORDERS_MIRROR',
    ],
  },
];
