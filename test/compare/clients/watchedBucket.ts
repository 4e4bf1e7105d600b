import assert from 'node:assert/strict';
import type { KV, NatsConnection, StreamConfig, Subscription } from 'nats';
import { settle } from '../accounts/accountClient';
import type { Client } from './eventStream';

const savedValues = ['1', '2', '3'];

/** A KV bucket whose only key has a full history. It can republish its changes to a subscriber. */
export class WatchedBucket {
  readonly name: string;
  private kv: KV | undefined;
  private changes: Subscription | undefined;

  constructor(
    private readonly nc: NatsConnection,
    private readonly bucket: string,
    private readonly republishes: boolean,
  ) {
    this.name = `KV_${bucket}`;
  }

  async create({ num_replicas: replicas = 1 }: Partial<StreamConfig>): Promise<void> {
    const republish = this.republishes && { republish: { src: '>', dest: `changes.${this.bucket}.>` } };
    const options = { replicas, history: savedValues.length, ...republish };
    this.kv = await settle(() => this.nc.jetstream().views.kv(this.bucket, options));
    for (const value of savedValues) await this.put(value);
  }

  async put(value: string): Promise<void> {
    await settle(() => this.kv!.put('key', value));
  }

  /** Subscribes to the changes. Call this after the last write. */
  async watch(): Promise<void> {
    this.changes = this.nc.subscribe(`changes.${this.bucket}.>`);
    await this.nc.flush();
  }

  listClients(): Client[] {
    const readHistory = async () => {
      const values: string[] = [];
      for await (const entry of await settle(() => this.kv!.history({ key: 'key' }))) values.push(entry.string());
      assert.equal(values.join(), savedValues.join(), `It reads ${values.join()}.`);
    };
    const countChanges = async () => {
      await this.nc.flush();
      assert.equal(this.changes?.getReceived(), 0, 'It gets a false change.');
    };
    return [
      { name: 'a reader of the history', use: readHistory, announcement: /removed the oldest revision/ },
      { name: 'a subscriber to its changes', use: countChanges },
    ];
  }
}
