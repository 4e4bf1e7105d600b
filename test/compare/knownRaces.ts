import type { DeliveryKind } from './accounts/judgeAccount';

/** A fault of a cluster that hits any build by chance, so that it is excused even if the release's runs have escaped it. */
export interface KnownRace {
  /** The bold sentence of its row in `docs/reference/known-faults.md`. */
  row: string;
  /** The versions of nats-server, which that row must name. */
  versions: readonly string[];
  kind: DeliveryKind;
  /** Matches the titles of the cases. */
  title: RegExp;
  /** Matches the descriptions of the streams. */
  stream: RegExp;
}

export const knownRaces: readonly KnownRace[] = [
  {
    row: 'A crash soon after a replace makes a named consumer repeat finished messages.',
    versions: ['2.14.11'],
    kind: 'repeats',
    title: /, replace, .*, a crash$/,
    stream: /a named consumer/,
  },
  {
    row: 'A crash soon after a restore makes a sourcing queue repeat a message.',
    versions: ['2.14.11'],
    kind: 'repeats',
    title: /, a crash$/,
    stream: /(interest|workqueue) sourcing stream/,
  },
  {
    row: 'A leader change after a restore makes a filtered interest stream copy messages again.',
    versions: ['2.14.11'],
    kind: 'repeats',
    title: /, new leaders$/,
    stream: /interest sourcing stream, a filtered consumer/,
  },
  {
    row: 'A crash soon after a restore makes an interest follower skip its first copies.',
    versions: ['2.14.11'],
    kind: 'new',
    title: /, a crash$/,
    stream: /interest (mirror|sourcing stream)/,
  },
];
