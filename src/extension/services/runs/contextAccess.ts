import {
  BackupError,
  findMaxReplicas,
  formatUrlForDisplay,
  identifyDeployment,
  readLiveMessages,
  type Deployment,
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
import type { LiveStream } from '../../ui/texts/informationText';

/** Information about a context that is available without querying its server. */
export interface KnownContext {
  name: string;
  isSelected: boolean;
  /** Server URLs without usernames and passwords. Undefined if the context file cannot be read. */
  address?: string;
  connection: ConnectionState['kind'];
  protection: Protection;
}

/** Queries that commands and documents make about contexts and their servers, using the shared connections. */
export class ContextAccess {
  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
  ) {}

  async listNames(): Promise<string[]> {
    return (await this.contexts.list()).entries.map((entry) => entry.name);
  }

  /** Returns all contexts with their current state, without opening a connection. */
  async listKnownContexts(): Promise<KnownContext[]> {
    const { entries, selected } = await this.contexts.list();
    return entries.map(({ name, file }) => ({
      name,
      isSelected: name === selected,
      ...(file === undefined ? {} : { address: formatUrlForDisplay(file.url ?? '') }),
      connection: this.connections.stateOf(name).kind,
      protection: this.connections.guard.protectionOf(name),
    }));
  }

  /**
   * Lists the streams of a context.
   *
   * @throws BackupError if the server is unreachable.
   */
  async listStreams(context: string): Promise<StreamInfo[]> {
    return (await this.readStreamListing(context)).streams;
  }

  /** Lists the streams of a context, including the names of streams for which no server responds. */
  async readStreamListing(context: string): Promise<StreamListing> {
    return await this.withApi(context, (api) => api.listStreams());
  }

  async isClustered(context: string): Promise<boolean> {
    return await this.withApi(context, (api) => Promise.resolve(api.clustered));
  }

  /** Returns the highest replica count that the cluster appears to have servers for, if that is known and below `wanted`. */
  async findMaxReplicas(context: string, wanted: number): Promise<number | undefined> {
    return await this.withApi(context, async (api) =>
      findMaxReplicas(api, (await api.listStreams()).streams, [{ num_replicas: wanted }]),
    );
  }

  async identifyDeployment(context: string): Promise<Deployment> {
    return await this.withApi(context, (api) => Promise.resolve(identifyDeployment(api)));
  }

  async readRestoredStream(context: string, stream: string): Promise<LiveStream> {
    return await this.withApi(context, async (api) => {
      // Read the stream last, so that the consumers of a busy stream do not seem to be ahead of it.
      const consumers = await api.listConsumers(stream);
      return { info: await api.streamInfo(stream), consumers };
    });
  }

  /**
   * Checks that a stream or consumer exists. This counts as a user request, so it also connects a protected context.
   *
   * @throws BackupError if the stream or consumer does not exist or the server does not respond.
   */
  async assertExists({ context, stream, consumer }: { context: string; stream: string; consumer?: string }) {
    await this.withApi(context, async (api) => {
      if (consumer === undefined) return void (await api.streamInfo(stream));
      if ((await api.findConsumer(stream, consumer)) !== undefined) return;
      const text = t('Stream {0} in {1} has no consumer {2}.', stream, context, consumer);
      throw new BackupError('invalidOption', text, { option: 'consumer' });
    });
  }

  async readMessages(context: string, stream: string, query: MessageQuery): Promise<MessagePage> {
    return await this.withApi(context, (api) => readLiveMessages(api, stream, query));
  }

  private withApi<T>(context: string, request: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return this.connections.use(context, request);
  }
}
