import assert from 'node:assert/strict';
import type { JetStreamManager, NatsConnection } from 'nats';
import type { ConnectionSettings } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { plainSettings } from '../engine/engineRun';
import { eventually } from '../eventually';
import { withClient } from '../streams/sampleStreams';
import { startHubAndLeaf, type HubAndLeafOptions } from './hubAndLeaf';

export interface LeafRoute extends Pick<HubAndLeafOptions, 'hubConfig' | 'network'> {
  version: string;
  /** The server that has the streams. The product connects to the other server. */
  streamsOn: 'hub' | 'leaf';
  /** `max_payload` of the server that the product connects to. Default: 1MB. */
  nearMaxPayload?: string;
  /** `max_payload` of the server that has the streams. Default: 1MB. */
  farMaxPayload?: string;
}

export interface AcrossLeafNode {
  /** Settings and an API client that reach the streams across the leaf node connection. */
  settings: ConnectionSettings;
  api: JetStreamApi;
  /** URL and clients of the server that has the streams. */
  farUrl: string;
  nc: NatsConnection;
  jsm: JetStreamManager;
}

/** Runs `body` with a hub and a leaf node, and asserts that their first connection is still the one in use. */
export async function acrossLeafNode(
  { version, streamsOn, nearMaxPayload = '1MB', farMaxPayload = '1MB', ...options }: LeafRoute,
  body: (route: AcrossLeafNode) => Promise<void>,
): Promise<void> {
  const near = `max_payload: ${nearMaxPayload}`;
  const far = `max_payload: ${farMaxPayload}`;
  const hubConfig = `${streamsOn === 'hub' ? far : near}\n${options.hubConfig ?? ''}`;
  const leafConfig = streamsOn === 'hub' ? near : far;
  const servers = await startHubAndLeaf(version, version, { ...options, hubConfig, leafConfig, leafDomain: 'leaf' });
  const nearUrl = servers[streamsOn === 'hub' ? 'leaf' : 'hub'].url;
  const farUrl = servers[streamsOn].url;
  const settings = { ...plainSettings(nearUrl), apiPrefix: `$JS.${streamsOn}.API` };
  const roundTrip = () => eventually(() => withClient(nearUrl, (nc) => nc.request(`${settings.apiPrefix}.INFO`)));
  try {
    await roundTrip();
    const connection = await connectForRun(settings, new AbortController().signal);
    try {
      const api = await JetStreamApi.open(connection);
      await withClient(farUrl, (nc, jsm) => body({ settings, api, farUrl, nc, jsm }));
    } finally {
      await connection.close();
      // This reply follows all earlier replies on the same connection, or needs a new connection.
      await roundTrip();
      const log = servers.hub.log() + servers.leaf.log();
      assert.doesNotMatch(log, /maximum payload exceeded|Slow Consumer|Leafnode connection closed/i);
      assert.equal(servers.hub.log().match(/Leafnode connection created/g)?.length, 1);
    }
  } finally {
    await servers.stop();
  }
}
