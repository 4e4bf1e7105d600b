import {
  BackupError,
  publicUrl,
  readLiveMessages,
  type JetStreamApi,
  type MessagePage,
  type MessageQuery,
  type StreamInfo,
  type StreamListing,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { Connections } from '../contexts/connections';
import type { Protection } from '../contexts/contextGuard';
import type { Contexts } from '../contexts/contexts';
import type { ConnectionState } from '../contexts/sharedConnection';
import type { LiveStream } from '../../ui/informationText';

/** A context as far as it is known without asking its server. */
export interface KnownContext {
  name: string;
  isSelected: boolean;
  /** Without users and passwords; undefined where its file cannot be read. */
  address?: string;
  connection: ConnectionState['kind'];
  protection: Protection;
}

/** What commands and pages ask of contexts and their servers, over the shared connections. */
export class ContextAccess {
  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
  ) {}

  async names(): Promise<string[]> {
    return (await this.contexts.list()).entries.map((entry) => entry.name);
  }

  /** All of them, with their state as it is. Opens no connection. */
  async known(): Promise<KnownContext[]> {
    const { entries, selected } = await this.contexts.list();
    return entries.map(({ name, file }) => ({
      name,
      isSelected: name === selected,
      ...(file === undefined ? {} : { address: publicUrl(file.url ?? '') }),
      connection: this.connections.stateOf(name).kind,
      protection: this.connections.guard.protectionOf(name),
    }));
  }

  /** @throws BackupError why the server cannot be reached */
  async listStreams(context: string): Promise<StreamInfo[]> {
    return (await this.listAll(context)).streams;
  }

  /** The same, with the names of those that no server answers for. */
  async listAll(context: string): Promise<StreamListing> {
    return await this.ask(context, (api) => api.listStreams());
  }

  async readRestored(context: string, stream: string): Promise<LiveStream> {
    return await this.ask(context, async (api) => {
      const [info, consumers] = await Promise.all([api.streamInfo(stream), api.listConsumers(stream)]);
      return { info, consumers };
    });
  }

  /** Connects where that has to be asked for. @throws BackupError where there is no such stream or consumer, or no answer */
  async assertThere({ context, stream, consumer }: { context: string; stream: string; consumer?: string }) {
    await this.ask(context, async (api) => {
      if (consumer === undefined) return void (await api.streamInfo(stream));
      if ((await api.findConsumer(stream, consumer)) !== undefined) return;
      const text = t('Stream {0} of {1} has no consumer {2}.', stream, context, consumer);
      throw new BackupError('invalidOption', text, { option: 'consumer' });
    });
  }

  async readMessages(context: string, stream: string, query: MessageQuery): Promise<MessagePage> {
    return await this.ask(context, (api) => readLiveMessages(api, stream, query));
  }

  private ask<T>(context: string, question: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return this.connections.use(context, question);
  }
}
