import assert from 'node:assert/strict';
import { connect, type StreamConfig } from 'nats';
import {
  planServerRemoval,
  type ServerRemovalRequest,
} from '../../../src/engine/jobs/recovery/peers/planServerRemoval';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import type { ConnectionSettings } from '../../../src/engine/model';
import type { ServerRemovalPlan } from '../../../src/engine/results/peerResults';
import type { RecoveryReport } from '../../../src/engine/results/recoveryResults';
import { createContext, finishRun, plainSettings } from '../engine/engineRun';
import { eventually } from '../eventually';
import { withClient } from '../streams/sampleStreams';
import { startCluster, type Cluster } from './cluster';

/** Number of messages in each stream that {@link AccountCluster.createStream} creates. */
export const messagesPerStream = 20;

export interface AccountClusterOptions {
  /** The limit of the account `APP` for file storage, in bytes. Default: none. */
  maxFile?: number;
  domain?: string;
  /** Returns text to add to the configuration of a server. */
  config?: (server: string) => string;
}

/** A cluster with two application accounts and a system account. Each server is tagged with its name. */
export class AccountCluster {
  private constructor(readonly cluster: Cluster) {}

  static async start(version: string, size = 3, options: AccountClusterOptions = {}): Promise<AccountCluster> {
    const { maxFile, domain } = options;
    const config = (server: string) => `
      server_tags: [${server}]
      accounts {
        APP { jetstream: ${maxFile === undefined ? 'enabled' : `{ max_file: ${maxFile}, max_mem: -1 }`}, users: [{ user: app, password: app }] }
        BILLING { jetstream: enabled, users: [{ user: billing, password: billing }] }
        SYS { users: [{ user: sys, password: sys }] }
      }
      system_account: SYS
      no_auth_user: app
      ${options.config?.(server) ?? ''}`;
    return new AccountCluster(await startCluster({ version, size, config, ...(domain && { domain }) }));
  }

  get settings(): ConnectionSettings {
    return plainSettings(this.cluster.url);
  }

  get systemSettings(): ConnectionSettings {
    return { ...this.settings, context: 'system', credentials: { user: 'sys', password: 'sys' } };
  }

  get billingSettings(): ConnectionSettings {
    return { ...this.settings, context: 'billing', credentials: { user: 'billing', password: 'billing' } };
  }

  server(name: string) {
    const found = this.cluster.servers[Number(name.slice(1)) - 1];
    assert.ok(found);
    return found;
  }

  /**
   * Creates a stream with messages on the first of `servers`, removes its placement constraint, and scales it to one
   * replica per listed server.
   */
  async createStream(name: string, servers: readonly string[], overrides: Partial<StreamConfig> = {}): Promise<void> {
    await withClient(this.cluster.url, async (nc, jsm) => {
      const config = { name, subjects: [name], ...overrides };
      await jsm.streams.add({ ...config, num_replicas: 1, placement: { cluster: '', tags: [servers[0] ?? ''] } });
      const noPlacement: object = { placement: undefined };
      // On 2.9, a stream can be reported as not found directly after its creation.
      await eventually(() => jsm.streams.update(name, { ...config, num_replicas: 1, ...noPlacement }));
      for (let id = 1; id <= messagesPerStream; id += 1) {
        // Retry, because the subject interest of a stream on another server takes a moment to reach the connected
        // server.
        await eventually(() => nc.jetstream().publish(name, `message ${id}`, { msgID: String(id) }));
      }
      if (servers.length === 1) return;
      await jsm.streams.update(name, { ...config, num_replicas: servers.length, ...noPlacement });
      await eventually(async () => {
        const { replicas = [], ...rest } = (await jsm.streams.info(name)).cluster ?? {};
        assert.ok(!('desired' in rest), 'its replicas are still changing');
        assert.deepEqual(
          replicas.map(({ current }) => current),
          servers.slice(1).map(() => true),
        );
      });
    });
  }

  async assess(settings = this.settings): Promise<RecoveryReport> {
    const request = { settings, systemSettings: this.systemSettings };
    return (await finishRun((ctx) => assessRecovery(request, ctx))).result;
  }

  async planRemoval(peer: string, overrides: Partial<ServerRemovalRequest> = {}): Promise<ServerRemovalPlan> {
    const { settings, systemSettings } = this;
    return await planServerRemoval({ settings, systemSettings, peer, ...overrides }, createContext());
  }

  async readMessageCount(stream: string): Promise<number> {
    const nc = await connect({ servers: this.cluster.url });
    try {
      return (await (await nc.jetstreamManager()).streams.info(stream)).state.messages;
    } finally {
      await nc.close();
    }
  }

  async stop(): Promise<void> {
    await this.cluster.stop();
  }
}
