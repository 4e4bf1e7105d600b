import assert from 'node:assert/strict';
import type { IncidentSite } from './incidentSite';

/** Each incident starts with the messages 1 to 40 in ORDERS and 1 to 30 in EVENTS, and without a backup. */
export interface Incident {
  title: string;
  /** Default: a plain folder, a context and a standalone server of the newest version. With `weeklyCluster`, the matrix adds a cluster. */
  setup?: ('s3' | 'encrypted' | 'flags' | 'otherUser' | 'oldest' | 'cluster' | 'weeklyCluster')[];
  /** May return the source of the command `start`. */
  arrange(site: IncidentSite): Promise<{ source: string }> | Promise<void>;
  /** The only command that the operator types. */
  start: string;
  /** The exit code of that command. Default: any. */
  exits?: number;
  /** The commands that the operator pastes, each from the previous output. Without `matching`, it is the first one. With `isFromStart`, it is the next one of the first output. */
  paste: { matching?: string; isFromStart?: true; exits: number }[];
  /** The final messages of the streams that differ from the start. */
  contents?: Record<string, string>;
  /** Number of messages that the consumer `billing` has yet to acknowledge in the end. */
  pending?: number;
  /** The streams whose loss `status` still reports after the next backup. */
  open?: string[];
  prints?: RegExp[];
  /** Makes further assertions about the final state. */
  check?(site: IncidentSite, transcript: string): Promise<void>;
}

export const repairAll = "repair --yes --confirm '*'";

export async function assertNeedsNoRepair(site: IncidentSite): Promise<void> {
  for (const command of ['repair', 'backup', 'status', 'repair']) {
    const { exitCode, output } = await site.run(command);
    assert.equal(exitCode, 0, output);
    assert.doesNotMatch(output, /^ +jetstream-backup /m);
  }
}

/** Checks that an unattended repair asks for the confirmation of a stream, and changes nothing without it. */
export async function assertAsksToConfirm(site: IncidentSite, stream: string): Promise<void> {
  const before = await site.readContents();
  const { exitCode, output } = await site.run('repair --yes');
  assert.deepEqual([exitCode, await site.readContents()], [2, before], output);
  assert.match(output, new RegExp(`add --confirm ${stream}$`, 'm'));
}
